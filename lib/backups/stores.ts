import { backupFolder } from "../cluster/backups";
import { hostPort } from "../cluster/host";
import { ROOT_PATH } from "../cluster/schema/storage";
import type { ClusterSecrets } from "../cluster/secrets";
import type { ClusterSpec, S3Storage } from "../cluster/spec";
import { BucketTarget, type BucketOptions } from "./bucket";
import { EncryptedTarget } from "./encrypted";
import { MountedTarget } from "./folder";
import type { MilvusAccess } from "./portable/context";
import { s3Client } from "./s3-client";
import type { BackupTarget } from "./target";
import type { Worker } from "./worker/operations";

/** For testing a store while somebody waits: long enough if it is briefly busy, and short if it is down. */
export const TEST_RETRY_BUDGET_MS = 10_000;

export interface TargetOptions {
  /** How long a request to a store is repeated while the store doesn't answer, or is busy. @default 180000 */
  readonly retryBudgetMs?: number;
}

/** What a backup reads from and writes to. */
export interface BackupStores {
  /** Where backups of this spec are stored. Throws if the daemon has no key for it. */
  target(spec: ClusterSpec, secrets: ClusterSecrets, o?: TargetOptions): BackupTarget;
  /** Runs the portable engine. */
  readonly worker: Worker;
  /** Milvus through a load balancer (host:port), as root. */
  milvus(address: string, password: string): MilvusAccess;
  /** The CA and the certificate (PEM) for milvus-backup, which runs beside the daemon. */
  tls(): { readonly ca: string; readonly cert: string; readonly key: string };
}

/** MinIO's default region. */
const REGION = "us-east-1";

/** Where the backups of a cluster are stored. */
export function backupTarget(
  spec: ClusterSpec,
  secrets: ClusterSecrets,
  { caPem, retryBudgetMs }: TargetOptions & { readonly caPem: string },
): BackupTarget {
  const { target, encryption } = spec.backups ?? {};
  const { backupAccessKey: accessKey, backupSecretKey: secretKey, backupIdentity } = secrets.external ?? {};
  const store = (): BucketOptions => {
    if (target?.kind !== "s3") return { ...milvusStore(spec, secrets, caPem), ...backupFolder(spec) };
    const { bucket, prefix: folder } = target;
    const client = s3Client(target, { accessKey, secretKey });
    return { client, bucket, folder, name: `${nameOf(target)}, ${folder}` };
  };
  const plain =
    target?.kind === "directory"
      ? new MountedTarget(target)
      : new BucketTarget({ ...store(), retryBudgetMs });
  return new EncryptedTarget(plain, { encrypts: encryption !== undefined, identity: backupIdentity });
}

/** Milvus' root path in its object store. Throws if the daemon has no key for it. */
export function milvusObjects(
  spec: ClusterSpec,
  secrets: ClusterSecrets,
  { caPem, retryBudgetMs }: TargetOptions & { readonly caPem: string },
): BucketTarget {
  const { bucket } = spec.storage;
  return new BucketTarget({
    ...milvusStore(spec, secrets, caPem),
    bucket,
    folder: rootPathOf(spec),
    retryBudgetMs,
  });
}

export function rootPathOf({ storage }: Pick<ClusterSpec, "storage">): string {
  return storage.kind === "s3" ? storage.rootPath : ROOT_PATH;
}

/** The object store of Milvus. */
function milvusStore(
  spec: ClusterSpec,
  secrets: ClusterSecrets,
  caPem: string,
): Pick<BucketOptions, "client" | "name"> {
  const { storage, ports } = spec;
  if (storage.kind === "s3") {
    if (storage.auth === "iam")
      throw new Error(
        "backups need an access key of the object store, but with auth = iam there is none: set backups.target",
      );
    const { s3AccessKey: accessKey, s3SecretKey: secretKey } = secrets.external ?? {};
    return { client: s3Client(storage, { accessKey, secretKey }), name: nameOf(storage) };
  }
  // This peer's load balancer knows which nodes of MinIO are up.
  const balancer = { host: "127.0.0.1", port: ports.minioLocal, tls: true, region: REGION, pathStyle: true };
  const keys = { accessKey: secrets.minioUser, secretKey: secrets.minioPassword };
  const name = `bucket ${storage.bucket} of the cluster's MinIO`;
  return { client: s3Client({ ...balancer, caPem }, keys), name };
}

function nameOf({ bucket, host, port }: Pick<S3Storage, "bucket" | "host" | "port">): string {
  return `bucket ${bucket} at ${hostPort(host, port)}`;
}
