import { createHash } from "node:crypto";
import { chmod, mkdir, readdir, readFile, rm, stat, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import {
  beyond,
  hasTrueTrailer,
  SNAPSHOT_NAME,
  SnapshotDir,
  snapshotName,
} from "../../../lib/backups/etcd-snapshots";
import { backupEtcd } from "../../../lib/daemon/jobs/types/backup-etcd";
import { NotLeader } from "../../../lib/daemon/store/records";
import { fetchEtcdSnapshot } from "../../../lib/daemon/tasks/backups";
import { temporaryDir } from "../../unit/daemon/support";
import { type Peer, Peers, TestJob } from "./peers-support";

const ALL = ["peer-1", "peer-2", "peer-3"];

const dir = temporaryDir();
let peers: Peers;
beforeEach(async () => {
  peers = await Peers.start(dir.path());
});
afterEach(() => peers.stop());

const backup = (params: { keep?: number; peers?: number } = {}, id?: string) =>
  new TestJob(peers, backupEtcd, params, id);
const dirOf = (peer: Peer) => join(peer.config.identity.dataRoot, "backups", "etcd");
const held = (name: string) => readdir(dirOf(peers.of(name))).catch(() => [] as string[]);
const sha256 = async (path: string) =>
  createHash("sha256")
    .update(await readFile(path))
    .digest("hex");

test("stores the same verified snapshot on every peer, readable only by root", async () => {
  const leader = peers.elect("peer-1");
  const result = await backup().run(leader);
  const file = result.file as string;
  expect(file).toMatch(SNAPSHOT_NAME);
  expect(result).toMatchObject({ revision: 7, peers: ALL });
  for (const peer of peers.all) {
    const path = join(dirOf(peer), file);
    expect(await sha256(path)).toBe(result.sha256);
    expect((await stat(path)).size).toBe(result.bytes);
    expect((await stat(path)).mode & 0o777).toBe(0o600);
    expect((await stat(dirOf(peer))).mode & 0o777).toBe(0o700);
    expect(await held(peer.name)).toEqual([file]);
  }
  expect(leader.host.events).toEqual(["run /usr/local/bin/etcdutl snapshot status"]);
});

test("stores the snapshot on no more peers than requested", async () => {
  expect(await backup({ peers: 2 }).run(peers.elect("peer-2"))).toMatchObject({
    peers: ["peer-2", "peer-1"],
  });
  expect(await held("peer-3")).toEqual([]);
});

test("writes nothing if more peers are requested than the cluster has", async () => {
  await expect(backup({ peers: 4 }).run(peers.elect("peer-1"))).rejects.toThrow(
    '"peers" is 4, but the cluster has 3',
  );
  expect(await held("peer-1")).toEqual([]);
});

test.each([{ keep: 0 }, { peers: 0 }, { keep: 1.5 }, { kept: 3 }])("refuses the params %p", (params) => {
  expect(() => backup(params)).toThrow();
});

test("skips a peer that is down, and names it in the log", async () => {
  await peers.of("peer-3").down();
  const job = backup();
  expect(await job.run(peers.elect("peer-1"))).toMatchObject({ peers: ["peer-1", "peer-2"] });
  expect(job.lines).toContainEqual(
    expect.stringMatching(/^warn: snapshot not copied: peer-3: .*ECONNREFUSED/),
  );
});

test("fails if only one peer has the snapshot", async () => {
  await Promise.all(["peer-2", "peer-3"].map((name) => peers.of(name).down()));
  await expect(backup().run(peers.elect("peer-1"))).rejects.toThrow(
    /only peer-1 has the snapshot, but 2 peers should: peer-2: .*; peer-3: /,
  );
});

test("keeps only the newest snapshots on each peer", async () => {
  const leader = peers.elect("peer-1");
  for (const peer of peers.all) {
    await mkdir(dirOf(peer), { recursive: true });
    for (const day of [1, 2, 3]) await writeFile(join(dirOf(peer), `2026010${day}T000000Z-old.db`), "x");
    await writeFile(join(dirOf(peer), "notes.txt"), "not ours");
  }
  const { file } = await backup({ keep: 2 }).run(leader);
  for (const name of ALL)
    expect((await held(name)).sort()).toEqual(["20260103T000000Z-old.db", file, "notes.txt"].sort());
});

test("deletes partial files that are older than an hour", async () => {
  const leader = peers.elect("peer-1");
  await mkdir(dirOf(leader), { recursive: true });
  for (const name of ["old", "young"]) await writeFile(join(dirOf(leader), `x-${name}.part`), "x");
  await utimes(join(dirOf(leader), "x-old.part"), 0, 0);
  const { file } = await backup().run(leader);
  expect((await held("peer-1")).sort()).toEqual([file, "x-young.part"].sort());
});

describe("fails, and says why, if", () => {
  test("etcdutl finds the snapshot damaged", async () => {
    const leader = peers.elect("peer-1");
    leader.host.docker.run = async () => ({
      exitCode: 1,
      stdout: "",
      stderr: "Error: snapshot file integrity check failed. 3 errors found.\n",
    });
    await expect(backup().run(leader)).rejects.toThrow(/etcdutl finds .*\.db damaged .*3 errors found/);
    expect(await held("peer-2")).toEqual([]);
  });

  test("the snapshot was cut short", async () => {
    peers.store.snapshot = async () =>
      Readable.from([Buffer.from("half of a database, and no hash behind it")]);
    await expect(backup().run(peers.elect("peer-1"))).rejects.toThrow(/is damaged: its last 32 bytes/);
  });

  test("etcd's stream breaks, and leaves no partial file", async () => {
    peers.store.snapshot = async () =>
      (async function* () {
        yield Buffer.from("some");
        throw new Error("etcd ended its snapshot early (9 bytes to go)");
      })();
    await expect(backup().run(peers.elect("peer-1"))).rejects.toThrow("etcd ended its snapshot early");
    expect(await held("peer-1")).toEqual([]);
  });
});

test("asks etcd again if its stream breaks", async () => {
  const complete = peers.store.snapshot.bind(peers.store);
  const broken = async function* (): AsyncGenerator<Buffer> {
    yield Buffer.from("some");
    throw new Error("14 UNAVAILABLE: Connection dropped");
  };
  let asked = 0;
  peers.store.snapshot = async () => (++asked === 1 ? broken() : complete());
  await backup().run(peers.elect("peer-1"));
  expect(await held("peer-1")).toHaveLength(1);
});

test("says that the disk is full, and leaves no partial file", async () => {
  peers.store.snapshot = async () =>
    (async function* () {
      yield Buffer.from("some");
      throw Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });
    })();
  await expect(backup().run(peers.elect("peer-1"))).rejects.toThrow(
    /cannot write .*peer-1.*\.db: the disk is full \(ENOSPC\): free some space there/,
  );
  expect(await held("peer-1")).toEqual([]);
});

