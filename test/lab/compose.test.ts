/** Compose with a real Docker engine, and a small container instead of a component. */
import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildAll, imageOf } from "../../lab/build";
import { base, dockerCli } from "../../lab/images/catalogue";
import { docker } from "../../lab/run";
import { DockerAdapter } from "../../lib/docker/adapter";
import { eventually } from "../support/eventually";

jest.setTimeout(3 * 60_000);

const PROJECT = "milvus-compose-test";
const NAME = `${PROJECT}-querynode`;
/** Needs some time to stop, like a component that hands over its work. */
const SLOW = "trap 'sleep 8; exit 0' TERM; sleep infinity & wait";

const folder = mkdtempSync(join(tmpdir(), "compose-test-"));
const file = join(folder, "docker-compose.yml");
const { compose, components, images } = new DockerAdapter({
  renderDir: folder,
  project: PROJECT,
  clientDir: folder,
});
const { signal } = new AbortController();

beforeAll(async () => {
  await buildAll([base, dockerCli]);
  await takePlugin();
});
afterAll(async () => {
  await compose.down(0);
  rmSync(folder, { recursive: true });
});

test.each([
  ["whose daemon was killed", killed],
  ["that was cancelled", cancelled],
])(
  "if a replacement is interrupted %s while the old container is stopping, the next one completes it",
  async (_what, interrupted) => {
    write("before");
    await compose.up(signal);
    const [old] = await containers();
    write("after");
    await interrupted();
    // Checks the existing container, so that a peer whose VM died meanwhile is healthy when it runs again.
    expect((await components.list()).map(({ phase }) => phase)).not.toContain("created");
    await compose.recreate(["querynode"], signal);
    const [made, ...others] = await containers();
    expect([made, others]).toEqual([{ id: expect.any(String), name: NAME, state: "running" }, []]);
    expect(made!.id).not.toBe(old!.id);
    expect(await docker("exec", NAME, "printenv", "GENERATION")).toBe("after");
  },
);

test("Docker restarts a crashed container that has reloaded before, also if its image has no stop signal", async () => {
  const script = "trap 'echo reloaded' HUP; trap 'exit 1' USR1; echo started; while :; do sleep 0.1; done";
  const querynode = { image: imageOf(base), container_name: NAME, command: ["bash", "-c", script] };
  writeFileSync(file, JSON.stringify({ services: { querynode: { ...querynode, restart: "always" } } }));
  await compose.down(0);
  await compose.up(signal);
  const logged = (lines: string): Promise<void> =>
    eventually(lines, 20_000, async () => (await docker("logs", NAME)).replaceAll("\n", " ") === lines);
  await logged("started");
  await components.signal("querynode", "SIGHUP");
  await logged("started reloaded");
  process.kill(Number(await docker("inspect", "--format", "{{.State.Pid}}", NAME)), "SIGUSR1");
  await logged("started reloaded started");
});

test.each([
  ["www-data", "33:33"],
  ["root:mail", "0:8"],
  ["1000:mail", "1000:8"],
  ["1000", "1000"],
  ["unknown", "unknown:0"],
])("the user of an image with USER %s is %s", async (user, numbers) => {
  const source = await docker("create", imageOf(base), "true");
  const image = await docker("commit", "--change", `USER ${user}`, source);
  try {
    expect(await images.user(image)).toBe(numbers);
  } finally {
    await docker("rm", source);
    await docker("rmi", image);
  }
});

/** This machine has no compose, so the test uses the one in the daemon's image. */
async function takePlugin(): Promise<void> {
  const plugins = join(folder, "cli-plugins");
  mkdirSync(plugins);
  const source = (await docker("create", imageOf(dockerCli), "true")).trim();
  await docker("cp", `${source}:/usr/local/libexec/docker/cli-plugins/docker-compose`, plugins);
  await docker("rm", source);
}

function write(generation: string): void {
  const querynode = {
    image: imageOf(base),
    container_name: NAME,
    command: ["bash", "-c", SLOW.replaceAll("$", "$$")],
    environment: { GENERATION: generation },
    stop_grace_period: "20s",
  };
  writeFileSync(file, JSON.stringify({ services: { querynode } }));
}

const halfDone = (): Promise<void> =>
  eventually("the exchange is half done", 60_000, async () =>
    (await containers()).some((c) => c.state === "created"),
  );

/** Runs compose like the daemon does, and kills it like at the end of the daemon's container. */
async function killed(): Promise<void> {
  const args = ["--config", folder, "compose", "-p", PROJECT, "-f", file, "up", "-d", "--force-recreate"];
  const child = spawn("docker", args, { detached: true, stdio: "ignore" });
  const ended = new Promise((resolve) => child.once("close", resolve));
  await halfDone();
  process.kill(-child.pid!, "SIGKILL");
  await ended;
}

async function cancelled(): Promise<void> {
  const cancel = new AbortController();
  const ended = expect(compose.recreate(["querynode"], cancel.signal)).rejects.toThrow(/aborted/);
  await halfDone();
  cancel.abort();
  await ended;
}

async function containers(): Promise<{ id: string; name: string; state: string }[]> {
  const filter = `label=com.docker.compose.project=${PROJECT}`;
  const text = await docker("ps", "-a", "--filter", filter, "--format", "{{.ID}} {{.Names}} {{.State}}");
  const lines = text.trim().split("\n").filter(Boolean);
  return lines.map((line) => {
    const [id, name, state] = line.split(" ") as [string, string, string];
    return { id, name, state };
  });
}
