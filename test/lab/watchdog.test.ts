/** The watchdog with a real Docker engine, small containers instead of components, and shorter times. */
import { buildAll, imageOf } from "../../lab/build";
import { base } from "../../lab/images/catalogue";
import { docker } from "../../lab/run";
import { alertLine } from "../../lib/daemon/alerts/alert";
import { rolesIn } from "../../lib/cluster/roles";
import { Holds } from "../../lib/daemon/supervisor/containers/holds";
import { LIMITS } from "../../lib/daemon/supervisor/containers/limits";
import { Watchdog } from "../../lib/daemon/supervisor/containers/watchdog";
import { Tasks } from "../../lib/daemon/supervisor/tasks";
import { DockerAdapter } from "../../lib/docker/adapter";
import type { Log } from "../../lib/util/log";
import { eventually } from "../support/eventually";
import { specOf } from "../unit/daemon/support";
import { Rules } from "../unit/supervisor/support";

jest.setTimeout(5 * 60_000);

const PROJECT = "milvus-watchdog-test";
/** Ten times as fast as normal. */
const QUICK = { ...LIMITS, tickMs: 1_000, graceMs: 500, firstBackoffMs: 5_000, stableMs: 6_000 };
const IMAGE = imageOf(base);
/** Ends at once on request. A file makes it unhealthy until it is restarted. */
const WELL = "trap 'exit 0' TERM; rm -f /sick; sleep infinity & wait";

let lines: string[];
let sentences: string[];
let passes = 0;
let stop = async (): Promise<void> => undefined;
const { components } = new DockerAdapter({ project: PROJECT });

beforeAll(() => buildAll([base]));
beforeEach(async () => {
  await removeAll();
  [lines, sentences] = [[], []];
});
afterEach(async () => {
  await stop();
  await removeAll();
});

test("restarts an unhealthy container, which is then healthy again", async () => {
  await container("run", "proxy");
  await watch();
  await docker("exec", name("proxy"), "touch", "/sick");
  await eventually("it is restarted", 60_000, async () => lines.length > 0);
  await eventually("it is healthy", 30_000, async () => (await health("proxy")) === "healthy");
  expect(lines[0]).toMatch(/^COMPONENT_RESTART node=peer-1 component=proxy reason=.* by=watchdog count=1$/);
  expect(lines).toHaveLength(1);
});

test("reports a container once if no restart helps, and keeps trying", async () => {
  await container("run", "proxy", { check: "cat /well" });
  await watch();
  await eventually("it is reported", 120_000, async () => lines.some((l) => l.includes("RESTART_LOOP")));
  const before = lines.length;
  await eventually("it is tried again", 60_000, async () => lines.length > before);
  await docker("exec", name("proxy"), "touch", "/well");
  await eventually("it is well", 60_000, async () => lines.at(-1)!.includes("action=released"));
  expect(lines.filter((line) => line.includes("retrying"))).toHaveLength(1);
});

test("stops a container that crashes again and again between its tries, until it works", async () => {
  await container("run", "querynode", { command: `test -e /tmp/fixed && { ${WELL}; }; sleep 1; exit 3` });
  await watch();
  await eventually("it is reported", 120_000, async () => lines.some((l) => l.includes("RESTART_LOOP")));
  await eventually("it is stopped", 20_000, async () => (await state("querynode")) === "exited");
  expect(lines[0]).toContain('reason="exited with code 3" by=docker count=1');
  await docker("cp", __filename, `${name("querynode")}:/tmp/fixed`);
  await eventually("it is well", 60_000, async () => lines.at(-1)!.includes("action=released"));
});

test("restarts killed containers, but not those that somebody has stopped", async () => {
  await Promise.all([container("run", "proxy"), container("run", "coord")]);
  await watch();
  await docker("kill", name("proxy"));
  await docker("stop", name("coord"));
  await eventually("it runs again", 30_000, async () => (await state("proxy")) === "running");
  await eventually("the stop is known", 20_000, async () =>
    sentences.at(-1)!.includes("coord: was stopped manually"),
  );
  await saidNothingElse();
  expect(await state("coord")).toBe("exited");
});

