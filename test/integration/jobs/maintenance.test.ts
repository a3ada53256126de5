import { mkdir, readdir, utimes, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Job } from "../../../lib/api/wire";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { maintenance } from "../../../lib/daemon/jobs/types/maintenance";
import { keys } from "../../../lib/daemon/store/keys";
import type { CleanUpReport } from "../../../lib/daemon/tasks/clean-up";
import { isGarbage, oldLogs } from "../../../lib/daemon/tasks/garbage";
import type { ImageOnHost } from "../../../lib/docker/interface";
import { specOf, temporaryDir } from "../../unit/daemon/support";
import { type Peer, Peers, TestJob } from "./peers-support";

const DAY_MS = 86_400_000;
const dir = temporaryDir();
let peers: Peers;
beforeEach(async () => {
  peers = await Peers.start(dir.path());
});
afterEach(() => peers.stop());

const clean = (params: ConstructorParameters<typeof TestJob<unknown>>[2] = {}) =>
  new TestJob(peers, maintenance, params as object);
const reportOf = (job: { result: Record<string, unknown> }, peer: string) =>
  (job.result.peers as Record<string, CleanUpReport>)[peer]!;

async function file(path: string, bytes: number, ageMs = 0): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, "x".repeat(bytes));
  const at = (Date.now() - ageMs) / 1000;
  await utimes(path, at, at);
}

/** Puts every kind of waste on a peer, and similar things that have to stay. */
async function litter({ config, host }: Peer): Promise<{ removed: string[] }> {
  const { dataRoot } = config.identity;
  for (let i = 1; i <= 9; i++) await file(join(dataRoot, "backups/etcd", `2026010${i}T000000Z-a.db`), 10);
  await file(join(config.configDir, "secrets.json.0123456789ab"), 5, DAY_MS);
  await file(join(config.configDir, "secrets.json.ba9876543210"), 5);
  const removed: string[] = [];
  Object.assign(host.docker.images, {
    list: async (): Promise<ImageOnHost[]> => [
      { id: "dangling", references: [], bytes: 1000, used: false },
      { id: "in-use", references: [], bytes: 1000, used: true },
      { id: "needed", references: [], bytes: 300, used: false },
    ],
    remove: async (id: string) => (id === "needed" ? false : removed.push(id) > 0),
  });
  return { removed };
}

const filesOf = async ({ config }: Peer) => [
  ...(await readdir(join(config.identity.dataRoot, "backups/etcd"))),
  ...(await readdir(config.configDir)),
];

test("by default only lists what it would remove", async () => {
  const peer = peers.elect("peer-1");
  const { removed } = await litter(peer);
  const before = await filesOf(peer);
  const job = clean();
  await job.run(peer);
  const report = reportOf(job, "peer-1");
  expect(job.result).toMatchObject({ dryRun: true, jobs: 0, bytes: 1325 });
  expect(report).toMatchObject({ count: 5, bytes: 1325, kept: [] });
  expect(report.items.map((i) => i.kind).sort()).toEqual([
    "image",
    "image",
    "leftover",
    "snapshot",
    "snapshot",
  ]);
  expect(job.lines).toContainEqual("info: peer-1: would remove 5 item(s), 1325 bytes");
  expect(await filesOf(peer)).toEqual(before);
  expect(removed).toEqual([]);
});

test("removes what a dry run lists, and nothing else", async () => {
  const peer = peers.elect("peer-1");
  const { removed } = await litter(peers.of("peer-2"));
  const before = await filesOf(peers.of("peer-2"));
  const job = clean({ dryRun: false });
  await job.run(peer);
  expect(reportOf(job, "peer-2")).toMatchObject({ count: 4, bytes: 1025, kept: ["needed"] });
  expect(removed).toEqual(["dangling"]);
  const gone = before.filter((name) =>
    ["20260101T000000Z-a.db", "20260102T000000Z-a.db", "secrets.json.0123456789ab"].includes(name),
  );
  expect(gone).toHaveLength(3);
  expect(await filesOf(peers.of("peer-2"))).toEqual(before.filter((name) => !gone.includes(name)));
});

