import type { PoolShape } from "./erasure";
import { hostOf, peerOf } from "./host";
import { MOUNT_FOLDER } from "./paths";
import type { ClusterSpec, MinioStorage, PeerSpec, PoolSpec } from "./spec";

/** Host names of a pool as one numbered range, e.g. {prefix: "peer-", first: 1, last: 3, suffix: ""}. */
interface HostRange {
  readonly prefix: string;
  readonly first: number;
  readonly last: number;
  readonly suffix: string;
}

/** A cluster that runs its own MinIO. */
export type MinioSpec = ClusterSpec & { readonly storage: MinioStorage };

export function hasMinio(spec: ClusterSpec): spec is MinioSpec {
  return spec.storage.kind === "minio";
}

/** The cluster's own MinIO, if it has one. */
export function minioOf({ storage }: Pick<ClusterSpec, "storage">): MinioStorage | undefined {
  return storage.kind === "minio" ? storage : undefined;
}

/** Pools of the cluster's own MinIO. Empty if objects are stored outside the cluster. */
export function poolsOf(spec: Pick<ClusterSpec, "storage">): readonly PoolSpec[] {
  return minioOf(spec)?.pools ?? [];
}

/** The pool that a peer belongs to. */
export function poolWith(spec: Pick<ClusterSpec, "storage">, peer: string): PoolSpec | undefined {
  return poolsOf(spec).find(({ peers }) => peers.includes(peer));
}

/** Names of the peers of all pools, in order. */
export function poolPeers({ pools }: MinioStorage): string[] {
  return pools.flatMap(({ peers }) => peers);
}

/** Peers that run MinIO, in the order in which a peer asks them: itself first, if it runs MinIO. */
export function nearestFirst({ storage }: MinioSpec, self: string): string[] {
  return poolPeers(storage).sort((a, b) => Number(b === self) - Number(a === self));
}

/** Peers that run MinIO, in the order of the pools. */
export function minioPeers(spec: ClusterSpec): PeerSpec[] {
  const storage = minioOf(spec);
  return storage ? poolPeers(storage).map((name) => peerOf(spec, name)) : [];
}

/** Directories on each peer that are a pool's drives, in order. */
export function driveDirs({ dataRoot }: Pick<ClusterSpec, "dataRoot">, pool: PoolSpec): string[] {
  if (pool.mountPoints.length > 0) return pool.mountPoints.map((mount) => `${mount}/${MOUNT_FOLDER}`);
  return Array.from({ length: pool.drivesPerPeer }, (_, i) => `${dataRoot}/minio/drive${i + 1}`);
}

/** What users call each peer's drives: their mount points, or else their directories. */
export function drivePaths(spec: Pick<ClusterSpec, "dataRoot">, pool: PoolSpec): readonly string[] {
  return pool.mountPoints.length > 0 ? pool.mountPoints : driveDirs(spec, pool);
}

/** Host names of a pool in URLs, in its order. */
export function poolHosts(spec: Pick<ClusterSpec, "peers" | "name">, pool: PoolSpec): string[] {
  return pool.peers.map((name) => hostOf(peerOf(spec, name)));
}

/** The hosts as a range like MinIO's `{1...3}`: numbers that go up by one, without leading zeros. Undefined for other names. */
export function hostRange(hosts: readonly string[]): HostRange | undefined {
  const parts = hosts.map((host) => /^(.*?)(0|[1-9]\d*)(\D*)$/.exec(host));
  const head = parts[0];
  if (!head || hosts.length < 2) return undefined;
  const [prefix, first, suffix] = [head[1]!, Number(head[2]), head[3]!];
  const consecutive = hosts.every((host, i) => host === `${prefix}${first + i}${suffix}`);
  return consecutive ? { prefix, first, last: first + hosts.length - 1, suffix } : undefined;
}

/** Whether MinIO's arguments can name all pools. Otherwise they are in a file, which may have pools of one host since release 2025-09-07 (tested). */
export function poolsAreRanges(spec: Pick<ClusterSpec, "storage" | "peers" | "name">): boolean {
  return poolsOf(spec).every(
    (pool) => pool.peers.length === 1 || hostRange(poolHosts(spec, pool)) !== undefined,
  );
}

/** Shape of a pool for the erasure maths. */
export function poolShape(
  spec: Pick<ClusterSpec, "storage" | "peers" | "name">,
  pool: PoolSpec,
  parity = minioOf(spec)?.parity,
): PoolShape {
  return {
    hosts: pool.peers.length,
    drivesPerHost: pool.drivesPerPeer,
    parity,
    symmetric: poolsAreRanges(spec) && pool.peers.length > 1,
  };
}
