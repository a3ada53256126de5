import { until } from "../../../lib/util/wait";
import { onFakeClock } from "../../support/fake-time";

jest.mock("node:timers/promises", () => jest.requireActual("../../support/fakeable-sleep"));

const hangs = (): Promise<never> => new Promise(() => undefined);

test("stops at the deadline if a check hangs, and reports what the last one was waiting for", async () => {
  const looks = [async () => "2 of 3 members answer", hangs];
  const probe = (): Promise<string> => (looks.shift() ?? hangs)();
  const { result, ms } = await onFakeClock(() =>
    until(probe, { what: "etcd", deadlineMs: 1_200, everyMs: 10 }),
  );
  await expect(result).rejects.toThrow("etcd: timed out after 1 s: 2 of 3 members answer");
  expect(ms).toBe(1_200);
});

test("reports that there was no answer if the first check hangs", async () => {
  const { result } = await onFakeClock(() => until(hangs, { what: "Docker", deadlineMs: 100 }));
  await expect(result).rejects.toThrow("Docker: timed out after 0 s: no response");
});

test("lets a check finish after the deadline if it does the work itself", async () => {
  const work = (): Promise<undefined> => new Promise((resolve) => setTimeout(resolve, 1_300, undefined));
  const { result, ms } = await onFakeClock(() =>
    until(work, { what: "a copy", deadlineMs: 10, works: true }),
  );
  expect([await result, ms]).toEqual([undefined, 1_300]);
});
