/**
 * Runs `work` with fake timers, and returns its result with the simulated time that it took. Once `ready` has resolved, the clock jumps from
 * timer to timer. Code that sleeps with node:timers/promises also needs fakeable-sleep.ts.
 */
export async function onFakeClock<T>(
  work: () => Promise<T>,
  ready?: Promise<unknown>,
): Promise<{ result: Promise<T>; ms: number }> {
  jest.useFakeTimers({ doNotFake: ["nextTick", "queueMicrotask", "setImmediate"] });
  try {
    const start = performance.now();
    const result = work();
    let ms: number | undefined;
    void Promise.allSettled([result]).then(() => (ms = performance.now() - start));
    await ready;
    while (ms === undefined) await jest.advanceTimersToNextTimerAsync();
    return { result, ms };
  } finally {
    jest.useRealTimers();
  }
}
