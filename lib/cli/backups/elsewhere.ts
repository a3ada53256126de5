import { writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { FolderTarget } from "../../backups/folder";
import { FORMAT, MANIFEST, type Manifest } from "../../backups/manifest";
import { backupData } from "../../backups/portable/backup";
import { compareData, type Comparison } from "../../backups/portable/compare";
import type { EngineContext } from "../../backups/portable/context";
import type { RestoreOptions, RestoreReport } from "../../backups/portable/destinations";
import { restoreData } from "../../backups/portable/restore";
import { BACKUP_NAME } from "../../cluster/backups";
import { UsageError } from "../exit";
import { ProgressLine } from "../progress";
import { accessTo, type Elsewhere } from "./login";
import { inDirectory, totalOf } from "./source";

/** Restores an exported backup. */
export function restoreExport(
  at: Elsewhere,
  directory: string,
  o: Omit<RestoreOptions, "done" | "onCollection">,
): Promise<RestoreReport> {
  const path = resolve(directory);
  return withEngine(at, dirname(path), async (ctx) => {
    const manifest = await inDirectory(path).manifest();
    const onCollection = async (): Promise<void> => undefined;
    return restoreData(ctx, { ...o, manifest, prefix: basename(path), done: [], onCollection });
  });
}

/** Compares an exported backup with a server. */
export function compareExport(
  at: Elsewhere,
  directory: string,
  collections?: string[],
): Promise<Comparison[]> {
  const path = resolve(directory);
  return withEngine(at, dirname(path), async (ctx) =>
    compareData(ctx, { manifest: await inDirectory(path).manifest(), prefix: basename(path), collections }),
  );
}

/** Writes all rows into a new directory, as an exported backup without etcd and a spec. */
export function exportMilvus(
  at: Elsewhere,
  to: string,
  { name, collections }: { name: string; collections?: string[] },
): Promise<{ directory: string; files: number; bytes: number }> {
  if (!BACKUP_NAME.test(name)) throw new UsageError(`"${name}" is not a valid name of a backup`);
  const directory = join(resolve(to), name);
  return withEngine(at, dirname(directory), async (ctx) => {
    const other = await inDirectory(directory)
      .manifest()
      .catch(() => undefined);
    if (other)
      throw new Error(`there is a backup in ${directory}: give another --name, or another directory`);
    const onCollection = async (): Promise<void> => undefined;
    const data = await backupData(ctx, { prefix: name, collections, done: [], onCollection });
    const cluster = { name: at.address, id: at.address, milvus: data.server, generation: 0 };
    const createdAt = new Date().toISOString();
    const manifest: Manifest = { format: FORMAT, name, job: "export-milvus", createdAt, cluster, data };
    await writeFile(join(directory, MANIFEST), JSON.stringify(manifest), { mode: 0o600 });
    return { directory, ...totalOf(manifest) };
  });
}

/** Interrupting the command stops the work, which then cleans up. */
async function withEngine<T>(
  at: Elsewhere,
  folder: string,
  work: (ctx: EngineContext) => Promise<T>,
): Promise<T> {
  const milvus = await accessTo(at);
  const line = new ProgressLine();
  const stop = new AbortController();
  const interrupt = (): void => stop.abort(new Error("interrupted"));
  process.once("SIGINT", interrupt);
  try {
    return await work({
      milvus,
      target: new FolderTarget(folder),
      signal: stop.signal,
      log: (text) => line.note(text),
      progress: (_, detail) => line.show(detail),
    });
  } finally {
    process.off("SIGINT", interrupt);
    line.end();
  }
}
