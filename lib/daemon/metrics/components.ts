/** Metrics of etcd, MinIO and Milvus. The daemon proxies them, so that their ports stay closed. */
import type { Readable } from "node:stream";
import { signedToken } from "../../api/credentials";
import type { TargetGroup } from "../../api/observability";
import { hasEtcd } from "../../cluster/etcd";
import { hostPort, peerOf } from "../../cluster/host";
import { poolWith } from "../../cluster/pool";
import { ETCD_METRICS_PORT } from "../../cluster/ports";
import { rolesOf } from "../../cluster/roles";
import type { ClusterSecrets } from "../../cluster/secrets";
import type { ClusterSpec, PeerSpec } from "../../cluster/spec";
import { NotFound, Unavailable } from "../../util/errors";
import type { HttpClient } from "../../util/http";
import { messageOf } from "../../util/wait";

/** Prometheus' default scrape timeout. */
const SCRAPE_MS = 10_000;

/** By component, as the peer itself reaches them. */
function metricsUrls(spec: ClusterSpec, peer: PeerSpec): Map<string, string> {
  const local = (port: number): string => `http://127.0.0.1:${port}/metrics`;
  const { milvusMetricsBase, minio } = spec.ports;
  const urls = new Map<string, string>();
  if (hasEtcd(spec, peer)) urls.set("etcd", local(ETCD_METRICS_PORT));
  if (poolWith(spec, peer.name))
    urls.set("minio", `https://${hostPort(peer.address, minio)}/minio/v2/metrics/node`);
  for (const role of rolesOf(spec, peer)) urls.set(role.name, local(milvusMetricsBase + role.metricsIndex));
  return urls;
}

export function targetGroups(spec: ClusterSpec): TargetGroup[] {
  return spec.peers.flatMap((peer) => {
    const address = hostPort(peer.address, spec.ports.daemon);
    const labels = { cluster: spec.name, instance: peer.name };
    const components = [...metricsUrls(spec, peer).keys()].map((component) => ({
      targets: [address],
      labels: { ...labels, component, __metrics_path__: `/metrics/${component}` },
    }));
    return [{ targets: [address], labels: { ...labels, address } }, ...components];
  });
}

export interface ScrapeOptions {
  readonly spec: ClusterSpec;
  readonly self: string;
  readonly http: Pick<HttpClient, "open">;
  /** While secrets are rotated, MinIO has one of two sets. */
  readonly secrets: readonly ClusterSecrets[];
  readonly signal: AbortSignal;
}

export async function scrapeComponent(component: string, o: ScrapeOptions): Promise<Readable> {
  const url = metricsUrls(o.spec, peerOf(o.spec, o.self)).get(component);
  if (url === undefined) throw new NotFound(`${o.self} has no metrics of "${component}": see GET /targets`);
  const signal = AbortSignal.any([o.signal, AbortSignal.timeout(SCRAPE_MS)]);
  let reason = "this peer has no secrets of its cluster";
  for (const headers of component === "minio" ? o.secrets.map(minioHeaders) : [{}]) {
    const response = await o.http.open(url, headers, signal).catch(messageOf);
    if (typeof response !== "string" && response.statusCode === 200) return response;
    reason = typeof response === "string" ? response : `status ${response.destroy().statusCode}`;
  }
  throw new Unavailable(`can't scrape ${component} on ${o.self}: ${reason}; see milvus-onprem status`);
}

/** MinIO's metrics need a JWT that is signed with a user's secret key (minio/minio cmd/metrics.go, AuthMiddleware). */
function minioHeaders({ minioRootUser, minioRootPassword }: ClusterSecrets): Record<string, string> {
  const claims = { iss: "prometheus", sub: minioRootUser, exp: Math.floor(Date.now() / 1_000) + 60 };
  return { authorization: `Bearer ${signedToken(claims, minioRootPassword)}` };
}