test("refuses a copy that differs from the snapshot, and keeps none of it", async () => {
  const leader = peers.elect("peer-1");
  const file = "20261123T235301Z-a.db";
  await new SnapshotDir(leader.config.identity.dataRoot).write(file, Readable.from([Buffer.from("damaged")]));
  const wanted = { from: "peer-1", file, sha256: "a".repeat(64), bytes: 9 };
  await expect(leader.tasks.run("peer-2", fetchEtcdSnapshot, wanted)).rejects.toThrow(
    /^peer-2: cannot write .*: the file that peer-1 sent is not that snapshot: 7 of 9 bytes, SHA-256 /,
  );
  expect(await held("peer-2")).toEqual([]);
});

test("makes a new snapshot if the file was changed on the leader's disk", async () => {
  const leader = peers.elect("peer-1");
  const job = backup();
  await job.run(leader, { until: "verify" });
  await writeFile(join(dirOf(leader), job.result.file as string), "changed on the disk");
  const result = await job.run(leader);
  expect(await sha256(join(dirOf(peers.of("peer-2")), result.file as string))).toBe(result.sha256);
  expect(job.lines).toContainEqual(expect.stringContaining("taking a new snapshot"));
  expect(result).toMatchObject({ revision: 7, peers: ALL });
});

describe("when the leader changes", () => {
  test.each(["snapshot", "verify", "distribute"])(
    "after step %s, the new one uses the same file if the old one is up",
    async (until) => {
      const job = backup();
      await job.run(peers.elect("peer-1"), { until });
      const { file } = job.result;
      const result = await job.run(peers.elect("peer-2"));
      expect(result).toMatchObject({ file, revision: 7 });
      expect([...(result.peers as string[])].sort()).toEqual(ALL);
      for (const name of ALL) expect(await held(name)).toEqual([file]);
    },
  );

  test.each(["snapshot", "verify"])(
    "after step %s, the new one makes and verifies a new file if the old one is down",
    async (until) => {
      const job = backup();
      await job.run(peers.elect("peer-1"), { until });
      const { file } = job.result;
      await peers.of("peer-1").down();
      const successor = peers.elect("peer-2");
      const result = await job.run(successor);
      expect(result).toMatchObject({ revision: 7, peers: ["peer-2", "peer-3"] });
      expect(await held("peer-1")).toEqual([file]);
      expect(await held("peer-3")).toEqual([result.file]);
      expect(successor.host.events).toContain("run /usr/local/bin/etcdutl snapshot status");
    },
  );

  test("a file that was written but not recorded is found again on that peer", async () => {
    const job = backup();
    const leader = peers.elect("peer-1");
    await job.run(leader, { until: "snapshot" });
    const { file } = job.result;
    job.result = {};
    job.done.clear();
    expect(await job.run(peers.elect("peer-1"))).toMatchObject({ file, peers: ALL });
  });

  test("the old one stops working on the job", async () => {
    const job = backup();
    const old = peers.elect("peer-1");
    await job.run(old, { until: "verify" });
    peers.elect("peer-2");
    await expect(job.run(old)).rejects.toThrow(NotLeader);
  });
});

