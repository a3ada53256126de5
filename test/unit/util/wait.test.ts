import { until } from "../../../lib/util/wait";

const hangs = (): Promise<never> => new Promise(() => undefined);

test("stops at the deadline if a check hangs, and reports what the last one was waiting for", async () => {
  const begun = performance.now();
  const looks = [async () => "2 of 3 members answer", hangs];
  const probe = (): Promise<string> => (looks.shift() ?? hangs)(); // a timer may end a moment early
  await expect(until(probe, { what: "etcd", deadlineMs: 1_200, everyMs: 10 })).rejects.toThrow(
    "etcd: timed out after 1 s: 2 of 3 members answer",
  );
  expect(performance.now() - begun).toBeLessThan(2_500);
});

test("reports that there was no answer if the first check hangs", async () => {
  await expect(until(hangs, { what: "Docker", deadlineMs: 100 })).rejects.toThrow(
    "Docker: timed out after 0 s: no response",
  );
});

test("lets a check finish after the deadline if it does the work itself", async () => {
  const work = (): Promise<undefined> => new Promise((resolve) => setTimeout(resolve, 1_300, undefined));
  await until(work, { what: "a copy", deadlineMs: 10, works: true });
});
