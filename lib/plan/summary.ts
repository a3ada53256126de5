import { etcdPeers } from "../cluster/etcd";
import { advisedReplicas, defaultReplicas, mostReplicas } from "../cluster/replicas";
import { peersWith, roleNames } from "../cluster/roles";
import type {
  BackupsSpec,
  ClusterSpec,
  MinioStorage,
  PeerSpec,
  QueueSpec,
  RoleName,
  StorageSpec,
} from "../cluster/spec";
import { memoryShares } from "../cluster/shares";
import { poolFacts, type PoolFacts } from "../cluster/storage-facts";
import { familyOf } from "../cluster/version";
import { firewallLink } from "./firewall";
import { driveOnPeerText, NO_LOSSES, poolsNow, resilience, type Losses } from "./resilience";
import { count, fewOf, peersText } from "./text";

/** What the layout survives, one line a layer, for a plan; with `lost`, what it survives besides that, for `status`. */
export function summary(spec: ClusterSpec, lost = NO_LOSSES): string[] {
  const { etcdLost } = resilience(spec, lost);
  const away = lost.etcd.length === 0 ? "" : ` more: ${fewOf(lost.etcd)} unavailable`;
  return [
    `etcd: ${count(etcdPeers(spec).length, "member")}, survives the loss of ${etcdLost}${away}`,
    ...storageLines(spec, lost),
    queueLine(spec.queue),
    milvusLine(spec),
    ...memoryLines(spec),
  ];
}

/** The pools in a few words, for the title of a step. */
export function poolText(spec: ClusterSpec, storage: MinioStorage): string {
  const pools = poolFacts(spec, storage).map(
    ({ pool, parity }) =>
      `${count(pool.peers.length, "peer")} x ${count(pool.drivesPerPeer, "drive")}, parity ${parity}`,
  );
  const { storageLostForReads, storageLostForWrites } = resilience(spec);
  return (
    `${count(pools.length, "pool")} of ${pools.join(" and of ")}; ` +
    `reads survive the loss of ${count(storageLostForReads!, "peer")}, writes of ${storageLostForWrites!}`
  );
}

function storageLines(spec: ClusterSpec, lost: Losses): string[] {
  const { storage } = spec;
  if (storage.kind === "s3") {
    return [
      `objects: bucket ${storage.bucket} at ${storage.host}, outside the cluster: as available and durable as that is`,
    ];
  }
  const pools = poolsNow(spec, storage, lost);
  const lines = pools.map(
    (facts, i) => `MinIO${pools.length > 1 ? ` pool ${i + 1}` : ""}: ${poolLine(facts)}`,
  );
  if (lost.drives.length > 0)
    lines.push(`MinIO: this is besides what is lost already: ${fewOf(lost.drives.map(driveOnPeerText))}`);
  if (pools.length === 1) return lines;
  const { storageLostForReads: reads, storageLostForWrites: writes } = resilience(spec, lost);
  return [
    ...lines,
    `MinIO: a pool without its quorum stops them all; together they survive the loss of ${count(reads!, "peer")} for reads, ${writes} for writes`,
  ];
}

function poolLine(f: PoolFacts): string {
  const percent = Math.round(f.usableShare * 100);
  const capacity =
    f.rawGib === undefined
      ? `${percent}% of the raw capacity usable`
      : `${f.usableGib} of ${f.rawGib} GiB usable (${percent}%)`;
  return (
    `${count(f.sets, "erasure set")} of ${count(f.setSize, "drive")} on ${f.pool.peers.join(", ")}, parity ${f.parity}, ${capacity}; ` +
    `survives the loss of ${count(f.hostsLostForReads, "peer")} for reads, ${f.hostsLostForWrites} for writes, ` +
    `and in each set of ${count(f.drivesLostForReads, "drive")} for reads, ${f.drivesLostForWrites} for writes`
  );
}

export function queueLine(queue: QueueSpec): string {
  switch (queue.kind) {
    case "pulsarSingleton":
      return `Pulsar: one, on ${queue.host}; while that peer is down no write is accepted, and reads are eventually consistent only`;
    case "externalPulsar":
      return `Pulsar: ${queue.serviceUrl}, outside the cluster; writes are accepted while it is reachable`;
    case "externalKafka":
      return `Kafka: ${queue.brokers.join(", ")}, outside the cluster; writes are accepted while it is reachable`;
    case "woodpecker":
      return "Woodpecker: Milvus' log is in the object store and its metadata in etcd; it survives what both survive";
    case "rocksmq":
      return "rocksmq: Milvus' log is on the one peer's disk; it is lost with that disk";
  }
}

