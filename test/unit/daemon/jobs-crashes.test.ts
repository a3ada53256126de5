/** A job that crashes its process fails instead of crashing every leader in turn. */
import { join } from "node:path";
import type { Alert } from "../../../lib/daemon/alerts/alert";
import { CrashMarkers } from "../../../lib/daemon/jobs/crash-markers";
import type { JobType } from "../../../lib/daemon/jobs/type";
import { WorkerCrashed } from "../../../lib/util/errors";
import { Cluster, type Peer, soon, typeOf, untilStopped } from "./jobs-support";
import { MemoryLog, temporaryDir } from "./support";

const dir = temporaryDir();
let cluster: Cluster;
let alerts: Alert[];
let runs: number;
beforeEach(() => {
  [cluster, alerts, runs] = [new Cluster(), [], 0];
});
afterEach(() => cluster.close());

/** Starts a daemon on the run directory of its predecessor, and elects it. */
async function startLeader(name: string, type: JobType): Promise<Peer> {
  const markers = new CrashMarkers(join(dir.path(), name), new MemoryLog().log);
  const peer = cluster.add(name, [type], { markers, alerts: { raise: (alert) => alerts.push(alert) } });
  const crashedJobs = await markers.found;
  await peer.records.announce({ name, address: name, daemonVersion: "", startedAt: "", crashedJobs });
  cluster.elect(peer);
  return peer;
}

/** Ends the first `count` daemons during the job. */
async function interrupt(count: number, end: (peer: Peer) => unknown, cleansUp = false): Promise<string> {
  const work = async (ctx: { signal: AbortSignal }): Promise<void> =>
    ++runs <= count ? untilStopped(ctx) : undefined;
  const type = { ...typeOf("any", { work }), ...(cleansUp && { cleanUp: work }) };
  let leader = await startLeader("peer-1", type);
  const { job } = await leader.engine.submit({ type: "any" });
  for (let i = 1; i <= count; i++) {
    await soon(`run ${i}`, () => runs === i);
    await end(leader);
    leader = await startLeader("peer-1", type);
  }
  await cluster.ended(job.id);
  return job.id;
}

test("fails with an alert after three daemon crashes, without running again", async () => {
  const id = await interrupt(3, (peer) => peer.kill());
  expect(cluster.job(id).error).toMatch(/crashed its process 3 times.*daemon on peer-1 exited/);
  expect(runs).toBe(3);
  expect(alerts).toMatchObject([{ name: "JOB_CRASH_ALERT", fields: { job: id, type: "any", crashes: 3 } }]);
});

test("says that it has skipped a cleanup that crashes the daemon, too", async () => {
  const id = await interrupt(4, (peer) => peer.kill(), true);
  expect(cluster.job(id).error).toMatch(/crashed its process.*; cleanup: skipped/);
  expect(runs).toBe(4);
});

test("survives two daemon crashes", async () => {
  expect(cluster.job(await interrupt(2, (peer) => peer.kill())).state).toBe("succeeded");
});

test("survives any number of graceful restarts, as in a rolling upgrade", async () => {
  expect(cluster.job(await interrupt(5, (peer) => peer.engine.stop())).state).toBe("succeeded");
  expect(alerts).toEqual([]);
});

test.each([
  [2, "succeeded", 0],
  [3, "failed", 1],
])("after %i worker crashes, the job has %s", async (crashes, state, alerted) => {
  const work = (): void => {
    if (++runs <= crashes) throw new WorkerCrashed("out of memory");
  };
  const leader = await startLeader("peer-1", typeOf("any", { work }));
  const { job } = await leader.engine.submit({ type: "any" });
  await cluster.ended(job.id);
  const workerCrashes = Array<string>(crashes).fill("peer-1: out of memory");
  expect(cluster.job(job.id)).toMatchObject({ state, workerCrashes });
  expect([runs, alerts.length]).toEqual([3, alerted]);
});
