import type { ClusterSpec } from "../../../../lib/cluster/spec";
import { alertLine } from "../../../../lib/daemon/alerts/alert";
import type { StopRecord } from "../../../../lib/daemon/store/records";
import { loginsOf, ServiceWatch, type ServicePast } from "../../../../lib/daemon/watchdog/service-watch";
import { FakeMilvus } from "../../../../lib/milvus/fake";
import { identityOf, SECRETS, specOf } from "../support";

const spec = specOf("/data");
const ADDRESS = "198.18.0.11:19537";

/** The watch of peer-1. */
class World {
  readonly milvus = new FakeMilvus(SECRETS.milvusRootPassword);
  readonly said: string[] = [];
  stopped: StopRecord | undefined;
  changing: ClusterSpec | undefined;

  watch(past: ServicePast = {}, now?: () => number): ServiceWatch {
    return new ServiceWatch({
      now,
      spec,
      self: identityOf("/data"),
      stopped: () => this.stopped,
      changing: () => this.changing,
      service: { milvus: this.milvus, secrets: async () => ({ cluster: SECRETS }), past },
      alerts: { raise: (alert) => void this.said.push(alertLine(alert)) },
    });
  }
}

async function ticks(watch: ServiceWatch, count: number): Promise<void> {
  for (let i = 0; i < count; i++) await watch.tick();
}

test("tries whether clients can read and write through this peer's own load balancer", async () => {
  const world = new World();
  const watch = world.watch();
  await ticks(watch, 1);
  expect(watch.facts).toBeUndefined();
  await ticks(watch, 1);
  expect(watch.facts).toMatchObject({ read: { ok: true }, write: { ok: true } });
  expect(world.milvus.calls.every((call) => call.endsWith(` ${ADDRESS}`))).toBe(true);
});

test("a watch that replaces another one continues with its results", async () => {
  const world = new World();
  const past: ServicePast = {};
  const first = world.watch(past);
  await ticks(first, 2);
  world.milvus.dead.add(ADDRESS);
  await first.stop();
  const second = world.watch(past);
  await ticks(second, 2);
  expect(second.facts).toMatchObject({ read: { ok: false, worked: true }, write: { ok: false } });
});

test("does nothing while the cluster is stopped", async () => {
  const world = new World();
  const watch = world.watch();
  await ticks(watch, 2);
  world.milvus.calls.length = 0;
  world.stopped = { job: "j", done: false };
  world.milvus.dead.add(ADDRESS);
  await ticks(watch, 30);
  expect(watch.facts).toBeUndefined();
  expect([...world.milvus.calls, ...world.said]).toEqual([]);
  expect(world.milvus.open).toBe(0);
});

test("a probe that was running when the cluster was stopped doesn't count", async () => {
  const world = new World();
  const watch = world.watch();
  await ticks(watch, 2);
  world.milvus.onCall = () => void (world.stopped = { job: "j", done: false });
  await ticks(watch, 1);
  expect(watch.facts).toBeUndefined();
});

test("if probes are inconclusive for a minute, an alert says why, and the next watch resolves it", async () => {
  const world = new World();
  const past: ServicePast = {};
  let nowMs = 0;
  const first = world.watch(past, () => nowMs);
  world.milvus.rootPassword = "changed by hand";
  for (; nowMs < 60_000; nowMs += 5_000) await first.tick();
  expect([world.said, first.probeError]).toEqual([[], undefined]);
  for (; nowMs < 120_000; nowMs += 5_000) await first.tick();
  expect(first.probeError).toBe("Milvus refuses root's password");
  const second = world.watch(past, () => nowMs);
  world.milvus.rootPassword = SECRETS.milvusRootPassword;
  await ticks(second, 3);
  expect(second.probeError).toBeUndefined();
  expect(world.said).toEqual([
    `PROBE_DOWN_ALERT node=peer-1 down_for=60s reason="Milvus refuses root's password"`,
    "PROBE_UP_ALERT node=peer-1 was_down=120s",
  ]);
});

test("while a change replaces the port, the new one is tried, too", async () => {
  const world = new World();
  const watch = world.watch();
  await ticks(watch, 2);
  world.changing = { ...spec, ports: { ...spec.ports, lb: 20000 } };
  world.milvus.dead.add(ADDRESS);
  world.milvus.errors.set("insert", [new Error("connection dropped")]);
  await ticks(watch, 1);
  expect(await watch.tick().then(() => watch.facts)).toMatchObject({ write: { ok: true } });
  expect(world.milvus.calls.at(-1)).toContain(":20000");
});

test("while a change replaces the password, both are tried, the current one first", () => {
  const next = { of: "2", cluster: { ...SECRETS, milvusRootPassword: "new" } };
  expect(loginsOf(["a", "a"], { cluster: SECRETS, next })).toEqual([
    { address: "a", password: SECRETS.milvusRootPassword },
    { address: "a", password: "new" },
  ]);
  expect(() => loginsOf(["a"], undefined)).toThrow("no secrets");
});
