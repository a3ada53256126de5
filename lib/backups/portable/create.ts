import type { CollectionEntry, FieldEntry, FunctionEntry, IndexEntry } from "../manifest";
import { pairsOf, type MilvusCalls } from "./calls";
import { knowsIndex } from "./fit";
import { fullName, where, type CollectionName } from "./names";
import { encodeMessage } from "./protocol";
import type { Described } from "./schema";
import { memberName } from "./structs";
import { scalarOf } from "./types";

/** Properties that Milvus maintains itself, and rejects in AlterCollection (internal/rootcoord). */
const INTERNAL_PROPERTY = /^(cipher\.|max_field_id$|dynamicfield\.enabled$)/;

/** Creates an empty collection like one of a backup, with its partitions, under another name. */
export async function createLike(calls: MilvusCalls, c: Described, as: CollectionName): Promise<void> {
  const keyed = c.fields.some(({ partitionKey }) => partitionKey);
  const request = {
    ...where(as),
    schema: encodeMessage("schema.CollectionSchema", collectionSchema(c, as.name)),
    shards_num: c.shards,
    consistency_level: c.consistencyLevel,
    ...(keyed ? { num_partitions: c.partitions.length } : {}),
  };
  await calls.ask(`create ${fullName(as)}`, "CreateCollection", request);
  const properties = pairsOf(c.properties).filter(({ key }) => !INTERNAL_PROPERTY.test(key));
  if (properties.length > 0) {
    await calls.ask(`set the properties of ${fullName(as)}`, "AlterCollection", { ...where(as), properties });
  }
  if (keyed) return;
  for (const partition_name of c.partitions.filter((p) => p !== "_default")) {
    const what = `create partition ${partition_name} of ${fullName(as)}`;
    await calls.ask(what, "CreatePartition", { ...where(as), partition_name });
  }
}

/** Creates the indexes that this version of Milvus has. */
export async function createIndexes(
  calls: MilvusCalls,
  c: CollectionEntry,
  as: CollectionName,
  version: string,
): Promise<void> {
  for (const index of c.indexes)
    if (knowsIndex(index.params.index_type, version)) await createIndex(calls, as, index);
}

export async function createIndex(
  calls: MilvusCalls,
  c: CollectionName,
  { name, field, params }: IndexEntry,
): Promise<void> {
  const request = { ...where(c), field_name: field, index_name: name, extra_params: pairsOf(params) };
  await calls.ask(`create index ${name} of ${fullName(c)}`, "CreateIndex", request);
}

function collectionSchema(c: Described, name: string): object {
  const fieldsOf = (struct?: string): object[] =>
    c.fields.filter((f) => f.struct === struct).map(fieldSchema);
  return {
    name,
    description: c.description,
    enable_dynamic_field: c.dynamicFields,
    fields: fieldsOf(),
    functions: c.functions.map(functionSchema),
    struct_array_fields: c.structs?.map(({ params, ...struct }) => ({
      ...struct,
      type_params: pairsOf(params),
      fields: fieldsOf(struct.name),
    })),
  };
}

export function fieldSchema(f: FieldEntry): object {
  return {
    name: memberName(f.name),
    description: f.description,
    data_type: f.type,
    element_type: f.elementType,
    is_primary_key: f.primaryKey,
    autoID: f.autoId,
    is_partition_key: f.partitionKey,
    is_clustering_key: f.clusteringKey,
    nullable: f.nullable,
    default_value: defaultValue(f),
    is_function_output: f.computed,
    type_params: pairsOf(f.params),
  };
}

function defaultValue({ type, default: value }: FieldEntry): object | undefined {
  if (value === undefined) return undefined;
  if (type === "JSON") return { bytes_data: Buffer.from(String(value)) };
  return { [type === "Geometry" ? "string_data" : scalarOf(type).wire]: value };
}

function functionSchema({ inputs, outputs, params, ...named }: FunctionEntry): object {
  return { ...named, input_field_names: inputs, output_field_names: outputs, params: pairsOf(params) };
}
