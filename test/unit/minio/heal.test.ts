import { Healer } from "../../../lib/minio/heal";
import type { MinioNode } from "../../../lib/minio/nodes";
import { MemoryLog } from "../daemon/support";

const CAPACITY = { raw: 4000, usable: 3000, used: 0, available: 4000 };

/** Three nodes whose drives a test can take offline. */
function pool(leads = true, incomplete?: string) {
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
  return { healer, nodes, healed, tick, later, fail: (error?: Error) => void (failure = error) };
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

test("reports a peer as pending until it is healed, but not at MinIO's first start", async () => {
  const { healer, nodes, tick, later } = pool();
  const pendingAfterReturn = async (): Promise<readonly string[]> => {
    nodes.set("peer-3", { drivesOnline: 0, uptime: 0 });
    await tick();
    nodes.set("peer-3", { drivesOnline: 4, uptime: 3 });
    await tick();
    const { pending } = healer;
    await later();
    await tick();
    return pending;
  };
  expect([await pendingAfterReturn(), await pendingAfterReturn(), healer.pending]).toEqual([
    [],
    ["peer-3"],
    [],
  ]);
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
  const { nodes, healed, tick, later } = pool(false);
  nodes.set("peer-3", { drivesOnline: 0, uptime: 0 });
  await tick();
  nodes.set("peer-3", { drivesOnline: 4, uptime: 3 });
  expect(await later()).toBe("drives of peer-3 are back; the leader heals them");
  expect(healed).toHaveLength(0);
});
