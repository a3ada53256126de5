import type { WatchdogMode } from "../../../../lib/cluster/spec";
import { type Alert, alertLine } from "../../../../lib/daemon/alerts/alert";
import { rolesIn } from "../../../../lib/cluster/roles";
import { Backoffs } from "../../../../lib/daemon/watchdog/backoffs";
import { MaintenanceMarks } from "../../../../lib/daemon/watchdog/marks";
import { Watchdog } from "../../../../lib/daemon/watchdog/watchdog";
import { eventually } from "../../../support/eventually";
import { MemoryLog, specOf, temporaryDir } from "../support";
import { FakeComponents } from "../../../../lib/docker/fake";

const runDir = temporaryDir();

/** A watchdog whose clock moves when the test says so. */
class Bench {
  fenced: string | undefined;
  readonly log = new MemoryLog();
  readonly alerts: string[] = [];
  readonly marks: MaintenanceMarks;
  mode: WatchdogMode = "auto";
  missing = new Map<string, string>();
  asked = 0;
  /** Called in the middle of each look. */
  beforeMissing = async (): Promise<void> => undefined;
  nowMs = 0;
  readonly watchdog: Watchdog;

  constructor(readonly engine = new FakeComponents("etcd", "minio", "pulsar", "proxy")) {
    this.marks = new MaintenanceMarks(() => this.nowMs);
    this.watchdog = new Watchdog({
      node: "peer-1",
      components: this.engine,
      roles: rolesIn(specOf("/data")).map(({ name }) => name),
      marks: this.marks,
      fenced: (service) => (service === this.fenced ? "is fenced" : undefined),
      backoffs: new Backoffs(runDir.path()),
      mode: () => this.mode,
      missing: async (allWell) => {
        await this.beforeMissing();
        if (!allWell) this.asked++;
        return this.missing;
      },
      alerts: { raise: (alert: Alert) => void this.alerts.push(alertLine(alert)) },
      log: this.log.log,
      now: () => this.nowMs,
    });
    // Past the grace after the daemon's start.
    this.nowMs = 60_000;
  }

  /** Looks `count` times, one tick apart, and waits for all actions. */
  async ticks(count: number): Promise<string> {
    let said = "";
    for (let i = 0; i < count; i++) {
      this.nowMs += 10_000;
      said = await this.watchdog.look();
      await this.watchdog.settled();
    }
    return said;
  }
}

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.watchdog.stop());

test("restarts an unhealthy component, and counts the restart", async () => {
  bench.engine.unhealthy("proxy");
  await bench.ticks(3);
  expect(bench.engine.asked).toEqual(["restart proxy"]);
  expect(bench.alerts).toEqual([
    "COMPONENT_RESTART node=peer-1 component=proxy reason=unhealthy by=watchdog count=1",
  ]);
  expect(bench.watchdog.facts).toEqual({ restarts: [{ component: "proxy", count: 1 }], stopped: [] });
});

test("restarts a component once, even if the restart ends during a look that still saw it unhealthy", async () => {
  bench.engine.unhealthy("proxy");
  let endRestart = (): void => undefined;
  bench.engine.restart = (service) => {
    bench.engine.asked.push(`restart ${service}`);
    return new Promise((resolve) => (endRestart = resolve));
  };
  while (bench.engine.asked.length === 0) {
    bench.nowMs += 10_000;
    await bench.watchdog.look();
  }
  bench.nowMs += 10_000;
  bench.beforeMissing = async () => {
    endRestart();
    await bench.watchdog.settled();
  };
  expect(await bench.watchdog.look()).toBe("proxy: under way");
  expect(bench.engine.asked).toEqual(["restart proxy"]);
});

test("asks about other peers only while something is wrong here", async () => {
  await bench.ticks(5);
  expect(bench.asked).toBe(0);
  bench.engine.unhealthy("proxy");
  bench.missing.set("proxy", "Pulsar on peer-2");
  expect(await bench.ticks(5)).toBe("proxy: waits for Pulsar on peer-2");
  expect(bench.engine.asked).toEqual([]);
});