test("keeps the watchdog away from the peer's containers only while it runs", async () => {
  const peer = peers.elect("peer-1");
  await litter(peer);
  const seen: (string | undefined)[] = [];
  const { images } = peer.host.docker;
  const { remove } = images;
  images.remove = (id) => {
    seen.push(peer.holds.why("querynode"));
    return remove(id);
  };
  await clean({ dryRun: false }).run(peer);
  expect(seen).toEqual(["maintenance", "maintenance"]);
  expect(peer.holds.why("querynode")).toBeUndefined();
});

test("keeps all images if asked to", async () => {
  const peer = peers.elect("peer-1");
  const { removed } = await litter(peer);
  const job = clean({ dryRun: false, images: false, keepSnapshots: 8 });
  await job.run(peer);
  expect(removed).toEqual([]);
  expect(reportOf(job, "peer-1")).toMatchObject({ count: 2, bytes: 15 });
});

test("reports a peer that is down, and cleans up the others", async () => {
  await peers.of("peer-2").down();
  await litter(peers.of("peer-3"));
  const job = clean({ dryRun: false });
  await job.run(peers.elect("peer-1"));
  expect(job.result.peers).toMatchObject({
    "peer-2": { error: expect.stringContaining("peer-2: ") },
    "peer-3": { count: 4 },
  });
  expect(job.lines).toContainEqual(
    expect.stringMatching(/^warn: skipped: peer-2: its daemon cannot be reached/),
  );
});

test("a new leader continues with the next peer, and keeps the earlier reports", async () => {
  for (const peer of peers.all) await litter(peer);
  const job = clean({ dryRun: false });
  let looks = 0;
  job.onSafePoint = () => {
    if (++looks === 2) throw new Error("killed");
  };
  await expect(job.run(peers.elect("peer-1"))).rejects.toThrow("killed");
  await job.run(peers.elect("peer-2"));
  for (const name of ["peer-1", "peer-2", "peer-3"]) expect(reportOf(job, name)).toMatchObject({ count: 4 });
  expect(job.result.bytes).toBe(3 * 1025);
});

describe("old jobs", () => {
  const jobOf = (id: string, state: Job["state"], endedMs?: number): Job => ({
    id,
    type: "smoke",
    params: {},
    state,
    steps: [],
    progress: 0,
    attempts: 1,
    createdAt: new Date(0).toISOString(),
    ...(endedMs === undefined ? {} : { endedAt: new Date(endedMs).toISOString() }),
  });
  const { job: keyOf, jobLogLine } = keys("c1");
  beforeEach(() => {
    const { store } = peers;
    const old = jobOf("0aaaaaaaa-aaaaaa", "succeeded", Date.now() - 31 * DAY_MS);
    const young = jobOf("0bbbbbbbb-bbbbbb", "failed", Date.now() - 29 * DAY_MS);
    for (const job of [old, young, jobOf("0cccccccc-cccccc", "running")])
      store.put(keyOf(job.id), JSON.stringify(job));
    const line = { seq: 1, at: new Date(0).toISOString(), level: "info", text: "x" };
    store.put(jobLogLine(old.id, 1), JSON.stringify(line));
  });

  test("are counted in a dry run", async () => {
    const job = clean();
    await job.run(peers.elect("peer-1"));
    expect(job.result.jobs).toBe(1);
    expect(peers.store.kv.has(keyOf("0aaaaaaaa-aaaaaa"))).toBe(true);
  });

  test("are deleted with their logs after the retention time, unless they still run", async () => {
    const job = clean({ dryRun: false });
    await job.run(peers.elect("peer-1"));
    expect(job.result.jobs).toBe(1);
    const left = () => [...peers.store.kv.keys()].filter((key) => /aaaaaa|bbbbbb|cccccc/.test(key));
    expect(left()).toEqual([keyOf("0bbbbbbbb-bbbbbb"), keyOf("0cccccccc-cccccc")]);
    await clean({ dryRun: false, jobsOlderThanDays: 0 }).run(peers.elect("peer-1"));
    expect(left()).toEqual([keyOf("0cccccccc-cccccc")]);
  });
});

