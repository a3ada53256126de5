import type { Command } from "commander";
import { normalize } from "node:path";
import { buffer } from "node:stream/consumers";
import { FolderTarget } from "../../backups/folder";
import { MANIFEST, type BackedUpObject } from "../../backups/manifest";
import { once, type BackupTarget } from "../../backups/target";
import { ALLOW_UNENCRYPTED } from "../arguments";
import { eachFile, folderIn, inStore, parseManifest, refuseUnseen, totalOf } from "../backups/source";
import { storeAt, storeOptions, type StoreOptions } from "../backups/store";
import type { Cluster } from "../cluster";
import { clusterCommand } from "../cluster-command";
import { EXIT } from "../exit";
import { bytes } from "../format";
import { print } from "../output";

export function addExportBackup(program: Command): void {
  const command = program
    .command("export-backup")
    .description("copy a backup to a directory or an S3 bucket; rerun it to resume")
    .argument("<name>", "name of the backup")
    .requiredOption(
      "--to <place>",
      "directory in which a folder with its name is created, or s3://bucket/folder",
    )
    .option("--allow-unencrypted", ALLOW_UNENCRYPTED);
  clusterCommand<{ to: string; allowUnencrypted?: boolean } & StoreOptions>(
    storeOptions(command),
    async ({ cluster, o }, name = "") => {
      const store = await storeAt(o.to, o, cluster);
      const done = await (store
        ? exportToStore(cluster, name, store, o)
        : exportBackup(cluster, name, o.to, o));
      print(o.output, done, (d) => `${d.directory}: ${d.files} files, ${bytes(d.bytes)}, all checked`);
      return EXIT.ok;
    },
  );
}

interface Exported {
  readonly name: string;
  /** May be a folder of a store. */
  readonly directory: string;
  readonly files: number;
  readonly bytes: number;
}

interface ExportOptions {
  /** Also exports a backup that isn't encrypted, although backups.encryption is set. @default false */
  readonly allowUnencrypted?: boolean;
}

/** Copies a backup into a directory. */
export async function exportBackup(
  cluster: Cluster,
  name: string,
  to: string,
  o: ExportOptions = {},
): Promise<Exported> {
  refuseUnseen(cluster, to);
  return exportToStore(cluster, name, new FolderTarget(normalize(to)), o);
}

/** Copies a backup into a store, without writing it to this machine's disk. Complete files are not sent again; the manifest comes last. */
export async function exportToStore(
  cluster: Cluster,
  name: string,
  store: BackupTarget,
  { allowUnencrypted }: ExportOptions = {},
): Promise<Exported> {
  const { signal } = new AbortController();
  const { body, close } = await cluster.ask((client) =>
    client.backups.open(name, MANIFEST, { allowUnencrypted }),
  );
  const text = (await buffer(body).finally(close)).toString();
  const manifest = parseManifest(`${name}/${MANIFEST}`, text);
  const there = inStore(store, name);
  await eachFile(manifest, async (file) => {
    if (!(await there.isWhole(file))) await copyFile(cluster, name, store, file);
  });
  await written(there.nameOf(MANIFEST), store.put(`${name}/${MANIFEST}`, once(text), signal));
  return { name, directory: folderIn(store, name), ...totalOf(manifest) };
}

async function copyFile(
  cluster: Cluster,
  name: string,
  store: BackupTarget,
  { path, sha256 }: BackedUpObject,
): Promise<void> {
  const { signal } = new AbortController();
  const to = `${name}/${path}`;
  await cluster.ask(async (client) => {
    const { body, close } = await client.backups.open(name, path);
    try {
      const put = await written(inStore(store, name).nameOf(path), store.put(to, body, signal));
      if (put.sha256 === sha256) return;
      await store.remove(to, signal);
      throw new Error(`${to} is damaged: backups verify ${name} lists all damaged files`);
    } finally {
      close();
    }
  });
}

/** Errors of a disk, and never of a connection. */
const DISK_ERRORS = ["ENOSPC", "EDQUOT", "EROFS", "EACCES", "EPERM", "EIO", "ENOTDIR"];

/** Explains errors of this machine's disk. */
async function written<T>(path: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined || !DISK_ERRORS.includes(code)) throw error;
    const what = code === "ENOSPC" || code === "EDQUOT" ? "the disk is full" : code;
    throw new Error(`cannot write ${path}: ${what}. Fix that and run the export again: it continues`, {
      cause: error,
    });
  }
}
