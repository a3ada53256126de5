import { z } from "zod";
import { BACKUP_NAME } from "../cluster/backups";
import { STRATEGIES } from "../cluster/milvus-backup";

/** The data format version of this release. 0.1.0 and 0.2.0 both wrote 1 here. */
export const FORMAT = 3;

const digest = { bytes: z.number().int().min(0), sha256: z.string().regex(/^[0-9a-f]{64}$/) };
const params = z.record(z.string(), z.string());
const utc = z.iso.datetime();
/** Written last: without it, a backup is not complete. */
export const MANIFEST = "manifest.json";

/** Relative to the backup's folder. It can't lead out of the folder. */
export const FILE_PATH = /^[\w$-][\w$.-]*(\/[\w$-][\w$.-]*)*$/;
const path = z.string().regex(FILE_PATH);

const object = z.strictObject({ path, ...digest });

const field = z.strictObject({
  name: z.string(),
  description: z.string(),
  /** Milvus' name for it: "Int64", "FloatVector" … */
  type: z.string(),
  /** Only of an array. */
  elementType: z.string().optional(),
  /** The array of structs that it is a field of. */
  struct: z.string().optional(),
  primaryKey: z.boolean(),
  autoId: z.boolean(),
  partitionKey: z.boolean(),
  clusteringKey: z.boolean(),
  nullable: z.boolean(),
  /** Absent if the field has no default. */
  default: z.union([z.string(), z.number(), z.boolean()]).optional(),
  /** Whether a function of Milvus computes it. Such a field has no column in the files. */
  computed: z.boolean(),
  /** dim, max_length, max_capacity … */
  params,
});

const milvusFunction = z.strictObject({
  name: z.string(),
  description: z.string(),
  type: z.string(),
  inputs: z.array(z.string()),
  outputs: z.array(z.string()),
  params,
});

const index = z.strictObject({ name: z.string(), field: z.string(), params });

const rowFile = z.strictObject({
  path,
  /** The partition of its rows; absent if a partition key decides. */
  partition: z.string().optional(),
  rows: z.number().int().min(1),
  ...digest,
});

/** A timestamp of Milvus, which orders all writes, and the time that it stands for. */
const moment = z.strictObject({ tso: z.string().regex(/^\d+$/), at: utc });

/**
 * While rows were read. The backup has all writes that were acknowledged before `from`, none that began after `to`, and some of those in
 * between.
 */
const window = z.strictObject({ from: moment, to: moment });

const collection = z.strictObject({
  database: z.string(),
  name: z.string(),
  description: z.string(),
  shards: z.number().int().min(1),
  consistencyLevel: z.string(),
  dynamicFields: z.boolean(),
  fields: z.array(field).min(1),
  structs: z.array(z.strictObject({ name: z.string(), description: z.string(), params })).optional(),
  functions: z.array(milvusFunction),
  indexes: z.array(index),
  /** Their names. If there is a partition key, only their number matters. */
  partitions: z.array(z.string()),
  properties: params,
  aliases: z.array(z.string()),
  /** Replicas in memory; 0 if the collection was not loaded. */
  replicas: z.number().int().min(0),
  read: window,
  /** Saved rows. */
  rows: z.number().int().min(0),
  /** count(*) of the source, which includes duplicate keys. Absent if completeness wasn't checked (0.1.0 and 0.2.0). */
  sourceRows: z.number().int().min(0).optional(),
  /** Primary keys whose rows Milvus counts, but doesn't return. They are not in the backup. */
  unreadableKeys: z.array(z.string()).optional(),
  files: z.array(rowFile),
});

const grant = z.strictObject({
  database: z.string(),
  /** "Collection", "Global" or "User". */
  object: z.string(),
  objectName: z.string(),
  privilege: z.string(),
});

/** Users, roles and grants. A restore creates no users, because Milvus doesn't reveal their passwords. */
const access = z.strictObject({
  users: z.array(z.strictObject({ name: z.string(), roles: z.array(z.string()) })),
  roles: z.array(z.strictObject({ name: z.string(), grants: z.array(grant) })),
  /** Custom ones only. */
  privilegeGroups: z.array(z.strictObject({ name: z.string(), privileges: z.array(z.string()) })).optional(),
});

