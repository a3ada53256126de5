import type { Family, ProcessSpec } from "./families";
import { oncePerSpec } from "./once";
import { pulsarHost } from "./queue";
import type { ClusterSpec, PeerSpec, RoleName } from "./spec";
import { familyOf } from "./version";

type Layout = Pick<ClusterSpec, "mode" | "version" | "peers" | "queue">;

/** Processes of Milvus that a peer runs, each in its own container. */
export function rolesOf(
  spec: Layout,
  peer: Pick<PeerSpec, "name" | "roles">,
  family = familyOf(spec.version),
): readonly ProcessSpec[] {
  if (spec.mode === "standalone") return [family.standalone];
  return family.roles.filter(({ role }) => runs(spec, peer, role));
}

/** All roles that a peer may run. The host of Pulsar has no coordinators, but keeps ports for them. */
export function possibleRolesOf(
  { mode }: Pick<ClusterSpec, "mode">,
  { roles }: Pick<PeerSpec, "roles">,
  family: Family,
): readonly ProcessSpec[] {
  return mode === "standalone"
    ? [family.standalone]
    : family.roles.filter(({ role }) => roles.includes(role));
}

/**
 * Coordinators can't start without Pulsar, and nothing can be read without coordinators. So Pulsar's host doesn't run them: if that VM is lost, those
 * on two other peers are still running, and clients can read. This doesn't apply if the user chose roles.
 */
function runs(spec: Layout, { name, roles }: Pick<PeerSpec, "name" | "roles">, role: RoleName): boolean {
  if (!roles.includes(role)) return false;
  if (role !== "coord" || name !== peerWithoutCoordinators(spec)) return true;
  const others = spec.peers.filter((peer) => peer.name !== name);
  const isChosen = others.some((peer) => peer.roles.some((r) => !roles.includes(r)));
  return isChosen || others.filter((peer) => peer.roles.includes("coord")).length < 2;
}

/** Pulsar's host. After a failover it is still the old host, so that coordinators don't move during an outage. */
function peerWithoutCoordinators({ queue, peers }: Layout): string | undefined {
  const lost = queue.kind === "pulsarSingleton" ? queue.lostHost : undefined;
  return peers.some(({ name }) => name === lost) ? lost : pulsarHost({ queue });
}

/** Processes of Milvus that run anywhere in the cluster. */
export const rolesIn = oncePerSpec((spec): readonly ProcessSpec[] => {
  const family = familyOf(spec.version);
  const all = spec.peers.flatMap((peer) => rolesOf(spec, peer, family));
  return [...new Set(all)];
});

/** Peers that run a role. The only peer of a standalone cluster has all roles. */
export function peersWith(spec: Layout, role: RoleName): readonly PeerSpec[] {
  return spec.mode === "standalone" ? spec.peers : spec.peers.filter((peer) => runs(spec, peer, role));
}

export function roleNames(family: Family): RoleName[] {
  return family.roles.map(({ role }) => role);
}

/** The process of a service; undefined if the service isn't one of Milvus. */
export function roleOf(spec: ClusterSpec, service: string): ProcessSpec | undefined {
  return rolesIn(spec).find(({ name }) => name === service);
}
