import { fieldProblems } from "../schema/field";
import { checkIdentifier, type Declared, type DeclaredField, type Kind, OBJECTS } from "../schema/objects";
import { didYouMean } from "../suggest";
import { lineNumber } from "../version";
import { INDEXES, isVectorType, type Need, needText, schemaNeeds } from "./features";
import { isPerCollection, PRIVILEGES } from "./privileges";

/** Collection properties that have a setting of their own. */
export const OWN_PROPERTIES = {
  ttlSeconds: "collection.ttl.seconds",
  consistencyLevel: "consistency_level",
  dynamicField: "dynamicfield.enabled",
} as const;

/** A problem, or something that only newer versions have. */
type Findings = Iterable<string | Need>;

const CHECKS: { [K in Kind]?: (object: Declared<K>) => Findings } = {
  database: ({ properties = {} }) => Object.keys(properties).map((key) => [`database property ${key}`, 205]),
  collection: (c) => [...checkSchema(c), ...checkIndexes(c), ...checkFunctions(c)],
  role: checkGrants,
};

/** Why Milvus would reject or misread an object. Without a version, only what holds for all. */
export function objectProblems<K extends Kind>(kind: K, object: Declared<K>, version?: string): string[] {
  const invalid = fieldProblems(OBJECTS[kind], object).map(({ path, message }) => `${path}: ${message}`);
  if (invalid.length > 0) return invalid;
  return [...(CHECKS[kind]?.(object) ?? [])].flatMap((found) => {
    if (typeof found === "string") return found;
    return version !== undefined && lineNumber(version) < found[1] ? needText(found, version) : [];
  });
}

function* checkSchema(c: Declared<"collection">): Findings {
  const fields = Object.entries(c.fields).map(([name, f]) => ({ ...f, name, default: f.defaultValue }));
  const partitionKeys = fields.filter((f) => f.partitionKey).length;
  if (fields.filter((f) => f.primaryKey).length !== 1) yield "fields: exactly one must be the primary key";
  if (!fields.some((f) => isVectorType(f.type))) yield "fields: at least one must be a vector";
  if (partitionKeys > 1) yield "fields: at most one can be the partition key";
  if (partitionKeys === 0 && c.partitions !== undefined) yield "partitions: needs a partition key";
  for (const f of fields) {
    for (const problem of [checkIdentifier(f.name), ...checkField(f)])
      if (problem) yield `fields.${f.name}: ${problem}`;
    if (f.enableAnalyzer) yield [`the analyzer of field ${f.name}`, 205];
  }
  for (const [setting, key] of Object.entries(OWN_PROPERTIES))
    if (c.properties?.[key] !== undefined) yield `properties: set ${setting} instead of ${key}`;
  yield* schemaNeeds(
    fields,
    Object.entries(c.functions ?? {}).map(([name, { type }]) => ({ name, type })),
  );
}

const DEFAULTS: Readonly<Record<string, RegExp>> = {
  Bool: /^(true|false)$/,
  Int: /^(0|-?[1-9]\d*)$/,
  Float: /^-?\d+(\.\d+)?(e[+-]?\d+)?$/,
  Double: /^-?\d+(\.\d+)?(e[+-]?\d+)?$/,
  VarChar: /^/,
};

function* checkField(f: DeclaredField): Iterable<string> {
  const applies = {
    dimension: isVectorType(f.type) && f.type !== "SparseFloatVector",
    maxLength: (f.elementType ?? f.type) === "VarChar",
    elementType: f.type === "Array",
    maxCapacity: f.type === "Array",
  };
  for (const [name, isRequired] of Object.entries(applies))
    if (isRequired === (f[name as keyof typeof applies] === undefined))
      yield `${name} ${isRequired ? "is required for" : "doesn't apply to"} this ${f.type} field`;
  if ((f.primaryKey || f.partitionKey) && (f.nullable || !["Int64", "VarChar"].includes(f.type)))
    yield "a key must be Int64 or VarChar, and not nullable";
  if (f.autoId && !f.primaryKey) yield "autoId only applies to the primary key";
  if (f.enableAnalyzer && f.type !== "VarChar") yield "enableAnalyzer only applies to VarChar";
  if ((f.enableMatch || f.analyzerParams) && !f.enableAnalyzer) yield "set enableAnalyzer, too";
  if (f.defaultValue !== undefined && !DEFAULTS[f.type.replace(/\d+$/, "")]?.test(String(f.defaultValue)))
    yield `${JSON.stringify(f.defaultValue)} can't be the default of a ${f.type} field`;
}

function* checkIndexes({ fields, indexes = {}, loaded }: Declared<"collection">): Findings {
  for (const [name, { type, metric }] of Object.entries(indexes)) {
    if (!Object.hasOwn(fields, name)) yield `indexes: ${noField(name, fields)}`;
    else if (isVectorType(fields[name]!.type) === (metric === undefined))
      yield `indexes.${name}: metric is required for vector fields, and only applies to them`;
    yield [`the index ${type} on ${name}`, INDEXES[type] ?? 0];
  }
  for (const [name, { type }] of Object.entries(fields))
    if (loaded && isVectorType(type) && !Object.hasOwn(indexes, name))
      yield `indexes: Milvus can't load the collection without an index on ${name}; add one, or set loaded to false`;
}

function* checkFunctions({ fields, functions = {} }: Declared<"collection">): Findings {
  for (const [name, { type, inputs, outputs }] of Object.entries(functions)) {
    const missing = [...inputs, ...outputs].find((field) => !Object.hasOwn(fields, field));
    const fitsBm25 =
      fields[inputs.join()]?.enableAnalyzer && fields[outputs.join()]?.type === "SparseFloatVector";
    if (missing !== undefined) yield `functions.${name}: ${noField(missing, fields)}`;
    else if (type === "BM25" && !fitsBm25)
      yield `functions.${name}: BM25 reads one field with enableAnalyzer, and computes one SparseFloatVector`;
  }
}

function noField(name: string, fields: object): string {
  return `there is no field "${name}"${didYouMean(name, Object.keys(fields))}`;
}

function* checkGrants({ grants = [] }: Declared<"role">): Findings {
  for (const { privileges, collection } of grants)
    for (const name of privileges) {
      const known = PRIVILEGES.get(name);
      if (!known) yield `grants: there is no privilege "${name}"${didYouMean(name, [...PRIVILEGES.keys()])}`;
      else if (collection !== "*" && !isPerCollection(name))
        yield `grants: ${name} can't be limited to collection ${collection}; grant it without a collection`;
      else yield [`privilege ${name}`, known.since];
    }
}
