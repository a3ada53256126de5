import type { PeerStatus, ServiceStatus, StatusReply } from "../../api/wire";
import { etcdQuorum } from "../../cluster/etcd";
import type { ClusterSpec } from "../../cluster/spec";
import { blockersOf } from "./disruption";

export type Supervised = Pick<
  StatusReply,
  "virtualIp" | "brokenLinks" | "outOfService" | "unhealed" | "paused"
>;

export interface Circumstances {
  /** The cluster was stopped on purpose. */
  readonly stopped?: boolean;
  /** Whether clients can read and write, if any peer knows. */
  readonly service?: ServiceStatus;
  readonly supervised?: Supervised;
}

/** `down` if clients can't read or can't write; `degraded` if they can, but it isn't safe to disrupt the cluster. */
export function clusterHealth(
  spec: ClusterSpec | undefined,
  peers: readonly PeerStatus[],
  { stopped = false, service, supervised = {} }: Circumstances = {},
): StatusReply["health"] {
  if (!spec || !peers.some((p) => p.state === "member")) return "unformed";
  if (stopped) return "stopped";
  const serves = service ? service.reads.ok && service.writes.ok : shouldServe(spec, peers);
  if (!serves || supervised.virtualIp?.reachable === false) return "down";
  return blockersOf({ peers, service, ...supervised }).length === 0 ? "ok" : "degraded";
}

/** Judges by the containers alone: Milvus needs a quorum of etcd, and a proxy. */
function shouldServe(spec: ClusterSpec, peers: readonly PeerStatus[]): boolean {
  const proxies = healthy(peers, "proxy") + healthy(peers, "standalone");
  return healthy(peers, "etcd") >= etcdQuorum(spec) && proxies > 0;
}

function healthy(peers: readonly PeerStatus[], component: string): number {
  return peers.filter((p) => p.components.some((c) => c.name === component && c.health === "healthy")).length;
}
