import { etcdPeers, etcdQuorum } from "../../../cluster/etcd";
import { hostPort } from "../../../cluster/host";
import { minioPeers } from "../../../cluster/pool";
import { pulsarHealthUrl, pulsarHost } from "../../../cluster/queue";
import { rolesIn } from "../../../cluster/roles";
import type { ClusterSpec } from "../../../cluster/spec";
import type { Http } from "../../../util/http";
import { type DiskMonitor, lacksRoom } from "../../disks/disk-monitor";
import type { ClusterSnapshot } from "../snapshot";
import { BASE } from "./limits";

const PROBE_MS = 3_000;

/**
 * What local components need and lack, by component. Restarting them would not help, and stopping them for it would keep the cluster from
 * recovering after an outage. A component can seem healthy for half a minute after a write has failed, so full disks always count.
 */
export async function missingDependencies(
  s: Pick<ClusterSnapshot, "spec" | "self" | "unresponsive" | "disks">,
  onlyDisks: boolean,
  { http, disks: monitor }: { http: Pick<Http, "get">; disks: Pick<DiskMonitor, "measure"> },
  isOutOfService = false,
): Promise<Map<string, string>> {
  const { spec, self } = s;
  const services = [...BASE, ...rolesIn(spec).map(({ name }) => name)];
  if (isOutOfService)
    return new Map(
      services.flatMap((name) => (name === "nginx" ? [] : [[name, "this peer's return to service"]])),
    );
  const host = pulsarHost(spec);
  const [hasPulsar, minio, disks = s.disks] = onlyDisks
    ? [true]
    : await Promise.all([
        host === undefined || host === self || isPulsarUp(spec, http),
        minioMissing(spec, http),
        monitor.measure(spec).catch(() => undefined),
      ]);
  const quorum = onlyDisks ? undefined : etcdMissing(s);
  const forRoles = quorum ?? (hasPulsar ? minio : `Pulsar on ${host}`);
  const missing = new Map<string, string>();
  for (const service of services) {
    const full = lacksRoom(disks ?? [], service);
    const other = service === "etcd" ? quorum : BASE.includes(service) ? undefined : forRoles;
    if (full ?? other) missing.set(service, full ? `free space: ${full}` : other!);
  }
  return missing;
}

/** etcd's health check needs a quorum. */
function etcdMissing({
  spec,
  unresponsive,
}: Pick<ClusterSnapshot, "spec" | "unresponsive">): string | undefined {
  const members = etcdPeers(spec);
  const there = members.filter(({ name }) => !unresponsive.has(name)).length;
  return there < etcdQuorum(spec) ? `etcd quorum: ${there} of ${members.length} peers respond` : undefined;
}

/**
 * Uses the same route as Milvus' roles on this peer. Without a token, a running broker answers 401. An error of
 * a gateway (502 and the like) is not its answer.
 */
export async function isPulsarUp(spec: ClusterSpec, http: Pick<Http, "get">): Promise<boolean> {
  return (await statusOf(http, pulsarHealthUrl(spec))) < 500;
}

/** Any node knows whether the pool has its quorum. */
async function minioMissing(spec: ClusterSpec, http: Pick<Http, "get">): Promise<string | undefined> {
  const urls = minioPeers(spec).map(
    ({ address }) => `https://${hostPort(address, spec.ports.minio)}/minio/health/cluster`,
  );
  const found = await Promise.all(urls.map((url) => statusOf(http, url)));
  return found.length === 0 || found.includes(200) ? undefined : "MinIO drive quorum";
}

/** 503 without an answer. */
async function statusOf(http: Pick<Http, "get">, url: string): Promise<number> {
  return http.get(url, PROBE_MS).then(
    ({ status }) => status,
    () => 503,
  );
}
