import { compareVersions } from "./compare-versions";
import type { ClusterSpec, PeerSpec } from "./spec";

/** More members would make every write slower (etcd FAQ, "maximum cluster size"). Five survive the loss of two. */
export const MAX_ETCD_MEMBERS = 5;

/** Peers that run a member of etcd. The others are only clients. */
export function etcdPeers({ peers }: Pick<ClusterSpec, "peers">): readonly PeerSpec[] {
  return peers.slice(0, MAX_ETCD_MEMBERS);
}

export function hasEtcd(spec: Pick<ClusterSpec, "peers">, peer: Pick<PeerSpec, "name">): boolean {
  return etcdPeers(spec).some(({ name }) => name === peer.name);
}

/** Members of etcd that must answer. */
export function etcdQuorum(spec: Pick<ClusterSpec, "peers">): number {
  return quorumOf(etcdPeers(spec).length);
}

export function quorumOf(members: number): number {
  return Math.floor(members / 2) + 1;
}

/** Finds etcd's version in a reference. The version of an image with another name is unknown. */
export const ETCD_IMAGE = /(?:^|\/)etcd:v?(\d+\.\d+\.\d+)(?:-r?\d+)?(?:@|$)/;

/**
 * Whether etcd can be told to accept only certificates of peers and of Milvus. Since 3.5.15, it takes more than one allowed name; older versions
 * would refuse everybody (etcd-io/etcd server/etcdmain/config.go, client-cert-allowed-hostname).
 */
export function canRestrictClients({ images }: Pick<ClusterSpec, "images">): boolean {
  const version = ETCD_IMAGE.exec(images.etcd)?.[1];
  return version !== undefined && compareVersions(version, "3.5.15") >= 0;
}
