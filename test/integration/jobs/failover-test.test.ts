/** The job in the real engine, on a simulated clock. Milvus, nftables and the network are fakes, which `outages` describes. */
import type { FaultResult, Job, StatusReply } from "../../../lib/api/wire";
import { isOurs } from "../../../lib/backups/portable/names";
import type { ClusterSpec, MinioStorage } from "../../../lib/cluster/spec";
import type { Adapters } from "../../../lib/daemon/forming/step";
import { healDrives } from "../../../lib/daemon/jobs/converge/repair";
import { jobType } from "../../../lib/daemon/jobs/types";
import { failoverTest } from "../../../lib/daemon/jobs/types/failover-test";
import { assertTestable, peersToIsolate } from "../../../lib/daemon/jobs/types/failover-test/plan";
import { tryConnect } from "../../../lib/daemon/supervisor/network/connect";
import type { PeerTasks } from "../../../lib/daemon/tasks/task";
import { FakeMilvus } from "../../../lib/milvus/fake";
import { MILVUS_SESSIONS } from "../../../lib/milvus/sessions";
import { REDISCOVERY_S } from "../../../lib/minio/heal";
import { Cluster, type Peer } from "../../unit/daemon/jobs-support";
import { identityOf, SECRETS, specOf } from "../../unit/daemon/support";

jest.mock("node:timers/promises", () => jest.requireActual("../../support/fakeable-sleep"));
jest.mock("../../../lib/daemon/supervisor/network/connect");
jest.mock("../../../lib/daemon/jobs/converge/repair", () => ({
  healDrives: jest.fn(),
  HEAL_MS: 24 * 3_600_000,
}));
jest.setTimeout(120_000);

const NAMES = ["peer-1", "peer-2", "peer-3"];
const HEALTHY: StatusReply = { health: "ok", endpoints: [], resilience: [], peers: [] };

let cluster: Cluster;
let milvus: FakeMilvus;
let leader: Peer;
/** Seconds without service, by fault. peer-2 runs Pulsar. */
let outages: Record<string, number>;
let outageEndMs: number;
let isolationEndMs: number;
/** When the rules in each peer's table expire. */
let tables: Map<string, number>;
let injected: string[];
let status: StatusReply;
let onFault: (fault: string) => void;

const isIsolated = (peer: string): boolean => performance.now() < (tables.get(peer) ?? 0);
const nameAt = (address: string): string => `peer-${/\.0\.1(\d)/.exec(address)![1]}`;

function inject(fault: string): void {
  injected.push(`${fault} by ${leader.name}`);
  outageEndMs = performance.now() + outages[fault]! * 1_000;
  onFault(fault);
}

function activate(address: string): void {
  const session = JSON.stringify({ Address: `${address}:53100`, ServerID: performance.now() });
  cluster.store.put(`${MILVUS_SESSIONS}rootcoord`, session);
}

function elect(name: string): void {
  for (const peer of cluster.peers) peer.term = undefined;
  leader = cluster.peers.find((peer) => peer.name === name)!;
  cluster.elect(leader);
}

const run = async (peer: string, task: { name: string }, params: { seconds: number }): Promise<void> => {
  if (isIsolated(peer)) throw new Error(`${peer}: its daemon cannot be reached`);
  if (task.name === "remove-isolation") return void tables.delete(peer);
  if (task.name === "isolate-peer")
    tables.set(peer, (isolationEndMs = performance.now() + (params.seconds + 2) * 1_000));
  else setTimeout(() => activate("198.18.0.11"), 4_000);
  inject(`${task.name} ${peer}`);
};

async function getStatus(): Promise<{ status: number; body: string }> {
  const isDegraded = NAMES.some(isIsolated) || performance.now() < outageEndMs;
  return { status: 200, body: JSON.stringify(isDegraded ? { ...status, health: "degraded" } : status) };
}

