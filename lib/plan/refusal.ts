import type { Problem } from "../cluster/spec";

/** Attributes of a formed cluster that can change to any value. */
const APPLIED =
  /^(images|config|secretConfig|resources|resourceShares|control|backups|secrets|sessionTtlSeconds|drainTimeoutSeconds|replicaNumber|etcdQuotaMb|loadBalancing|virtualIp|ports\.(lb|milvus(Rest|MetricsBase)?|minio(Console|Local)?|pulsar(Http)?)|security\.(firewall|internalPorts|metricsNetworks)|storage\.pools\[\d+\]\.(driveGib|acceptSingleHost)|queue\.pulsarSingleton\.(host|lostHost|failover(\.\w+)?|heapMb|directMemoryMb|retention(Minutes|Mb)))$/;

export function isApplied(path: string): boolean {
  return APPLIED.test(path);
}

/** Why an attribute of a formed cluster can't change. The first pattern that matches counts. */
const REASONS: readonly (readonly [path: RegExp, reason: string])[] = [
  [/^name$/, "the name is part of etcd's bootstrap"],
  [
    /^mode$/,
    "standalone and cluster keep their logs in different places; create another cluster, and move the collections",
  ],
  [/^peers$/, "MinIO identifies its drives by the order of peers, and the first peers are etcd's members"],
  [/^storage\.(pools|parity)/, "a MinIO pool's hosts, drives and parity are immutable"],
  [/^storage/, "moving stored objects is not supported yet"],
  [/^queue$/, "data that is only in the old queue would be lost; moving it is not supported yet"],
  [
    /^queue\.external(Pulsar\.(serviceUrl|tenant|namespace)|Kafka\.brokers)$/,
    "data that is only in the old queue would be lost; moving it is not supported yet",
  ],
  [/^queue/, "changing how Milvus connects to its queue is not supported yet"],
  [/^security/, "changing authentication and TLS is not supported yet"],
  [/^data(Root$|Dirs)/, "moving the data is not supported yet"],
  [
    /^ports/,
    "etcd's members and the daemons find each other by it; create the cluster with the port that you want",
  ],
  [/^/, "it is not supported yet"],
];

export function refusal(path: string, what: string, reason = reasonFor(path)): Problem {
  return { severity: "error", path, message: `${what}: ${reason}; restore the old value` };
}

function reasonFor(path: string): string {
  return REASONS.find(([pattern]) => pattern.test(path))![1];
}

/** "cannot change X of a formed cluster from A to B". */
export function changes(what: string, from: unknown, to: unknown): string {
  return `cannot change ${what} of a formed cluster from ${show(from)} to ${show(to)}`;
}

function show(value: unknown): string {
  return value === undefined ? "its default" : JSON.stringify(value);
}
