import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { replyOf, summaryOf } from "../../../lib/backups/about";
import { EncryptedTarget } from "../../../lib/backups/encrypted";
import type { CollectionEntry, DataManifest } from "../../../lib/backups/manifest";
import { backupData } from "../../../lib/backups/portable/backup";
import type { EngineContext } from "../../../lib/backups/portable/context";
import { drillData } from "../../../lib/backups/portable/drill";
import { restoreData } from "../../../lib/backups/portable/restore";
import { verifyData } from "../../../lib/backups/portable/verify";
import { requireBackup } from "../../../lib/backups/check-target";
import { BackupCatalog } from "../../../lib/backups/catalog";
import { canonicalJson } from "../../../lib/cluster/canonical";
import { LATEST } from "../../../lib/cluster/restore-from";
import type { JobType } from "../../../lib/daemon/jobs/type";
import { createBackup } from "../../../lib/daemon/jobs/types/backups/create";
import { deleteBackup } from "../../../lib/daemon/jobs/types/backups/delete";
import { drillBackup } from "../../../lib/daemon/jobs/types/backups/drill";
import { restoreBackup } from "../../../lib/daemon/jobs/types/backups/restore";
import { verifyBackup } from "../../../lib/daemon/jobs/types/backups/verify";
import { SECRETS, temporaryDir } from "../../unit/daemon/support";
import { Peers, TestJob } from "./peers-support";

jest.mock("../../../lib/backups/portable/backup", () => ({ backupData: jest.fn() }));
jest.mock("../../../lib/backups/portable/drill", () => ({ drillData: jest.fn() }));
jest.mock("../../../lib/backups/portable/restore", () => ({ restoreData: jest.fn() }));
jest.mock("../../../lib/backups/portable/verify", () => ({
  ...jest.requireActual<object>("../../../lib/backups/portable/verify"),
  verifyData: jest.fn(),
}));
const engine = {
  backup: jest.mocked(backupData),
  drill: jest.mocked(drillData),
  restore: jest.mocked(restoreData),
  verify: jest.mocked(verifyData),
};

const dir = temporaryDir();
const signal = new AbortController().signal;
let peers: Peers;
let shelf: BackupCatalog;
beforeEach(async () => {
  peers = await Peers.start(dir.path());
  shelf = new BackupCatalog(peers.bucket, signal);
  engine.verify.mockResolvedValue([]);
  engine.backup.mockReset().mockImplementation(twoCollections);
  engine.restore.mockReset().mockImplementation(async (_, { onCollection }) => {
    const restored = ["a", "b"].map((name) => ({ from: `default/${name}`, to: `default/${name}`, rows: 2 }));
    for (const one of restored) await onCollection(one);
    return { steps: ["make default/a", "make default/b"], warnings: [], refusals: [], restored };
  });
});
afterEach(() => peers.stop());

const AT = { tso: "449", at: "2026-01-02T03:04:05.000Z" };
const WINDOW = { from: AT, to: AT };

const entry = (name: string): CollectionEntry => ({
  database: "default",
  name,
  description: "",
  shards: 1,
  consistencyLevel: "Bounded",
  dynamicFields: false,
  functions: [],
  indexes: [],
  partitions: [],
  properties: {},
  aliases: [],
  fields: [
    {
      name: "id",
      description: "",
      type: "Int64",
      primaryKey: true,
      autoId: false,
      partitionKey: false,
      clusteringKey: false,
      nullable: false,
      computed: false,
      params: {},
    },
  ],
  replicas: 1,
  read: WINDOW,
  rows: 2,
  sourceRows: 2,
  files: [],
});

/** Backs up the collections a and b, except those that are done already. */
const twoCollections: typeof backupData = async (_, { done, onCollection }) => {
  const collections: CollectionEntry[] = [];
  for (const name of ["a", "b"]) {
    const found = done.find((c) => c.name === name);
    if (!found) await onCollection(entry(name));
    collections.push(found ?? entry(name));
  }
  return {
    engine: "portable",
    server: "2.3.5",
    read: WINDOW,
    databases: [],
    collections,
  } satisfies DataManifest;
};

