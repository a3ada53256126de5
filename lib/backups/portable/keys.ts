import type { FieldEntry } from "../manifest";

/** A primary key. */
export type Key = bigint | string;

/** The primary keys above `after`, up to `to` inclusive. */
export interface Range {
  readonly after?: Key;
  readonly to: Key;
}

export const MAX_INT64 = 2n ** 63n - 1n;
const MIN_INT64 = -MAX_INT64 - 1n;

/** Never empty: without a filter, Milvus Lite counts the rows of all partitions. */
export function inRange({ name, type }: FieldEntry, { after, to }: Partial<Range>): string {
  const bounds = [
    ...(after === undefined ? [] : [`${name} > ${literal(after)}`]),
    ...(to === undefined ? [] : [`${name} <= ${literal(to)}`]),
  ];
  return bounds.join(" && ") || (type === "Int64" ? `${name} <= ${MAX_INT64}` : `${name} >= ""`);
}

export function oneOf({ name }: FieldEntry, keys: readonly Key[]): string {
  // Milvus Lite takes no arithmetic in a list.
  const listed = keys.filter((key) => key !== MIN_INT64);
  const parts = [
    ...(listed.length > 0 ? [`${name} in [${listed.map(literal).join()}]`] : []),
    ...(listed.length < keys.length ? [`${name} < ${MIN_INT64 + 1n}`] : []),
  ];
  return `(${parts.join(" || ")})`;
}

/** Milvus compares strings by their UTF-8 bytes. */
export function isBelow(a: Key, b: Key): boolean {
  if (typeof a === "bigint" || typeof b === "bigint") return a < b;
  return Buffer.compare(Buffer.from(a), Buffer.from(b)) < 0;
}

export function literal(key: Key): string {
  // Milvus parses the digits before it applies the sign, and 2^63 overflows.
  if (typeof key === "bigint") return key === MIN_INT64 ? `(${MIN_INT64 + 1n} - 1)` : String(key);
  // Milvus Lite has no \u escapes, so other control characters stay as they are.
  return `"${key.replace(/["\\\n\r]/g, (c) => JSON.stringify(c).slice(1, -1))}"`;
}
