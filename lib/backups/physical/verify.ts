import { createHash } from "node:crypto";
import { buffer } from "node:stream/consumers";
import {
  META,
  objectsOfSegment,
  parseMeta,
  segmentsOf,
  wasLoaded,
  type BackupMeta,
  type MetaCollection,
} from "../../cluster/milvus-backup-meta";
import { messageOf } from "../../util/wait";
import type { BackedUpObject, PhysicalBackup, PhysicalCollection } from "../manifest";
import type { Finding } from "../portable/context";
import { isOurs } from "../portable/names";
import { NotThere } from "../target";
import type { PhysicalContext } from "./tool";

type Reads = Pick<PhysicalContext, "target" | "signal">;

export interface Verified {
  /** How many files the backup should have. */
  readonly files: number;
  readonly findings: Finding[];
}

/** Checks the tool's meta file, and whether every file in it exists with the right size. The files have no checksums. */
export async function verifyPhysical(ctx: Reads, { name, data }: PhysicalBackup): Promise<Verified> {
  const { folder, meta } = data;
  const damaged = (problem: string): Verified => ({ files: 1, findings: [{ path: meta.path, problem }] });
  const found = await fetchMeta(ctx, name, folder).catch((error: unknown) => {
    if (error instanceof NotThere) return undefined;
    throw error;
  });
  if (!found) return damaged("it is missing");
  if (found.object.sha256 !== meta.sha256) return damaged("its content is not what was written");
  return missingFiles(ctx, name, folder, parsedMeta(`${name}/${meta.path}`, found.content));
}

/** Compares the files in the target with those in the meta file. */
export async function missingFiles(
  { target, signal }: Reads,
  backup: string,
  folder: string,
  { collection_backups }: BackupMeta,
): Promise<Verified> {
  const wanted = new Map<string, number>();
  for (const c of collection_backups)
    for (const o of segmentsOf(c).flatMap(objectsOfSegment)) wanted.set(`${folder}/${o.path}`, o.bytes);
  const files = wanted.size + 1;
  const findings: Finding[] = [];
  for await (const { path: whole, bytes } of target.list(`${backup}/${folder}/`, signal)) {
    const path = whole.slice(backup.length + 1);
    const expected = wanted.get(path);
    wanted.delete(path);
    if (expected !== undefined && expected !== bytes)
      findings.push({ path, problem: `it has ${bytes} bytes, but ${expected} were written` });
  }
  for (const path of wanted.keys()) findings.push({ path, problem: "it is missing" });
  return { files, findings };
}

/** Reads the tool's meta file of a backup. Throws NotThere. */
export async function fetchMeta(
  ctx: Reads,
  backup: string,
  folder: string,
): Promise<{ readonly content: string; readonly object: BackedUpObject }> {
  const path = `${folder}/${META}`;
  const content = await buffer(ctx.target.get(`${backup}/${path}`, ctx.signal));
  const sha256 = createHash("sha256").update(content).digest("hex");
  return { content: content.toString(), object: { path, bytes: content.length, sha256 } };
}

export function parsedMeta(what: string, content: string): BackupMeta {
  try {
    return parseMeta(content);
  } catch (error) {
    throw new Error(`${what} is not what milvus-backup writes: ${messageOf(error)}`, { cause: error });
  }
}

/** The users' collections, without those that daemons and restores create for a while. */
export function collectionsIn({ collection_backups }: BackupMeta): PhysicalCollection[] {
  return collection_backups.map(collectionOf).filter((c) => !isOurs(c));
}

export function databasesIn({ database_backups }: BackupMeta): string[] {
  const names = database_backups.map(({ db_name }) => db_name);
  return names.filter((database) => !isOurs({ database, name: "" }));
}

function collectionOf(c: MetaCollection): PhysicalCollection {
  const segments = segmentsOf(c);
  const files = segments.flatMap(objectsOfSegment);
  return {
    database: c.db_name,
    name: c.collection_name,
    aliases: c.aliases,
    partitions: c.partition_backups.map(({ partition_name }) => partition_name),
    loaded: wasLoaded(c),
    rows: segments.reduce((sum, { num_of_rows }) => sum + num_of_rows, 0),
    bytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
  };
}
