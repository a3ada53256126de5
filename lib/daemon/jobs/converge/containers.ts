import { DRAINED_SERVICES } from "../../../cluster/drain";
import { hasEtcd } from "../../../cluster/etcd";
import { peerOf } from "../../../cluster/host";
import type { ClusterSpec, PeerSpec } from "../../../cluster/spec";
import { MILVUS_SESSIONS, activeCoordinators } from "../../../milvus/sessions";
import { touchedByDrift } from "../../../plan/drift";
import { stopLayers } from "../../../plan/layers";
import { etcdClientUrl } from "../../../render";
import { pullers } from "../../images/copies";
import { keys } from "../../store/keys";
import {
  pullImages,
  recreate,
  recreateMs,
  reportComponents,
  reportMade,
  servicesOn,
  stopServices,
  writeFiles,
} from "../../tasks/containers";
import type { JobContext } from "../type";
import { certifyForEtcd } from "./certificates";
import { beginChange, steadyPeers, type ChangeContext, type ChangeExecutor } from "./context";
import { testService } from "./gate";

/** For some GB over a slow line. The task itself gives up sooner if nothing moves. */
const PULL_MS = 3_600_000;
/** Longer than the longest grace period of a service that stops without a drain. */
export const STOP_MS = 180_000;

/**
 * Unpacking an image can keep a slow disk busy for many seconds, and etcd answers nothing during that time. So the peers with etcd take
 * turns: if all of them stalled at once, the cluster would stop, and its leader would change before any pull ends.
 */
export const pull: ChangeExecutor = {
  run: async (ctx, { peers }) => {
    const { to: spec } = ctx.params;
    const pullOn = async (peer: string): Promise<void> => {
      await ctx.tasks.run(peer, pullImages, { spec }, { spec, deadlineMs: PULL_MS });
      ctx.log(`${peer}: all images are there`);
    };
    const members = peers.filter((name) => hasEtcd(spec, { name }));
    // A peer that pulls before its turn would first wait for the others.
    const turns = pullers(spec.images.milvus, spec);
    members.sort((a, b) => turns.indexOf(a) - turns.indexOf(b));
    const inTurn = async (): Promise<void> => {
      for (const peer of members) await pullOn(peer);
    };
    const others = peers.filter((peer) => !members.includes(peer));
    await Promise.all([inTurn(), ...others.map(pullOn)]);
  },
};

/** On all peers at once, because new files break no connection. */
export const write: ChangeExecutor = {
  run: async (ctx, { peers, reload = false }) => {
    await beginChange(ctx);
    const { to: spec } = ctx.params;
    await Promise.all(peers.map((peer) => ctx.tasks.run(peer, writeFiles, { spec, reload }, { spec })));
  },
};

/** Starts everything on new peers. No load balancer uses them yet. */
export const start: ChangeExecutor = {
  run: async (ctx, { peers, services = [] }) => {
    await beginChange(ctx);
    for (const name of peers) {
      await recreateOn(ctx, ctx.params.to, name, services);
      ctx.log(`${name}: ${services.join(", ")} are healthy`);
    }
  },
};

/** Recreates one container after the other; the next one only after reads and writes work everywhere. */
export const recreateInTurn: ChangeExecutor = {
  run: async (ctx, { peers, service }) => {
    await beginChange(ctx);
    if (service === "etcd") await certifyForEtcd(ctx);
    const order = await inOrder(ctx, service!, peers);
    for (const [i, peer] of order.entries()) {
      ctx.safePoint();
      ctx.detail(`${service} on ${peer}`);
      await bringUpToDate(ctx, peer, [service!]);
      // Also if nothing was recreated now: an earlier leader may have died between the two.
      await testService(ctx, `after ${service} on ${peer}`);
      ctx.progress((i + 1) / order.length);
    }
  },
};

/** Recreates containers on all peers at once, because a single new one would wait for the others. */
export const recreateTogether: ChangeExecutor = {
  run: async (ctx, { peers, service, services = [service!] }) => {
    await beginChange(ctx);
    ctx.safePoint();
    const { from, to } = ctx.params;
    const recreated = peers.map(async (peer) => {
      const wanted = servicesOn(to, peer, services);
      const gone = servicesOn(from, peer, services).filter((name) => !wanted.includes(name));
      const stopped = [...gone, ...(await outdatedDrained(ctx, peer, wanted))];
      if (stopped.length > 0) await ctx.tasks.run(peer, stopServices, { services: stopped });
      if (wanted.length > 0) await bringUpToDate(ctx, peer, wanted);
    });
    await Promise.all(recreated);
    await testService(ctx, `after ${services.join(" and ")}`);
  },
};