const create = (params: { name?: string; collections?: string[] } = {}, id?: string) =>
  new TestJob(peers, createBackup, params, id);
const objects = async (): Promise<string[]> => {
  const found: string[] = [];
  for await (const { path } of peers.bucket.list("")) found.push(path);
  return found.sort();
};

describe("create-backup", () => {
  test("stores data, etcd and the spec under one name, and leaves no temporary files", async () => {
    const result = await create({ name: "nightly" }).run(peers.elect("peer-1"));
    expect(result).toMatchObject({ name: "nightly", collections: 2, rows: 4 });
    expect(await objects()).toEqual(
      ["etcd.db", "job.json", "manifest.json", "spec.json"].map((f) => `nightly/${f}`),
    );
    const manifest = await shelf.manifest("nightly");
    expect(manifest.data.collections.map((c) => c.name)).toEqual(["a", "b"]);
    expect(manifest.cluster).toMatchObject({ name: "vectors", id: "c1", milvus: "v2.3.5" });
    const spec = await readFile(join(peers.bucket.dir, "nightly/spec.json"), "utf8");
    expect(spec).toBe(canonicalJson(peers.spec));
    expect(manifest.spec).toMatchObject({ path: "spec.json", bytes: spec.length });
  });

  test("makes up a name if none is given, and backs up only the given collections", async () => {
    const { name } = await create({ collections: ["a"] }).run(peers.elect("peer-1"));
    expect(name).toMatch(/^\d{8}T\d{6}Z-/);
    expect(engine.backup.mock.lastCall![1]).toMatchObject({ prefix: name, collections: ["a"] });
  });

  test("a new leader reads only what the old one had not read yet", async () => {
    engine.backup.mockImplementationOnce(async (_, { onCollection }) => {
      await onCollection(entry("a"));
      throw new Error("leadership has ended");
    });
    const job = create({ name: "nightly" });
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow("leadership has ended");
    await job.run(peers.elect("peer-2"));
    expect(engine.backup.mock.lastCall![1].done.map((c) => c.name)).toEqual(["a"]);
    expect((await shelf.manifest("nightly")).data.collections).toHaveLength(2);
  });

  test("a new leader reads nothing again if everything is written", async () => {
    const job = create({ name: "nightly" });
    await job.run(peers.elect("peer-1"), { until: "control" });
    job.done.clear();
    await job.run(peers.elect("peer-2"));
    expect(engine.backup).toHaveBeenCalledTimes(1);
    job.done.clear();
    await job.run(peers.elect("peer-3"));
    expect((await shelf.manifest("nightly")).job).toBe(job.id);
  });

  test("refuses a name that a backup already has", async () => {
    await create({ name: "nightly" }).run(peers.elect("peer-1"));
    const again = create({ name: "nightly" }, "0mijk2x9b-4f8q1z");
    await expect(again.run(peers.elect("peer-1"))).rejects.toThrow(
      /there is a backup "nightly" of .*: choose another/,
    );
    expect(engine.backup).toHaveBeenCalledTimes(1);
  });

  test("can reuse the name of a failed backup", async () => {
    await create({ name: "half" }).run(peers.elect("peer-1"), { until: "begin" });
    const other = create({ name: "half" }, "0mijk2x9b-4f8q1z");
    await other.run(peers.elect("peer-1"));
    expect((await shelf.manifest("half")).job).toBe(other.id);
  });

  test("refuses the name of another cluster's unfinished backup", async () => {
    await shelf.claim("theirs", { job: "another", createdAt: new Date().toISOString(), cluster: "other" });
    await expect(create({ name: "theirs" }).run(peers.elect("peer-1"))).rejects.toThrow(
      'there is an unfinished backup "theirs"',
    );
  });

  test.each(["../etc", "a/b", "", ".hidden", "x".repeat(64), "ümlaut"])("refuses the name %j", (name) => {
    expect(createBackup.params.safeParse({ name }).success).toBe(false);
  });
});

