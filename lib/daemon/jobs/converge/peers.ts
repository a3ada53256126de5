import { hasEtcd } from "../../../cluster/etcd";
import { hasFirewall } from "../../../cluster/firewall";
import { namesOf, peerOf } from "../../../cluster/host";
import { ETCD_ROOT } from "../../../cluster/paths";
import type { ClusterSpec } from "../../../cluster/spec";
import { dismissPeer, drainPeerMs, stopServices } from "../../tasks/containers";
import { leaveToNextLeader, attempt } from "../steps";
import { testNewPeer } from "./backups";
import { beginChange, steadyPeers, type ChangeContext, type ChangeExecutor } from "./context";
import { memberOf, refuseOldData } from "./etcd";
import { ServiceGate } from "./gate";
import { untilFirewallOn } from "./network";

/** Lets new peers in. First into etcd, because a peer's daemon asks etcd as soon as it knows the cluster. */
export const admit: ChangeExecutor = {
  run: async (ctx, { peers }) => {
    await beginChange(ctx);
    const { to: spec } = ctx.params;
    const { cluster: secrets, ...others } = await ctx.secretsOf(spec);
    for (const name of peers) {
      const peer = peerOf(spec, name);
      await ctx.adapters.membership.admit(name);
      await ctx.tasks.admit(peer, { spec, secrets, ...others }, ctx.signal);
      if (hasFirewall(spec)) await untilFirewallOn(ctx, [...namesOf(steadyPeers(ctx.params)), name]);
      await testNewPeer(ctx, name);
      if (hasEtcd(spec, peer) && !(await memberOf(ctx, peer))) await refuseOldData(ctx, name);
    }
  },
};

/** Stops one service after the other, so that each can hand over to healthy ones elsewhere. */
export const stop: ChangeExecutor = {
  run: async (ctx, { peers, services = [] }) => {
    const name = peers[0]!;
    await beginWithout(ctx, name);
    ctx.safePoint();
    const work = async (): Promise<void> => {
      const params = { services: [...services], handOver: true };
      const o = { spec: specWith(ctx, name), deadlineMs: drainPeerMs(ctx.spec, ctx.params.to) };
      const { handover } = await ctx.tasks.run(name, stopServices, params, o);
      if (handover !== undefined) ctx.log(`${name}: querynode: ${handover}`);
    };
    if (leaves(ctx, name)) await evenIfGone(ctx, name, work);
    else await work();
    await new ServiceGate(ctx).pass(`without ${services.join(", ")} on ${name}`);
  },
};

/** Dismisses a peer, then ends its access to etcd. In the other order, the peer could not be reached any more. */
export const dismiss: ChangeExecutor = {
  run: async (ctx, { peers }) => {
    const name = peers[0]!;
    await beginWithout(ctx, name);
    await evenIfGone(ctx, name, () => ctx.tasks.run(name, dismissPeer, {}, { spec: specWith(ctx, name) }));
    await ctx.adapters.membership.expel(name);
    if (name === ETCD_ROOT)
      ctx.log(
        `etcd can't lock ${name} out, because its own user has that name: run milvus-onprem teardown on the VM`,
        "warn",
      );
  },
};

async function beginWithout(ctx: ChangeContext, name: string): Promise<void> {
  if (leaves(ctx, name)) await leaveToNextLeader(ctx, name);
  await beginChange(ctx);
}

function leaves({ params: { to } }: ChangeContext, name: string): boolean {
  return !hasPeer(to, name);
}

/** Some peers leave because their VM is gone for good. */
async function evenIfGone(ctx: ChangeContext, name: string, work: () => Promise<unknown>): Promise<void> {
  const { problem } = await attempt(ctx, work);
  if (problem !== undefined) ctx.log(`${name} is removed anyway: ${problem}`, "warn");
}

/** A spec that has the peer. Only the unfinished one has a peer that was about to join. */
function specWith({ params: { from, to, unfinished } }: ChangeContext, name: string): ClusterSpec {
  const found = [from, to, unfinished].find((spec) => spec && hasPeer(spec, name));
  if (!found) throw new Error(`no spec of this change has a peer "${name}"`);
  return found;
}

function hasPeer({ peers }: ClusterSpec, name: string): boolean {
  return peers.some((peer) => peer.name === name);
}