const data = z.strictObject({
  engine: z.literal("portable"),
  /** Version of the server. */
  server: z.string(),
  read: window,
  databases: z.array(z.strictObject({ name: z.string(), properties: params })),
  collections: z.array(collection),
  /** Absent if the backup has only some databases or collections. */
  access: access.optional(),
});

const times = z.strictObject({ from: utc, to: utc });

const physicalCollection = z.strictObject({
  database: z.string(),
  name: z.string(),
  partitions: z.array(z.string()),
  aliases: z.array(z.string()),
  /** Whether the whole collection was in memory. */
  loaded: z.boolean(),
  /** Includes deleted rows that are still in the segments. */
  rows: z.number().int().min(0),
  bytes: z.number().int().min(0),
});

/** A copy of Milvus' own files by milvus-backup. Its meta file has their sizes, but no checksums. */
const physical = z.strictObject({
  engine: z.literal("milvus-backup"),
  /** Version of Milvus. */
  server: z.string(),
  /** Image of milvus-backup. */
  image: z.string(),
  /** How Milvus wrote the rows in memory to its object store. Absent: the tool's default. */
  strategy: z.enum(STRATEGIES).optional(),
  /** The tool's name for the backup, which is a folder in the backup's own. */
  folder: path,
  meta: object,
  /** While the tool was copying. */
  read: times,
  databases: z.array(z.string()),
  collections: z.array(physicalCollection),
  /** Whether it has users with the hashes of their passwords, roles and grants. */
  rights: z.boolean(),
});

const anyData = z.discriminatedUnion("engine", [data, physical]);

export const manifestSchema = z.strictObject({
  format: z.literal([1, FORMAT]),
  name: z.string().regex(BACKUP_NAME),
  /** The job that made the backup. */
  job: z.string(),
  createdAt: utc,
  cluster: z.strictObject({
    name: z.string(),
    id: z.string(),
    milvus: z.string(),
    generation: z.number().int(),
  }),
  data: anyData,
  etcd: object.optional(),
  spec: object.optional(),
});

/** All files of a backup that have a checksum, except the manifest itself. */
export function objectsOf({ data, etcd, spec }: Manifest): BackedUpObject[] {
  const files = data.engine === "portable" ? data.collections.flatMap((c) => c.files) : [data.meta];
  return [...files, ...[etcd, spec].flatMap((o) => o ?? [])].map(({ path, bytes, sha256 }) => ({
    path,
    bytes,
    sha256,
  }));
}

export type Manifest = z.infer<typeof manifestSchema>;
export type DataManifest = z.infer<typeof data>;
export type PhysicalManifest = z.infer<typeof physical>;
export type PhysicalCollection = z.infer<typeof physicalCollection>;
export type AnyData = z.infer<typeof anyData>;
type ManifestOf<D extends AnyData> = Omit<Manifest, "data"> & { readonly data: D };
export type PortableBackup = ManifestOf<DataManifest>;
export type PhysicalBackup = ManifestOf<PhysicalManifest>;
export type CollectionEntry = z.infer<typeof collection>;
export type FieldEntry = z.infer<typeof field>;
export type FunctionEntry = z.infer<typeof milvusFunction>;
export type IndexEntry = z.infer<typeof index>;
export type RowFile = z.infer<typeof rowFile>;
export type Moment = z.infer<typeof moment>;
export type ReadWindow = z.infer<typeof window>;
export type AccessEntry = z.infer<typeof access>;
export type BackedUpObject = z.infer<typeof object>;
export { anyData as anyDataSchema, collection as collectionSchema };

export function isPortable(manifest: Manifest): manifest is PortableBackup {
  return manifest.data.engine === "portable";
}

export function isPhysical(manifest: Manifest): manifest is PhysicalBackup {
  return manifest.data.engine === "milvus-backup";
}
