import { namesOf } from "../../../cluster/host";
import { virtualAddress } from "../../../cluster/virtual-ip";
import { startLayers } from "../../../plan/layers";
import { newPorts } from "../../../plan/ports";
import { reportMade, servicesOn, writeFiles } from "../../tasks/containers";
import { awaitFirewall, reportObstacle, reportTakenPorts } from "../../tasks/vm";
import { certifyForEtcd } from "./certificates";
import { recreateOn, stopInLayers } from "./containers";
import { beginChange, steadyPeers, type ChangeContext, type ChangeExecutor } from "./context";
import { testService } from "./gate";

const PEER_MS = 30_000;

/** Checks that the peers can use a new virtual IP. New peers are checked when they join. */
export const checkVirtualIp: ChangeExecutor = {
  run: async (ctx) => {
    const { from, to: spec } = ctx.params;
    // The cluster has this address already: only the size of its network changes.
    if (virtualAddress(from) === virtualAddress(spec)) return;
    const obstacles = await fromEachPeer(ctx, async (name) => {
      const { obstacle } = await ctx.tasks.run(name, reportObstacle, { spec }, { spec, deadlineMs: PEER_MS });
      return obstacle === undefined ? [] : [`${name}: ${obstacle}`];
    });
    if (obstacles.length > 0) throw new Error(`${obstacles.join("; ")}. Nothing was changed`);
  },
};

/** Each daemon loads its rules as soon as the change is recorded in etcd. New peers do when they are admitted. */
export const loadFirewall: ChangeExecutor = {
  run: async (ctx) => {
    await beginChange(ctx);
    await untilFirewallOn(ctx, namesOf(steadyPeers(ctx.params)));
  },
};

export async function untilFirewallOn(ctx: ChangeContext, peers: readonly string[]): Promise<void> {
  const { to: spec } = ctx.params;
  const o = { spec, deadlineMs: PEER_MS };
  await Promise.all(peers.map((name) => ctx.tasks.run(name, awaitFirewall, { spec }, o)));
}

async function fromEachPeer(ctx: ChangeContext, ask: (name: string) => Promise<string[]>): Promise<string[]> {
  return (await Promise.all(steadyPeers(ctx.params).map(({ name }) => ask(name)))).flat();
}

/** Services that still need to be recreated, by peer. */
type Due = ReadonlyMap<string, readonly string[]>;

/** Stops everything that uses a moving port on all peers, has nginx open the new ports, and starts everything again. */
export const movePorts: ChangeExecutor = {
  run: async (ctx, { services = [] }) => {
    const { to: spec } = ctx.params;
    await beginChange(ctx);
    await certifyForEtcd(ctx);
    ctx.safePoint();
    const due = await dueOn(ctx, services);
    await stopInLayers(ctx, spec, ({ name }) => due.get(name)!);
    const written = [...due.keys()].map((name) =>
      ctx.tasks.run(name, writeFiles, { spec, reload: true }, { spec }),
    );
    await Promise.all(written);
    await startAll(ctx, due);
    await testService(ctx, "with the new ports");
  },
};

/** If another program, such as sshd, listens on a new port, our service couldn't start, and the firewall would block that program. */
export async function refuseTakenPorts(ctx: ChangeContext): Promise<void> {
  const { to: spec } = ctx.params;
  const taken = await fromEachPeer(ctx, async (name) => {
    const ports = newPorts(ctx.params, name);
    if (ports.length === 0) return [];
    const found = await ctx.tasks.run(name, reportTakenPorts, { ports }, { spec, deadlineMs: PEER_MS });
    return found.taken.map((port) => `port ${port} of ${name}`);
  });
  if (taken.length > 0)
    throw new Error(`already in use: ${taken.join(", ")}. Choose other ports; nothing was changed`);
}

async function dueOn(ctx: ChangeContext, moving: readonly string[]): Promise<Due> {
  const { to: spec } = ctx.params;
  const all = steadyPeers(ctx.params).map(async ({ name }): Promise<[string, string[]]> => {
    const services = servicesOn(spec, name, moving);
    const o = { spec, deadlineMs: PEER_MS };
    const { made } = await ctx.tasks.run(name, reportMade, { spec, services }, o);
    return [name, services.filter((service) => !made.includes(service))];
  });
  return new Map(await Promise.all(all));
}

async function startAll(ctx: ChangeContext, due: Due): Promise<void> {
  const { to: spec } = ctx.params;
  for (const { name, services } of startLayers(spec)) {
    ctx.detail(`starting ${name}`);
    const started = [...due].map(async ([peer, all]) => {
      const own = all.filter((service) => services.includes(service));
      if (own.length > 0) await recreateOn(ctx, spec, peer, own);
    });
    await Promise.all(started);
  }
  ctx.log("everything that uses the ports runs with the new ones");
}