describe("retention", () => {
  const scheduled = (night: number, retain = true) => {
    const name = `scheduled-2026010${night}T020000Z`;
    const keep = { last: 2, daily: 0, weekly: 0, monthly: 0 };
    const job = new TestJob(
      peers,
      createBackup,
      { name, ...(retain ? { retain: { keep, timeZone: "UTC" } } : {}) },
      `0mijk2x9${night}-4f8q1z`,
    );
    return job;
  };

  test("deletes old and failed scheduled backups, but no manual ones", async () => {
    const leader = peers.elect("peer-1");
    await create({ name: "by-hand" }).run(leader);
    await create({ name: "by-hand-half" }, "0mijk2x9y-4f8q1z").run(leader, { until: "data" });
    for (const night of [1, 2, 3]) await scheduled(night).run(leader);
    await scheduled(4).run(leader, { until: "data" });
    const last = scheduled(5);
    await last.run(leader);
    expect((await shelf.list()).map(({ name }) => name).sort()).toEqual([
      "by-hand",
      "by-hand-half",
      "scheduled-20260103T020000Z",
      "scheduled-20260105T020000Z",
    ]);
    expect(last.lines.slice(-2).sort()).toEqual([
      expect.stringMatching(/"scheduled-20260102T020000Z" is no longer kept: deleted, 0\.0 MiB freed$/),
      expect.stringMatching(/"scheduled-20260104T020000Z" is no longer kept: deleted, 0\.0 MiB freed$/),
    ]);
    expect(last.result.deleted).toBe(2);
  });
});

describe("if backups must be encrypted", () => {
  /** An unencrypted backup. Anybody who can write to the target could put one there. */
  const planted = (name: string, id: string) => create({ name }, id).run(peers.elect("peer-1"));
  const encrypted = async (): Promise<void> => {
    const { generateX25519Identity } = await import("age-encryption");
    const target = new EncryptedTarget(peers.bucket, {
      encrypts: true,
      identity: await generateX25519Identity(),
    });
    peers.targetFor = () => target;
    shelf = new BackupCatalog(target, signal);
  };
  const run = <P>(type: JobType<P>, params: object) =>
    new TestJob(peers, type, params as never, "0mijk2x9z-4f8q1z").run(peers.elect("peer-1"));
  const REFUSED = "manifest.json is not encrypted, but the cluster's backups are";

  beforeEach(async () => {
    await planted("planted", "0mijk2x9a-4f8q1z");
    await encrypted();
  });

  test("unencrypted ones are neither restored nor drilled, unless explicitly allowed", async () => {
    await expect(run(restoreBackup, { name: "planted" })).rejects.toThrow(REFUSED);
    await expect(run(drillBackup, {})).rejects.toThrow(REFUSED);
    expect([engine.restore, engine.drill].map(({ mock }) => mock.calls)).toEqual([[], []]);
    await run(restoreBackup, { name: "planted", allowUnencrypted: true });
    expect(engine.restore).toHaveBeenCalledTimes(1);
  });

  test("unencrypted ones are listed as such, and verified with a warning", async () => {
    await create({ name: "own" }, "0mijk2x9b-4f8q1z").run(peers.elect("peer-1"));
    const found = (await shelf.list()).map(summaryOf);
    expect(found.map(({ name, unencrypted }) => [name, unencrypted])).toEqual([
      ["own", undefined],
      ["planted", true],
    ]);
    const job = new TestJob(peers, verifyBackup, { name: "planted" });
    await job.run(peers.elect("peer-1"));
    expect(job.lines[0]).toBe('warn: "planted" is not encrypted, but backups.encryption is set');
  });

  test("a new cluster can't start from an unencrypted one, unless explicitly allowed", async () => {
    const look = (backup: string, allowUnencrypted?: boolean) =>
      requireBackup(peers.targetFor("peer-1", peers.spec, SECRETS), { backup, allowUnencrypted }, signal);
    for (const backup of ["planted", LATEST]) {
      await expect(look(backup)).rejects.toThrow(REFUSED);
      await look(backup, true);
    }
  });

  test("a resumed job ignores unencrypted records of its progress", async () => {
    const job = create({ name: "half" }, "0mijk2x9b-4f8q1z");
    await job.run(peers.elect("peer-1"), { until: "begin" });
    await new BackupCatalog(peers.bucket, signal).setDone("half", entry("a"));
    await job.run(peers.elect("peer-1"));
    expect(engine.backup.mock.lastCall![1].done).toEqual([]);
  });

  test("unencrypted ones never displace encrypted ones", async () => {
    const name = (night: number) => `scheduled-2026010${night}T020000Z`;
    const retain = { keep: { last: 1, daily: 0, weekly: 0, monthly: 0 }, timeZone: "UTC" };
    await create({ name: name(1) }, "0mijk2x91-4f8q1z").run(peers.elect("peer-1"));
    const target = peers.targetFor;
    peers.targetFor = () => peers.bucket;
    await planted(name(9), "0mijk2x99-4f8q1z");
    const path = join(peers.bucket.dir, name(9), "manifest.json");
    const manifest = JSON.parse(await readFile(path, "utf8")) as object;
    await writeFile(path, JSON.stringify({ ...manifest, createdAt: "2099-01-01T00:00:00Z" }));
    peers.targetFor = target;
    await new TestJob(peers, createBackup, { name: name(2), retain }, "0mijk2x92-4f8q1z").run(
      peers.elect("peer-1"),
    );
    expect((await shelf.list()).map((found) => found.name).sort()).toEqual(["planted", name(2), name(9)]);
  });
});

