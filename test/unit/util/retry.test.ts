import { retry } from "../../../lib/util/retry";
import { onFakeClock } from "../../support/fake-time";

jest.mock("node:timers/promises", () => jest.requireActual("../../support/fakeable-sleep"));

const failing = (): jest.Mock<Promise<string>> => jest.fn().mockRejectedValue(new Error("busy"));

test("retries until an attempt succeeds", async () => {
  const work = failing().mockRejectedValueOnce(new Error("busy")).mockResolvedValueOnce("done");
  expect(await retry(work, { maxMs: 1 })).toBe("done");
});

test.each([
  ["a permanent error", { when: () => false }],
  ["a delay beyond the budget", { budgetMs: 60_000, delayMs: () => 61_000 }],
])("%s ends it with that error", async (_, options) => {
  const work = failing();
  await expect(retry(work, { maxMs: 1, ...options })).rejects.toThrow("busy");
  expect(work).toHaveBeenCalledTimes(1);
});

test("uses the whole budget, even if the next backoff would end after it", async () => {
  const work = failing();
  const { result, ms } = await onFakeClock(() =>
    retry(work, { initialMs: 3_600_000, maxMs: 3_600_000, budgetMs: 200 }),
  );
  await expect(result).rejects.toThrow("busy");
  expect(ms).toBe(200);
  expect(work.mock.calls.length).toBeGreaterThan(1);
});

test("an abort ends the delay", async () => {
  const abort = new AbortController();
  setTimeout(() => abort.abort(new Error("cancelled")), 10);
  const hour = { initialMs: 3_600_000, maxMs: 3_600_000, signal: abort.signal };
  await expect(retry(failing(), hour)).rejects.toThrow("cancelled");
});
