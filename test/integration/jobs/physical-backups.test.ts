import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parse } from "yaml";
import { replyOf, summaryOf } from "../../../lib/backups/about";
import { BackupCatalog } from "../../../lib/backups/catalog";
import type { MilvusBackupConfig } from "../../../lib/cluster/milvus-backup";
import { Cancelled } from "../../../lib/daemon/jobs/type";
import { createBackup } from "../../../lib/daemon/jobs/types/backups/create";
import { deleteBackup } from "../../../lib/daemon/jobs/types/backups/delete";
import { drillBackup } from "../../../lib/daemon/jobs/types/backups/drill";
import { restoreBackup } from "../../../lib/daemon/jobs/types/backups/restore";
import { verifyBackup } from "../../../lib/daemon/jobs/types/backups/verify";
import { SECRETS, temporaryDir } from "../../unit/daemon/support";
import { Peers, TestJob } from "./peers-support";
import { withStandin } from "./physical-backups-support";

const dir = temporaryDir();
const COLLECTIONS = [
  { database: "default", name: "films", loaded: true, aliases: ["movies"], bytes: 40 },
  { database: "other", name: "books", bytes: 30 },
];
let peers: Peers;
let shelf: BackupCatalog;
let world: ReturnType<typeof withStandin>;
beforeEach(async () => {
  peers = await Peers.start(dir.path());
  shelf = new BackupCatalog(peers.bucket, new AbortController().signal);
  world = withStandin(peers, COLLECTIONS);
});
afterEach(() => peers.stop());

const create = (params: object = {}, id?: string) =>
  new TestJob(peers, createBackup, { name: "nightly", engine: "milvus-backup", ...params }, id);
const objects = async (): Promise<string[]> => {
  const found: string[] = [];
  for await (const { path } of peers.bucket.list("")) found.push(path);
  return found.sort();
};

