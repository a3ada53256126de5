/** Made-up replies of GET /status, for states that a lab can't hold still or is too small for. */
import type { OpenAlert, PeerStatus, StatusReply } from "../../lib/api/wire";

const GIB = 2 ** 30;
const COMPONENTS = ["etcd", "minio", "nginx", "coord", "proxy", "querynode", "datanode", "streamingnode"];
const WORKS = { reads: { ok: true }, writes: { ok: true } };

const ago = (seconds: number): string => new Date(Date.now() - seconds * 1_000).toISOString();

function peer(n: number): PeerStatus {
  const details: Record<string, string> = n === 1 ? { etcd: "leader", coord: "active: mixcoord" } : {};
  const names = COMPONENTS.filter((name) => n <= 5 || !["etcd", "coord"].includes(name));
  return {
    ...{ name: `peer-${n}`, address: `10.0.0.${10 + n}`, reachable: true, state: "member", service: WORKS },
    components: names.map((name) => ({ name, health: "healthy", detail: details[name] })),
    memory: { totalBytes: 64 * GIB, availableBytes: (20 + ((n * 7) % 20)) * GIB },
    disks: [
      { path: "/data", holds: ["minio"], totalBytes: 900 * GIB, freeBytes: (500 + n) * GIB, state: "ok" },
    ],
  };
}

const unreachable = ({ name, address }: PeerStatus): PeerStatus => {
  return {
    name,
    address,
    reachable: false,
    components: [],
    error: "GET /status timed out after 2000 ms",
  };
};

const alert = (name: string, summary: string, node: string): OpenAlert => {
  return { name, summary, severity: "critical", since: ago(95), labels: { node } };
};

export function healthy(size = 3): StatusReply {
  return {
    cluster: { id: "c1", name: "vectors", version: "v2.6.27", generation: 4 },
    leader: { peer: "peer-1", term: "7" },
    virtualIp: { address: "10.0.0.10/24", peer: "peer-2", reachable: true },
    tolerance: { etcd: 1, reads: 1, writes: 1 },
    capacity: { raw: 2_700 * GIB, usable: 1_800 * GIB, used: 1_190 * GIB, available: 1_510 * GIB },
    ...{ endpoints: [], resilience: [], service: WORKS, health: "ok" },
    peers: Array.from({ length: size }, (_, i) => peer(i + 1)),
  };
}

export function degraded(): StatusReply {
  const status = healthy();
  // Two peers report the same alert.
  for (const reporter of status.peers.slice(0, 2))
    reporter.alerts = [alert("LINK_DOWN_ALERT", "peer-1 can't reach peer-3", "peer-1")];
  return {
    ...status,
    health: "degraded",
    tolerance: { etcd: 0, reads: 0, writes: 0 },
    brokenLinks: [{ from: "peer-1", to: "peer-3", lossPercent: 100 }],
    outOfService: { peer: "peer-3", reason: "peer-1 can't reach peer-3" },
  };
}

export function down(): StatusReply {
  const status = healthy();
  const service = { reads: { ok: false, since: ago(95) }, writes: { ok: false, since: ago(95) } };
  const [first, ...others] = status.peers;
  const survivor: PeerStatus = {
    ...first!,
    service,
    components: COMPONENTS.map((name) => ({ name, health: name === "nginx" ? "healthy" : "unhealthy" })),
    alerts: [
      alert(
        "SERVICE_DOWN_ALERT",
        "clients can't read and write through the load balancer of peer-1",
        "peer-1",
      ),
    ],
  };
  return {
    ...status,
    ...{ health: "down", service, leader: undefined, tolerance: { etcd: 0, reads: 0, writes: 0 } },
    virtualIp: { address: "10.0.0.10/24", reachable: false, error: "no peer has it" },
    peers: [survivor, ...others.map(unreachable)],
  };
}

export function thirtyPeers(): StatusReply {
  const status = healthy(30);
  const { peers } = status;
  peers[16] = unreachable(peers[16]!);
  peers[22]!.components.find(({ name }) => name === "querynode")!.health = "unhealthy";
  peers[0]!.alerts = [alert("PEER_DOWN_ALERT", "peer-17 (10.0.0.27) has not responded for 30s", "peer-17")];
  return { ...status, health: "degraded", brokenLinks: [{ from: "peer-4", to: "peer-9", lossPercent: 30 }] };
}