describe("in a target that several clusters share", () => {
  const keep = { last: 1, daily: 0, weekly: 0, monthly: 0 };
  const scheduled = (night: number, retain = true) =>
    new TestJob(
      peers,
      createBackup,
      { name: `scheduled-2026010${night}T020000Z`, ...(retain ? { retain: { keep, timeZone: "UTC" } } : {}) },
      `0mijk2x9${night}-4f8q1z`,
    );
  const asOther = async (path: string, change: (found: { cluster: unknown }) => object) => {
    const file = join(peers.bucket.dir, path);
    await writeFile(file, JSON.stringify(change(JSON.parse(await readFile(file, "utf8")))));
  };

  test("a cluster never deletes another one's backups, finished or not", async () => {
    const leader = peers.elect("peer-1");
    for (const night of [1, 3, 4])
      await scheduled(night, false).run(leader, night === 3 ? { until: "data" } : {});
    const path = (night: number) => `scheduled-2026010${night}T020000Z`;
    await asOther(`${path(1)}/manifest.json`, (m) => ({
      ...m,
      cluster: { ...(m.cluster as object), id: "c2" },
    }));
    await asOther(`${path(3)}/job.json`, (claim) => ({ ...claim, cluster: "c2" }));
    await scheduled(5).run(leader);
    expect((await shelf.list()).map(({ name }) => name).sort()).toEqual([1, 3, 5].map(path));
  });

  test("the list skips files that belong to no backup", async () => {
    await create({ name: "one" }).run(peers.elect("peer-1"));
    await writeFile(join(peers.bucket.dir, ".probe-peer-1"), "x");
    expect((await shelf.list()).map(({ name }) => name)).toEqual(["one"]);
  });
});

