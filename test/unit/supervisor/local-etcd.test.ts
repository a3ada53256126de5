import { LocalEtcd } from "../../../lib/daemon/supervisor/local-etcd";

function member() {
  const at = { ms: 0, runnableMs: 0, leads: false, status: 200 as number | undefined, othersRespond: true };
  const etcd = new LocalEtcd({
    now: () => at.ms,
    runnableMs: () => at.runnableMs,
    leads: async () => at.leads,
    http: {
      get: async () => (at.status ? { status: at.status, body: "" } : Promise.reject(new Error("timeout"))),
    },
    quorumRead: async () => (at.othersRespond ? undefined : Promise.reject(new Error("no leader"))),
  });
  const isLaggingAfter = async (checks: number): Promise<boolean> => {
    for (let i = 0; i < checks; i++) await etcd.checkHealth();
    return etcd.isLagging;
  };
  return { at, etcd, isLaggingAfter };
}

/** Each step has the time since the last one, and whether the member believes that it leads. */
async function restartsAfter(
  steps: readonly (readonly [pauseMs: number, leads: boolean])[],
): Promise<number> {
  const { at, etcd } = member();
  let restarts = 0;
  for (const [pauseMs, leads] of steps) {
    Object.assign(at, { ms: at.ms + pauseMs, leads });
    etcd.noteStall(pauseMs);
    if (await etcd.checkLeadership()) restarts += 1;
  }
  return restarts;
}

test("a stall in which the daemon waited for a CPU is no VM pause", async () => {
  const { at, etcd } = member();
  at.leads = true;
  await etcd.checkLeadership();
  Object.assign(at, { ms: 15_000, runnableMs: 14_000, leads: false });
  etcd.noteStall(15_000);
  expect(await etcd.checkLeadership()).toBe(false);
});

test("a member that may have lost its leadership long before a stall is not restarted", async () => {
  const { at, etcd } = member();
  at.leads = true;
  await etcd.checkLeadership();
  // No check has succeeded since.
  Object.assign(at, { ms: 120_000, leads: false });
  etcd.noteStall(6_000);
  expect(await etcd.checkLeadership()).toBe(false);
});

test("a member lags after three failed health checks in a row, if others respond", async () => {
  const { at, isLaggingAfter } = member();
  at.status = undefined;
  expect([await isLaggingAfter(2), await isLaggingAfter(1)]).toEqual([false, true]);
  at.status = 200;
  expect(await isLaggingAfter(1)).toBe(false);
});

test("no member lags during an election: the others would serve no better", async () => {
  const { at, isLaggingAfter } = member();
  Object.assign(at, { status: 503, othersRespond: false });
  expect(await isLaggingAfter(5)).toBe(false);
  at.othersRespond = true;
  expect(await isLaggingAfter(1)).toBe(false);
});

test.each([
  [
    "loses the lead during a pause restarts once",
    [
      [15_000, true],
      [500, true],
      [500, false],
      [500, false],
    ],
    1,
  ],
  [
    "still leads after a pause does not restart",
    [
      [15_000, true],
      [4_900, true],
      [500, true],
      [500, false],
    ],
    0,
  ],
  [
    "is paused for a short time does not restart: no lease has expired",
    [
      [4_000, true],
      [500, false],
    ],
    0,
  ],
] as const)("a leader that %s", async (_what, steps, expected) => {
  expect(await restartsAfter([[500, true], ...steps])).toBe(expected);
});

test("a follower does not restart: it has no leases to end", async () => {
  expect(
    await restartsAfter([
      [500, false],
      [15_000, false],
      [500, false],
    ]),
  ).toBe(0);
});
