import { dataDir, mountPointsOf } from "../../cluster/disks";
import { hasEtcd } from "../../cluster/etcd";
import { poolWith } from "../../cluster/pool";
import { pulsarHost } from "../../cluster/queue";
import type { ClusterSpec } from "../../cluster/spec";
import type { Space } from "../../plan/disk";
import type { RenderedFiles } from "../forming/step";

/** A file system of this peer. */
export interface FileSystem extends Space {
  /** The directory that names it best. */
  readonly path: string;
  /** Whose data it holds: etcd, minio, pulsar, milvus, docker. */
  readonly holds: readonly string[];
}

/** A file that Docker keeps in its own data directory, and mounts into each container. */
const OF_DOCKER = "/etc/hostname";
/** The daemon's own container is on the disk of the images. With containerd's image store, that may not be the one of Docker's data directory. */
const OF_IMAGES = "/";
const NAMES: Readonly<Record<string, string>> = {
  [OF_DOCKER]: "Docker's data directory",
  [OF_IMAGES]: "Docker's image store",
};

/** Each file system with data of a peer, once. Asks one after the other: a disk that hangs must not hold up all file access. */
export async function spaceOf(
  spec: ClusterSpec,
  peer: string,
  files: Pick<RenderedFiles, "space">,
): Promise<FileSystem[]> {
  const found = new Map<number | string, FileSystem>();
  for (const { path, data } of placesOf(spec, peer)) {
    const at = await files.space(path);
    if (!at) continue;
    const { device: own, ...space } = at;
    const under = path === OF_IMAGES ? [...found].find(([, other]) => looksSame(other, space)) : undefined;
    const device = under?.[0] ?? own;
    const before = found.get(device) ?? { path: NAMES[path] ?? path, holds: [], ...space };
    found.set(device, { ...before, holds: [...new Set([...before.holds, ...data])] });
  }
  return [...found.values()];
}

/** An overlay has a device number of its own, but the sizes of the file system under it. */
function looksSame(a: Space, b: Space): boolean {
  const isNear = (x: number, y: number): boolean => Math.abs(x - y) <= a.totalBytes / 100;
  return isNear(a.totalBytes, b.totalBytes) && isNear(a.freeBytes, b.freeBytes);
}

interface Place {
  readonly path: string;
  /** Whose data is there. */
  readonly data: readonly string[];
}

/** Directories of a peer, the one that names its file system best first. */
function placesOf(spec: ClusterSpec, peer: string): Place[] {
  const mounts = mountPointsOf(spec, peer);
  const drives = poolWith(spec, peer) && mounts.length === 0 ? [spec.dataRoot] : mounts;
  return [
    { path: spec.dataRoot, data: [] },
    ...drives.map((path) => ({ path, data: ["minio"] })),
    ...(hasEtcd(spec, { name: peer }) ? [{ path: dataDir(spec, "etcd"), data: ["etcd"] }] : []),
    ...(pulsarHost(spec) === peer ? [{ path: dataDir(spec, "pulsar"), data: ["pulsar"] }] : []),
    { path: dataDir(spec, "milvus"), data: ["milvus"] },
    { path: OF_DOCKER, data: ["docker"] },
    { path: OF_IMAGES, data: ["docker"] },
  ];
}
