import { localCluster } from "../../../lib/cli/connection";
import { FakeCluster, FakeDaemon, hashOf, problem } from "./fake-daemon";
import { type Run, Terminal } from "./terminal";

let cluster: FakeCluster;
let daemon: FakeDaemon;
let terminal: Terminal;
beforeEach(async () => {
  cluster = await FakeCluster.create();
  daemon = await FakeDaemon.start(cluster);
  terminal = new Terminal();
  await terminal.learn(cluster, daemon.endpoint);
  daemon.requests.length = 0;
});
afterEach(async () => {
  await daemon.stop();
  terminal.close();
});

const json = async (...argv: string[]): Promise<unknown> => {
  const { stdout, stderr } = await terminal.run(...argv, "--output", "json");
  if (stdout === "") throw new Error(stderr);
  return JSON.parse(stdout);
};

test("stop does nothing without a confirmation", async () => {
  const { code, stderr } = await terminal.run("stop");
  expect([code, stderr]).toEqual([
    2,
    expect.stringContaining("this needs a confirmation, and there is no terminal to prompt on: use --yes"),
  ]);
  expect(daemon.asked("POST /jobs")).toEqual([]);
});

test("start names the peers that it could not start", async () => {
  cluster.result = { away: ["peer-3"] };
  const { stdout } = await terminal.run("start");
  expect(stdout).toContain("without peer-3: run start again");
});

describe("JSON of", () => {
  const JOB = {
    id: expect.any(String),
    state: "succeeded",
    params: expect.any(Object),
    steps: [],
    attempts: 1,
  };
  test.each<[string[], unknown]>([
    [["status"], { health: "ok", leader: { peer: "peer-1", term: "7" }, peers: [{ name: "peer-1" }] }],
    [["wait", "--for", "healthy"], { for: "healthy", reached: true, seconds: expect.any(Number) }],
    [["wait", "--for", "formed"], { for: "formed", reached: true }],
    [["wait", "--for", "leader"], { for: "leader", reached: true }],
    [["smoke"], { ok: true, checks: [], job: "job-1" }],
    [
      ["ps"],
      { components: [{ peer: "peer-1", name: "etcd", health: "healthy", image: "etcd:1" }], unreachable: [] },
    ],
    [["jobs", "list"], { jobs: [], next: "0" }],
    [["jobs", "types"], { types: [{ name: "smoke" }] }],
    [
      ["backup-etcd", "--keep", "3", "--peers", "2"],
      { ...JOB, type: "backup-etcd", params: { keep: 3, peers: 2 } },
    ],
    [["maintenance"], { ...JOB, type: "maintenance", params: { dryRun: true } }],
    [["maintenance", "--apply"], { ...JOB, type: "maintenance", params: { dryRun: false } }],
    [
      ["create-backup", "--name", "nightly", "--collections", "films, other/books"],
      { ...JOB, type: "create-backup", params: { name: "nightly", collections: ["films", "other/books"] } },
    ],
    [["backups", "list"], { target: expect.any(String), backups: [{ name: "nightly" }, { name: "half" }] }],
    [["backups", "show", "nightly"], { collections: [{ name: "default/films", rows: 7 }] }],
    [["backups", "verify", "nightly"], { ...JOB, type: "verify-backup", params: { name: "nightly" } }],
    [["backups", "delete", "nightly", "--force"], { type: "delete-backup", params: { name: "nightly" } }],
    [
      ["restore-backup", "nightly", "--rename", "a=b", "--rename", "c=d/e", "--no-load", "--dry-run"],
      {
        ...JOB,
        type: "restore-backup",
        params: { name: "nightly", rename: { a: "b", c: "d/e" }, load: false, dryRun: true },
      },
    ],
    [["stop", "--yes"], { ...JOB, type: "stop-cluster" }],
    [["reboot", "--peer", "a", "b"], { ...JOB, type: "reboot", params: { peers: ["a", "b"] } }],
    [["reboot", "--rolling"], { ...JOB, type: "reboot" }],
    [["start"], { ...JOB, type: "start-cluster" }],
    [["rotate-token", "--sha256", "a".repeat(64)], { ...JOB, params: { sha256: "a".repeat(64) } }],
    [["step-down"], { from: "peer-1", to: "peer-2", ms: expect.any(Number) }],
    [["version"], { cli: expect.any(String), peers: [{ peer: "peer-1", version: "0.1.0" }] }],
    [["backup-etcd", "--detach"], { state: "queued" }],
    [["completion", "bash"], { shell: "bash", script: expect.stringContaining("complete -F") }],
  ])("%j", async (argv, shape) => {
    expect(await json(...argv)).toMatchObject(shape as object);
  });

  test("urls", async () => {
    const { peers } = (await json("urls")) as { peers: Record<string, unknown>[] };
    expect(peers[0]).toEqual({
      peer: "peer-1",
      address: "198.18.0.11",
      loadBalancer: "198.18.0.11:19537",
      daemon: "https://198.18.0.11:19500",
      apiDocs: "https://198.18.0.11:19500/docs",
      minioConsole: "https://127.0.0.1:9001",
      metrics: expect.objectContaining({
        proxy: expect.stringMatching(/^http:\/\/198\.18\.0\.11:\d+\/metrics$/),
      }),
    });
  });

  test("one job, its cancellation and its log", async () => {
    await json("smoke");
    expect(await json("jobs", "show", "job-1")).toMatchObject({ id: "job-1", type: "smoke" });
    expect(await json("jobs", "cancel", "job-1")).toMatchObject({ id: "job-1" });
    expect(await json("wait", "--for", "job", "job-1")).toMatchObject({
      reached: true,
      job: { id: "job-1" },
    });
    const { stdout } = await terminal.run("jobs", "logs", "job-1", "--output", "json");
    const lines = stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as { seq: number });
    expect(lines.map((l) => l.seq)).toEqual([1, 2, 3]);
  });

  test("a component's log", async () => {
    const { stdout } = await terminal.run("logs", "proxy", "--peer", "peer-1", "--tail", "5", "-o", "json");
    expect(
      stdout
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line)),
    ).toEqual([
      { component: "proxy", peer: "peer-1", line: "one" },
      { component: "proxy", peer: "peer-1", line: "two" },
    ]);
    expect(daemon.asked("GET /logs/proxy?peer=peer-1&tail=5")).toHaveLength(1);
  });
});

