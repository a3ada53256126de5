import type { PeerStatus, ServiceStatus, StatusReply } from "../../api/wire";
import { etcdQuorum } from "../../cluster/etcd";
import type { ClusterSpec } from "../../cluster/spec";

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

/** `down` if clients can't read or can't write; `degraded` if they can, but something doesn't match the spec, or if it isn't known. */
export function clusterHealth(
  spec: ClusterSpec | undefined,
  peers: readonly PeerStatus[],
  { stopped = false, service, supervised = {} }: Circumstances = {},
): StatusReply["health"] {
  if (!spec || !peers.some((p) => p.state === "member")) return "unformed";
  if (stopped) return "stopped";
  const serves = service ? service.reads.ok && service.writes.ok : shouldServe(spec, peers);
  const { virtualIp, brokenLinks, outOfService } = supervised;
  if (!serves || virtualIp?.reachable === false) return "down";
  const isProven = service !== undefined && (virtualIp === undefined || virtualIp.reachable);
  return isProven && !brokenLinks && !outOfService && peers.every(isHealthy) ? "ok" : "degraded";
}

/** For example "peer-2 is unreachable", "proxy on peer-1 is stopped". */
export function unhealthyComponents({ peers }: StatusReply): string[] {
  return peers.flatMap(({ name, reachable, components }) =>
    reachable
      ? components.filter((c) => c.health !== "healthy").map((c) => `${c.name} on ${name} is ${c.health}`)
      : [`${name} is unreachable`],
  );
}

/** Judges by the containers alone: Milvus needs a quorum of etcd, and a proxy. */
function shouldServe(spec: ClusterSpec, peers: readonly PeerStatus[]): boolean {
  const proxies = healthy(peers, "proxy") + healthy(peers, "standalone");
  return healthy(peers, "etcd") >= etcdQuorum(spec) && proxies > 0;
}

function healthy(peers: readonly PeerStatus[], component: string): number {
  return peers.filter((p) => p.components.some((c) => c.name === component && c.health === "healthy")).length;
}

function isHealthy(peer: PeerStatus): boolean {
  return (
    peer.reachable &&
    peer.state === "member" &&
    peer.error === undefined &&
    peer.firewallError === undefined &&
    peer.probeError === undefined &&
    peer.components.length > 0 &&
    peer.components.every((c) => c.health === "healthy" && !lacksDrives(c.detail)) &&
    !peer.disks?.some(({ state }) => state === "full") &&
    !peer.drives?.length &&
    peer.service?.reads.ok !== false &&
    peer.service?.writes.ok !== false
  );
}

/** "3/4 drives" */
function lacksDrives(detail: string | undefined): boolean {
  const drives = /^(\d+)\/(\d+) drives$/.exec(detail ?? "");
  return drives !== null && drives[1] !== drives[2];
}
