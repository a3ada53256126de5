import type { QueueInput } from "../../../lib/cluster/spec";
import { canSpare, type LostDrive, resilience, thinText } from "../../../lib/plan/resilience";
import { summary } from "../../../lib/plan/summary";
import { names, peers, pool, spec } from "../cluster/fixture";

const OTHERS = ["proxy", "query", "data", "index"].map((role) => `${role} on every peer`).join(", ");

test("three peers with four drives", () => {
  expect(summary(spec())).toEqual([
    "etcd: 3 members, survives the loss of 1",
    "MinIO: 1 erasure set of 12 drives on peer-1, peer-2, peer-3, parity 4, 67% of the raw capacity usable; survives the loss of 1 peer for reads, 1 for writes, and in each set of 4 drives for reads, 4 for writes",
    "Pulsar: one, on peer-2; while that peer is down no write is accepted, and reads are eventually consistent only",
    `Milvus: coord on 2 of 3 peers, ${OTHERS}; load collections with 1 replica`,
  ]);
});

test("a layout that survives nothing says so", () => {
  const two = spec({ peers: peers(2), storage: pool(names(1, 2), 2) });
  expect(summary(two).slice(0, 2)).toEqual([
    "etcd: 2 members, survives the loss of 0",
    "MinIO: 1 erasure set of 4 drives on peer-1, peer-2, parity 2, 50% of the raw capacity usable; survives the loss of 1 peer for reads, 0 for writes, and in each set of 2 drives for reads, 1 for writes",
  ]);
});

test("of two pools, the weaker one decides what MinIO survives", () => {
  const pools = [
    { peers: names(1, 3), drivesPerPeer: 4, driveGib: 1000 },
    { peers: names(4, 5), drivesPerPeer: 4, driveGib: 500 },
  ];
  expect(summary(spec({ peers: peers(5), storage: { pools } })).slice(1, 4)).toEqual([
    "MinIO pool 1: 1 erasure set of 12 drives on peer-1, peer-2, peer-3, parity 4, 8000 of 12000 GiB usable (67%); survives the loss of 1 peer for reads, 1 for writes, and in each set of 4 drives for reads, 4 for writes",
    "MinIO pool 2: 1 erasure set of 8 drives on peer-4, peer-5, parity 4, 2000 of 4000 GiB usable (50%); survives the loss of 1 peer for reads, 0 for writes, and in each set of 4 drives for reads, 3 for writes",
    "MinIO: a pool without its quorum stops them all; together they survive the loss of 1 peer for reads, 0 for writes",
  ]);
});

test("recommends more replicas if there are dedicated query peers", () => {
  const members = peers(5).map((p, i) => (i < 3 ? p : { ...p, roles: ["query" as const] }));
  const milvus = summary(spec({ peers: members, storage: pool(names(1, 3)) })).at(-1);
  expect(milvus).toBe(
    "Milvus: coord on 2 of 5 peers, proxy on 3 of 5 peers, query on every peer, data on 3 of 5 peers, index on 3 of 5 peers; " +
      "load collections with 2 replicas",
  );
});

test("one peer with external storage and queue", () => {
  const lone = spec({
    mode: "standalone",
    peers: peers(1),
    storage: { s3: { endpoint: "https://s3.example" } },
    queue: { externalPulsar: { serviceUrl: "pulsar+ssl://pulsar.example:6651" } },
  });
  expect(summary(lone)).toEqual([
    "etcd: 1 member, survives the loss of 0",
    "objects: bucket milvus-bucket at s3.example, outside the cluster: as available and durable as that is",
    "Pulsar: pulsar+ssl://pulsar.example:6651, outside the cluster; writes are accepted while it is reachable",
    "Milvus: one process on peer-1; while that peer is down nothing is served",
  ]);
  expect(resilience(lone)).toEqual({ etcdLost: 0 });
});

test.each<[QueueInput, string]>([
  [
    { embedded: "woodpecker" },
    "Woodpecker: Milvus' log is in the object store and its metadata in etcd; it survives what both survive",
  ],
  [
    { externalKafka: { brokers: ["k-1:9092", "k-2:9092"] } },
    "Kafka: k-1:9092, k-2:9092, outside the cluster; writes are accepted while it is reachable",
  ],
])("queue %j", (queue, line) => {
  expect(summary(spec({ version: "v2.6.22", queue }))[2]).toBe(line);
});

