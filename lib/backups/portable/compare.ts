import { isDeepStrictEqual } from "node:util";
import type { CollectionEntry, PortableBackup } from "../manifest";
import type { EngineContext } from "./context";
import { inRange, oneOf } from "./keys";
import { choose, fullName, listCollections } from "./names";
import { splitPage, type Page } from "./page";
import { readParquet } from "./parquet";
import { countRows, keysOf, queryRows, sourceOf, withConnections, type Source } from "./query";
import { describe } from "./schema";
import { whileLoaded, withoutLeftovers } from "./temporary-load";
import type { Value } from "./types";
import { fetchFile } from "./verify";

/** One collection in a backup and on a server. */
export interface Comparison {
  readonly name: string;
  readonly savedRows: number;
  /** count(*), which includes duplicate keys. */
  readonly serverRows: number;
  /** Rows of which every value was compared. */
  readonly compared: number;
  /** Milvus has generated new keys, so the rows are only counted. */
  readonly newKeys?: boolean;
  /** The first difference. */
  readonly problem?: string;
}

interface CompareOptions {
  readonly manifest: PortableBackup;
  readonly prefix: string;
  readonly collections?: readonly string[];
}

/** Compares every value of a backup with the collections of the same names. */
export function compareData(ctx: EngineContext, o: CompareOptions): Promise<Comparison[]> {
  return withConnections(ctx, async (connections) => {
    const { calls } = connections;
    await calls.version();
    const here = (await listCollections(calls)).collections.map(fullName);
    const results: Comparison[] = [];
    for (const entry of choose({ databases: [], collections: o.manifest.data.collections }, o)) {
      const name = fullName(entry);
      let found: Found = { serverRows: 0, compared: 0, problem: "the collection doesn't exist" };
      if (here.includes(name)) {
        const source = sourceOf(connections, entry, (await calls.now()).tso);
        const c = await withoutLeftovers(calls, await describe(calls, entry));
        // An empty collection without an index isn't read.
        found = { ...found, problem: entry.rows === 0 ? undefined : "the collection is empty" };
        await whileLoaded(calls, c, ctx.log, async () => {
          found = await compareCollection(ctx, o.prefix, entry, source);
        });
      }
      results.push({ name, savedRows: entry.rows, ...found });
    }
    return results;
  });
}

type Found = Omit<Comparison, "name" | "savedRows">;

async function compareCollection(
  ctx: EngineContext,
  prefix: string,
  entry: CollectionEntry,
  source: Source,
): Promise<Found> {
  const { key, fields } = source;
  const serverRows = await countRows(source, inRange(key, {}));
  let [compared, unsaved] = [0, serverRows];
  for (const file of entry.files) {
    const partition = { ...source, partition: file.partition };
    for await (const page of readParquet(fields, await fetchFile(ctx.target, prefix, file, ctx.signal))) {
      const copies = await countRows(partition, oneOf(key, keysOf(source, page)));
      if (key.autoId && compared === 0 && copies === 0) {
        const problem = serverRows === entry.rows ? undefined : "the row counts differ";
        return { serverRows, compared, newKeys: true, problem };
      }
      const problem = await comparePage(partition, page);
      if (problem !== undefined) return { serverRows, compared, problem };
      compared += page.rows;
      unsaved -= copies;
      ctx.progress(compared / entry.rows, `${fullName(entry)}: ${compared} of ${entry.rows} rows compared`);
    }
  }
  return { serverRows, compared, problem: unsaved > 0 ? `${unsaved} rows are not in the backup` : undefined };
}

/** Looks up the rows of a page by their keys. Describes the first difference, with the key of its row but without its values. */
export async function comparePage(source: Source, page: Page): Promise<string | undefined> {
  const { fields, key } = source;
  for (const saved of splitPage(page)) {
    const keys = keysOf(source, saved);
    const found = await queryRows(source, oneOf(key, keys), true);
    if (saved.rows !== found.rows)
      return `${found.rows} of ${saved.rows} rows are there from ${key.name} ${keys[0]} to ${keys.at(-1)}`;
    for (const [i, { name, type }] of fields.entries()) {
      const row = saved.columns[i]!.findIndex((value, at) => !isSame(type, value, found.columns[i]![at]!));
      if (row >= 0) return `${name} of the row ${key.name} = ${keys[row]} differs from the backup`;
    }
  }
  return undefined;
}

function isSame(type: string, a: Value, b: Value): boolean {
  if (type !== "JSON" || a === null || b === null) return isDeepStrictEqual(plain(a), plain(b));
  const [one, other] = [a, b].map((value) => Buffer.from(value as Uint8Array));
  return one!.equals(other!) || isDeepStrictEqual(JSON.parse(String(one)), JSON.parse(String(other)));
}

/** A Buffer and a Uint8Array with the same bytes must be equal. */
function plain(value: Value): Value {
  return value instanceof Uint8Array ? Buffer.from(value) : value;
}