describe("create-backup with the engine milvus-backup", () => {
  test("also stores etcd and the spec, and records which engine made the backup", async () => {
    const job = create();
    expect(await job.run(peers.elect("peer-1"))).toMatchObject({ name: "nightly", collections: 2, rows: 6 });
    const [listed] = (await shelf.list()).map(summaryOf);
    expect(listed).toMatchObject({ state: "complete", engine: "milvus-backup", collections: 2, rows: 6 });
    const manifest = await shelf.manifest("nightly");
    expect(manifest).toMatchObject({ etcd: { path: "etcd.db" }, spec: { path: "spec.json" } });
    expect(manifest.data).toMatchObject({
      engine: "milvus-backup",
      server: "2.4.24",
      image: "milvusdb/milvus-backup:v0.5.16",
      rights: true,
      collections: [
        { database: "default", name: "films", loaded: true, aliases: ["movies"], bytes: 40 },
        { database: "other", name: "books", loaded: false, bytes: 30 },
      ],
    });
    expect(replyOf(manifest)).toMatchObject({
      engine: "milvus-backup",
      collections: [{ name: "default/films", bytes: 40 }, { name: "other/books" }],
    });
    expect(job.lines).toContain("info: default/films: its files are copied");
    expect(world.standin.running).toBe(0);
  });

  test("passes secrets only in a private file", async () => {
    await create().run(peers.elect("peer-1"));
    const [run] = world.standin.runs;
    const config = run!.files.find(({ name }) => name.endsWith("backup.yaml"))!;
    expect((parse(config.content) as MilvusBackupConfig).milvus.password).toBe(SECRETS.milvusRootPassword);
    expect(config.mode).toBe(0o600);
    const seen = JSON.stringify([run!.command, run!.env, run!.image, run!.name]);
    for (const secret of Object.values(SECRETS)) expect(seen).not.toContain(secret);
  });

  test("passes its options to milvus-backup", async () => {
    await create({ collections: ["films"], strategy: "skip_flush" }).run(peers.elect("peer-1"));
    expect(world.standin.runs[0]!.command.join(" ")).toMatch(
      /create --name attempt_1 --filter default.films --strategy skip_flush$/,
    );
    expect((await shelf.manifest("nightly")).data).toMatchObject({ rights: false, strategy: "skip_flush" });
    await create({ name: "one", databases: ["other"] }, "0mijk2x9b-4f8q1z").run(peers.elect("peer-1"));
    expect(world.standin.runs[1]!.command).toContain("other.*");
    expect((await shelf.manifest("one")).data.collections).toHaveLength(1);
  });

  test("skips the database that the daemons use for themselves", async () => {
    world.milvus.collections.add("milvus_onprem_probe/probe");
    world.standin.collections = [
      ...world.standin.collections,
      { database: "milvus_onprem_probe", name: "probe" },
    ];
    await create().run(peers.elect("peer-1"));
    expect(world.standin.runs[0]!.command).toContain("default.*,other.*");
    expect((await objects()).filter((path) => path.includes("/insert_log/"))).toHaveLength(2);
  });

  test("says that it leaves out users and roles if Milvus is too old", async () => {
    world.milvus.version = "v2.3.5";
    const job = create();
    await job.run(peers.elect("peer-1"));
    expect(world.standin.runs[0]!.command).not.toContain("--rbac");
    expect(job.lines.join()).toContain("the backup has no users and roles");
  });

  test("refuses collections that don't exist, or whose names milvus-backup can't take", async () => {
    const missing = create({ collections: ["plays"] });
    await expect(missing.run(peers.elect("peer-1"))).rejects.toThrow("there is no collection default/plays");
    world.milvus.collections.add("default/odd$name");
    const odd = create({ name: "odd", collections: ["odd$name"] }, "0mijk2x9b-4f8q1z");
    await expect(odd.run(peers.elect("peer-1"))).rejects.toThrow("use the engine portable");
    expect(world.standin.runs).toEqual([]);
    expect(await objects()).toEqual([]);
  });

  test("says why milvus-backup failed, and leaves no files", async () => {
    world.standin.failure = "backup: get persistent segment info rpc error";
    await expect(create().run(peers.elect("peer-1"))).rejects.toThrow(
      "milvus-backup create failed (exit code 1): create: execute task: backup: get persistent segment info rpc error",
    );
    expect(await objects()).toEqual([]);
  });

  test("stops its container when it is cancelled, and leaves no files", async () => {
    const job = create();
    world.standin.onCopied = () => {
      job.onSafePoint = () => {
        throw new Cancelled();
      };
      return new Promise(() => undefined);
    };
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(Cancelled);
    expect(world.standin.running).toBe(0);
    expect(await objects()).toEqual([]);
  });

  test("a new leader starts over, and deletes what the old one had copied", async () => {
    const job = create();
    const leadership = new AbortController();
    world.standin.onCopied = () => leadership.abort(new Error("leadership has ended"));
    const first = job.run(peers.elect("peer-1"), { signal: leadership.signal });
    await expect(first).rejects.toThrow("leadership has ended");
    expect(await objects()).toContainEqual(expect.stringContaining("nightly/attempt_1/"));
    world.standin.onCopied = () => undefined;
    await job.run(peers.elect("peer-2"));
    expect(world.standin.leftoversRemoved).toBeGreaterThan(0);
    expect((await objects()).filter((path) => path.includes("/attempt_1/"))).toEqual([]);
    expect((await shelf.manifest("nightly")).data).toMatchObject({ folder: "attempt_2" });
  });

  test("uses the engine from the spec by default", async () => {
    Object.assign(peers.spec, {
      backups: {
        timeZone: "UTC",
        keep: { last: 7, daily: 0, weekly: 0, monthly: 0 },
        engine: "milvus-backup",
      },
    });
    const job = new TestJob(peers, createBackup, { name: "nightly" });
    await job.run(peers.elect("peer-1"));
    expect((await shelf.manifest("nightly")).data.engine).toBe("milvus-backup");
  });

  test.each([
    [{ encryption: "age" }, "cannot encrypt"],
    [
      {
        target: {
          kind: "s3",
          host: "s3.example",
          port: 443,
          tls: true,
          bucket: "b",
          prefix: "p",
          pathStyle: false,
        },
      },
      "uses path-style URLs for s3.example",
    ],
  ])("refuses settings that milvus-backup doesn't support: %j", async (change, reason) => {
    Object.assign(peers.spec, {
      backups: { timeZone: "UTC", keep: { last: 7, daily: 0, weekly: 0, monthly: 0 }, ...change },
    });
    await expect(create().run(peers.elect("peer-1"))).rejects.toThrow(reason);
    expect(world.standin.runs).toEqual([]);
  });

  test("refuses a strategy for the portable engine", async () => {
    const job = create({ engine: "portable", strategy: "skip_flush" });
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(
      "a strategy is for the engine milvus-backup",
    );
  });
});

