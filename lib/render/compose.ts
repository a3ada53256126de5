import { Alias } from "yaml";
import { sha256 } from "@noble/hashes/sha2";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils";
import { canonicalJson } from "../cluster/canonical";
import { hasEtcd } from "../cluster/etcd";
import { oncePerPeer, oncePerSpec } from "../cluster/once";
import { COMPOSE_PROJECT } from "../cluster/paths";
import { poolWith } from "../cluster/pool";
import { pulsarFailover } from "../cluster/queue";
import { rolesOf } from "../cluster/roles";
import { memoryMbOf, memoryShares, priorityOf } from "../cluster/shares";
import { masked } from "../cluster/secrets";
import type { ClusterSpec, Component, PeerSpec } from "../cluster/spec";
import { isIp, isIPv6 } from "../cluster/validators";
import { type EtcdMember, etcdService } from "./etcd";
import { anchored, type RenderedFile, toYaml, yamlFile } from "./file";
import { milvusService } from "./milvus";
import { allSettings } from "./milvus-yaml";
import { minioService } from "./minio-pool";
import { nginxService } from "./nginx";
import { pulsarService } from "./pulsar";
import type { Service } from "./service";

/** Label of every container with the fingerprint of its definition. */
export const FINGERPRINT_LABEL = "milvus-onprem.fingerprint";

/** Long enough, because a service only ever has a few definitions. */
const LENGTH = 16;

/** Changes if a container must be recreated: with its definition, and with what it only reads when it starts. Secrets are left out. */
function fingerprint(definition: object): string {
  return bytesToHex(sha256(utf8ToBytes(canonicalJson(definition)))).slice(0, LENGTH);
}

export const COMPOSE_FILE = "docker-compose.yml";

/** Not shorter, because each check starts a process in every container. */
const HEALTH_INTERVAL = "10s";

/** docker-compose.yml of a peer. No service waits for another: each retries until what it needs is there. */
export function composeFile(spec: ClusterSpec, peer: PeerSpec, joins?: readonly EtcdMember[]): RenderedFile {
  const own = peerServices(spec, peer);
  const all = joins && own.etcd ? { ...own, etcd: etcdService(spec, peer, joins) } : own;
  const services = Object.entries(all).map(([name, service]) => {
    const defined = definition(spec, peer, name, service);
    const { command = [], bootstrap = [] } = service;
    const started = bootstrap.length === 0 ? {} : { command: [...command, ...bootstrap] };
    const labels = { [FINGERPRINT_LABEL]: fingerprint(defined) };
    return [name, { ...defined.container, ...started, extra_hosts: HOSTS, labels }];
  });
  return yamlFile(COMPOSE_FILE, 0o644, { services: Object.fromEntries(services) }, head(spec));
}

const HOSTS = new Alias("hosts");

/** The same on all peers. It has the peers' names once, because fifty names in each service would be most of what a plan shows. */
const head = oncePerSpec((spec) =>
  toYaml({ name: COMPOSE_PROJECT, "x-hosts": anchored(HOSTS.source, extraHosts(spec)) }),
);

/** Services of a peer by name. */
export const peerServices = oncePerPeer((spec, peer): Readonly<Record<string, Service>> => {
  const settings = allSettings(spec, peer, masked(spec));
  const pool = poolWith(spec, peer.name);
  const services: Record<string, Service> = {};
  if (hasEtcd(spec, peer)) services.etcd = etcdService(spec, peer);
  if (pool) services.minio = minioService(spec, peer, pool);
  if (spec.queue.kind === "pulsarSingleton" && spec.queue.host === peer.name)
    services.pulsar = pulsarService(spec, spec.queue);
  for (const role of rolesOf(spec, peer)) services[role.name] = milvusService(spec, role, settings);
  services.nginx = nginxService(spec);
  return services;
});

/** What the container of a service must match. */
export interface Definition {
  readonly container: object;
  /** What it reads from files only when it starts. */
  readonly reads: unknown;
}