beforeEach(() => {
  jest.useFakeTimers();
  cluster = new Cluster();
  milvus = new FakeMilvus(SECRETS.milvusRootPassword);
  outages = {
    "kill-coordinator peer-3": 4,
    "isolate-peer peer-1": 6,
    "isolate-peer peer-3": 8,
    "isolate-peer peer-2": 45,
  };
  [outageEndMs, tables, injected, status, onFault] = [0, new Map(), [], HEALTHY, () => undefined];
  milvus.onCall = (_, address) => {
    if (performance.now() < outageEndMs || isIsolated(nameAt(address))) throw new Error("unavailable");
  };
  jest.mocked(tryConnect).mockImplementation(async (at) => (isIsolated(nameAt(at)) ? "failed" : "accepted"));
  jest.mocked(healDrives).mockImplementation(async (_, [peer]) => {
    const isEarly = performance.now() < isolationEndMs + REDISCOVERY_S * 1_000;
    injected.push(`heal ${peer}${isEarly ? " before MinIO has reconnected" : ""}`);
  });
  activate("198.18.0.13");
  for (const name of NAMES)
    cluster.add(name, [jobType(failoverTest)], {
      tickMs: 200,
      environment: async () => ({
        identity: identityOf("/data", name),
        secrets: { cluster: SECRETS },
        secretsOf: async () => ({ cluster: SECRETS }),
        adapters: { milvus, store: cluster.store, http: { get: getStatus } } as unknown as Adapters,
        tasks: { run } as unknown as PeerTasks,
        handOver: async () => elect(NAMES.find((other) => other !== name)!),
      }),
    });
  elect("peer-1");
});

afterEach(async () => {
  await Promise.all([cluster.close(), jest.advanceTimersByTimeAsync(10_000)]);
  jest.useRealTimers();
});

async function runJob(): Promise<Job & { faults: FaultResult[] }> {
  const { id } = (await leader.engine.submit({ type: "failover-test" })).job;
  for (let s = 0; s < 1_800 && !cluster.job(id).endedAt; s += 1) await jest.advanceTimersByTimeAsync(1_000);
  const job = cluster.job(id);
  return { ...job, faults: (job.result?.faults ?? []) as FaultResult[] };
}

/** Does something 5 s after each start of a fault. */
function during(fault: string, action: () => unknown): void {
  onFault = (started) => void (started === fault && setTimeout(action, 5_000));
}

const cancel = (): Promise<Job> => leader.engine.cancel(cluster.jobs()[0]!.id);
const leftovers = (): string[] => [...tables.keys(), ...milvus.collections.keys()];

test("measures each fault from a peer that isn't isolated, and heals MinIO before the next one", async () => {
  const collections = new Set<string>();
  onFault = () => milvus.inMemory.forEach((replicas, name) => collections.add(`${name} x${replicas}`));
  const { state, faults, error } = await runJob();
  expect([state, error]).toEqual(["succeeded", undefined]);
  expect(injected).toEqual([
    "kill-coordinator peer-3 by peer-1",
    "isolate-peer peer-1 by peer-2",
    "heal peer-1",
    "isolate-peer peer-3 by peer-2",
    "heal peer-3",
    "isolate-peer peer-2 by peer-1",
    "heal peer-2",
  ]);
  const seconds = faults.map(({ downtimeMs }) =>
    Object.values(downtimeMs).map((ms) => Math.floor(ms / 1_000)),
  );
  expect(seconds).toEqual([4, 6, 8, 45].map((s) => [s, s]));
  expect(faults.map((f) => [f.outageExpected, f.recovered, f.missingRows])).toEqual(
    [false, false, false, true].map((expected) => [expected, true, 0]),
  );
  expect([...collections]).toEqual(["milvus_onprem_failover_test x1"]);
  expect(isOurs({ database: "default", name: "milvus_onprem_failover_test" })).toBe(true);
  expect([leftovers(), milvus.open]).toEqual([[], 0]);
});

