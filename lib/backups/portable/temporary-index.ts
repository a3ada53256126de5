import type { FieldEntry } from "../manifest";
import type { MilvusCalls } from "./calls";
import { createIndex } from "./create";
import { fullName, where, type CollectionName } from "./names";
import type { Described } from "./schema";
import { isVector, VECTOR_ARRAY } from "./types";

/** Prefix of the indexes that a backup creates: Milvus only loads a collection with an index on every vector field. */
const PREFIX = "milvus_onprem_backup_";

function indexName(field: string): string {
  return PREFIX + field.replace(/\W/g, "_");
}

/** Vector fields without an index. */
export function unindexed(c: Described): FieldEntry[] {
  return c.fields.filter(
    ({ name, type }) => isVector(type) && !c.indexes.some(({ field }) => field === name),
  );
}

/** Drops the indexes that an interrupted backup has left. Returns the collection without them. */
export async function withoutOurIndexes(calls: MilvusCalls, c: Described): Promise<Described> {
  const left = c.indexes.filter(({ name }) => name.startsWith(PREFIX));
  if (left.length === 0) return c;
  await dropOurIndexes(
    calls,
    c,
    left.map(({ field }) => field),
  );
  return { ...c, indexes: c.indexes.filter((index) => !left.includes(index)) };
}

/** Has an index on each of these fields while `work` runs, and releases the collection afterwards. */
export async function whileIndexed(
  calls: MilvusCalls,
  c: Described,
  fields: readonly FieldEntry[],
  work: () => Promise<void>,
  log: (text: string) => void,
): Promise<void> {
  const made: string[] = [];
  try {
    for (const field of fields) {
      await createIndex(calls, c, {
        name: indexName(field.name),
        field: field.name,
        params: paramsFor(field),
      });
      made.push(field.name);
      log(`${fullName(c)} has no index on ${field.name}: the backup creates one while it reads`);
    }
    await work();
  } finally {
    if (made.length > 0)
      await dropOurIndexes(calls.uninterruptible(), c, made).catch((error: Error) =>
        log(`${error.message}: the next backup removes it`),
      );
  }
}

async function dropOurIndexes(
  calls: MilvusCalls,
  c: CollectionName,
  fields: readonly string[],
): Promise<void> {
  // Only a backup can have loaded the collection: an application can't, without an index of its own.
  await calls.ask(`release ${fullName(c)}`, "ReleaseCollection", where(c));
  for (const field of fields) {
    const request = { ...where(c), field_name: field, index_name: indexName(field) };
    await calls.ask(`drop index ${request.index_name} of ${fullName(c)}`, "DropIndex", request);
  }
}

function paramsFor({ type, elementType, computed }: FieldEntry): Record<string, string> {
  switch (type) {
    case "BinaryVector":
      return { index_type: "BIN_FLAT", metric_type: "HAMMING" };
    case "SparseFloatVector":
      // Milvus computes those of a full-text search itself.
      return { index_type: "SPARSE_INVERTED_INDEX", metric_type: computed ? "BM25" : "IP" };
    case VECTOR_ARRAY:
      return {
        index_type: "AUTOINDEX",
        metric_type: elementType === "BinaryVector" ? "MAX_SIM_HAMMING" : "MAX_SIM_L2",
      };
    case "Int8Vector":
      return { index_type: "AUTOINDEX", metric_type: "L2" };
    default:
      return { index_type: "FLAT", metric_type: "L2" };
  }
}
