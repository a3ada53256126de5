import { CompletenessCheck, type Reader } from "../../../lib/backups/portable/completeness";
import { PageSize } from "../../../lib/backups/portable/page";
import { keysOf, MAX_ROWS, type Source } from "../../../lib/backups/portable/query";
import { scanRange } from "../../../lib/backups/portable/scan";
import { callsTo, field } from "./fake-server";

export interface Query {
  readonly expr: string;
  readonly output_fields: string[];
  readonly query_params?: { key: string; value: string }[];
  readonly guarantee_timestamp: string;
  readonly consistency_level: string;
}

const KEY = field("id", "Int64", { primaryKey: true });
const TEXT = field("text", "VarChar");

export const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);
export const sorted = (keys: Iterable<number>): number[] => [...keys].sort((a, b) => a - b);

/** A stub that responds as Milvus 2.3 does: each segment applies the limit, and only then are duplicates removed. */
export function respond(
  segments: readonly (readonly number[])[],
  { expr, output_fields, query_params }: Query,
) {
  const above = Number(/> (-?\d+)/.exec(expr)?.[1] ?? -Infinity);
  const to = Number(/<= (-?\d+)/.exec(expr)?.[1] ?? Infinity);
  const [, not, list] = /(not )?\(id in \[(.*)\]/.exec(expr) ?? [];
  const listed = new Set(list?.split(",").map(Number));
  const matches = segments.map((keys) =>
    keys.filter((k) => k > above && k <= to && (!list || listed.has(k) === !not)),
  );
  const limit = Number(query_params?.find(({ key }) => key === "limit")?.value);
  const ids = sorted(new Set(matches.flatMap((keys) => sorted(keys).slice(0, limit)))).slice(0, limit);
  const columns: Record<string, Record<string, { data: string[] }>> = {
    "count(*)": { long_data: { data: [String(matches.flat().length)] } },
    id: { long_data: { data: ids.map(String) } },
    text: { string_data: { data: ids.map((i) => `t${i}`) } },
  };
  return { fields_data: output_fields.map((field_name) => ({ field_name, scalars: columns[field_name]! })) };
}

export function sourceWith(query: (request: Query) => object, limit = MAX_ROWS): Source {
  const calls = callsTo({ Query: query as never });
  return {
    database: "default",
    name: "c",
    from: "77",
    calls,
    bounded: calls,
    key: KEY,
    fields: [TEXT, KEY],
    limit,
  };
}

export function scanner({ fields }: Source): Reader {
  const size = new PageSize(fields);
  return (source, range) => scanRange(source, range, size);
}

/** The keys that a backup saves. */
export async function read(source: Source, reader = scanner(source)): Promise<number[]> {
  const check = new CompletenessCheck(source);
  const ids: number[] = [];
  for (const range of await check.ranges())
    for await (const page of check.read(range, reader)) ids.push(...keysOf(source, page).map(Number));
  return ids;
}