describe("stops at a fault", () => {
  test("if service only returns with the isolated peer", async () => {
    outages["isolate-peer peer-1"] = 33;
    const { state, error, faults } = await runJob();
    expect(state).toBe("failed");
    expect(error).toMatch(/^isolate peer-1: no failover during the isolation of 30 s: can't write through/);
    expect(faults[1]).toMatchObject({ recovered: true, missingRows: 0 });
    expect([injected.length, leftovers()]).toEqual([2, []]);
  });

  test("that loses a row which was acknowledged under an earlier leader", async () => {
    during("isolate-peer peer-1", () => {
      const [rows] = milvus.collections.values();
      rows!.delete([...rows!.keys()][0]!);
    });
    const { state, faults } = await runJob();
    expect([state, faults.map((f) => f.missingRows), leftovers()]).toEqual(["failed", [0, 1], []]);
  });

  test("after which the cluster stays degraded, although it serves", async () => {
    during("kill-coordinator peer-3", () => (status = { ...HEALTHY, health: "degraded" }));
    const { error, faults } = await runJob();
    expect(error).toMatch(/^kill coordinator: no recovery: .* the cluster is degraded/);
    expect([faults.map((f) => [f.recovered, f.missingRows]), leftovers()]).toEqual([
      [[false, undefined]],
      [],
    ]);
  });

  test("if service doesn't return with Pulsar's host, and names what it can't remove", async () => {
    outages["isolate-peer peer-2"] = Infinity;
    const { error, faults } = await runJob();
    expect(error).toMatch(/^isolate peer-2: no recovery: .*; cleanup: the removal of milvus_onprem_failover/);
    expect(faults[3]!.downtimeMs.writes).toBeGreaterThan(600_000);
  });

  test("that had no effect", async () => {
    during("isolate-peer peer-1", () => tables.clear());
    expect((await runJob()).error).toContain("peer-1 is reachable although it should be isolated");
  });

  test("that interrupts the leader twice", async () => {
    during("isolate-peer peer-1", () => elect(leader.name === "peer-2" ? "peer-3" : "peer-2"));
    const { error, faults } = await runJob();
    expect(error).toContain("the leader changed during this fault 2 times");
    expect(injected.slice(1)).toEqual(["isolate-peer peer-1 by peer-2", "isolate-peer peer-1 by peer-3"]);
    expect([faults.length, leftovers()]).toEqual([1, []]);
  });
});

test.each([
  ["cancelled", cancel],
  ["cancelled, and its leader is lost", () => cancel().then(() => elect("peer-3"))],
])("leaves nothing behind when it is %s during an isolation", async (_, interrupt) => {
  during("isolate-peer peer-1", interrupt);
  expect([(await runJob()).state, injected.length, leftovers()]).toEqual(["cancelled", 2, []]);
});

test("waits for a MinIO heal before the next fault, even if that takes longer than a recovery may", async () => {
  let injectedAtHeal: string[] = [];
  during("kill-coordinator peer-3", () => {
    status = {
      ...HEALTHY,
      health: "degraded",
      unhealed: ["peer-3"],
      service: { reads: { ok: true }, writes: { ok: true } },
    };
    setTimeout(() => ([status, injectedAtHeal] = [HEALTHY, [...injected]]), 700_000);
  });
  expect((await runJob()).state).toBe("succeeded");
  expect(injectedAtHeal).toEqual(["kill-coordinator peer-3 by peer-1"]);
});

test("injects nothing into a degraded cluster", async () => {
  status = { ...HEALTHY, health: "degraded" };
  expect((await runJob()).error).toMatch(/^prepare: can't test failover: the cluster is degraded/);
  expect([injected, milvus.calls]).toEqual([[], []]);
});

describe("preconditions", () => {
  const spec = specOf("/data");
  const peer = { name: "peer-3", address: "198.18.0.13", reachable: true, components: [] };
  const pools = [{ peers: ["peer-1", "peer-2"], drivesPerPeer: 4, mountPoints: [] }];
  const twoPeers = { ...(spec.storage as MinioStorage), pools };
  const oneProxy = spec.peers.map((p, i) => ({
    ...p,
    roles: p.roles.filter((r) => r !== "proxy" || i === 0),
  }));

  test.each<[string, Partial<ClusterSpec>, Partial<StatusReply>]>([
    ["etcd would lose its quorum", { peers: spec.peers.slice(0, 2), storage: twoPeers }, {}],
    ["MinIO would lose its write quorum", { storage: twoPeers }, {}],
    ["only one peer has the role proxy", { peers: oneProxy }, {}],
    ['control.watchdog is "monitor"', { control: { ...spec.control, watchdog: "monitor" } }, {}],
    ["automatic actions are paused", {}, { paused: { since: "2026-01-02T03:04:05.000Z" } }],
    ["peer-3 is unreachable", {}, { health: "degraded", peers: [{ ...peer, reachable: false }] }],
    ["peer-3 runs the daemon of release 0.2.0", {}, { peers: [{ ...peer, daemonVersion: "0.2.0" }] }],
  ])("reject a cluster if %s", (reason, specChange, statusChange) => {
    expect(() => assertTestable({ ...spec, ...specChange }, { ...HEALTHY, ...statusChange })).toThrow(reason);
  });

  test("leave out Pulsar's host if Pulsar would fail over", () => {
    const queue = { ...spec.queue, failover: { host: "peer-3", afterSeconds: 600 } };
    expect(peersToIsolate({ ...spec, queue })).toEqual(["peer-1", "peer-3"]);
  });
});
