import type { FaultResult } from "../../../../api/wire";
import { peerOf } from "../../../../cluster/host";
import { pulsarHost } from "../../../../cluster/queue";
import { activeCoordinators, MILVUS_SESSIONS } from "../../../../milvus/sessions";
import type { Workload } from "../../../../milvus/workload";
import { REDISCOVERY_S } from "../../../../minio/heal";
import { tryConnect } from "../../../supervisor/network/connect";
import { isolatePeer, killCoordinator, removeIsolation } from "../../../tasks/faults";
import { healDrives } from "../../converge/repair";
import { type Context, poll, waitUntil } from "./context";

/** Every client must have had a successful call within this time before an isolation ends. */
const SERVING_MS = 5_000;

export interface Fault {
  /** Of its step. */
  readonly name: string;
  readonly title: string;
  /** The peer that is unreachable during the fault. */
  readonly isolates?: string;
  /** How long the recovery is observed at least. */
  readonly minRecoveryMs?: number;
  /** Throws if the fault can't be injected. */
  inject(ctx: Context, workload: Workload): Promise<Injected>;
  /** Restores the redundancy that the next fault needs. */
  heal?(ctx: Context): Promise<void>;
}

interface Injected extends Pick<FaultResult, "fault" | "peer" | "outageExpected"> {
  /** Why the cluster has not failed over. */
  readonly error?: string;
  /** Waits for the end of the fault. */
  readonly end: () => Promise<void>;
}

export const coordinatorCrash: Fault = {
  name: "kill coordinator",
  title: "Kill the active coordinator",
  inject: async (ctx) => {
    const list = () => ctx.adapters.store.list(MILVUS_SESSIONS);
    const before = await list();
    const all = ctx.spec.peers.map(({ name, address }) => ({
      name,
      roles: activeCoordinators(before, address),
    }));
    // Up to 2.5, the coordinators are elected separately. No read or write succeeds without rootcoord.
    const active = all.find(({ roles }) => roles.includes("rootcoord") || roles.includes("mixcoord"));
    if (!active) throw new Error("no coordinator is active; see milvus-onprem status");
    await ctx.tasks.run(active.name, killCoordinator, {});
    ctx.log(`killed ${active.roles.join(", ")} on ${active.name}`);
    const vacant = async (): Promise<string | undefined> => {
      const now = await list();
      const keys = active.roles.map((role) => `${MILVUS_SESSIONS}${role}`);
      const isPending = keys.some((key) => now[key] === undefined || now[key] === before[key]);
      return isPending ? "no other process has taken over" : undefined;
    };
    const end = (): Promise<void> => poll(ctx, "an active coordinator", vacant);
    return { fault: "kill-coordinator", peer: active.name, outageExpected: false, end };
  },
};

export const isolation = (peer: string): Fault => ({
  name: `isolate ${peer}`,
  title: `Isolate ${peer}`,
  isolates: peer,
  // Healing is incomplete until every MinIO node has reconnected.
  minRecoveryMs: REDISCOVERY_S * 1_000,
  inject: async (ctx, workload) => {
    const { spec, params } = ctx;
    // Counted from before the request, so the rules still apply then.
    const endMs = performance.now() + params.seconds * 1_000;
    await ctx.tasks.run(peer, isolatePeer, params);
    await waitUntil(ctx, `the isolation of ${peer}`, endMs - 1_000);
    const failing = workload.failingSince(performance.now() - SERVING_MS);
    if ((await tryConnect(peerOf(spec, peer).address, spec.ports.daemon)) !== "failed")
      throw new Error(
        `${peer} is reachable although it should be isolated: were its nftables rules flushed?`,
      );
    const outageExpected = peer === pulsarHost(spec);
    const error = failing && `no failover during the isolation of ${params.seconds} s: ${failing}`;
    const end = (): Promise<void> => endIsolation(ctx, peer);
    return { fault: "isolate", peer, outageExpected, error: outageExpected ? undefined : error, end };
  },
  // Objects that were written without this peer might not survive the isolation of the next one.
  heal: (ctx) => healDrives({ ...ctx, params: { from: ctx.spec, to: ctx.spec } }, [peer]),
});

/** Deletes the peer's table as soon as it is reachable, which is when its rules have expired. */
export function endIsolation(ctx: Context, peer: string): Promise<void> {
  const remove = (): Promise<undefined> => ctx.tasks.run(peer, removeIsolation, {}).then(() => undefined);
  return poll(ctx, `the end of the isolation of ${peer}`, remove, (ctx.params.seconds + 60) * 1_000);
}