/** With none left to take over, such nodes would wait for their whole drain timeout. So they are stopped first. */
async function outdatedDrained(ctx: ChangeContext, peer: string, among: string[]): Promise<string[]> {
  const { from, to: spec } = ctx.params;
  const services = servicesOn(from, peer, among).filter((service) => DRAINED_SERVICES.includes(service));
  if (services.length === 0) return [];
  const { made } = await ctx.tasks.run(peer, reportMade, { spec, services }, { spec });
  return services.filter((service) => !made.includes(service));
}

async function bringUpToDate(ctx: ChangeContext, peer: string, services: readonly string[]): Promise<void> {
  const { to: spec, drift = [] } = ctx.params;
  // Drift, such as a changed file, doesn't show in the container itself.
  const force = touchedByDrift(spec, drift).some((t) => t.peer === peer && services.includes(t.service));
  const { changed, handover } = await recreateOn(ctx, spec, peer, services, force);
  const what = services.join(" and ");
  if (handover !== undefined) ctx.log(`${peer}: ${what}: ${handover}`);
  const [was, is] = services.length > 1 ? ["were", "are"] : ["was", "is"];
  ctx.log(`${peer}: ${what} ${changed.length > 0 ? `${was} recreated` : `${is} already up to date`}`);
}

/** Has a peer bring containers in line with a spec, and waits until they are healthy. */
export function recreateOn(
  { tasks, spec: current }: Pick<JobContext, "tasks" | "spec">,
  spec: ClusterSpec,
  peer: string,
  services: readonly string[],
  force?: boolean,
): ReturnType<typeof recreate.run> {
  const params = { spec, services: [...services], force };
  return tasks.run(peer, recreate, params, { spec, deadlineMs: recreateMs(current, spec) });
}

/** Stops services on all steady peers, layer by layer, so that each layer can finish its work with those below. */
export async function stopInLayers(
  ctx: ChangeContext,
  spec: ClusterSpec,
  servicesOf: (peer: PeerSpec) => readonly string[],
): Promise<void> {
  for (const { name, services } of stopLayers(spec)) {
    ctx.detail(`stopping ${name}`);
    const stopped = steadyPeers(ctx.params).flatMap((peer) => {
      const own = servicesOf(peer).filter((service) => services.includes(service));
      return own.map((s) =>
        ctx.tasks.run(peer.name, stopServices, { services: [s] }, { deadlineMs: STOP_MS }),
      );
    });
    await Promise.all(stopped);
  }
}

/**
 * A peer where the service is down goes first, so that never two are down. A peer that others depend on goes last, so that they move once
 * and not once for each peer.
 */
async function inOrder(ctx: ChangeContext, service: string, peers: readonly string[]): Promise<string[]> {
  const down = await Promise.all(peers.map((peer) => isDown(ctx, peer, service)));
  const weights = await WEIGHTS[service]?.(ctx, peers);
  const weight = (peer: string): number => (down[peers.indexOf(peer)] ? -1 : (weights?.get(peer) ?? 0));
  return [...peers].sort((a, b) => weight(a) - weight(b));
}

async function isDown(ctx: ChangeContext, peer: string, service: string): Promise<boolean> {
  const { components } = await ctx.tasks.run(peer, reportComponents, {});
  return components.find(({ name }) => name === service)?.health !== "healthy";
}

type Weigh = (ctx: ChangeContext, peers: readonly string[]) => Promise<Map<string, number>>;

const holdsVirtualIp: Weigh = async ({ adapters, identity }) => {
  const holder = await adapters.store.get(keys(identity.clusterId).virtualIp);
  return new Map(holder ? [[holder.value, 1]] : []);
};

/** How much others depend on a service of each peer: clients, standby coordinators, members of etcd. */
const WEIGHTS: Readonly<Record<string, Weigh>> = {
  nginx: holdsVirtualIp,
  proxy: holdsVirtualIp,
  coord: async ({ adapters, spec }, peers) => {
    const sessions = await adapters.store.list(MILVUS_SESSIONS);
    return new Map(
      peers.map((peer) => [peer, activeCoordinators(sessions, peerOf(spec, peer).address).length]),
    );
  },
  etcd: async ({ adapters, spec }, peers) => {
    const leads = peers.map(async (peer): Promise<[string, number]> => {
      const url = etcdClientUrl(spec, peerOf(spec, peer));
      // A member that doesn't answer isn't the leader.
      const status = await adapters.store.memberStatus(url).catch(() => undefined);
      return [peer, status?.isLeader ? 1 : 0];
    });
    return new Map(await Promise.all(leads));
  },
};
