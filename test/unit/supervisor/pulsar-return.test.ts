import { PulsarFailover } from "../../../lib/daemon/supervisor/pulsar-failover";
import { failedOver } from "../../../lib/plan/queue";
import { spec } from "../cluster/fixture";

const BEFORE = spec({
  queue: { pulsarSingleton: { host: "peer-2", failover: { host: "peer-3", afterSeconds: 120 } } },
});
const AFTER = failedOver(BEFORE)!;
const versioned = <T>(value: T): { value: T; modRevision: string } => ({ value, modRevision: "1" });

function returning() {
  const at = { spec: AFTER, isChanging: false, fails: false, caughtUp: 0 };
  const watch = new PulsarFailover({
    submit: async () => undefined,
    alerts: { raise: () => undefined },
    read: async () => ({
      spec: versioned({ generation: 2, digest: "d", spec: at.spec }),
      change: at.isChanging ? versioned({ job: "j", digest: "d", spec: BEFORE }) : undefined,
    }),
    catchUp: async (wanted) => {
      expect(wanted).toEqual(AFTER);
      if (at.fails) throw new Error("no registry");
      at.caughtUp += 1;
    },
    events: { record: () => undefined },
  });
  return { at, watch };
}

test("a peer whose Pulsar has moved elsewhere catches up", async () => {
  const { at, watch } = returning();
  await watch.catchUp("peer-2");
  expect(at.caughtUp).toBe(1);
});

test("tries again after a failure", async () => {
  const { at, watch } = returning();
  at.fails = true;
  await expect(watch.catchUp("peer-2")).rejects.toThrow("no registry");
  at.fails = false;
  await watch.catchUp("peer-2");
  expect(at.caughtUp).toBe(1);
});

test.each([
  ["while a change is under way", { isChanging: true }],
  ["if Pulsar belongs on this peer", { spec: BEFORE }],
])("does nothing %s", async (_, change) => {
  const { at, watch } = returning();
  Object.assign(at, change);
  await watch.catchUp("peer-2");
  expect(at.caughtUp).toBe(0);
});