describe("a backup by milvus-backup", () => {
  beforeEach(async () => void (await create().run(peers.elect("peer-1"))));
  const verify = () => new TestJob(peers, verifyBackup, { name: "nightly" });
  const films = async () => (await objects()).find((path) => path.includes("insert_log"))!;

  test("is only checked for missing files and wrong sizes", async () => {
    const job = verify();
    expect(await job.run(peers.elect("peer-1"))).toMatchObject({ files: 3, findings: [] });
    expect(job.lines).toEqual([
      'info: "nightly" has all of its 3 file(s), with the right sizes; their content can\'t be checked',
    ]);
  });

  test.each([
    ["a data file is missing", async () => rm(join(peers.bucket.dir, await films())), "it is missing"],
    [
      "a data file is too short",
      async () => writeFile(join(peers.bucket.dir, await films()), "x"),
      "it has 1 bytes, but 40 were written",
    ],
    [
      "the meta file was changed",
      async () => {
        const file = join(peers.bucket.dir, "nightly/attempt_1/meta/full_meta.json");
        await writeFile(file, (await readFile(file, "utf8")).replace("films", "filmz"));
      },
      "attempt_1/meta/full_meta.json: its content is not what was written",
    ],
    [
      "the snapshot of etcd is missing",
      () => rm(join(peers.bucket.dir, "nightly/etcd.db")),
      "etcd.db: it is missing",
    ],
  ])("fails verification if %s", async (_, damage, told) => {
    await damage();
    await expect(verify().run(peers.elect("peer-1"))).rejects.toThrow(told);
  });

  test("is deleted completely", async () => {
    await new TestJob(peers, deleteBackup, { name: "nightly" }).run(peers.elect("peer-1"));
    expect(await objects()).toEqual([]);
  });

  test("can't be tested by a drill, neither by name nor as the newest one", async () => {
    const named = new TestJob(peers, drillBackup, { name: "nightly" });
    await expect(named.run(peers.elect("peer-1"))).rejects.toThrow("only Milvus can read the files");
    await expect(new TestJob(peers, drillBackup, {}).run(peers.elect("peer-1"))).rejects.toThrow(
      "there is no finished backup of the engine portable",
    );
  });

  test("can't be imported", async () => {
    const text = await readFile(join(peers.bucket.dir, "nightly/manifest.json"), "utf8");
    await shelf.claimForImport("other");
    const content = (async function* () {
      yield Buffer.from(text.replace('"name":"nightly"', '"name":"other"'));
    })();
    await expect(shelf.importFile("other", "manifest.json", content)).rejects.toThrow(
      "no checksums to check a copy by",
    );
  });
});