describe("images", () => {
  const { images } = specOf("/data");
  const spec = {
    ...specOf("/data"),
    images: { ...images, nginx: "docker.io/library/nginx:1.28.0", minio: "reg:5000/minio/minio:R1" },
  };
  const image = (references: string[], used = false): ImageOnHost => ({
    id: "i",
    references,
    bytes: 1,
    used,
  });
  test.each<[string, ImageOnHost]>([
    ["without a name", image([])],
    ["with another version of Milvus", image(["milvusdb/milvus:v2.3.4"])],
    ["with another version of nginx", image(["nginx:1.27.0", "nginx@sha256:12"])],
    ["with another version from a registry with a port", image(["reg:5000/minio/minio:R0"])],
  ])("%s are removed", (_, found) => {
    expect(isGarbage(found, spec)).toBe(true);
  });

  test.each<[string, ImageOnHost]>([
    ["without a name, but with a container,", image([], true)],
    ["from the spec", image([images.milvus])],
    ["from the spec with a second name", image(["old:1", images.milvus])],
    ["with another version that still runs", image(["milvusdb/milvus:v2.3.4"], true)],
    ["from the spec, but without docker.io in front,", image(["nginx:1.28.0"])],
    ["from the spec and a registry with a port", image(["reg:5000/minio/minio:R1"])],
    ["with the same name from another registry", image(["other:5000/minio/minio:R0"])],
    ["that the cluster never uses", image(["postgres:16"])],
    ["that somebody has tagged for another use", image(["milvusdb/milvus:v2.3.4", "mine:1"])],
  ])("%s stay", (_, found) => {
    expect(isGarbage(found, spec)).toBe(false);
  });
});

describe("log files of Milvus", () => {
  const at = (root: string, path: string) => join(root, "milvus", "querynode", path);

  test("are removed by age once they are rotated; all other files stay", async () => {
    const root = join(dir.path(), "logs-test");
    const spec = { ...specOf(root), config: { "log.file.rootPath": "/var/lib/milvus/logs" } };
    await file(at(root, "logs/querynode-2026-01-02T03-04-05.678.log"), 10, 8 * DAY_MS);
    await file(at(root, "logs/querynode-2026-01-02T03-04-05.679.log.gz"), 10, 8 * DAY_MS);
    await file(at(root, "logs/querynode-2026-01-09T03-04-05.678.log"), 10, 6 * DAY_MS);
    await file(at(root, "logs/querynode.log"), 10, 8 * DAY_MS);
    await file(at(root, "data/000003.log"), 10, 8 * DAY_MS);
    const found = await oldLogs(spec, root, 7);
    expect(found.map(({ name }) => name)).toEqual([
      at(root, "logs/querynode-2026-01-02T03-04-05.678.log"),
      at(root, "logs/querynode-2026-01-02T03-04-05.679.log.gz"),
    ]);
  });

  test.each([undefined, "/etc", "/var/lib/milvus/../../..", "/var/lib/milvusx"])(
    "are not removed if log.file.rootPath is %p",
    async (path) => {
      const root = join(dir.path(), "logs-test");
      await file(at(root, "x-2026-01-02T03-04-05.678.log"), 10, 8 * DAY_MS);
      const config: ClusterSpec["config"] = path === undefined ? {} : { "log.file.rootPath": path };
      const spec = { ...specOf(root), config };
      expect(await oldLogs(spec, root, 7)).toEqual([]);
    },
  );
});
