import { Standstill } from "../../../../lib/daemon/silence/own-etcd";

/** Looks at a member of etcd. Each step has the time since the last one, and whether the member believes that it leads. */
async function restartsAfter(
  steps: readonly (readonly [pauseMs: number, leads: boolean])[],
  mode: "auto" | "monitor" = "auto",
): Promise<number> {
  let nowMs = 0;
  let leads = false;
  let restarts = 0;
  const watch = new Standstill({
    now: () => nowMs,
    mode: () => mode,
    leads: async () => leads,
    restartEtcd: async () => void (restarts += 1),
    log: { warn: () => undefined },
  });
  for (const [pauseMs, isLeader] of steps) {
    nowMs += pauseMs;
    leads = isLeader;
    await watch.tick();
  }
  return restarts;
}

test("monitor mode restarts nothing", async () => {
  const steps = [
    [500, true],
    [15_000, true],
    [500, false],
  ] as const;
  expect([await restartsAfter(steps), await restartsAfter(steps, "monitor")]).toEqual([1, 0]);
});

test.each([
  [
    "loses the lead during a standstill restarts once",
    [
      [15_000, true],
      [500, true],
      [500, false],
      [500, false],
    ],
    1,
  ],
  [
    "still leads after a standstill does not restart",
    [
      [15_000, true],
      [4_900, true],
      [500, false],
    ],
    0,
  ],
  [
    "stands still for a short time does not restart: no lease has expired",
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
