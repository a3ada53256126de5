import * as z from "zod";
import { LIMITS } from "../limits";
import { checkBucket, checkCertificate, checkPrefix, checkRegion, checkRootPath } from "../validators";
import { checked, compiled, oneOf, optional, whole } from "./field";
import { directory, port } from "./settings";

export const peerName = z.string().regex(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/, "must be a DNS label");

export const certificate = (of: string): z.ZodOptional<z.ZodString> =>
  optional(checked(z.string().max(LIMITS.caPem), checkCertificate), "a public CA").describe(
    `Certificate of the CA that signed ${of}, PEM.`,
  );

/** Properties of every object store outside the cluster. */
const store = {
  region: optional(checked(z.string(), checkRegion), "none").describe("Region of the bucket."),
  pathStyle: z
    .boolean()
    .default(true)
    .describe(
      "Use URLs like `https://host/bucket`, as most stores expect. Amazon's also takes `https://bucket.host`, which `false` selects.",
    ),
  caPem: certificate("the store's certificate"),
};
const endpoint = z.string().describe("URL of the store: `https://host[:port]` or `http://host[:port]`.");
/** The parts of an endpoint. */
const address = { host: z.string().min(1), port, tls: z.boolean() };

/** Drives of a MinIO pool. */
export const drives = z.strictObject({
  drivesPerPeer: optional(z.number(), "the number of `mountPoints`; one of the two is required").describe(
    "MinIO drives on each peer. Without `mountPoints`, each is a directory in `dataRoot`. Can't be changed later.",
  ),
  mountPoints: optional(z.array(z.string()), "none, drives are directories in `dataRoot`").describe(
    "Mount points of disks for MinIO alone, the same on every peer of the pool, e.g. `/mnt/disk1`. A file system must be mounted on each; MinIO uses the folder `milvus-onprem` in it.",
  ),
  /** At most 64 TiB: a larger number is probably in another unit. */
  driveGib: optional(whole(1, 1 << 16), "the plan shows percentages").describe(
    "Size of each drive in GiB. It is used only to show capacities in the plan.",
  ),
});

export const poolSpec = z.strictObject({
  peers: z.array(peerName).min(1),
  drivesPerPeer: z.number().int().positive(),
  mountPoints: z.array(directory),
  driveGib: compiled(drives.shape.driveGib),
  acceptSingleHost: z.literal(true).optional(),
});

export const poolInput = z.strictObject({
  peers: z.array(z.string()).describe("Names of the peers whose drives it uses."),
  ...drives.shape,
  acceptSingleHost: z
    .boolean()
    .default(false)
    .describe(
      "Allow this pool of a single peer in a cluster that could lose a peer until then: from then on the loss of this one stops all reads and writes.",
    ),
});

const bucket = checked(z.string().min(1), checkBucket);
const parity = optional(whole(0, 8), "MinIO's default for the size of the first pool's sets").describe(
  "Parity drives in each erasure set, from 0 to 8: as many drives of a set may fail without losing data.",
);

/** Settings that all pools of a cluster have in common. */
export const deployment = z.strictObject({
  parity,
  bucket: bucket
    .default("milvus-bucket")
    .describe(
      "Bucket for Milvus' data. In a store outside the cluster, Milvus creates it if it is missing and the key allows that.",
    ),
});

/** Prefix of Milvus' objects (milvus-io/milvus v2.3.22 configs/milvus.yaml, minio.rootPath). */
export const ROOT_PATH = "files";

const s3 = {
  rootPath: checked(z.string().min(1), checkRootPath)
    .default(ROOT_PATH)
    .describe("Prefix of every object. Two clusters that share a bucket need different ones."),
  ...store,
  auth: oneOf(["keys", "iam"])
    .default("keys")
    .describe(
      "How Milvus logs in: with an access key and its secret (`keys`), or with the role that the cloud gives each VM (`iam`).",
    ),
  /** Values of Milvus' minio.cloudProvider (milvus-io/milvus v2.3.22 configs/milvus.yaml). */
  provider: oneOf(["aws", "gcp", "aliyun"])
    .default("aws")
    .describe("Whose API the store has. `aws` also fits MinIO, Ceph and most others."),
};

export const s3Input = z.strictObject({ endpoint, ...s3 });

export const storageInput = z.strictObject({
  pools: optional(z.array(poolInput), "none, `s3` is used").describe(
    "MinIO pools on the peers. Each is erasure-coded over its peers. Keep their order.",
  ),
  ...deployment.shape,
  s3: optional(s3Input, "none, `pools` are used").describe("An object store outside the cluster."),
});

export const minioStorage = z.strictObject({
  kind: z.literal("minio"),
  pools: z.array(poolSpec).min(1),
  parity: compiled(parity),
  bucket,
});

export const s3Storage = z.strictObject({
  kind: z.literal("s3"),
  ...address,
  bucket,
  ...compiled(z.strictObject(s3)).shape,
});

const prefix = checked(z.string().min(1), checkPrefix);
const folder = (of: string): z.ZodOptional<z.ZodString> =>
  optional(prefix, "the cluster's name").describe(
    `Folder in ${of} for this cluster. To restore backups of a lost cluster into a new one, give the new one the same folder.`,
  );

export const s3TargetInput = z.strictObject({
  endpoint,
  bucket: bucket.describe("Bucket for the backups. It must exist."),
  prefix: folder("the bucket"),
  ...store,
});

export const targetInput = z.strictObject({
  s3: optional(s3TargetInput, "none").describe("An object store outside the cluster."),
  directory: optional(z.string(), "none").describe(
    "Directory where every peer has mounted the same share (NFS or similar). It must be below `/mnt`.",
  ),
  prefix: folder("`directory`"),
});

/** An object store for backups. The specification has no access keys, because they are secret. */
export const s3Target = z.strictObject({
  kind: z.literal("s3"),
  ...address,
  bucket,
  prefix,
  ...compiled(z.strictObject(store)).shape,
});

/** A share that is mounted on every peer. */
export const directoryTarget = z.strictObject({
  kind: z.literal("directory"),
  path: z.string().min(1),
  prefix,
});