test("can be cancelled between two peers", async () => {
  const job = backup();
  job.onSafePoint = () => {
    throw new Error("cancelled");
  };
  await expect(job.run(peers.elect("peer-1"))).rejects.toThrow("cancelled");
  expect(await held("peer-2")).toEqual([]);
});

describe("the snapshot directory", () => {
  test("has file names that sort by age, and keeps protected files", () => {
    const name = snapshotName("0mijk2x9a-4f8q1z", new Date("2026-11-23T23:53:01.123Z"));
    expect(name).toBe("20261123T235301Z-0mijk2x9a-4f8q1z.db");
    expect(name).toMatch(SNAPSHOT_NAME);
    const files = ["1", "2", "3", "4"].map((n) => ({ name: n, bytes: 1, modifiedMs: 0 }));
    expect(beyond(files, 2).map((f) => f.name)).toEqual(["2", "1"]);
    expect(beyond(files, 2, "1").map((f) => f.name)).toEqual(["2"]);
    expect(beyond(files, 9)).toEqual([]);
  });

  test("becomes private even if others could read it before", async () => {
    const root = join(dir.path(), "root");
    await mkdir(join(root, "backups", "etcd"), { recursive: true, mode: 0o755 });
    await chmod(join(root, "backups", "etcd"), 0o755);
    await new SnapshotDir(root).write("20261123T235301Z-a.db", Readable.from([Buffer.from("x")]));
    expect((await stat(join(root, "backups", "etcd"))).mode & 0o777).toBe(0o700);
    await rm(root, { recursive: true });
  });
});

test("checks the hash at the end of a snapshot, whatever the size of the chunks", async () => {
  const body = Buffer.from("a".repeat(1000));
  const whole = Buffer.concat([body, createHash("sha256").update(body).digest()]);
  for (const size of [1, 7, 31, 32, 33, 500, 2000]) {
    const pieces = Array.from({ length: Math.ceil(whole.length / size) }, (_, i) =>
      whole.subarray(i * size, (i + 1) * size),
    );
    expect(await hasTrueTrailer(Readable.from(pieces))).toBe(true);
    expect(await hasTrueTrailer(Readable.from(pieces.slice(0, -1)))).toBe(false);
  }
});
