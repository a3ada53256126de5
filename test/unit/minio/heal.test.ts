import { Healer } from "../../../lib/minio/heal";
import type { MinioNode } from "../../../lib/minio/nodes";
import { MemoryLog } from "../daemon/support";

const CAPACITY = { raw: 4000, usable: 3000, used: 0, available: 4000 };

/** Three nodes whose drives a test can take offline. */
function pool(leads = true, incomplete?: string, etcd: { unhealed?: readonly string[] } = {}) {
  const nodes = new Map(["peer-1", "peer-2", "peer-3"].map((p) => [p, { drivesOnline: 4, uptime: 100 }]));
  const healed: number[] = [];
  let failure: Error | undefined;
  let now = 0;
  const healer = new Healer({
    nodes: async () =>
      [...nodes].map(([peer, n]): MinioNode => ({ peer, drives: 4, capacity: CAPACITY, lost: [], ...n })),
    heal: async () => {
      if (failure) throw failure;
      healed.push(healed.length);
      return incomplete;
    },
    unhealed: () => etcd.unhealed,
    setUnhealed: async (peers) => (etcd.unhealed = peers),
    isLeader: () => leads,
    log: new MemoryLog().log,
    clock: () => now,
  });
  const tick = () => healer.tick(new AbortController().signal);
  /** A tick after every MinIO node has had the time to find the drives again. */
  const later = () => {
    now += 36_000;
    return tick();
  };
  return { healer, etcd, nodes, healed, tick, later, fail: (error?: Error) => void (failure = error) };
}

test("heals once, after all nodes use the drives of a returned peer again", async () => {
  const { nodes, healed, tick, later } = pool();
  expect(await tick()).toBe("all drives are online");
  nodes.set("peer-3", { drivesOnline: 0, uptime: 0 });
  expect(await tick()).toBe("drives offline: peer-3");
  expect(await later()).toBe("drives offline: peer-3");
  nodes.set("peer-3", { drivesOnline: 4, uptime: 3 });
  expect(await tick()).toBe(
    "drives of peer-3 are back: MinIO heals them once all of its nodes use them again",
  );
  expect(healed).toHaveLength(0);
  expect(await later()).toBe("healed MinIO after peer-3 returned");
  expect(await tick()).toBe("all drives are online");
  expect(healed).toHaveLength(1);
});

test("records a peer as unhealed until it is healed, but not at MinIO's first start", async () => {
  const { etcd, nodes, tick, later } = pool();
  const recordedAfterReturn = async (): Promise<readonly string[] | undefined> => {
    nodes.set("peer-3", { drivesOnline: 0, uptime: 0 });
    await tick();
    nodes.set("peer-3", { drivesOnline: 4, uptime: 3 });
    await tick();
    const { unhealed } = etcd;
    await later();
    return unhealed;
  };
  expect([await recordedAfterReturn(), await recordedAfterReturn()]).toEqual([undefined, ["peer-3"]]);
  expect(etcd.unhealed).toEqual([]);
});

test("a leader that starts during an outage records it", async () => {
  const { etcd, nodes, tick } = pool(true, undefined, { unhealed: [] });
  nodes.set("peer-3", { drivesOnline: 0, uptime: 0 });
  await tick();
  expect(etcd.unhealed).toEqual(["peer-3"]);
});

test("a new leader heals a peer that only the previous one has seen offline", async () => {
  const { etcd, tick, later } = pool(true, undefined, { unhealed: ["peer-3"] });
  await tick();
  expect(etcd.unhealed).toEqual(["peer-3"]);
  expect(await later()).toBe("healed MinIO after peer-3 returned");
  expect(etcd.unhealed).toEqual([]);
});

test("heals after a restart that happened between two checks", async () => {
  const { nodes, tick, later } = pool();
  await tick();
  nodes.set("peer-2", { drivesOnline: 4, uptime: 2 });
  await tick();
  expect(await later()).toBe("healed MinIO after peer-2 returned");
});

test("heals a peer's drives although those of another peer are offline", async () => {
  const { nodes, tick, later } = pool();
  nodes.set("peer-1", { drivesOnline: 0, uptime: 0 }).set("peer-2", { drivesOnline: 3, uptime: 100 });
  await tick();
  nodes.set("peer-1", { drivesOnline: 4, uptime: 1 });
  expect(await later()).toBe("healed MinIO after peer-1 returned");
});

test("retries a failed heal at the next check", async () => {
  const { nodes, healed, tick, later, fail } = pool();
  nodes.set("peer-3", { drivesOnline: 0, uptime: 0 });
  await tick();
  nodes.set("peer-3", { drivesOnline: 4, uptime: 3 });
  fail(new Error("not initialized"));
  await expect(later()).rejects.toThrow("not initialized");
  fail(undefined);
  expect(await tick()).toBe("healed MinIO after peer-3 returned");
  expect(healed).toHaveLength(1);
});

test("reports objects that could not be healed, and doesn't scan again for them", async () => {
  const { nodes, healed, tick, later } = pool(true, "2 object(s) could not be healed");
  await tick();
  nodes.set("peer-2", { drivesOnline: 4, uptime: 2 });
  await tick();
  expect(await later()).toBe("healed MinIO after peer-2 returned, but 2 object(s) could not be healed");
  await later();
  expect(healed).toHaveLength(1);
});

test("leaves healing to the leader", async () => {
  const { etcd, nodes, healed, tick, later } = pool(false, undefined, { unhealed: [] });
  nodes.set("peer-3", { drivesOnline: 0, uptime: 0 });
  await tick();
  nodes.set("peer-3", { drivesOnline: 4, uptime: 3 });
  expect(await later()).toBe("drives of peer-3 are back; the leader heals them");
  expect([healed, etcd.unhealed]).toEqual([[], []]);
});

test("a follower reports an outage that it has seen until the leader could have healed it", async () => {
  const { healer, nodes, tick, later } = pool(false, undefined, { unhealed: [] });
  await tick();
  nodes.set("peer-3", { drivesOnline: 4, uptime: 3 });
  await tick();
  expect(healer.recentlyOffline).toEqual(["peer-3"]);
  await later();
  expect(healer.recentlyOffline).toEqual([]);
});

test("records an outage right after MinIO's first start", async () => {
  const { etcd, nodes, tick } = pool();
  for (const drivesOnline of [0, 4, 0]) {
    nodes.set("peer-3", { drivesOnline, uptime: 0 });
    await tick();
  }
  expect(etcd.unhealed).toEqual(["peer-3"]);
});

test("a single node misses no write while it restarts", async () => {
  const { healer, etcd, nodes, tick } = pool(true, undefined, { unhealed: ["peer-1"] });
  for (const other of ["peer-2", "peer-3"]) nodes.delete(other);
  await tick();
  nodes.set("peer-1", { drivesOnline: 4, uptime: 3 });
  await tick();
  expect([etcd.unhealed, healer.recentlyOffline]).toEqual([[], []]);
});
