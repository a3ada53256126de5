import type { FaultResult } from "../../../lib/api/wire";
import { eventually } from "../../support/eventually";
import { FakeCluster, FakeDaemon, problem } from "./fake-daemon";
import { Terminal } from "./terminal";

const KILL: FaultResult = {
  fault: "kill-coordinator",
  peer: "peer-1",
  outageExpected: false,
  downtimeMs: { reads: 4_200, writes: 3_100 },
  recovered: true,
  acknowledgedRows: 120,
  missingRows: 0,
};
const PULSAR: FaultResult = {
  ...KILL,
  fault: "isolate",
  peer: "peer-2",
  outageExpected: true,
  downtimeMs: { reads: 44_000, writes: 41_000 },
};

let cluster: FakeCluster;
let daemon: FakeDaemon;
let terminal: Terminal;
beforeEach(async () => {
  cluster = await FakeCluster.create();
  const peers = cluster.status.peers.map((peer) => ({ ...peer, daemonVersion: "0.3.0" }));
  cluster.status = { ...cluster.status, peers };
  cluster.result = { faults: [KILL, PULSAR] };
  daemon = await FakeDaemon.start(cluster);
  terminal = new Terminal();
  await terminal.learn(cluster, daemon.endpoint);
});
afterEach(async () => {
  await daemon.stop();
  terminal.close();
});

test("announces the faults and Pulsar's outage, and submits nothing without a confirmation", async () => {
  const { code, stderr } = await terminal.run("failover-test");
  expect(stderr).toContain("isolates peer-1, peer-3, peer-2 for 30 s each");
  expect(stderr).toContain("peer-2 runs the only Pulsar broker: expect no service while it is isolated");
  expect([code, daemon.asked("POST /jobs")]).toEqual([2, []]);
});

test("rejects a degraded cluster and a wrong duration before it submits anything", async () => {
  expect((await terminal.run("failover-test", "--yes", "--duration", "1h")).code).toBe(2);
  cluster.status = { ...cluster.status, health: "degraded" };
  const { code, stderr } = await terminal.run("failover-test", "--yes");
  expect(stderr).toContain("can't test failover: the cluster is degraded");
  expect([code, daemon.asked("POST /jobs")]).toEqual([1, []]);
});

test("prints the downtime and the missing rows of each fault", async () => {
  const { code, stdout } = await terminal.run("failover-test", "--yes", "--duration", "1m");
  expect(stdout).toMatch(/^kill the coordinator on peer-1 +4\.2 s +3\.1 s +0 of 120 +ok$/m);
  expect(stdout).toMatch(/^isolate peer-2 +44 s +41 s +0 of 120 +recovered; outage expected/m);
  expect([code, daemon.asked("POST /jobs")[0]!.body.params]).toEqual([0, { seconds: 60 }]);
});

test("exits with 1 if the cluster doesn't recover, even from an expected outage", async () => {
  const faults = [{ ...PULSAR, recovered: false, missingRows: undefined, error: "no recovery" }];
  Object.assign(cluster, { outcome: "failed", result: { faults } });
  const text = await terminal.run("failover-test", "--yes");
  expect(text.stdout).toMatch(/^isolate peer-2 +at least 44 s +at least 41 s +not checked +FAILED$/m);
  const json = await terminal.run("failover-test", "--yes", "--json");
  expect(JSON.parse(json.stdout)).toEqual({
    ok: false,
    state: "failed",
    job: "job-2",
    faults,
    error: expect.any(String),
  });
  expect([text.code, json.code]).toEqual([1, 1]);
});

test.each(["SIGINT", "SIGTERM"] as const)(
  "%s cancels the job, also from an isolated peer",
  async (signal) => {
    const cancel = "POST /jobs/job-1/cancel";
    cluster.outcome = "cancelled";
    daemon.instead[cancel] = [[503, problem(503, "no leader known")]];
    daemon.onHold = () => void process.emit(signal);
    const running = terminal.run("failover-test", "--yes");
    await eventually("a second request to cancel", 10_000, async () => daemon.asked(cancel).length === 2, 50);
    daemon.onHold = undefined;
    daemon.disconnect();
    expect(await running).toMatchObject({
      code: 1,
      stdout: expect.stringContaining("failover-test cancelled"),
    });
  },
);
