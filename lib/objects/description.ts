/** Converts between a declared collection and the backup engine's description of one. */
import type { FieldEntry, IndexEntry } from "../backups/manifest";
import type { Described } from "../backups/portable/schema";
import { DYNAMIC_FIELD } from "../backups/portable/types";
import { OWN_PROPERTIES } from "../cluster/objects/problems";
import type { Declared, DeclaredField, DeclaredIndex } from "../cluster/schema/objects";
import { asStrings, managed } from "./driver";

type Collection = Declared<"collection">;

/** Without its indexes, and with no property but the TTL. */
export function descriptionOf(c: Collection): Described {
  const functions = Object.entries(c.functions ?? {}).map(([name, f]) => ({
    ...f,
    name,
    description: "",
    params: asStrings(f.params),
  }));
  const fields = Object.keys(c.fields)
    .sort()
    .map((name) => fieldEntry(c, name));
  return {
    database: c.database,
    name: c.name,
    description: "",
    shards: c.shards ?? 1,
    consistencyLevel: c.consistencyLevel ?? "Bounded",
    dynamicFields: c.dynamicField,
    fields: fields.sort((a, b) => Number(b.primaryKey) - Number(a.primaryKey)),
    functions,
    indexes: [],
    // With a partition key, only their number matters.
    partitions: Array<string>(c.partitions ?? 0).fill("_default"),
    properties: asStrings({ [OWN_PROPERTIES.ttlSeconds]: c.ttlSeconds }),
    aliases: [],
  };
}

export function fieldEntry({ fields, functions = {} }: Collection, name: string): FieldEntry {
  const f = fields[name]!;
  const { defaultValue: value } = f;
  return {
    ...f,
    name,
    description: "",
    default: value === undefined ? undefined : f.type === "Bool" ? String(value) === "true" : String(value),
    computed: Object.values(functions).some(({ outputs }) => outputs.includes(name)),
    params: asStrings({
      dim: f.dimension,
      max_length: f.maxLength,
      max_capacity: f.maxCapacity,
      enable_analyzer: f.enableAnalyzer || undefined,
      enable_match: f.enableMatch || undefined,
      analyzer_params: f.analyzerParams,
    }),
  };
}

/** Build parameters go into one JSON object, as pymilvus sends them. */
export function indexEntry(field: string, { type, metric, params }: DeclaredIndex): IndexEntry {
  const typed = Object.entries(asStrings(params)).map(([key, text]) => [
    key,
    String(Number(text)) === text ? Number(text) : text,
  ]);
  const json = typed.length > 0 ? JSON.stringify(Object.fromEntries(typed)) : undefined;
  return { name: field, field, params: asStrings({ index_type: type, metric_type: metric, params: json }) };
}

/** Only the parts that one of `declared` has. With none, as in an import, everything but the properties. */
export function declarationOf(c: Described, declared: readonly Collection[]): Omit<Collection, "loaded"> {
  const only = <T>(live: Record<string, T>, part: (d: Collection) => object | undefined): Record<string, T> =>
    declared.length === 0 ? live : managed(live, declared.map(part));
  const fields = c.fields
    .filter((f) => f.name !== DYNAMIC_FIELD && !f.struct)
    .map((f) => [f.name, declaredField(f)] as const);
  const indexes = c.indexes.map(({ field, params: { params: json, ...flat } }) => {
    const {
      index_type: type = "",
      metric_type: metric,
      ...params
    } = { ...asStrings(JSON.parse(json || "{}") as undefined), ...flat };
    const isScalar = !metric || metric === "NONE";
    return [
      field,
      {
        type,
        metric: isScalar ? undefined : metric,
        params: only(params, (d) => d.indexes?.[field]?.params),
      },
    ] as const;
  });
  const functions = c.functions.map(
    ({ name, type, inputs, outputs, params }) =>
      [
        name,
        { type: type as "BM25", inputs, outputs, params: only(params, (d) => d.functions?.[name]?.params) },
      ] as const,
  );
  const ttlSeconds = Number(c.properties[OWN_PROPERTIES.ttlSeconds]);
  return {
    database: c.database,
    name: c.name,
    fields: only(Object.fromEntries(fields), (d) => d.fields),
    dynamicField: c.dynamicFields,
    indexes: only(Object.fromEntries(indexes), (d) => d.indexes),
    functions: only(Object.fromEntries(functions), (d) => d.functions),
    shards: c.shards,
    partitions: c.fields.some((f) => f.partitionKey) ? c.partitions.length : undefined,
    consistencyLevel: c.consistencyLevel as Collection["consistencyLevel"],
    ttlSeconds: ttlSeconds > 0 ? ttlSeconds : undefined,
    properties: managed(
      c.properties,
      declared.map((d) => d.properties),
    ),
  };
}

function declaredField(f: FieldEntry): DeclaredField {
  const { primaryKey, autoId, partitionKey, clusteringKey, nullable, params } = f;
  const number = (key: string): number | undefined => Number(params[key]) || undefined;
  return {
    ...{ primaryKey, autoId, partitionKey, clusteringKey, nullable },
    type: f.type as DeclaredField["type"],
    elementType: f.elementType as DeclaredField["elementType"],
    dimension: number("dim"),
    maxLength: number("max_length"),
    maxCapacity: number("max_capacity"),
    defaultValue: f.default?.toString(),
    enableAnalyzer: params.enable_analyzer?.toLowerCase() === "true",
    enableMatch: params.enable_match?.toLowerCase() === "true",
    analyzerParams: params.analyzer_params,
  };
}
