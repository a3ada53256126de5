import type { CollectionEntry, FieldEntry } from "../manifest";
import { fullName } from "./names";
import { type Line, lineOf } from "./release";
import { isVector } from "./types";

/** The first line that has a type (release notes of Milvus 2.4.0, 2.5.0 and 2.6.0). Milvus 2.3 has all others. */
const TYPES: Readonly<Record<string, Line>> = {
  BFloat16Vector: 204,
  SparseFloatVector: 204,
  Int8Vector: 206,
  Geometry: 206,
  Timestamptz: 206,
};
/** The same for indexes. */
const INDEXES: Readonly<Record<string, Line>> = {
  INVERTED: 204,
  SPARSE_INVERTED_INDEX: 204,
  SPARSE_WAND: 204,
  BITMAP: 205,
  HNSW_SQ: 205,
  HNSW_PQ: 205,
  HNSW_PRQ: 205,
  NGRAM: 206,
  RTREE: 206,
  MINHASH_LSH: 206,
  IVF_RABITQ: 206,
};

export interface Fit {
  /** Why the collection can't be restored. */
  readonly refusals: string[];
  /** What is lost when it is restored. */
  readonly warnings: string[];
}

/** What of a collection this version ("v2.3.5") doesn't support. */
export function fitOf(c: CollectionEntry, version: string): Fit {
  const line = lineOf(version);
  const lacks = (what: string, since: Line): string =>
    `${fullName(c)}: ${what} needs Milvus ${Math.floor(since / 100)}.${since % 100} or newer, and this is ${version}`;
  const needs = [
    ...c.fields.flatMap(needsOf),
    ...c.functions.map(({ name, type }): Need => [`function ${name}`, type === "MinHash" ? 300 : 205]),
    ...(c.structs ?? []).map(({ name }): Need => [`array of structs ${name}`, 206]),
  ];
  if (c.fields.filter(({ type }) => isVector(type)).length > 1)
    needs.push(["more than one vector field", 204]);
  const refusals = needs.filter(([, since]) => line < since).map(([what, since]) => lacks(what, since));
  const warnings = c.indexes
    .filter(({ params }) => !knowsIndex(params.index_type, version))
    .map(({ field, params: { index_type = "" } }) => {
      const problem = lacks(`the index ${index_type} on ${field}`, INDEXES[index_type]!);
      return `${problem}: the field gets no index`;
    });
  return { refusals, warnings };
}

/** Something of a collection, and the first line that supports it. */
type Need = [what: string, since: Line];

function needsOf(f: FieldEntry): Need[] {
  const needs: Need[] = [];
  if (TYPES[f.type]) needs.push([`field ${f.name} (${f.type})`, TYPES[f.type]!]);
  if (f.nullable) needs.push([`nullable field ${f.name}`, 205]);
  if (f.default !== undefined) needs.push([`the default of field ${f.name}`, 205]);
  if (f.clusteringKey) needs.push([`clustering key ${f.name}`, 204]);
  return needs;
}

/** Whether this version has an index type. */
export function knowsIndex(type: string | undefined, version: string): boolean {
  return lineOf(version) >= (INDEXES[type ?? ""] ?? 0);
}
