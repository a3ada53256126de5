import { messageOf } from "../../util/wait";
import type { CollectionEntry, DataManifest, ReadWindow, RowFile } from "../manifest";
import { unreadableRows } from "../warnings";
import { describeAccess } from "./access";
import type { MilvusCalls } from "./calls";
import type { CompletenessCheck } from "./completeness";
import type { EngineContext } from "./context";
import { isDenied } from "./errors";
import { replicasOf } from "./loading";
import {
  choose,
  collectionId,
  exists,
  fullName,
  listCollections,
  storedRows,
  type CollectionName,
} from "./names";
import { MAX_ROWS, sourceOf, withConnections, type Connections } from "./query";
import { saveRows } from "./save";
import { databaseProperties, describe } from "./schema";
import { whileLoaded, withoutLeftovers } from "./temporary-load";

export interface BackupOptions {
  /** The backup's folder in the target, without a slash at its end. */
  readonly prefix: string;
  /** @default - all */
  readonly databases?: readonly string[];
  /** `database/collection`; a bare name is one of the database "default". @default - all of these databases */
  readonly collections?: readonly string[];
  /** Collections that an earlier run has finished: they are not read again. */
  readonly done: readonly CollectionEntry[];
  /** The most rows in one query. @default 16384 */
  readonly queryLimit?: number;
  /** Called once all files of a collection are in the target. */
  onCollection(entry: CollectionEntry): Promise<void>;
}

type Tell = (part: number, detail: string) => void;

/** Writes all rows to the target, and returns their part of the manifest. */
export function backupData(ctx: EngineContext, o: BackupOptions): Promise<DataManifest> {
  return withConnections(ctx, async (connections) => {
    const { calls } = connections;
    const server = await calls.version();
    const start = await calls.now();
    const there = await listCollections(calls);
    const chosen = choose(there, o);
    const collections: CollectionEntry[] = [];
    for (const [i, c] of chosen.entries()) {
      // What a leader of an earlier release has read was not checked.
      const done = o.done.find((entry) => fullName(entry) === fullName(c) && entry.sourceRows !== undefined);
      const tell: Tell = (part, detail) => ctx.progress((i + part) / chosen.length, detail);
      const entry = done ?? (await backupUnlessDropped(ctx, connections, c, o, tell));
      if (entry) collections.push(entry);
    }
    const databases = there.databases.filter((name) => !o.databases || o.databases.includes(name));
    const read = windowOf(collections) ?? { from: start, to: await calls.now() };
    return {
      engine: "portable",
      server,
      read,
      collections,
      databases: await Promise.all(
        databases.map(async (name) => ({ name, properties: await databaseProperties(calls, name) })),
      ),
      ...(o.databases || o.collections
        ? {}
        : { access: await accessIfPermitted(ctx, calls, there.databases) }),
    };
  });
}

/** `export-milvus` may run as a user who can only read collections. */
async function accessIfPermitted(
  ctx: EngineContext,
  calls: MilvusCalls,
  databases: readonly string[],
): Promise<DataManifest["access"]> {
  try {
    return await describeAccess(calls, databases);
  } catch (error) {
    if (!isDenied(error)) throw error;
    ctx.log(
      `warning: roles and grants are not in the backup: ${messageOf(error)}. To include them, use root`,
    );
    return undefined;
  }
}

/** Returns undefined if the collection is dropped before it is complete. */
async function backupUnlessDropped(
  ctx: EngineContext,
  connections: Connections,
  c: CollectionName,
  o: BackupOptions,
  tell: Tell,
): Promise<CollectionEntry | undefined> {
  try {
    const entry = await backupCollection(ctx, connections, c, o, tell);
    await o.onCollection(entry);
    return entry;
  } catch (error) {
    ctx.signal.throwIfAborted();
    if (await exists(connections.calls, c)) throw error;
    ctx.log(`${fullName(c)} was dropped before it was read completely: it is not in the backup`);
    return undefined;
  }
}

async function backupCollection(
  ctx: EngineContext,
  connections: Connections,
  name: CollectionName,
  { prefix, queryLimit: limit = MAX_ROWS }: BackupOptions,
  tell: Tell,
): Promise<CollectionEntry> {
  const { calls } = connections;
  const [from, id] = await Promise.all([calls.now(), collectionId(calls, name)]);
  const c = await withoutLeftovers(calls, await describe(calls, name));
  const [replicas, about] = await Promise.all([replicasOf(calls, c), storedRows(calls, c)]);
  const files: RowFile[] = [];
  const checks: CompletenessCheck[] = [];
  const onPage = (): void => {
    const rows = rowsIn(files);
    tell(Math.min(1, rows / Math.max(about, 1)), `${fullName(c)}: ${rows} rows of about ${about}`);
  };
  await whileLoaded(calls, c, ctx.log, async () => {
    // With a partition key, Milvus rejects partition names.
    for (const partition of c.fields.some(({ partitionKey }) => partitionKey) ? [undefined] : c.partitions) {
      const source = { ...sourceOf(connections, c, from.tso), partition, limit };
      checks.push(await saveRows(ctx, source, prefix, files, onPage));
    }
  });
  if ((await calls.retry(() => collectionId(calls, c))) !== id)
    throw new Error(
      `${fullName(c)} was replaced by another collection while it was read: run the backup again`,
    );
  files.sort((a, b) => (a.path < b.path ? -1 : 1));
  const read = { from, to: await calls.now() };
  const entry = { ...c, replicas, read, rows: rowsIn(files), ...totalOf(checks), files };
  ctx.log(`${fullName(c)}: ${entry.rows} rows in ${files.length} files, ${checkText(entry)}`);
  for (const warning of unreadableRows(entry)) ctx.log(`warning: ${warning}`);
  return entry;
}

function totalOf(
  checks: readonly CompletenessCheck[],
): Pick<CollectionEntry, "sourceRows" | "unreadableKeys"> {
  const sourceRows = checks.reduce((sum, check) => sum + check.sourceRows, 0);
  const unreadableKeys = checks.flatMap((check) => check.unreadableKeys);
  return unreadableKeys.length > 0 ? { sourceRows, unreadableKeys } : { sourceRows };
}

function checkText({ rows, sourceRows, unreadableKeys = [] }: CollectionEntry): string {
  const why =
    rows + unreadableKeys.length === sourceRows
      ? ""
      : " (the difference is duplicate keys or concurrent writes)";
  return `checked against ${sourceRows} in the source${why}`;
}

/** From the first beginning to the last end. */
function windowOf(collections: readonly CollectionEntry[]): ReadWindow | undefined {
  if (collections.length === 0) return undefined;
  const windows = collections.map(({ read }) => read);
  return {
    from: windows.map(({ from }) => from).reduce((a, b) => (BigInt(b.tso) < BigInt(a.tso) ? b : a)),
    to: windows.map(({ to }) => to).reduce((a, b) => (BigInt(b.tso) > BigInt(a.tso) ? b : a)),
  };
}

function rowsIn(files: readonly RowFile[]): number {
  return files.reduce((sum, { rows }) => sum + rows, 0);
}