test("restarts Pulsar at once if its disk was full while it still seemed well", async () => {
  bench.missing.set("pulsar", "room: the disk is full");
  await bench.ticks(1);
  bench.missing.clear();
  await bench.ticks(3);
  bench.engine.unhealthy("pulsar");
  await bench.ticks(1);
  expect(bench.engine.asked).toEqual(["restart pulsar"]);
});

test("leaves components alone while a job has marked them", async () => {
  bench.marks.set("*", "upgrade to v2.3.5", 60_000);
  bench.engine.unhealthy("proxy");
  expect(await bench.ticks(5)).toBe("proxy: upgrade to v2.3.5");
  expect(bench.engine.asked).toEqual([]);
  await bench.ticks(4);
  expect(bench.engine.asked).toEqual(["restart proxy"]);
});

test("doesn't start a fenced component", async () => {
  await bench.ticks(1);
  bench.fenced = "pulsar";
  bench.engine.exit("pulsar", 137, true);
  expect(await bench.ticks(40)).toBe("pulsar: is fenced");
  expect([bench.engine.asked, bench.alerts]).toEqual([[], []]);
});

test("the next watchdog ends a crash backoff, but leaves alone what an operator has stopped", async () => {
  const { engine } = bench;
  bench.watchdog.start();
  await eventually("the watchdog follows events", 5_000, async () => engine.streams.length > 0, 10);
  const crashes = async (): Promise<boolean> => {
    if (engine.asked.includes("stop proxy")) return true;
    engine.exit("proxy", 1);
    engine.run("proxy");
    await bench.ticks(1);
    return engine.asked.includes("stop proxy");
  };
  await eventually("the proxy is in backoff", 5_000, crashes, 10);
  await bench.watchdog.stop();
  engine.stopByHand("proxy");
  engine.stopByHand("pulsar");
  engine.asked.length = 0;

  bench = new Bench(engine);
  await bench.ticks(40);
  expect(engine.asked).toEqual(["start proxy"]);
});

test("logs an action that fails, and tries again", async () => {
  bench.engine.unhealthy("proxy");
  bench.engine.failures.set("proxy", new Error("the engine is busy"));
  await bench.ticks(6);
  expect(bench.engine.asked).toEqual(["restart proxy", "restart proxy"]);
  expect(bench.log.lines.join()).toContain("the engine is busy");
});

test("starts no action on a component while another one is running", async () => {
  let end = (): void => undefined;
  bench.engine.restart = () => {
    bench.engine.asked.push("restart");
    return new Promise((resolve) => (end = resolve));
  };
  bench.engine.unhealthy("proxy");
  for (let i = 0; i < 9; i++) {
    bench.nowMs += 10_000;
    await bench.watchdog.look();
  }
  expect(bench.engine.asked).toEqual(["restart"]);
  end();
  await bench.watchdog.settled();
});

test("no event is lost while the engine does not answer", async () => {
  bench.watchdog.start();
  await eventually("the watchdog listens", 10_000, async () => bench.engine.streams.length === 1);
  await bench.ticks(1);
  bench.engine.down = new Error("no Docker");
  bench.engine.stopByHand("proxy");
  await expect(bench.ticks(1)).rejects.toThrow("no Docker");
  bench.engine.down = undefined;
  expect(await bench.ticks(5)).toBe("proxy: was stopped by hand");
  expect(bench.engine.asked).toEqual([]);
});

test("a component that is stopped by hand stays stopped, even after the VM's clock was set back", async () => {
  bench.watchdog.start();
  await eventually("the watchdog listens", 10_000, async () => bench.engine.streams.length === 1);
  bench.engine.run("proxy");
  await bench.ticks(1);
  bench.engine.seconds = 10;
  bench.engine.stopByHand("proxy");
  expect(await bench.ticks(5)).toBe("proxy: was stopped by hand");
  expect(bench.engine.asked).toEqual([]);
});

test("looks as soon as something happens", async () => {
  bench.watchdog.start();
  await eventually("the watchdog listens", 10_000, async () => bench.engine.streams.length === 1);
  bench.engine.stopByHand("proxy");
  const told = "watchdog: proxy: was stopped by hand";
  await eventually("it has looked", 8_000, async () => bench.log.lines.join().includes(told));
});
