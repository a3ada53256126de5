import type { CollectionEntry, FieldEntry, FunctionEntry, IndexEntry } from "../manifest";
import { paramsOf, type MilvusCalls } from "./calls";
import { MilvusRefusal } from "./errors";
import { fullName, where, type CollectionName } from "./names";
import { structColumn } from "./structs";
import { ARRAY, isCarried, VECTOR_ARRAY } from "./types";

/** A collection without its rows. */
export type Described = Omit<
  CollectionEntry,
  "read" | "rows" | "sourceRows" | "unreadableKeys" | "files" | "replicas"
>;

/** `Status.code`. Milvus Lite has another `error_code` for it. */
const INDEX_NOT_FOUND = 700;

type Pairs = { key: string; value: string }[];

interface WireField {
  readonly name: string;
  readonly description: string;
  readonly data_type: string;
  readonly element_type?: string;
  readonly is_primary_key: boolean;
  readonly autoID: boolean;
  readonly is_partition_key: boolean;
  readonly is_clustering_key?: boolean;
  readonly nullable?: boolean;
  readonly element_nullable?: boolean;
  readonly is_function_output?: boolean;
  readonly default_value?: Readonly<Record<string, unknown>> | null;
  readonly type_params: Pairs;
}

interface WireFunction {
  readonly name: string;
  readonly description: string;
  /** A number if the protocol definitions have no name for it. */
  readonly type: string | number;
  readonly input_field_names: string[];
  readonly output_field_names: string[];
  readonly params: Pairs;
}

interface WireCollection {
  readonly schema: {
    readonly description: string;
    readonly enable_dynamic_field: boolean;
    readonly fields: WireField[];
    readonly functions?: WireFunction[];
    readonly struct_array_fields?: (Pick<WireField, "name" | "description" | "type_params" | "nullable"> & {
      fields: WireField[];
    })[];
  };
  readonly shards_num: number;
  readonly consistency_level: string;
  readonly aliases: string[];
  readonly properties: Pairs;
}

/** Throws if the collection has fields that the engine can't back up. */
export async function describe(calls: MilvusCalls, c: CollectionName): Promise<Described> {
  const { database, name } = c;
  const full = fullName(c);
  const found = await calls.ask<WireCollection>(`describe ${full}`, "DescribeCollection", where(c));
  type Partitions = { partition_names: string[] };
  const what = `list the partitions of ${full}`;
  const { partition_names } = await calls.ask<Partitions>(what, "ShowPartitions", where(c));
  const { schema } = found;
  const structs = (schema.struct_array_fields ?? []).map((s) => ({
    name: s.name,
    description: s.description,
    params: paramsOf(s.type_params),
  }));
  return {
    database,
    name,
    description: schema.description,
    shards: found.shards_num,
    consistencyLevel: found.consistency_level,
    dynamicFields: schema.enable_dynamic_field,
    fields: fieldsOf(full, schema),
    ...(structs.length > 0 ? { structs } : {}),
    functions: (schema.functions ?? []).map(functionOf),
    indexes: await indexesOf(calls, c),
    partitions: partition_names,
    properties: paramsOf(found.properties),
    aliases: [...found.aliases].sort(),
  };
}

export async function databaseProperties(
  calls: MilvusCalls,
  database: string,
): Promise<Record<string, string>> {
  type Reply = { properties: Pairs };
  const what = `describe database ${database}`;
  const reply = await calls.askIfKnown<Reply>(what, "DescribeDatabase", { db_name: database });
  return paramsOf(reply?.properties);
}

async function indexesOf(calls: MilvusCalls, c: CollectionName): Promise<IndexEntry[]> {
  type Reply = { index_descriptions: { index_name: string; field_name: string; params: Pairs }[] };
  try {
    const what = `list the indexes of ${fullName(c)}`;
    const { index_descriptions } = await calls.ask<Reply>(what, "DescribeIndex", where(c));
    return index_descriptions.map((i) => ({
      name: i.index_name,
      field: i.field_name,
      params: paramsOf(i.params),
    }));
  } catch (error) {
    if (
      error instanceof MilvusRefusal &&
      (error.code === "IndexNotExist" || error.number === INDEX_NOT_FOUND)
    )
      return [];
    throw error;
  }
}

function fieldsOf(full: string, schema: WireCollection["schema"]): FieldEntry[] {
  const members = (schema.struct_array_fields ?? []).flatMap(({ name: struct, fields }) =>
    fields.map((f) => ({ ...fieldOf(f), name: structColumn(struct, f.name), struct })),
  );
  const fields = [...schema.fields.map(fieldOf), ...members];
  const refused = fields
    .filter((f) => !f.computed && !isCarried(f))
    .map((f) => `${f.name} (${f.elementType ?? f.type})`)
    .concat(unsupportedFeatures(schema));
  if (refused.length === 0) return fields;
  throw new Error(
    `the portable engine can't back up these fields of ${full}: ${refused.join(", ")}. Leave the collection out`,
  );
}

/** Fields that a restore would create with another schema, or with other values in place of nulls. */
function unsupportedFeatures({
  fields,
  functions = [],
  struct_array_fields: structs = [],
}: WireCollection["schema"]): string[] {
  const all = [...fields, ...structs.flatMap((struct) => struct.fields)];
  return [
    ...structs.flatMap(({ name, nullable }) => (nullable ? `${name} (nullable array of structs)` : [])),
    ...all.flatMap(({ name, element_nullable }) => (element_nullable ? `${name} (nullable elements)` : [])),
    ...functions.flatMap(({ type, output_field_names: outputs }) =>
      typeof type === "number" ? `${outputs.join(", ")} (output of a function of type ${type})` : [],
    ),
  ];
}

function fieldOf(f: WireField): FieldEntry {
  const preset = defaultOf(f);
  return {
    name: f.name,
    description: f.description,
    type: f.data_type,
    params: paramsOf(f.type_params),
    ...([ARRAY, VECTOR_ARRAY].includes(f.data_type) ? { elementType: f.element_type } : {}),
    primaryKey: f.is_primary_key,
    autoId: f.autoID,
    partitionKey: f.is_partition_key,
    clusteringKey: f.is_clustering_key ?? false,
    nullable: f.nullable ?? false,
    computed: f.is_function_output ?? false,
    ...(preset === undefined ? {} : { default: preset }),
  };
}

function defaultOf({ data_type, default_value }: WireField): FieldEntry["default"] {
  // `data` names the member of the oneof that is set.
  const member = default_value?.data as string | undefined;
  if (member === undefined) return undefined;
  const value = default_value![member];
  if (data_type === "Timestamptz" && member !== "string_data") return isoTime(BigInt(value as string));
  return member === "bytes_data" ? String(value) : (value as FieldEntry["default"]);
}

function isoTime(microseconds: bigint): string {
  const rest = ((microseconds % 1000n) + 1000n) % 1000n;
  const date = new Date(Number((microseconds - rest) / 1000n));
  return date.toISOString().replace("Z", `${String(rest).padStart(3, "0")}Z`);
}

function functionOf(f: WireFunction): FunctionEntry {
  return {
    name: f.name,
    description: f.description,
    type: String(f.type),
    inputs: f.input_field_names,
    outputs: f.output_field_names,
    params: paramsOf(f.params),
  };
}
