import { PeriodicTask } from "../../../lib/util/periodic-task";

class Counter extends PeriodicTask {
  protected override readonly tickMs = 20;
  looks = 0;

  async tick(): Promise<void> {
    this.looks += 1;
  }
}

class Patient extends Counter {
  protected override readonly runsAtStart = false;
}

test("runs at the start, and then once per tick", async () => {
  const watch = new Counter({});
  watch.start();
  expect(watch.looks).toBe(1);
  await new Promise((resolve) => setTimeout(resolve, 100));
  expect(watch.looks).toBeGreaterThan(1);
  await watch.stop();
});

test("a tick that throws is logged once, and the loop continues", async () => {
  const warnings: string[] = [];
  let third = (): void => undefined;
  class Failing extends Counter {
    override async tick(): Promise<void> {
      if (++this.looks === 3) third();
      throw new Error("a bug");
    }
  }
  const watch = new Failing({ log: { warn: (text: unknown) => void warnings.push(String(text)) } });
  await new Promise<void>((resolve) => ((third = resolve), watch.start()));
  await watch.stop();
  expect(warnings).toEqual(["Failing failed, and will be retried: a bug"]);
});

test("can wait one tick before its first run", async () => {
  const watch = new Patient({});
  watch.start();
  expect(watch.looks).toBe(0);
  await new Promise((resolve) => setTimeout(resolve, 100));
  expect(watch.looks).toBeGreaterThan(0);
  await watch.stop();
});

test("stops at once, even before its first run", async () => {
  const watch = new Patient({ tickMs: 60_000 });
  watch.start();
  await watch.stop();
  expect(watch.looks).toBe(0);
});
