/** Objects in Milvus. Constructs, Terraform attributes, the daemons' API and the reference are derived from these schemas. */
import * as z from "zod";
import { checked, oneOf, optional, whole } from "./field";

/** Limits and patterns: internal/proxy/util.go and `proxy.max*` in configs/milvus.yaml of Milvus 2.3. */
export function checkIdentifier(name: string): string | undefined {
  if (/^(milvus_onprem_|_restoring_|__proto__$)/.test(name))
    return `"${name}" is reserved; choose another name`;
  if (/^[A-Za-z_]\w{0,254}$/.test(name)) return undefined;
  return `"${name}" is not a valid name in Milvus: use up to 255 letters, digits and underscores, and don't start with a digit`;
}

/** bcrypt takes 72 bytes. Milvus 2.3 splits a login at every colon. */
export function checkPassword(password: string): string | undefined {
  return /^[ -9;-~]{6,72}$/.test(password) ? undefined : "must be 6 to 72 ASCII characters, without a colon";
}

function checkUserName(name: string): string | undefined {
  if (/^[A-Za-z]\w{0,31}$/.test(name)) return undefined;
  return `"${name}" is not a valid user name: use up to 32 letters, digits and underscores, and start with a letter`;
}

function checkJson(text: string): string | undefined {
  try {
    return void JSON.parse(text);
  } catch {
    return "is not valid JSON; use JSON.stringify, or jsonencode in HCL";
  }
}

const identifier = checked(z.string(), checkIdentifier);
const identifierOrAny = checked(z.string(), (name) => (name === "*" ? undefined : checkIdentifier(name)));
const nameExcept = (builtIn: readonly string[], check = checkIdentifier): z.ZodString =>
  checked(z.string(), (name) =>
    builtIn.includes(name) ? `"${name}" is built into Milvus: refer to it without declaring it` : check(name),
  );
const flag = z.boolean().default(false);
const params = optional(z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])), "none");

const ELEMENTS = ["Bool", "Int8", "Int16", "Int32", "Int64", "Float", "Double", "VarChar"] as const;
const DENSE = ["FloatVector", "BinaryVector", "Float16Vector", "BFloat16Vector", "Int8Vector"] as const;

export const field = z.strictObject({
  type: oneOf([
    ...ELEMENTS,
    "JSON",
    "Array",
    "Geometry",
    "Timestamptz",
    ...DENSE,
    "SparseFloatVector",
  ]).describe('Data type, as Milvus names it: "Int64", "VarChar", "FloatVector" and so on.'),
  primaryKey: flag.describe("Exactly one Int64 or VarChar field is the primary key."),
  autoId: flag.describe("Milvus generates the primary key."),
  partitionKey: flag.describe("The hash of this Int64 or VarChar field selects a row's partition."),
  clusteringKey: flag.describe("Clustering compaction groups rows by this field. Needs Milvus 2.4."),
  dimension: optional(whole(2, 262_144), "none").describe("Required for dense vectors."),
  maxLength: optional(whole(1, 65_535), "none").describe("In bytes. Required for VarChar, also in an Array."),
  elementType: optional(oneOf(ELEMENTS), "none").describe("Required for an Array."),
  maxCapacity: optional(whole(1, 4_096), "none").describe(
    "Maximum number of elements. Required for an Array.",
  ),
  nullable: flag.describe("Rows may omit the field. Needs Milvus 2.5."),
  defaultValue: optional(z.union([z.string(), z.number(), z.boolean()]), "none").describe(
    "For rows that omit a Bool, number or VarChar field. Needs Milvus 2.5.",
  ),
  enableAnalyzer: flag.describe("Tokenise a VarChar field, for BM25 or text match. Needs Milvus 2.5."),
  enableMatch: flag.describe("Index the tokens for text match. Needs `enableAnalyzer`."),
  analyzerParams: optional(checked(z.string(), checkJson), "the standard analyzer").describe(
    "The analyzer's settings, as JSON.",
  ),
});

