import { join } from "node:path";
import type { WatchdogMode } from "../../../lib/cluster/spec";
import { type Alert, alertLine } from "../../../lib/daemon/alerts/alert";
import { rolesIn } from "../../../lib/cluster/roles";
import { Holds } from "../../../lib/daemon/supervisor/containers/holds";
import { Watchdog, watchdogState } from "../../../lib/daemon/supervisor/containers/watchdog";
import { StateFile } from "../../../lib/daemon/supervisor/state-file";
import { eventually } from "../../support/eventually";
import { MemoryLog, specOf, temporaryDir } from "../daemon/support";
import { FakeComponents } from "../../../lib/docker/fake";

const runDir = temporaryDir();

/** A watchdog whose clock moves when the test says so. */
class Bench {
  fenced: string | undefined;
  readonly log = new MemoryLog();
  readonly alerts: string[] = [];
  readonly events: string[] = [];
  readonly holds: Holds;
  mode: WatchdogMode = "auto";
  missing = new Map<string, string>();
  asked = 0;
  /** Called in the middle of each look. */
  beforeMissing = async (): Promise<void> => undefined;
  nowMs = 0;
  readonly watchdog: Watchdog;

  private readonly stopping = new AbortController();

  constructor(
    readonly engine = new FakeComponents("etcd", "minio", "pulsar", "proxy"),
    beganMs = 0,
  ) {
    this.nowMs = beganMs;
    this.holds = new Holds(() => this.nowMs);
    this.watchdog = new Watchdog({
      node: "peer-1",
      components: this.engine,
      holds: this.holds,
      state: new StateFile(join(runDir.path(), "watchdog.json"), watchdogState),
      alerts: { raise: (alert: Alert) => void this.alerts.push(alertLine(alert)) },
      events: { record: (...words) => void this.events.push(words.join(" ")) },
      log: this.log.log,
      now: () => this.nowMs,
    });
    void this.watchdog.docker.listen(this.stopping.signal);
    // Past the grace after the daemon's start.
    this.nowMs += 60_000;
  }

  pass(): Promise<string> {
    return this.watchdog.reconcile({
      roles: rolesIn(specOf("/data")).map(({ name }) => name),
      mode: this.mode,
      annotate: async (found) => found,
      heldBy: (service) => (service === this.fenced ? "is fenced" : undefined),
      missing: async (allHealthy) => {
        await this.beforeMissing();
        if (!allHealthy) this.asked++;
        return this.missing;
      },
    });
  }

  stop(): void {
    this.stopping.abort();
    this.engine.streams.length = 0;
  }

  /** Looks `count` times, one tick apart, and waits for all actions. */
  async ticks(count: number): Promise<string> {
    let said = "";
    for (let i = 0; i < count; i++) {
      this.nowMs += 10_000;
      said = await this.pass();
      await this.watchdog.settled();
    }
    return said;
  }
}

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.stop());

test("restarts an unhealthy component, and counts the restart", async () => {
  bench.engine.unhealthy("proxy");
  await bench.ticks(3);
  expect(bench.engine.asked).toEqual(["restart proxy"]);
  expect(bench.alerts).toEqual([
    "COMPONENT_RESTART node=peer-1 component=proxy reason=unhealthy by=watchdog count=1",
  ]);
  expect([...bench.watchdog.states!.restarts]).toEqual([["proxy", 1]]);
  expect(bench.events).toEqual(["restart proxy unhealthy"]);
});

test("doesn't give an unhealthy query node the time of a planned drain", async () => {
  bench.stop();
  bench = new Bench(new FakeComponents("etcd", "querynode"));
  const restart = jest.spyOn(bench.engine, "restart");
  bench.engine.unhealthy("querynode");
  await bench.ticks(3);
  expect(restart.mock.calls).toEqual([["querynode", 30]]);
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
    await bench.pass();
  }
  bench.nowMs += 10_000;
  bench.beforeMissing = async () => {
    endRestart();
    await bench.watchdog.settled();
  };
  expect(await bench.pass()).toBe("proxy: in progress");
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
  bench.holds.set("job", "*", "upgrade to v2.3.5", 60_000);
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
  const crashes = async (): Promise<boolean> => {
    if (engine.asked.includes("stop proxy")) return true;
    engine.exit("proxy", 1);
    engine.run("proxy");
    await bench.ticks(1);
    return engine.asked.includes("stop proxy");
  };
  await eventually("the proxy is in backoff", 5_000, crashes, 10);
  bench.stop();
  engine.stopByHand("proxy");
  engine.stopByHand("pulsar");
  engine.asked.length = 0;

  bench = new Bench(engine, bench.nowMs);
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
    await bench.pass();
  }
  expect(bench.engine.asked).toEqual(["restart"]);
  end();
  await bench.watchdog.settled();
});

test("no event is lost while the engine does not answer", async () => {
  await bench.ticks(1);
  bench.engine.down = new Error("no Docker");
  bench.engine.stopByHand("proxy");
  await expect(bench.ticks(1)).rejects.toThrow("no Docker");
  bench.engine.down = undefined;
  expect(await bench.ticks(5)).toBe("proxy: was stopped manually");
  expect(bench.engine.asked).toEqual([]);
});

test("a component that is stopped by hand stays stopped, even after the VM's clock was set back", async () => {
  bench.engine.run("proxy");
  await bench.ticks(1);
  bench.engine.seconds = 10;
  bench.engine.stopByHand("proxy");
  expect(await bench.ticks(5)).toBe("proxy: was stopped manually");
  expect(bench.engine.asked).toEqual([]);
});

test("a hold outlasts the daemon, and what its owner has stopped is started when it expires", async () => {
  bench.holds.set("change", "proxy", "its VM is about to be rebooted", 600_000);
  bench.engine.stopByHand("proxy");
  await bench.ticks(1);
  bench.stop();
  bench = new Bench(bench.engine, bench.nowMs);
  expect(await bench.ticks(40)).toBe("proxy: its VM is about to be rebooted");
  await bench.ticks(16);
  expect(bench.engine.asked).toEqual(["start proxy"]);
});

test("an owner only releases its own holds", () => {
  for (const owner of ["rescue", "clean-up"]) bench.holds.set(owner, "*", owner, 60_000);
  bench.holds.release("clean-up", "*");
  expect(bench.holds.why("etcd")).toBe("rescue");
});