describe("restore-backup with the engine milvus-backup", () => {
  beforeEach(async () => {
    await create().run(peers.elect("peer-1"));
    world.standin.runs.length = 0;
  });
  const restore = (params: object = {}) => new TestJob(peers, restoreBackup, { name: "nightly", ...params });
  const lost = () => world.milvus.collections.clear();
  const there = () => [...world.milvus.collections].sort();

  test("restores collections under temporary names first, and users and roles last", async () => {
    lost();
    await restore().run(peers.elect("peer-1"));
    expect(there()).toEqual(["default/films", "other/books"]);
    expect(world.milvus.aliases.get("movies")).toBe("default/films");
    expect(world.milvus.loaded).toEqual(["default/films"]);
    const half = "_restoring_0mijk2x9a4f8q1z_1_films";
    const commands = world.standin.runs.map(({ command }) => command.slice(3).join(" "));
    expect(commands[0]).toBe(
      `restore --name attempt_1 --rename default.films:default.${half} --filter default.${half} --rebuild_index`,
    );
    expect(commands.at(-1)).toBe("restore --name attempt_1 --rbac --filter default.");
  });

  test("refuses to start if a collection exists, and names it", async () => {
    await expect(restore().run(peers.elect("peer-1"))).rejects.toThrow("default/films exists");
    expect(world.standin.runs).toEqual([]);
    expect(world.milvus.changes).toEqual([]);
  });

  test("replaces an existing collection only once the restored one is complete", async () => {
    world.standin.failure = "no space left";
    const bad = restore({ dropExisting: true, collections: ["films"] });
    await expect(bad.run(peers.elect("peer-1"))).rejects.toThrow(
      "milvus-backup restore failed (exit code 1): restore: execute no space left",
    );
    expect(there()).toEqual(["default/films", "other/books"]);
    expect(world.milvus.changes).not.toContain("drop default/films");
    world.standin.failure = undefined;
    world.milvus.changes.length = 0;
    await restore({ dropExisting: true, collections: ["films"] }).run(peers.elect("peer-1"));
    expect(world.milvus.changes).toEqual(["drop default/films", "rename to default/films"]);
    expect(world.standin.runs.some(({ command }) => command.includes("--rbac"))).toBe(false);
  });

  test("can restore a collection under another name and into another database", async () => {
    const job = restore({ collections: ["films"], rename: { films: "archive/films_of_march" }, load: false });
    await job.run(peers.elect("peer-1"));
    expect(there()).toEqual(["archive/films_of_march", "default/films", "other/books"]);
    expect(world.milvus.changes[0]).toBe("create database archive");
    expect(world.milvus.aliases.size).toBe(0);
    expect(world.milvus.loaded).toEqual([]);
    expect(job.lines.join()).toContain("does not get the aliases movies");
  });

  test("a dry run only lists the steps, and what can't be restored", async () => {
    world.milvus.version = "v2.3.5";
    const job = restore({ dryRun: true });
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow("restores into Milvus 2.4 or newer");
    expect(job.lines).toEqual(
      expect.arrayContaining([
        "info: restore default/films: 0.0 MiB of Milvus' files, then loaded",
        expect.stringContaining("error: default/films exists"),
      ]),
    );
    expect(world.standin.runs).toEqual([]);
  });

  test("drops unfinished collections and removes its container when it is stopped", async () => {
    lost();
    const job = restore();
    const leadership = new AbortController();
    world.standin.onCopied = () => {
      world.milvus.collections.add("default/_restoring_0mijk2x9a4f8q1z_1_films");
      leadership.abort(new Error("leadership has ended"));
    };
    const run = job.run(peers.elect("peer-1"), { signal: leadership.signal });
    await expect(run).rejects.toThrow("leadership has ended");
    expect(world.standin.running).toBe(0);
    expect(there()).toEqual([]);
  });

  test("a new leader continues with the next collection, and drops unfinished ones", async () => {
    lost();
    const job = restore();
    job.result = { done: ["default/films"], attempts: 1 };
    for (const begun of ["0mijk2x9a4f8q1z_1_books", "0mijk2x9b5f8q1z_3_plays"])
      world.milvus.collections.add(`other/_restoring_${begun}`);
    world.milvus.collections.add("default/films");
    await job.run(peers.elect("peer-2"));
    expect(there()).toEqual(["default/films", "other/books"]);
    expect(world.standin.runs.map(({ command }) => command.join(" ")).join()).not.toContain("films");
  });
});
