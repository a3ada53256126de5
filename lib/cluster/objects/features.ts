/** Which Milvus release series has which feature of collections, for declared collections and for restores. */

/** A release series as a number that can be compared: 2.3 is 203. */
type Series = number;

/** Release notes of Milvus 2.4.0, 2.5.0 and 2.6.0. Milvus 2.3 has all others. */
const TYPES: Readonly<Record<string, Series>> = {
  BFloat16Vector: 204,
  SparseFloatVector: 204,
  Int8Vector: 206,
  Geometry: 206,
  Timestamptz: 206,
};
export const INDEXES: Readonly<Record<string, Series>> = {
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
const FUNCTIONS: Readonly<Record<string, Series>> = { TextEmbedding: 206, MinHash: 300 };

export type Need = readonly [what: string, since: Series];

interface Typed {
  readonly name: string;
  readonly type: string;
}

interface Field extends Typed {
  readonly nullable: boolean;
  readonly clusteringKey: boolean;
  readonly default?: unknown;
}

export const isVectorType = (type: string): boolean => type.endsWith("Vector");

export function schemaNeeds(fields: readonly Field[], functions: readonly Typed[]): Need[] {
  const needs = fields.flatMap(fieldNeeds);
  for (const { name, type } of functions) needs.push([`function ${name}`, FUNCTIONS[type] ?? 205]);
  if (fields.filter(({ type }) => isVectorType(type)).length > 1)
    needs.push(["more than one vector field", 204]);
  return needs;
}

function fieldNeeds(f: Field): Need[] {
  const needs: Need[] = [];
  if (TYPES[f.type]) needs.push([`field ${f.name} (${f.type})`, TYPES[f.type]!]);
  if (f.nullable) needs.push([`nullable field ${f.name}`, 205]);
  if (f.default !== undefined) needs.push([`the default of field ${f.name}`, 205]);
  if (f.clusteringKey) needs.push([`clustering key ${f.name}`, 204]);
  return needs;
}

export function needText([what, since]: Need, version: string): string {
  return `${what} needs Milvus ${Math.floor(since / 100)}.${since % 100} or newer, and this is ${version}`;
}
