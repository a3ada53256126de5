import type { Images } from "../spec";
import listed from "./images.json";

/**
 * Default images that are the same for all lines. They are in images.json, which tools/images.ts updates. References don't contain the digests there,
 * because an image has another digest in a private registry, and none in an archive of `docker save`.
 * - etcd: 3.5, as in Milvus' own compose files from 2.3 to 2.6. Older patches have vulnerabilities: see vulnerabilities.ts.
 * - minio: Silo, the maintained fork of MinIO, whose own images were withdrawn.
 * - pulsar: the 3.0 LTS, which Milvus recommends from 2.5 on. Older lines get it, too, because 3.x can't read data of 2.x.
 */
export const COMMON_IMAGES: Pick<Images, "etcd" | "minio" | "pulsar" | "nginx"> = {
  etcd: reference("etcd"),
  minio: reference("minio"),
  pulsar: reference("pulsar"),
  nginx: reference("nginx"),
};

export const MILVUS_BACKUP_IMAGE = reference("milvusBackup");

function reference(name: keyof typeof listed): string {
  const { repository, tag } = listed[name];
  return `${repository}:${tag}`;
}
