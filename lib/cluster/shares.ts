import { possibleRolesOf } from "./roles";
import type { ClusterSpec, Component, PeerSpec, RoleName } from "./spec";
import { familyOf } from "./version";

/** Percent of a VM's memory for Milvus. The rest is for etcd, MinIO and the system. */
const MILVUS_PERCENT = 85;
const WEIGHTS: Readonly<Record<RoleName, number>> = {
  query: 8,
  streaming: 3,
  data: 3,
  index: 3,
  coord: 2,
  proxy: 2,
};
/** An idle role takes about 300 MiB. */
const LEAST_MB = 1024;

/** Eight times the default. It only matters while all CPUs are busy. */
export const PRIORITY_CPU_SHARES = 8192;

/**
 * Percent of the VM's memory for each role of a peer. Without a limit, each role assumes that it has all of it (milvus-io/milvus#23262).
 * Pulsar's host runs no coordinators, which leaves their share to Pulsar.
 */
export function memoryShares(spec: ClusterSpec, peer: PeerSpec): ReadonlyMap<Component, number> {
  if (!spec.resourceShares) return new Map();
  if (spec.mode === "standalone") return new Map([["standalone", MILVUS_PERCENT]]);
  const family = familyOf(spec.version);
  const own = possibleRolesOf(spec, peer, family);
  const roles = family.roles.filter((role) => own.includes(role)).map(({ role }) => role);
  const total = roles.reduce((sum, role) => sum + WEIGHTS[role], 0);
  return new Map(roles.map((role) => [role, Math.floor((MILVUS_PERCENT * WEIGHTS[role]) / total)]));
}

/** The total is rounded to GiB, because what the kernel reserves differs from boot to boot. */
export function memoryMbOf(percent: number, totalBytes: number): number {
  return Math.max(LEAST_MB, Math.floor((Math.round(totalBytes / 2 ** 30) * 1024 * percent) / 100));
}

/** The OOM killer takes Milvus' roles first, and etcd, nginx and the daemon last. Lowering their scores would need CAP_SYS_RESOURCE. */
export function priorityOf(
  spec: ClusterSpec,
  component: Component,
): { cpuShares?: number; oomScoreAdj?: number } {
  if (!spec.resourceShares) return {};
  if (component === "etcd" || component === "nginx") return { cpuShares: PRIORITY_CPU_SHARES };
  return { oomScoreAdj: component === "minio" || component === "pulsar" ? 300 : 800 };
}
