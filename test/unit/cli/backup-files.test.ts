/** Copies backups from one cluster to another over real TLS. Each cluster's bucket is a folder. */
import { createHash } from "node:crypto";
import { mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { EncryptedTarget } from "../../../lib/backups/encrypted";
import { FolderTarget } from "../../../lib/backups/folder";
import { once } from "../../../lib/backups/target";
import { exportBackup, exportToStore } from "../../../lib/cli/commands/export-backup";
import { inDirectory, inStore } from "../../../lib/cli/backups/source";
import { storeAt, type StoreOptions } from "../../../lib/cli/backups/store";
import { Cluster } from "../../../lib/cli/cluster";
import { importBackup } from "../../../lib/cli/commands/import-backup";
import { UsageError } from "../../../lib/cli/exit";
import { temporaryDir } from "../daemon/support";
import { backedUp, clusterIn, type There } from "./backup-fixture";

const dir = temporaryDir();
const closing: (() => Promise<void>)[] = [];
afterEach(() => Promise.all(closing.splice(0).map((close) => close())));

const cluster = async (name: string, read?: Parameters<typeof clusterIn>[2]): Promise<There> => {
  const there = await clusterIn(dir.path(), name, read);
  closing.push(there.close);
  return there;
};

const out = () => join(dir.path(), "out");
const PATHS = ["data/a/1.parquet", "data/a/2.parquet", "etcd.db", "manifest.json"];
const filesIn = async (directory: string): Promise<string[]> =>
  (await readdir(directory, { recursive: true, withFileTypes: true }))
    .filter((e) => e.isFile())
    .map((e) => join(e.parentPath, e.name).slice(directory.length + 1))
    .sort();

test("an exported backup can be imported into another cluster, under another name", async () => {
  const [here, there] = [await cluster("here"), await cluster("there")];
  const manifest = await backedUp(here);
  const { directory, files } = await exportBackup(here.cluster, "nightly", out());
  expect([files, await filesIn(directory)]).toEqual([3, PATHS]);
  for (const path of PATHS) expect((await stat(join(directory, path))).mode & 0o077).toBe(0);
  await importBackup(there.cluster, inDirectory(directory), "of-march");
  expect(await there.shelf.manifest("of-march")).toEqual({ ...manifest, name: "of-march" });
  for (const path of PATHS.slice(0, 3)) {
    const [a, b] = [join(here.bucket.dir, "nightly", path), join(there.bucket.dir, "of-march", path)];
    expect(sha256(await readFile(b))).toBe(sha256(await readFile(a)));
  }
});

test.each([1, 2])(
  "a backup of format %i is imported, and listed and shown as not checked",
  async (format) => {
    const there = await cluster("there");
    await importBackup(
      there.cluster,
      inDirectory(join(__dirname, `../../fixtures/backups/format-${format}`)),
      "old",
    );
    const { backups } = there.cluster.options.daemons[0]!.client;
    const unchecked = { checked: false, warnings: [expect.stringContaining("Create a new backup")] };
    expect((await backups.list()).backups).toMatchObject([{ name: "old", rows: 100, ...unchecked }]);
    expect(await backups.get("old")).toMatchObject(unchecked);
  },
);

const sha256 = (content: Buffer): string => createHash("sha256").update(content).digest("hex");

test("a repeated export only fetches the manifest, and files that are missing or damaged", async () => {
  const here = await cluster("here");
  await backedUp(here);
  const { directory } = await exportBackup(here.cluster, "nightly", out());
  await writeFile(join(directory, "data/a/1.parquet"), "two");
  await rm(join(directory, "etcd.db"));
  const read = jest.spyOn(here.bucket, "get");
  await exportBackup(here.cluster, "nightly", out());
  expect(read.mock.calls.map(([path]) => path).sort()).toEqual(
    ["data/a/1.parquet", "etcd.db", "manifest.json"].map((path) => `nightly/${path}`),
  );
  expect(await readFile(join(directory, "data/a/1.parquet"), "utf8")).toBe("one");
});

test("an export of a damaged backup names the damaged file, and writes no manifest", async () => {
  const here = await cluster("here");
  await backedUp(here);
  await writeFile(join(here.bucket.dir, "nightly/etcd.db"), "metadatA");
  await expect(exportBackup(here.cluster, "nightly", out())).rejects.toThrow("nightly/etcd.db is damaged");
  expect(await filesIn(join(out(), "nightly"))).not.toContain("manifest.json");
});

test("if backups are encrypted, an unencrypted one is only exported when the user allows it", async () => {
  const identity = await (await import("age-encryption")).generateX25519Identity();
  const encrypted = (bucket: FolderTarget) => new EncryptedTarget(bucket, { encrypts: true, identity });
  const here = await cluster("here", encrypted);
  await backedUp(here);
  const refused = exportBackup(here.cluster, "nightly", out());
  await expect(refused).rejects.toThrow("nightly/manifest.json is not encrypted");
  expect(await exportBackup(here.cluster, "nightly", out(), { allowUnencrypted: true })).toMatchObject({
    files: 3,
  });
});

test("an export of an unknown backup creates no directory", async () => {
  const here = await cluster("here");
  await expect(exportBackup(here.cluster, "nightly", out())).rejects.toThrow("has no nightly/manifest.json");
  await expect(stat(out())).rejects.toThrow("ENOENT");
});

test("on a peer, an export refuses directories outside of the data root", async () => {
  const here = await cluster("here");
  await backedUp(here);
  const peer = new Cluster({ ...here.cluster.options, dataRoot: join(dir.path(), "data") });
  for (const to of ["/root", join(dir.path(), "data-of-others"), join(dir.path(), "data/../out")]) {
    await expect(exportBackup(peer, "nightly", to)).rejects.toThrow("give a directory below it");
  }
  await exportBackup(peer, "nightly", join(dir.path(), "data/out"));
});

describe("with a store instead of a directory", () => {
  const store = () => new FolderTarget(join(dir.path(), "store"));

  test("a backup can be exported, and imported into another cluster", async () => {
    const [here, there] = [await cluster("here"), await cluster("there")];
    const manifest = await backedUp(here);
    expect(await exportToStore(here.cluster, "nightly", store())).toMatchObject({
      directory: `${store().dir}/nightly`,
      files: 3,
    });
    expect(await filesIn(join(store().dir, "nightly"))).toEqual(PATHS);
    await importBackup(there.cluster, inStore(store(), "nightly"), "of-march");
    expect(await there.shelf.manifest("of-march")).toEqual({ ...manifest, name: "of-march" });
  });

  test("a repeated export only sends the manifest, and files that are missing or damaged", async () => {
    const here = await cluster("here");
    await backedUp(here);
    await exportToStore(here.cluster, "nightly", store());
    await writeFile(join(store().dir, "nightly/data/a/1.parquet"), "two");
    await rm(join(store().dir, "nightly/etcd.db"));
    const read = jest.spyOn(here.bucket, "get");
    await exportToStore(here.cluster, "nightly", store());
    expect(read.mock.calls.map(([path]) => path).sort()).toEqual(
      ["data/a/1.parquet", "etcd.db", "manifest.json"].map((path) => `nightly/${path}`),
    );
    expect(await readFile(join(store().dir, "nightly/data/a/1.parquet"), "utf8")).toBe("one");
  });

  test("an export of a damaged backup leaves neither the damaged file nor a manifest", async () => {
    const here = await cluster("here");
    await backedUp(here);
    await writeFile(join(here.bucket.dir, "nightly/etcd.db"), "metadatA");
    await expect(exportToStore(here.cluster, "nightly", store())).rejects.toThrow(
      "nightly/etcd.db is damaged",
    );
    const left = await filesIn(join(store().dir, "nightly"));
    expect([left.includes("etcd.db"), left.includes("manifest.json")]).toEqual([false, false]);
  });

  test("an import of an incomplete backup names the missing file, and sends nothing", async () => {
    const [here, there] = [await cluster("here"), await cluster("there")];
    await backedUp(here);
    await exportToStore(here.cluster, "nightly", store());
    await rm(join(store().dir, "nightly/data/a/2.parquet"));
    await expect(importBackup(there.cluster, inStore(store(), "nightly"))).rejects.toThrow(
      `${store().dir}/nightly/data/a/2.parquet is missing or damaged`,
    );
    expect(await there.shelf.list()).toEqual([]);
  });

  test.each<[string, StoreOptions, string]>([
    ["s3://bucket", {}, "an S3 location is s3://bucket/folder"],
    ["s3://key:secret@bucket/folder", {}, "an S3 location is s3://bucket/folder"],
    ["s3://bucket/folder", {}, "--s3-endpoint https://host[:port]"],
    ["s3://bucket/folder", { s3Endpoint: "host" }, "--s3-endpoint https://host[:port]"],
    ["s3://bucket/folder", { s3Endpoint: "https://host" }, "give --s3-key-file"],
    ["out", { s3KeyFile: "keys" }, "--s3-… needs a location of the form s3://bucket/folder"],
  ])("%s with options %j is refused", async (place, o, why) => {
    const { cluster: here } = await cluster("here");
    const refused = await storeAt(place, o, here).catch((error: Error) => error);
    expect(refused).toBeInstanceOf(UsageError);
    expect((refused as Error).message).toContain(why);
    expect((refused as Error).message).not.toContain("secret@");
  });
});

describe("an import", () => {
  let there: There;
  let directory: string;
  beforeEach(async () => {
    const here = await cluster("here");
    there = await cluster("there");
    await backedUp(here);
    directory = (await exportBackup(here.cluster, "nightly", out())).directory;
  });

  test("sends nothing of a damaged backup, and names the damaged file", async () => {
    await writeFile(join(directory, "data/a/2.parquet"), "short");
    await expect(importBackup(there.cluster, inDirectory(directory))).rejects.toThrow(
      `${join(directory, "data/a/2.parquet")} is missing or damaged`,
    );
    expect(await there.shelf.list()).toEqual([]);
  });

  test("refuses a name that a backup already has, and doesn't change that backup", async () => {
    const before = await backedUp(there);
    await expect(importBackup(there.cluster, inDirectory(directory))).rejects.toThrow(
      'there is a backup "nightly"',
    );
    expect(await there.shelf.manifest("nightly")).toEqual(before);
  });

  test("continues after an interruption; the backup only exists once it has a manifest", async () => {
    await there.shelf.claimForImport("nightly");
    const file = join(there.bucket.dir, "nightly/data/a/1.parquet");
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, "hal");
    expect(await there.shelf.find("nightly")).toBeUndefined();
    await importBackup(there.cluster, inDirectory(directory));
    expect(await readFile(file, "utf8")).toBe("one");
    await expect(importBackup(there.cluster, inDirectory(directory))).rejects.toThrow(
      'there is a backup "nightly"',
    );
  });

  test("refuses a manifest while one of its files is missing", async () => {
    await there.shelf.claimForImport("nightly");
    const text = await readFile(join(directory, "manifest.json"), "utf8");
    await expect(there.shelf.importFile("nightly", "manifest.json", once(text))).rejects.toThrow(
      "data/a/1.parquet is missing or incomplete: send it before the manifest",
    );
  });

  test("refuses a path outside of the backup", async () => {
    const { client } = there.cluster.options.daemons[0]!;
    const content = { stream: Readable.from([Buffer.from("x")]), bytes: 1 };
    await expect(client.backups.put("nightly", "../../etc/passwd", content)).rejects.toThrow("path");
  });
});