test("starts containers after a reboot in the order of their dependencies", async () => {
  const order = ["etcd", "minio", "pulsar", "nginx", "proxy"];
  await Promise.all([...order].reverse().map((service) => container("create", service)));
  await watch(false);
  await eventually("all are healthy", 120_000, async () => {
    const all = await Promise.all(order.map(health));
    return all.every((h) => h === "healthy");
  });
  const started = await Promise.all(order.map((s) => inspect(s, "{{.State.StartedAt}}")));
  expect([...started].sort()).toEqual(started);
});

/** `settled`: waits until the watchdog has found all containers healthy or starting. */
async function watch(settled = true): Promise<void> {
  const log = { info: said, warn: said, error: said } as unknown as Log;
  const now = (): number => performance.now();
  const watchdog = new Watchdog({
    node: "peer-1",
    components,
    holds: new Holds(),
    state: { load: async () => undefined, save: async () => undefined, remove: async () => undefined },
    limits: QUICK,
    log,
    now,
    events: { record: () => undefined },
    alerts: { raise: (alert) => void lines.push(alertLine(alert)) },
  });
  const [tasks, rules, stopping] = [new Tasks(now, log), new Rules(), new AbortController()];
  const pass = async (): Promise<void> => {
    await watchdog.reconcile({
      roles: rolesIn(specOf("/data")).map(({ name }) => name),
      mode: "auto",
      annotate: async (found) => found,
      missing: async () => new Map(),
      heldBy: () => undefined,
    });
    lines.push(...rules.at(now(), { containers: watchdog.states }));
    passes += 1;
  };
  const timer = setInterval(() => {
    tasks.run("events", 0, () => watchdog.docker.listen(stopping.signal));
    tasks.run("watchdog", watchdog.docker.hasPending ? 0 : QUICK.tickMs + 100, pass);
  }, 100);
  stop = async () => {
    clearInterval(timer);
    stopping.abort();
    await tasks.settled();
    await watchdog.settled();
  };
  if (settled) await eventually("the watchdog has looked", 10_000, async () => sentences.length > 0);
}

function said(...words: unknown[]): void {
  sentences.push(String(words.at(-1)));
}

/** Waits for several ticks. */
async function saidNothingElse(): Promise<void> {
  const before = [...lines];
  const until = passes + 5;
  await eventually("five more passes", 30_000, async () => passes >= until);
  expect(lines).toEqual(before);
}

async function container(
  how: "run" | "create",
  service: string,
  { command = WELL, check = "test ! -e /sick" }: { command?: string; check?: string } = {},
): Promise<void> {
  const labels = [`project=${PROJECT}`, `service=${service}`, "oneoff=False"];
  await docker(
    ...[how, ...(how === "run" ? ["-d"] : []), "--name", name(service), "--restart", "always"],
    ...labels.flatMap((label) => ["--label", `com.docker.compose.${label}`]),
    ...["--health-cmd", check, "--health-interval", "1s", "--health-retries", "1", "--stop-timeout", "2"],
    ...[IMAGE, "bash", "-c", command],
  );
  if (how === "run" && command === WELL && check.startsWith("test"))
    await eventually(`${service} is healthy`, 30_000, async () => (await health(service)) === "healthy");
}

function name(service: string): string {
  return `${PROJECT}-${service}`;
}

function inspect(service: string, format: string): Promise<string> {
  return docker("inspect", "--format", format, name(service)).then((text) => text.trim());
}

const state = (service: string): Promise<string> => inspect(service, "{{.State.Status}}");
const health = (service: string): Promise<string> => inspect(service, "{{.State.Health.Status}}");

async function removeAll(): Promise<void> {
  const filter = `label=com.docker.compose.project=${PROJECT}`;
  const ids = await docker("ps", "-aq", "--filter", filter);
  if (ids.trim() !== "") await docker("rm", "-f", ...ids.trim().split("\n"));
}
