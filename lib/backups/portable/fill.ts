import type { CollectionEntry, FieldEntry } from "../manifest";
import { eachOf } from "../parallel";
import { pairsOf, type MilvusCalls } from "./calls";
import type { EngineContext } from "./context";
import { createLike } from "./create";
import type { PortableRestore } from "./destinations";
import { isTransient, MilvusRefusal } from "./errors";
import { oneOf } from "./keys";
import { fullName, where, type CollectionName } from "./names";
import { splitPage, type Page } from "./page";
import { readParquet } from "./parquet";
import { keysOf } from "./query";
import { isLite, keepsAutoIds } from "./release";
import { fieldsData } from "./structs";
import { columnsOf } from "./types";
import { fetchFile } from "./verify";

/** Writers of one collection, each with a file of the backup in memory. Two keep this process busy. */
const WRITERS = 2;
const ALLOW_KEYS = "allow_insert_auto_id";
/** How a Milvus without that property rejects the keys (2.5, internal/proxy/util.go). */
const KEYS_REJECTED = /more fieldData has pass in|can not assign primary field data/;

/** What a restore works with. */
export interface Restoration {
  readonly ctx: EngineContext;
  readonly calls: MilvusCalls;
  readonly o: PortableRestore;
  /** Of Milvus. */
  readonly version: string;
}

/** Creates a collection like one of the backup, with its rows. */
export async function fill(
  { ctx, calls, o, version }: Restoration,
  entry: CollectionEntry,
  to: CollectionName,
  tell: (part: number) => void,
): Promise<{ newKeys: boolean }> {
  await createLike(calls, entry, to);
  const fields = columnsOf(entry);
  // Concurrent writes to one collection are unsafe in Milvus Lite (3.2.2, adapter/grpc/server.py).
  const writers = isLite(version) ? 1 : WRITERS;
  let rows = 0;
  const insertAll = (newKeys: boolean): Promise<void> =>
    eachOf(entry.files, writers, ctx.signal, async (file, signal) => {
      const content = await fetchFile(ctx.target, o.prefix, file, signal);
      for await (const group of readParquet(fields, content))
        for (const page of splitPage(group)) {
          signal.throwIfAborted();
          await insertPage(calls, { ...to, partition: file.partition, fields, newKeys }, page);
          tell((rows += page.rows) / entry.rows);
        }
    });
  const isAutoId = fields.some(({ autoId }) => autoId);
  if (isAutoId && keepsAutoIds(o.manifest.data.server, version) !== "no") {
    try {
      await allowingKeys(calls, entry, to, () => insertAll(false));
      return { newKeys: false };
    } catch (error) {
      if (rows > 0 || !KEYS_REJECTED.test((error as Error).message)) throw error;
    }
  }
  await insertAll(isAutoId);
  return { newKeys: isAutoId };
}

/** Sets the property while `work` runs, and then gives it the value that it has in the backup. */
async function allowingKeys(
  calls: MilvusCalls,
  entry: CollectionEntry,
  to: CollectionName,
  work: () => Promise<void>,
): Promise<void> {
  const set = (value?: string): Promise<object> =>
    calls.ask(`set ${ALLOW_KEYS} of ${fullName(to)}`, "AlterCollection", {
      ...where(to),
      ...(value === undefined
        ? { delete_keys: [ALLOW_KEYS] }
        : { properties: pairsOf({ [ALLOW_KEYS]: value }) }),
    });
  await set("true");
  await work().catch(async (error: unknown) => {
    await set(entry.properties[ALLOW_KEYS]).catch(() => undefined);
    throw error;
  });
  await set(entry.properties[ALLOW_KEYS]);
}

export interface Destination extends CollectionName {
  /** Absent if a partition key decides. */
  readonly partition?: string;
  /** Of the page's columns, in their order. */
  readonly fields: readonly FieldEntry[];
  /** Whether Milvus generates the primary keys. */
  readonly newKeys: boolean;
}

/** Milvus has taken none of the rows, and may take them later. */
const NOT_WRITTEN = [
  "RateLimit",
  "ForceDeny",
  "TimeTickLongDelay",
  "NotReadyServe",
  "NotReadyCoordActivating",
];

/**
 * Writes a page of rows. If the response is lost, the rows may have been written, so the next attempt replaces those with the same primary
 * keys. That is impossible if Milvus generates the keys: then the collection has to be started over.
 */
export async function insertPage(calls: MilvusCalls, to: Destination, page: Page): Promise<void> {
  const what = `write ${page.rows} rows to ${fullName(to)}`;
  const key = to.fields.find(({ primaryKey }) => primaryKey)!;
  const into = { ...where(to), ...(to.partition === undefined ? {} : { partition_name: to.partition }) };
  const fields_data = fieldsData(to.fields, page.columns).filter(
    ({ field_name }) => !to.newKeys || field_name !== key.name,
  );
  let mayExist = false;
  await calls.retry(
    async () => {
      // An upsert would generate new keys, even with allow_insert_auto_id (milvus-io/milvus#46891).
      if (mayExist && key.autoId)
        await calls.ask(what, "Delete", { ...into, expr: oneOf(key, keysOf(to, page)) });
      await calls.ask(what, mayExist && !key.autoId ? "Upsert" : "Insert", {
        ...into,
        num_rows: page.rows,
        fields_data,
      });
    },
    (error) => {
      if (error instanceof MilvusRefusal && NOT_WRITTEN.includes(error.code)) return true;
      mayExist = true;
      return !to.newKeys && isTransient(error) && !KEYS_REJECTED.test((error as Error).message);
    },
  );
}