describe("text output", () => {
  test("a job's log goes to standard error, and its result to standard output", async () => {
    cluster.result = { file: "etcd.db", bytes: 2_097_152, sha256: "ab", peers: ["peer-1", "peer-2"] };
    const { code, stdout, stderr } = await terminal.run("backup-etcd");
    expect(code).toBe(0);
    expect(stderr).toBe("03:04:05 line 1\n03:04:05 line 2\n03:04:05 line 3\n");
    expect(stdout).toBe(
      "snapshot  etcd.db\nsize      2.0 MiB\nsha256    ab\nheld by   peer-1, peer-2\n\nbackup-etcd succeeded after 12 s (job job-1)\n",
    );
  });

  test("smoke prints a table with the time of each check", async () => {
    cluster.result = { ok: true, checks: [{ name: "insert", ok: true, ms: 1_234, detail: "1000 rows" }] };
    expect((await terminal.run("smoke")).stdout).toMatch(
      /insert\s+ok\s+1\.2 s\s+1000 rows\n\nsmoke test passed/,
    );
  });

  test("times are absolute and relative", async () => {
    await terminal.run("smoke");
    const { stdout } = await terminal.run("jobs", "show", "job-1");
    expect(stdout).toMatch(/created\s+2026-01-02 03:04:05Z \(.* ago\)/);
    expect(stdout).not.toContain("\x1b[");
  });

  test.each([
    ["status"],
    ["ps"],
    ["urls"],
    ["jobs list"],
    ["jobs types"],
    ["version"],
    ["step-down"],
    ["logs"],
  ])("%s prints something", async (line) => {
    const { code, stdout } = await terminal.run(...line.split(" "));
    expect(code).toBe(0);
    expect(stdout).toMatch(/\w/);
  });
});