/** Where each role runs; as many of a role may be lost as leave one. */
function milvusLine(spec: ClusterSpec): string {
  if (spec.mode === "standalone")
    return `Milvus: one process on ${spec.peers[0]!.name}; while that peer is down nothing is served`;
  const roles = roleNames(familyOf(spec.version)).map((role) => roleText(spec, role));
  return `Milvus: ${roles.join(", ")}; ${replicasText(spec)}`;
}

const MEMORY = "memory limits";

/** One line for each distinct set of roles. */
function memoryLines(spec: ClusterSpec): string[] {
  if (!spec.resourceShares) return [];
  const limitsOn = (peer: PeerSpec): string =>
    [...memoryShares(spec, peer)]
      .map(([role, percent]) => {
        const { memoryMb } = spec.resources[role] ?? {};
        return `${role} ${memoryMb ? `${memoryMb} MiB` : `${percent}%`}`;
      })
      .join(", ");
  const all = spec.peers.map(limitsOn);
  return [...new Set(all)].filter(Boolean).map((limits) => {
    const names = spec.peers.filter((_, i) => all[i] === limits).map(({ name }) => name);
    return `${MEMORY} on ${peersText(names, spec)}: ${limits}`;
  });
}

/** Whether the lines of `summary` describe a cluster with resource shares. */
export function showsShares(lines: readonly unknown[]): boolean {
  return lines.some((line) => String(line).startsWith(MEMORY));
}

function replicasText(spec: ClusterSpec): string {
  const byDefault = defaultReplicas(spec);
  if (byDefault !== undefined)
    return `collections have ${count(byDefault, "replica")} unless clients request another number`;
  const advised = advisedReplicas(mostReplicas(spec), familyOf(spec.version));
  return `load collections with ${count(advised, "replica")}`;
}

function roleText(spec: ClusterSpec, role: RoleName): string {
  const peers = peersWith(spec, role);
  if (peers.length === spec.peers.length) return `${role} on every peer`;
  return `${role} on ${peers.length} of ${spec.peers.length} peers`;
}

/** How each link of the data plane is protected, one line a link, for a plan: what is open is seen there. */
export function links(spec: ClusterSpec): string[] {
  const { security, queue, storage, backups, mode } = spec;
  const prefixes = familyOf(spec.version).etcdPrefixes.join(" and ");
  return [
    `clients to Milvus: ${security.authentication ? "user and password" : "NO password"}, ${CLIENT_TLS[security.clientTls]}`,
    ...(mode === "cluster" ? [`among Milvus' roles: ${security.internalTls ? "TLS" : "no TLS"}`] : []),
    `Milvus to etcd: mutual TLS, as a user restricted to ${prefixes}`,
    "etcd members and daemons: mutual TLS",
    storeLink(storage),
    ...queueLink(queue),
    ...backupsLink(backups),
    firewallLink(spec),
  ];
}

const CLIENT_TLS = {
  off: "no TLS",
  server: "TLS",
  mutual: "mutual TLS",
} as const;

function storeLink(storage: StorageSpec): string {
  if (storage.kind === "minio")
    return `Milvus to MinIO: TLS, as a user restricted to bucket ${storage.bucket}`;
  const who = storage.auth === "iam" ? "by the VM's role" : "by an access key";
  return `Milvus to ${storage.host}: ${storage.tls ? "TLS" : "NO TLS"}, ${who}`;
}

function backupsLink({ target }: Partial<BackupsSpec> = {}): string[] {
  if (!target) return [];
  if (target.kind === "directory")
    return [`daemons to ${target.path}, for backups: as its share is mounted on each peer`];
  return [`daemons to ${target.host}, for backups: ${target.tls ? "TLS" : "NO TLS"}, by an access key`];
}

function queueLink(queue: QueueSpec): string[] {
  switch (queue.kind) {
    case "pulsarSingleton":
      return ["Milvus to Pulsar: mutual TLS from peer to peer, by a token"];
    case "externalPulsar": {
      const tls = queue.serviceUrl.startsWith("pulsar+ssl:") ? "TLS" : "NO TLS";
      return [`Milvus to Pulsar: ${tls}, ${queue.token ? "by a token" : "WITHOUT a token"}`];
    }
    case "externalKafka":
      return [`Milvus to Kafka: ${queue.protocol}`];
    default:
      return [];
  }
}
