import type { FieldEntry } from "../manifest";
import { pairsOf, withMilvus, type MilvusCalls } from "./calls";
import type { EngineContext } from "./context";
import { isFieldNotLoaded, isTooLarge } from "./errors";
import { inRange, isBelow, type Key, type Range } from "./keys";
import { fullName, where, type CollectionName } from "./names";
import { joinPages, type Page } from "./page";
import { flattenStructs } from "./structs";
import { ARRAY, columnsOf, DYNAMIC_FIELD, fromWire, type FieldData } from "./types";

/** Milvus' largest limit (quotaAndLimits.limits.maxQueryResultWindow, 2.3 to 2.6). */
export const MAX_ROWS = 16_384;
/** The size of a row is only known once it is read, so this is what bounds the memory. */
const MAX_RESPONSE_BYTES = 2 * 2 ** 20;

export interface Connections {
  readonly calls: MilvusCalls;
  /** Fails on a large response before it is buffered. */
  readonly bounded: MilvusCalls;
}

export function withConnections<T>(
  ctx: Pick<EngineContext, "milvus" | "signal">,
  work: (connections: Connections) => Promise<T>,
): Promise<T> {
  const limits = { maxResponseBytes: MAX_RESPONSE_BYTES };
  return withMilvus(ctx, (calls) => withMilvus(ctx, (bounded) => work({ calls, bounded }), limits));
}

/** A collection, or one of its partitions, to query. */
export interface Source extends CollectionName, Connections {
  readonly partition?: string;
  readonly key: FieldEntry;
  /** Columns of a page, in this order. */
  readonly fields: readonly FieldEntry[];
  /** Every query sees all writes before this Milvus timestamp. Without one, queries are strongly consistent, and slower. */
  readonly from?: string;
  /** The limit of queries. */
  readonly limit: number;
}

export function sourceOf(
  connections: Connections,
  c: CollectionName & Parameters<typeof columnsOf>[0],
  from?: string,
): Source {
  const { database, name } = c;
  const key = c.fields.find(({ primaryKey }) => primaryKey)!;
  return { ...connections, database, name, key, fields: columnsOf(c), from, limit: MAX_ROWS };
}

export function keysOf({ fields }: Pick<Source, "fields">, { columns }: Page): readonly Key[] {
  return columns[fields.findIndex(({ primaryKey }) => primaryKey)] as readonly Key[];
}

/** Counts each copy of a duplicate key, and involves neither a limit nor an order. */
export async function countRows(source: Source, expr: string): Promise<number> {
  const [column] = await query(source, source.calls, { expr, output_fields: ["count(*)"] });
  const count = Number((column?.scalars?.long_data as { data: string[] } | undefined)?.data[0]);
  if (Number.isNaN(count)) throw new Error(`count ${fullName(source)}: Milvus sent no count`);
  return count;
}

/**
 * Lists keys in order, starting with the lowest that matches. Each segment applies the limit before duplicates are removed, so if more than
 * `limit` rows match, the list can be short, and can skip keys.
 */
export async function listKeys(
  source: Source,
  expr: string,
): Promise<{ keys: readonly Key[]; limit: number }> {
  const { limit, key } = source;
  try {
    const { columns } = await queryRows({ ...source, fields: [key] }, expr);
    return { keys: columns[0] as Key[], limit };
  } catch (error) {
    if (!isTooLarge(error) || limit === 1) throw error;
    return listKeys({ ...source, limit: Math.ceil(limit / 4) }, expr);
  }
}

/** Reads rows in key order. `anySize` lifts the response size limit, for a single row or rows of a known size. */
export function queryRows(source: Source, expr: string, anySize = false): Promise<Page> {
  return source.fields.some(canShift)
    ? queryAligned(source, expr, anySize)
    : queryOnce(source, expr, anySize);
}

/**
 * When Milvus merges results and finds a newer copy of a key, it removes the older row from all columns except arrays and null flags
 * (DeleteFieldData in pkg/util/typeutil, 2.3 to 2.6). Every later row of the result then has those of another row.
 */
