import { hostPort } from "./host";
import { MILVUS_BACKUP_IMAGE } from "./families/images";
import { addressesByName } from "./milvus-backup";
import { backupSettings } from "./schema/backups";
import { filled } from "./schema/field";
import { s3TargetInput } from "./schema/storage";
import type {
  BackupsInput,
  BackupsSpec,
  BackupTargetInput,
  BackupTargetSpec,
  ClusterSpec,
  S3TargetSpec,
} from "./spec";
import { endpointOf } from "./storage";

/** It is also the name of a folder, so it has no characters that are special in a shell, an object store or a path. */
export const BACKUP_NAME = /^[A-Za-z0-9][A-Za-z0-9_-]{0,62}$/;

/** Backups with their defaults. By default, the cluster's name is its folder in the target. */
export function backupsSpec({ target, encryption, ...given }: BackupsInput, cluster: string): BackupsSpec {
  return {
    ...filled(backupSettings, given),
    ...(target && { target: targetSpec(target, cluster) }),
    ...(encryption && { encryption }),
  };
}

/** If both kinds are given, the checks refuse it later. */
function targetSpec({ s3, directory = "", prefix }: BackupTargetInput, cluster: string): BackupTargetSpec {
  if (!s3) return { kind: "directory", path: directory, prefix: prefix ?? cluster };
  const { endpoint, ...others } = filled(s3TargetInput, s3);
  return { kind: "s3", ...endpointOf(endpoint), ...others, prefix: others.prefix ?? cluster };
}

/** The object store for backups, if it isn't Milvus' own. */
export function s3TargetOf({ backups }: Pick<ClusterSpec, "backups">): S3TargetSpec | undefined {
  return backups?.target?.kind === "s3" ? backups.target : undefined;
}

/** Milvus' own objects in MinIO are all in the folder "files". */
const FOLDER = "backups";

/** Where backups are in an object store. The folder has no slash at its end. */
export function backupFolder(spec: Pick<ClusterSpec, "backups" | "storage">): {
  readonly bucket: string;
  readonly folder: string;
} {
  const target = s3TargetOf(spec);
  if (target) return { bucket: target.bucket, folder: target.prefix };
  const { storage } = spec;
  const { bucket } = storage;
  return { bucket, folder: storage.kind === "s3" ? `${storage.rootPath}-${FOLDER}` : FOLDER };
}

/** Why the engine milvus-backup can't be used with these stores. */
export function milvusBackupProblem(spec: Pick<ClusterSpec, "backups" | "storage">): string | undefined {
  const { backups, storage } = spec;
  if (backups?.target?.kind === "directory")
    return "the engine milvus-backup writes to an object store, and backups.target is a directory: use the engine portable, or a target s3";
  if (backups?.encryption)
    return "the engine milvus-backup cannot encrypt: use the engine portable, or remove backups.encryption";
  const stores = [
    ...(storage.kind === "s3" ? [storage] : []),
    ...[s3TargetOf(spec)].filter((s) => s !== undefined),
  ];
  const odd = stores.find(({ host, pathStyle }) => !pathStyle && !addressesByName(host));
  return (
    odd &&
    `the engine milvus-backup always uses path-style URLs for ${odd.host}, but pathStyle is false: use the engine portable, or set pathStyle`
  );
}

/** Image of milvus-backup. By default, it comes from the same registry as Milvus' own image. */
export function milvusBackupImage({ images }: Pick<ClusterSpec, "images">): string {
  if (images.milvusBackup !== undefined) return images.milvusBackup;
  const [, registry = ""] = /^(.*\/)?milvusdb\/milvus[:@]/.exec(images.milvus) ?? [];
  return `${registry}${MILVUS_BACKUP_IMAGE}`;
}

/** Where backups are stored, for people. */
export function targetText({ backups }: Pick<ClusterSpec, "backups">): string {
  const { target } = backups ?? {};
  if (!target) return "the cluster's own bucket";
  if (target.kind === "directory") return `${target.path}/${target.prefix}`;
  return `${target.bucket}/${target.prefix} at ${hostPort(target.host, target.port)}`;
}