export const index = z.strictObject({
  type: z.string().describe('Index type, such as "AUTOINDEX", "HNSW" or "INVERTED".'),
  metric: optional(z.string(), "none").describe(
    'Required for vectors: "COSINE", "L2", "IP", "BM25" and so on.',
  ),
  params: params.describe("Build parameters, such as M and efConstruction."),
});

export const milvusFunction = z.strictObject({
  type: oneOf(["BM25", "TextEmbedding", "MinHash"]).describe('"BM25", "TextEmbedding" or "MinHash".'),
  inputs: z.array(identifier).describe("Fields that it reads."),
  outputs: z.array(identifier).describe("Fields that it computes."),
  params: params.describe(
    "Its parameters. Plans show them, so put API keys in the cluster's `secretConfig`.",
  ),
});

export const databaseSettings = z.strictObject({
  properties: params.describe(
    "Database properties. Those that aren't listed are left alone. Needs Milvus 2.5.",
  ),
});

export const collectionSettings = z.strictObject({
  fields: z
    .record(z.string(), field)
    .describe("By name. Milvus gets the primary key first, and the others sorted by name."),
  dynamicField: flag.describe("Rows may have keys that aren't in `fields`."),
  indexes: optional(z.record(z.string(), index), "none").describe(
    "By field name. A loaded collection needs one on every vector field.",
  ),
  functions: optional(z.record(z.string(), milvusFunction), "none").describe("By name. Needs Milvus 2.5."),
  loaded: z.boolean().default(true).describe("Keep it in memory, which searches and queries need."),
  replicas: optional(whole(1, 1_024), "unchanged; at first, the cluster's default").describe(
    "In-memory replicas.",
  ),
  shards: optional(whole(1), "unchanged; at first, 1").describe("Number of write channels."),
  partitions: optional(whole(1, 4_096), "unchanged; at first, Milvus' default").describe(
    "Number of partitions, if there is a partition key.",
  ),
  consistencyLevel: optional(
    oneOf(["Strong", "Bounded", "Session", "Eventually"]),
    'unchanged; at first, "Bounded"',
  ).describe('For reads that name none: "Strong", "Bounded", "Session" or "Eventually".'),
  ttlSeconds: optional(whole(1, 2 ** 31 - 1), "rows never expire").describe(
    "Age at which Milvus deletes a row.",
  ),
  properties: params.describe("Other collection properties. Those that aren't listed are left alone."),
});

export const grant = z.strictObject({
  privileges: z
    .array(z.string())
    .describe('Privileges such as "Search", or built-in groups such as "CollectionReadOnly".'),
  database: identifierOrAny.describe('Database name, or "*" for all.'),
  collection: identifierOrAny.default("*").describe('Collection or alias name, or "*" for all.'),
});

export const roleSettings = z.strictObject({
  grants: optional(z.array(grant), "none").describe("All grants of the role. Any other is revoked."),
});

const inDatabase = {
  database: identifier.default("default").describe("Name of its database."),
  name: identifier.describe("Its name in Milvus."),
};

export const OBJECTS = {
  database: databaseSettings.extend({ name: nameExcept(["default"]).describe("Its name in Milvus.") }),
  collection: z.strictObject({ ...inDatabase, ...collectionSettings.shape }),
  alias: z.strictObject({
    ...inDatabase,
    collection: identifier.describe("Name of the collection that it points to."),
  }),
  role: roleSettings.extend({ name: nameExcept(["admin", "public"]).describe("Its name in Milvus.") }),
  user: z.strictObject({
    name: nameExcept(["root"], checkUserName).describe("Its name in Milvus."),
    roles: optional(z.array(z.string()), "none").describe("Names of all its roles. Any other is revoked."),
  }),
};

export type Kind = keyof typeof OBJECTS;
export const KINDS = Object.keys(OBJECTS) as Kind[];
/** An object with its defaults filled in. */
export type Declared<K extends Kind = Kind> = z.output<(typeof OBJECTS)[K]>;
export type DeclaredField = z.output<typeof field>;
export type DeclaredIndex = z.output<typeof index>;
export type Params = NonNullable<z.output<typeof params>>;

/** `search/docs`, or `api`. */
export function qualifiedName({ database, name }: { database?: string; name: string }): string {
  return database === undefined ? name : `${database}/${name}`;
}
