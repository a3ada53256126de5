import { z } from "zod";
import { defaultReplicas } from "../../../../cluster/replicas";
import { createCollection, dropCollection } from "../../../../milvus/workload";
import { isOnlyHealing } from "../../../status/disruption";
import { ISOLATION_SECONDS, isolationSeconds, removeIsolation } from "../../../tasks/faults";
import { refuseUnfinished } from "../../converge/context";
import { HEAL_MS } from "../../converge/repair";
import { attempt, clusterStatus, leaveToNextLeader } from "../../steps";
import type { JobStep, JobType } from "../../type";
import { COLLECTION, type Context, poll, recordStart, stateOf, withSession } from "./context";
import { coordinatorCrash, endIsolation, type Fault, isolation } from "./faults";
import { incompleteReplicas, measure, untilRecovered } from "./measure";
import { assertTestable, peersToIsolate, whyUnhealthy } from "./plan";

/** A fault that interrupts the leader would otherwise be repeated forever. */
const MAX_ATTEMPTS = 2;
const MILVUS_TIMEOUT_MS = 180_000;

const seconds = isolationSeconds.default(ISOLATION_SECONDS.default);
type Params = Context["params"];

/** The leader runs the load, and hands the job over before it is isolated itself. */
export const failoverTest: JobType<Params> = {
  name: "failover-test",
  title: "Kill the active coordinator and isolate each peer under load, and measure the downtime",
  params: z.strictObject({ seconds: seconds.describe("How long each peer is isolated") }),
  lock: "topology",
  alsoLocks: () => ["backups", "etcd-snapshots", "smoke", "token"],
  steps: (_, spec) => [prepare, ...[coordinatorCrash, ...peersToIsolate(spec).map(isolation)].map(faultStep)],
  cleanUp,
};

const prepare: JobStep<Params> = {
  name: "prepare",
  title: "Check that the cluster is healthy and can lose a VM, and create a test collection",
  run: async (ctx) => {
    const { spec, tasks } = ctx;
    await refuseUnfinished(ctx, "tested");
    assertTestable(spec, await clusterStatus(ctx));
    // Proves that every peer can use nftables.
    await Promise.all(spec.peers.map(({ name }) => tasks.run(name, removeIsolation, {})));
    await poll(ctx, "all replicas", () => incompleteReplicas(ctx), MILVUS_TIMEOUT_MS);
    await recordStart(ctx, prepare.name);
    await withSession(ctx, (s) => createCollection(s, COLLECTION, defaultReplicas(spec) ?? 1));
  },
};

const faultStep = (fault: Fault, index: number): JobStep<Params> => ({
  name: fault.name,
  title: fault.title,
  run: async (ctx) => {
    const { error, downtimeMs } = stateOf(ctx).faults[index] ?? (await runFault(ctx, fault));
    ctx.log(`downtime: reads ${downtimeMs.reads} ms, writes ${downtimeMs.writes} ms`);
    if (error !== undefined) throw new Error(error);
    await fault.heal?.(ctx);
    await untilSafe(ctx);
  },
});

async function runFault(ctx: Context, fault: Fault): ReturnType<typeof measure> {
  const attempts = stateOf(ctx).started.filter((name) => name === fault.name).length;
  if (attempts >= MAX_ATTEMPTS)
    throw new Error(`the leader changed during this fault ${attempts} times, so it could not be measured`);
  if (fault.isolates !== undefined) await leaveToNextLeader(ctx, fault.isolates);
  if (attempts > 0) {
    ctx.log("the leader changed during this fault: it is repeated once the cluster is healthy", "warn");
    await untilRecovered(ctx);
  }
  await untilSafe(ctx);
  return measure(ctx, fault);
}

async function untilSafe(ctx: Context): Promise<void> {
  const healing = async (): Promise<string | undefined> => {
    const status = await clusterStatus(ctx);
    return isOnlyHealing(status) && !status.paused ? whyUnhealthy(status) : undefined;
  };
  await poll(ctx, "MinIO's heal", healing, HEAL_MS);
  await poll(ctx, "a healthy cluster", async () => whyUnhealthy(await clusterStatus(ctx)));
}

async function cleanUp(ctx: Context): Promise<void> {
  const { started } = stateOf(ctx);
  if (started.length === 0) return;
  const peers = peersToIsolate(ctx.spec).filter((peer) => started.includes(isolation(peer).name));
  const tables = await Promise.all(peers.map((peer) => attempt(ctx, () => endIsolation(ctx, peer))));
  const drop = () => withSession(ctx, (s) => dropCollection(s, COLLECTION)).then(() => undefined);
  const collection = await attempt(ctx, () =>
    poll(ctx, `the removal of ${COLLECTION}`, drop, MILVUS_TIMEOUT_MS),
  );
  const problems = [...tables, collection].flatMap(({ problem }) => problem ?? []);
  if (problems.length > 0)
    throw new Error(`${problems.join("; ")}. The next failover test removes what is left`);
}