describe("exit codes", () => {
  const of = async (...argv: string[]): Promise<number> => (await terminal.run(...argv)).code;
  test("1 if a job fails, with the reason", async () => {
    cluster.outcome = "failed";
    const { code, stdout } = await terminal.run("backup-etcd");
    expect([code, stdout]).toEqual([
      1,
      expect.stringContaining("failed after 12 s (job job-1): a test wants it to fail"),
    ]);
    expect(await of("smoke", "-o", "json")).toBe(1);
    expect(await of("wait", "--for", "job", "job-1")).toBe(1);
  });

  test("3 if status finds a degraded cluster", async () => {
    cluster.status = { ...cluster.status, health: "degraded" };
    expect(await of("status")).toBe(3);
  });

  test("1 if a wait times out, with what was missing", async () => {
    const [peer] = cluster.status.peers;
    const components = [{ name: "proxy", health: "stopped" } as const];
    cluster.status = { ...cluster.status, health: "degraded", peers: [{ ...peer!, components }] };
    const { code, stdout } = await terminal.run("wait", "--timeout", "1s", "-o", "json");
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({
      reached: false,
      missing: "health: degraded: proxy on peer-1 is stopped",
    });
  });

  test("1 if MinIO is unhealed, although a daemon of 0.3.0 reports ok", async () => {
    cluster.status = { ...cluster.status, health: "ok", unhealed: ["peer-1"] };
    const { code, stdout } = await terminal.run("wait", "--timeout", "1s");
    expect([code, stdout]).toEqual([1, expect.stringContaining("MinIO hasn't healed peer-1 yet")]);
  });

  test("a wait that times out says what clients can't do", async () => {
    const [peer] = cluster.status.peers;
    const service = { reads: { ok: true }, writes: { ok: false, since: "2026-03-01T12:03:10.000Z" } };
    cluster.status = { ...cluster.status, health: "down", service, peers: [{ ...peer!, service }] };
    const { stdout } = await terminal.run("wait", "--timeout", "1s", "-o", "json");
    const { missing } = JSON.parse(stdout) as { missing: string };
    // Without "(48 s)", because without a terminal, wait prints a line each time that the text changes.
    expect(missing).toMatch(/^health: down: clients can't write since [-0-9 ]*12:03:10 UTC; they can read$/);
  });

  test("1 at once if wait gets an unknown job", async () => {
    const { code, stderr } = await terminal.run("wait", "--for", "job", "nope");
    expect([code, stderr]).toEqual([1, expect.stringContaining("no job nope")]);
  });

  test.each([
    [["wait", "--for", "job"]],
    [["wait", "x"]],
    [["wait", "--timeout", "soon"]],
    [["backup-etcd", "--keep", "0"]],
    [["rotate-token", "--sha256", "x"]],
    [["rotate-token", "--print", "--sha256", "a".repeat(64)]],
    [["logs", "--tail", "many"]],
    [["jobs", "list", "--state", "odd"]],
  ])("2 for wrong usage: %j", async (argv) => {
    expect(await of(...argv)).toBe(2);
    expect(daemon.requests).toEqual([]);
  });

  test("1 if the token is no longer valid, with what to do", async () => {
    cluster.token = "another";
    const { code, stderr } = await terminal.run("status");
    expect([code, stderr]).toEqual([
      1,
      expect.stringContaining("the token of context prod is no longer valid"),
    ]);
  });
});

describe("a job", () => {
  test("is submitted only once, even if the leader changes meanwhile", async () => {
    daemon.instead["POST /jobs"] = [[503, problem(503, "no leader known")]];
    expect((await terminal.run("smoke")).code).toBe(0);
    const keys = daemon.asked("POST /jobs").map((r) => r.body.idempotencyKey);
    expect(keys).toHaveLength(2);
    expect(new Set(keys).size).toBe(1);
  });

  test("continues after Ctrl-C, which prints how to follow it again", async () => {
    daemon.onHold = () => void process.emit("SIGINT");
    const { code, stdout, stderr } = await terminal.run("backup-etcd");
    expect([code, stdout]).toEqual([1, ""]);
    expect(stderr).toContain(
      "job job-1 (backup-etcd) continues; follow it with: milvus-onprem jobs logs job-1",
    );
    expect(daemon.asked("POST /jobs/job-1/cancel")).toEqual([]);
  });

  test("shows each line of its log once, even if the connection breaks", async () => {
    daemon.breakAfter = 2;
    const { code, stderr } = await terminal.run("smoke");
    expect([code, stderr.match(/line \d/g)]).toEqual([0, ["line 1", "line 2", "line 3"]]);
  });
});

test("on a peer, commands ask its own daemon with its certificate, and need no context", async () => {
  const config = terminal.peerConfig(cluster.ca.certPem, daemon.endpoint, await daemon.papers());
  const own = await localCluster(config);
  expect(own.options.context).toBeUndefined();
  expect(await own.ask((client) => client.leader())).toEqual({ leader: cluster.leader });
});

describe("rotate-token", () => {
  /** Makes the daemon accept the new token, which the context has while the job runs. */
  const follow = (): void => {
    daemon.adopt = (sha256) => {
      const { nextToken } = terminal.contexts.contexts.prod!;
      if (nextToken !== undefined && hashOf(nextToken) === sha256) cluster.token = nextToken;
    };
  };
  const shown = ({ stdout, stderr }: Run): string => stdout + stderr;

  test("stores the new token in the context, and neither prints nor submits it", async () => {
    follow();
    const before = cluster.token;
    const run = await terminal.run("rotate-token");
    expect(run.code).toBe(0);
    const { token, nextToken } = terminal.contexts.contexts.prod!;
    expect(token).not.toBe(before);
    expect(nextToken).toBeUndefined();
    expect(shown(run)).not.toContain(token);
    expect(JSON.stringify(daemon.requests)).not.toContain(token);
    expect((await terminal.run("status")).code).toBe(0);
  });

  test("--print prints only the new token to standard output", async () => {
    follow();
    const { stdout } = await terminal.run("rotate-token", "--print");
    expect(stdout).toBe(`${terminal.contexts.contexts.prod!.token}\n`);
  });

  test("keeps the old token if the job fails", async () => {
    cluster.outcome = "failed";
    const run = await terminal.run("rotate-token", "--print");
    expect([run.code, run.stdout]).toEqual([1, ""]);
    expect(terminal.contexts.contexts.prod).toMatchObject({ token: cluster.token });
    expect(terminal.contexts.contexts.prod!.nextToken).toBeUndefined();
  });

  test("after --detach, later commands find out which token is valid", async () => {
    await terminal.run("rotate-token", "--detach");
    expect((await terminal.run("status")).code).toBe(0);
    cluster.token = terminal.contexts.contexts.prod!.nextToken!;
    expect((await terminal.run("status")).code).toBe(0);
    expect(terminal.contexts.contexts.prod).toMatchObject({ token: cluster.token });
  });
});

describe("backups", () => {
  test("are listed with their state, size and place", async () => {
    const { stdout } = await terminal.run("backups", "list");
    expect(stdout).toMatch(/nightly +complete .* 1 +7 +2.0 KiB/);
    expect(stdout).toMatch(/half +unfinished/);
    expect(stdout).toContain("in bucket milvus of the cluster's MinIO");
  });

  test("are shown with the time that their data is from", async () => {
    const { stdout } = await terminal.run("backups", "show", "nightly");
    expect(stdout).toMatch(/from +2026-01-02T03:04:05.000Z to 2026-01-02T03:04:06.000Z/);
    expect(stdout).toMatch(/default\/films +unknown +7 /);
  });

  test("of a daemon before 0.3.0 are shown as not checked", async () => {
    expect((await terminal.run("backups", "list")).stdout).toMatch(/nightly .* completeness not checked/);
    expect((await terminal.run("backups", "show", "nightly")).stdout).toMatch(/completeness +not checked/);
  });

  test.each([
    ["backups", "delete", "nightly"],
    ["restore-backup", "nightly", "--drop-existing"],
  ])("`%s %s %s` does nothing without a confirmation", async (...argv) => {
    const { stderr, code } = await terminal.run(...argv.filter((word) => word !== undefined));
    expect(code).toBe(2);
    expect(stderr).toContain("this needs a confirmation, and there is no terminal to prompt on: use --force");
    expect(daemon.asked("POST /jobs")).toEqual([]);
  });

  test("restore-backup --dry-run prints the steps, warnings and refusals", async () => {
    cluster.outcome = "failed";
    const refusals = ["default/b exists: --drop-existing replaces it"];
    cluster.result = {
      dryRun: true,
      steps: ["make default/a"],
      warnings: ["users are left out"],
      refusals,
      rows: 0,
    };
    const { stdout, code } = await terminal.run("restore-backup", "nightly", "--dry-run");
    expect(code).toBe(1);
    expect(stdout).toMatch(/would be done +make default\/a/);
    expect(stdout).toMatch(/warning +users are left out/);
    expect(stdout).toMatch(/rejected +default\/b exists/);
  });
});
