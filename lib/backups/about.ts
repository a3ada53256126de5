import type { BackupReply, BackupSummary, Completeness } from "../api/wire";
import type { BackupEngine } from "../cluster/spec";
import type { CollectionEntry, Manifest, ReadWindow } from "./manifest";
import { fullName } from "./portable/names";
import { isChecked, warningsOf } from "./warnings";

/** What a list shows of a backup. Manifests can be large, so a daemon doesn't keep all of them in memory. */
export interface About extends Completeness {
  readonly createdAt: string;
  readonly cluster: Manifest["cluster"];
  readonly engine: BackupEngine;
  readonly collections: number;
  readonly rows: number;
}

/** What a target has under the name of a backup. */
export interface CatalogEntry {
  readonly name: string;
  /** Size of all its files. */
  readonly bytes: number;
  /** Undefined: the backup was not finished, or not deleted completely. */
  readonly about?: About;
  /** Why its manifest can't be read. */
  readonly problem?: string;
  /** The manifest should be encrypted, but isn't: it is older than backups.encryption, or somebody else has written it. */
  readonly unencrypted?: boolean;
}

export function aboutOf({ createdAt, cluster, data }: Manifest): About {
  const { engine, collections } = data;
  let rows = 0;
  for (const c of collections) rows += c.rows;
  return { createdAt, cluster, engine, collections: collections.length, rows, ...completenessOf(data) };
}

function completenessOf(data: Manifest["data"]): Completeness {
  return { checked: isChecked(data), warnings: warningsOf(data) };
}

/** One line of a list. */
export function summaryOf({ name, bytes, about, problem, unencrypted }: CatalogEntry): BackupSummary {
  if (!about) return { name, bytes, ...(problem ? { state: "damaged", problem } : { state: "unfinished" }) };
  const { cluster, ...more } = about;
  const state = "complete";
  return { name, state, bytes, ...more, milvus: cluster.milvus, ...(unencrypted ? { unencrypted } : {}) };
}

export function replyOf({ name, createdAt, cluster, data }: Manifest): BackupReply {
  const about = { name, createdAt, cluster, engine: data.engine, ...completenessOf(data) };
  if (data.engine === "portable")
    return { ...about, read: times(data.read), collections: data.collections.map(collectionOf) };
  const { read } = data;
  const collections = data.collections.map((c) => ({
    name: fullName(c),
    rows: c.rows,
    bytes: c.bytes,
    read,
  }));
  return { ...about, read, collections };
}

function collectionOf(c: CollectionEntry): BackupReply["collections"][number] {
  const bytes = c.files.reduce((sum, file) => sum + file.bytes, 0);
  return { name: fullName(c), rows: c.rows, sourceRows: c.sourceRows, bytes, read: times(c.read) };
}

function times({ from, to }: ReadWindow): BackupReply["read"] {
  return { from: from.at, to: to.at };
}