function canShift({ type, nullable, struct }: FieldEntry): boolean {
  return type === ARRAY || struct !== undefined || Boolean(nullable);
}

/** Only trusts a result without duplicate keys, or with a single key. Others are read again in parts. */
async function queryAligned(
  source: Source,
  expr: string,
  anySize: boolean,
  range: Partial<Range> = {},
): Promise<Page> {
  const within = `(${expr}) && ${inRange(source.key, range)}`;
  const page = await queryOnce(source, within, anySize);
  if (page.rows <= 1) return page;
  const stored = await countRows(source, within);
  if (stored === page.rows) return page;
  const keys = keysOf(source, page);
  const bounds = stored >= 2 * page.rows ? keys.slice(0, -1) : [keys[Math.floor(page.rows / 2) - 1]];
  const parts: Page[] = [];
  for (const [i, to] of [...bounds, range.to].entries())
    parts.push(await queryAligned(source, expr, anySize, { after: bounds[i - 1] ?? range.after, to }));
  return joinPages(parts);
}

async function queryOnce(source: Source, expr: string, anySize: boolean): Promise<Page> {
  const { fields } = source;
  const names = [...new Set(fields.map(({ name, struct }) => struct ?? name))];
  const sent = await query(source, anySize ? source.calls : source.bounded, {
    expr,
    // Milvus 2.3 returns the dynamic field only with all others, and not by its name.
    output_fields: names.includes(DYNAMIC_FIELD) ? ["*"] : names,
    // Milvus Lite sorts by key if `iterator` has any value. "True" would pin Milvus 2.5+ to a snapshot that compaction can remove rows from.
    query_params: pairsOf({ limit: String(source.limit), iterator: "False", timezone: "UTC" }),
  });
  const page = decodePage(source, flattenStructs(sent));
  if (keysOf(source, page).every((key, i, keys) => i === 0 || isBelow(keys[i - 1]!, key))) return page;
  throw new Error(
    `read ${fullName(source)}: Milvus sent rows that are not in the order of their primary keys`,
  );
}

const LOAD_ALL_FIELDS =
  "Before 2.6, Milvus can't read fields that load_fields or skip_load_dynamic_field left out. Load the collection with all fields, release it, or use the engine milvus-backup";

function decodePage(source: Source, sent: readonly FieldData[]): Page {
  const what = `read ${fullName(source)}`;
  const columns = source.fields.map((field) => {
    const data = sent.find(({ field_name }) => field_name === field.name);
    return data && fromWire(field, data);
  });
  const rows = Math.max(...columns.map((column) => column?.length ?? 0));
  // Some versions leave out columns if there are no rows.
  const absent = rows > 0 && source.fields[columns.indexOf(undefined)];
  if (absent) throw new Error(`${what}: Milvus sent no values of ${absent.name}. ${LOAD_ALL_FIELDS}`);
  if (columns.some((column = []) => column.length !== rows))
    throw new Error(`${what}: Milvus sent columns of different lengths`);
  return { rows, columns: columns.map((column = []) => column) };
}

/** What queries and searches of a source have in common. */
export function readRequest(source: Source): object {
  return {
    ...where(source),
    ...(source.partition === undefined ? {} : { partition_names: [source.partition] }),
    guarantee_timestamp: source.from,
    consistency_level: source.from === undefined ? "Strong" : "Customized",
    use_default_consistency: false,
  };
}

async function query(source: Source, calls: MilvusCalls, own: object): Promise<FieldData[]> {
  type Reply = { fields_data: FieldData[] };
  const request = { ...readRequest(source), ...own };
  try {
    return (await calls.retry(() => calls.ask<Reply>(`read ${fullName(source)}`, "Query", request)))
      .fields_data;
  } catch (error) {
    if (!isFieldNotLoaded(error)) throw error;
    throw new Error(`${(error as Error).message}. ${LOAD_ALL_FIELDS}`, { cause: error });
  }
}