test("rocksmq is as safe as the one disk that it is on", () => {
  expect(summary(spec({ mode: "standalone", peers: peers(1), queue: undefined }))[2]).toBe(
    "rocksmq: Milvus' log is on the one peer's disk; it is lost with that disk",
  );
});

test.each([
  [3, 4, undefined, { etcdLost: 1, storageLostForReads: 1, storageLostForWrites: 1 }],
  [5, 2, undefined, { etcdLost: 2, storageLostForReads: 2, storageLostForWrites: 2 }],
  [5, 3, undefined, { etcdLost: 2, storageLostForReads: 1, storageLostForWrites: 1 }],
  [3, 4, 6, { etcdLost: 1, storageLostForReads: 1, storageLostForWrites: 1 }],
  [7, 1, undefined, { etcdLost: 2, storageLostForReads: 3, storageLostForWrites: 3 }],
])("%i peers x %i drives, parity %p", (count, drivesPerPeer, parity, expected) => {
  const compiled = spec({
    peers: peers(count),
    storage: { ...pool(names(1, count), drivesPerPeer), parity },
  });
  expect(resilience(compiled)).toEqual(expected);
});

test("host names that count up make other erasure sets than names that do not", () => {
  const sets = (members: string[]): string => {
    const all = members.map((name, i) => ({ name, address: `198.18.0.${11 + i}` }));
    return summary(spec({ peers: all, storage: pool(members, 7) }))[1]!.split(" on ")[0]!;
  };
  expect(sets(["db-1", "db-2", "db-3"])).toBe("MinIO: 7 erasure sets of 3 drives");
  expect(sets(["red", "green", "blue"])).toBe("MinIO: 3 erasure sets of 7 drives");
});

describe("what is lost already", () => {
  const drive = (peer: string, i: number): LostDrive => ({
    peer,
    path: `/mnt/disk${i}`,
    state: "offline",
    pool: 0,
    set: 0,
  });
  const all = (peer: string): LostDrive[] => [1, 2, 3, 4].map((i) => drive(peer, i));
  const tolerance = (drives: LostDrive[]) => {
    const { storageLostForReads: reads, storageLostForWrites: writes } = resilience(spec(), {
      etcd: [],
      drives,
    });
    return [reads, writes];
  };

  test("after the loss of one drive or one peer, no other peer may be lost", () => {
    expect(tolerance([])).toEqual([1, 1]);
    expect(tolerance([drive("peer-1", 1)])).toEqual([0, 0]);
    expect(tolerance(all("peer-3"))).toEqual([0, 0]);
    expect(resilience(spec(), { etcd: ["peer-3"], drives: [] }).etcdLost).toBe(0);
  });

  test("only the peer with the failed drive can be spared", () => {
    const lost = [drive("peer-1", 1)];
    expect(["peer-1", "peer-2"].map((peer) => canSpare(spec(), lost, peer))).toEqual([true, false]);
  });

  test("is named in the summary and in the plan's warning", () => {
    const drives = [drive("peer-1", 1)];
    const text = summary(spec(), { etcd: ["peer-3"], drives }).join("\n");
    expect(text).toContain("survives the loss of 0 more: peer-3 unavailable");
    expect(text).toContain("survives the loss of 0 peers for reads");
    expect(text).toContain("drive /mnt/disk1 is offline on peer-1");
    expect(thinText(spec(), { tolerance: { etcd: 1, reads: 0, writes: 1 }, peers: [{ drives }] })).toBe(
      "reads of stored objects: 0 peers may be lost now, 1 at other times (drive /mnt/disk1 is offline on peer-1)",
    );
    expect(thinText(spec(), { tolerance: { etcd: 1, reads: 1, writes: 1 }, peers: [] })).toBeUndefined();
    const now = { tolerance: { etcd: 1, reads: 0, writes: 1 }, peers: [], unhealed: ["peer-3"] };
    expect(thinText(spec(), now)).toMatch(/\(drive \S+ is unhealed on peer-3, /);
    // An older daemon reports no tolerance.
    expect(thinText(spec(), { peers: [] })).toBeUndefined();
  });
});
