import { etcdPeers } from "../cluster/etcd";
import type { ClusterSpec } from "../cluster/spec";
import { resilience } from "./resilience";
import { links, poolText, queueLine } from "./summary";
import { count, everyone } from "./text";

/** A new cluster in a few lines, whatever its size. It has no addresses, which may be unknown or sensitive. */
export function overview(spec: ClusterSpec): string[] {
  const { storage, queue, backups } = spec;
  return [
    `Milvus ${spec.version} on ${everyone(spec)}`,
    `etcd: ${count(etcdPeers(spec).length, "member")}, survives the loss of ${resilience(spec).etcdLost}`,
    storage.kind === "minio" ? `MinIO: ${poolText(spec, storage)}` : "object storage: external S3",
    queue.kind.startsWith("external") ? "message queue: external" : queueLine(queue),
    links(spec)[0]!,
    `client endpoint: ${spec.virtualIp ? "a virtual IP" : "each peer's load balancer, no virtual IP"}`,
    `backups: ${backups?.schedule ? "scheduled" : "not scheduled"}, ${backups?.target ? "with a" : "no"} separate target`,
  ];
}