describe("the list of backups", () => {
  test("shows which are finished, unfinished or damaged, newest first", async () => {
    await create({ name: "one" }).run(peers.elect("peer-1"));
    await create({ name: "half" }, "0mijk2x9b-4f8q1z").run(peers.elect("peer-1"), { until: "data" });
    await create({ name: "two" }, "0mijk2x9c-4f8q1z").run(peers.elect("peer-1"));
    await create({ name: "three" }, "0mijk2x9d-4f8q1z").run(peers.elect("peer-1"));
    await writeFile(join(peers.bucket.dir, "two/manifest.json"), '{"format": 1');
    const found = (await shelf.list()).map(summaryOf);
    expect(found.map(({ name, state }) => [name, state]).slice(0, 2)).toEqual([
      ["three", "complete"],
      ["one", "complete"],
    ]);
    expect(found[0]).toMatchObject({ milvus: "v2.3.5", collections: 2, rows: 4, bytes: expect.any(Number) });
    expect(found.find(({ name }) => name === "half")).toMatchObject({ state: "unfinished" });
    expect(found.find(({ name }) => name === "two")).toMatchObject({
      state: "damaged",
      problem: `${peers.bucket.name}: two/manifest.json is damaged: it is not valid JSON`,
    });
  });

  test("has the collections of each backup, and when they were read", async () => {
    await create({ name: "one" }).run(peers.elect("peer-1"));
    expect(replyOf(await shelf.manifest("one"))).toMatchObject({
      read: { from: AT.at, to: AT.at },
      collections: [{ name: "default/a", rows: 2, bytes: 0 }, { name: "default/b" }],
    });
    await expect(shelf.manifest("two")).rejects.toThrow(
      `there is no finished backup "two" in ${peers.bucket.name}`,
    );
  });
});

describe("verify-backup", () => {
  const verify = () => new TestJob(peers, verifyBackup, { name: "one" });
  beforeEach(() => create({ name: "one" }).run(peers.elect("peer-1")));

  test("reports an intact backup", async () => {
    const job = verify();
    expect(await job.run(peers.elect("peer-1"))).toEqual({ name: "one", files: 0, rows: 4, findings: [] });
    expect(job.lines).toEqual(['info: "one" is intact: 4 rows in 0 file(s)']);
  });

  test("warns about a backup that wasn't checked against its source", async () => {
    engine.backup.mockImplementationOnce(async (...args) => {
      const data = await twoCollections(...args);
      return { ...data, collections: data.collections.map((c) => ({ ...c, sourceRows: undefined })) };
    });
    await create({ name: "old" }).run(peers.elect("peer-1"));
    const job = new TestJob(peers, verifyBackup, { name: "old" });
    await job.run(peers.elect("peer-1"));
    expect(job.lines[0]).toMatch(/^warn: completeness not checked/);
  });

  test("names files that were changed or deleted", async () => {
    const [etcd, spec] = ["etcd.db", "spec.json"].map((f) => join(peers.bucket.dir, "one", f)) as [
      string,
      string,
    ];
    const before = await readFile(etcd);
    before[0]! ^= 1;
    await writeFile(etcd, before);
    await rm(spec);
    const job = verify();
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(
      '"one" is damaged: etcd.db: its content is not what was written, and 1 more',
    );
    expect(job.lines).toEqual([
      "error: etcd.db: its content is not what was written",
      "error: spec.json: it is missing",
    ]);
  });

  test("reports what the engine finds wrong in the data", async () => {
    engine.verify.mockResolvedValueOnce([{ path: "default/a/1.parquet", problem: "it is missing" }]);
    await expect(verify().run(peers.elect("peer-1"))).rejects.toThrow("default/a/1.parquet: it is missing");
  });
});

describe("drill-backup", () => {
  const FOUND = { collections: 2, rows: 4, compared: 4, searches: 2, findings: [] };
  const drill = (params: { name?: string } = {}) => new TestJob(peers, drillBackup, params);
  beforeEach(async () => {
    engine.drill.mockReset().mockResolvedValue(FOUND);
    await create({ name: "one" }).run(peers.elect("peer-1"));
  });

  test("tests the newest backup by default, and reports the result", async () => {
    await create({ name: "two" }, "0mijk2x9b-4f8q1z").run(peers.elect("peer-1"));
    const { createdAt } = await shelf.manifest("two");
    const job = drill();
    expect(await job.run(peers.elect("peer-1"))).toEqual({ name: "two", createdAt, attempts: 1, ...FOUND });
    expect(engine.drill.mock.lastCall![1]).toMatchObject({ prefix: "two", manifest: { name: "two" } });
    expect(job.lines).toEqual([
      'info: "two" can be restored: 4 rows of 2 collection(s), 4 of them compared, 2 searches',
    ]);
    expect(await drill({ name: "one" }).run(peers.elect("peer-1"))).toMatchObject({ name: "one" });
  });

  test("marks what each run creates, because a former leader may clean up late", async () => {
    engine.drill.mockRejectedValueOnce(new Error("is no longer the leader"));
    const job = drill();
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow("no longer the leader");
    await job.run(peers.elect("peer-2"));
    const marks = engine.drill.mock.calls.map(([, { mark }]) => mark);
    expect(marks).toEqual([expect.stringMatching(/^\w+_1$/), expect.stringMatching(/^\w+_2$/)]);
  });

  test("fails if restored data differ from the backup, and says where", async () => {
    const findings = [{ path: "default/a", problem: "1 of 2 rows were restored" }];
    engine.drill.mockResolvedValueOnce({ ...FOUND, findings });
    const job = drill({ name: "one" });
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(
      'the restored data of "one" differ from the backup: 1 finding(s), first: 1 of 2 rows were restored',
    );
    expect(job.lines).toEqual(["error: default/a: 1 of 2 rows were restored"]);
  });

  test("fails if there is no backup", async () => {
    await shelf.remove("one");
    await expect(drill().run(peers.elect("peer-1"))).rejects.toThrow("there is no finished backup");
  });
});