/** Definition of each service of a peer. */
export function definitions(spec: ClusterSpec, peer: PeerSpec): Record<string, Definition> {
  const services = Object.entries(peerServices(spec, peer));
  return Object.fromEntries(services.map(([name, service]) => [name, definition(spec, peer, name, service)]));
}

function definition(spec: ClusterSpec, peer: PeerSpec, name: string, service: Service): Definition {
  return {
    container: composeService(name, service, limitsOf(spec, peer, service.component)),
    reads: service.reads ?? null,
  };
}

/** Fingerprint of each service of a peer. A running container with another one doesn't match the spec. */
export function fingerprints(spec: ClusterSpec, peer: PeerSpec): Record<string, string> {
  const all = Object.entries(definitions(spec, peer)).map(([name, d]) => [name, fingerprint(d)]);
  return Object.fromEntries(all) as Record<string, string>;
}

/** Name of the container of a service. The service's own name could be taken on a host. */
export function containerName(service: string): string {
  return `${COMPOSE_PROJECT}-${service}`;
}

/** The definition of a container, without what a running one doesn't need: names of other peers, and arguments for an empty data directory. */
function composeService(name: string, service: Service, limits: object): object {
  return {
    container_name: containerName(name),
    image: service.image,
    user: service.user,
    command: service.command,
    environment: service.environment,
    network_mode: "host",
    volumes: volumes(service),
    tmpfs: service.tmpfs,
    ...limits,
    read_only: true,
    cap_drop: ["ALL"],
    cap_add: service.capabilities,
    security_opt: ["no-new-privileges:true"],
    restart: service.startsByItself === false ? "no" : "always",
    stop_grace_period: `${service.stopGraceSeconds}s`,
    healthcheck: {
      test: service.healthcheck.test,
      interval: HEALTH_INTERVAL,
      timeout: "5s",
      retries: 3,
      start_period: service.healthcheck.startPeriod,
    },
    logging: { driver: "json-file", options: { "max-size": "10m", "max-file": "3" } },
  };
}

function limitsOf(spec: ClusterSpec, peer: PeerSpec, component: Component): object {
  const { memoryMb, cpus } = spec.resources[component] ?? {};
  const percent = memoryShares(spec, peer).get(component);
  const { cpuShares, oomScoreAdj } = priorityOf(spec, component);
  return {
    mem_limit: memoryMb ? `${memoryMb}m` : percent && `${percent}%`,
    cpus,
    cpu_shares: cpuShares,
    oom_score_adj: oomScoreAdj,
  };
}

/** Compose knows no percentages, and a plan doesn't know a VM's memory. So each daemon replaces them when it writes the file. */
export function withMemory(file: RenderedFile, totalBytes: number): RenderedFile {
  if (file.name !== COMPOSE_FILE) return file;
  const limit = (_: string, percent: string): string =>
    `mem_limit: ${memoryMbOf(Number(percent), totalBytes)}m`;
  return { ...file, content: file.content.replace(/mem_limit: "?(\d+)%"?/g, limit) };
}

/** By default, Docker creates a missing directory, so data would go to the wrong disk. */
function volumes({ files = [], data = [] }: Service): unknown[] {
  const mounts = data.map(({ source, target }) => ({
    type: "bind",
    source,
    target,
    bind: { create_host_path: false },
  }));
  return [...files.map((file) => `${file}:ro`), ...mounts];
}

/** Containers find peers by name without DNS, except peers that have a DNS name as their address. */
function extraHosts(spec: ClusterSpec): string[] {
  return spec.peers
    .filter((peer) => isIp(peer.address))
    .map((peer) => `${peer.name}:${isIPv6(peer.address) ? `[${peer.address}]` : peer.address}`);
}

/** Images of a peer's containers, and of Pulsar if it may start there after a failover, when perhaps no registry can be reached. */
export function peerImages(spec: ClusterSpec, peer: PeerSpec): string[] {
  const own = Object.values(peerServices(spec, peer)).map(({ image }) => image);
  const standby = pulsarFailover(spec)?.host === peer.name ? [spec.images.pulsar] : [];
  return [...new Set([...own, ...standby])];
}