describe("delete-backup", () => {
  test("deletes all files of the backup, and no others", async () => {
    await create({ name: "one" }).run(peers.elect("peer-1"));
    await create({ name: "one-more" }, "0mijk2x9b-4f8q1z").run(peers.elect("peer-1"));
    await new TestJob(peers, deleteBackup, { name: "one" }).run(peers.elect("peer-1"));
    expect((await objects()).filter((path) => !path.startsWith("one-more/"))).toEqual([]);
    expect(await shelf.find("one-more")).toBeDefined();
    expect(await readdir(peers.bucket.dir)).toContain("one-more");
  });

  test("fails if the backup doesn't exist", async () => {
    const job = new TestJob(peers, deleteBackup, { name: "one" });
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow('there is no backup "one"');
  });
});

describe("restore-backup", () => {
  beforeEach(() => create({ name: "one" }).run(peers.elect("peer-1")));
  const restore = (params: object = {}) => new TestJob(peers, restoreBackup, { name: "one", ...params });

  test("passes its options to the engine, and reports the restored rows", async () => {
    const job = restore({ rename: { a: "c" }, load: false });
    expect(await job.run(peers.elect("peer-1"))).toMatchObject({ rows: 4, refusals: [] });
    const [ctx, o] = engine.restore.mock.lastCall!;
    expect(o).toMatchObject({
      prefix: "one",
      rename: { a: "c" },
      load: false,
      dropExisting: false,
      dryRun: false,
    });
    expect((ctx as EngineContext).target).toBe(peers.bucket);
  });

  test("a new leader doesn't restore finished collections again", async () => {
    engine.restore.mockImplementationOnce(async (_, { onCollection }) => {
      await onCollection({ from: "default/a", to: "default/a", rows: 2 });
      throw new Error("leadership has ended");
    });
    const job = restore();
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow("leadership has ended");
    await job.run(peers.elect("peer-2"));
    expect(engine.restore.mock.lastCall![1].done).toEqual(expect.arrayContaining(["default/a"]));
  });

  test("a dry run lists the steps, and fails if something can't be restored", async () => {
    engine.restore.mockResolvedValueOnce({
      steps: ["make default/a"],
      warnings: ["a is smaller"],
      restored: [],
      refusals: ["default/b exists"],
    });
    const job = restore({ dryRun: true });
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(
      '"one" can\'t be restored with these options: default/b exists',
    );
    expect(job.result).toMatchObject({ dryRun: true, steps: ["make default/a"], warnings: ["a is smaller"] });
    expect(job.lines).toEqual(["info: make default/a", "error: default/b exists"]);
  });

  test("refuses an unfinished backup", async () => {
    await rm(join(peers.bucket.dir, "one/manifest.json"));
    await expect(restore().run(peers.elect("peer-1"))).rejects.toThrow('there is no finished backup "one"');
    expect(engine.restore).not.toHaveBeenCalled();
  });
});
