import { hostPort, peerOf } from "../cluster/host";
import { etcdPeers } from "../cluster/etcd";
import { CA_CERT, PEER_CERT, PEER_KEY, RENDER_DIR, TLS_DIR } from "../cluster/paths";
import { pulsarHost } from "../cluster/queue";
import { poolPeers } from "../cluster/pool";
import { ETCD_LOCAL_PORT, NGINX_LIVENESS } from "../cluster/ports";
import { peersWith } from "../cluster/roles";
import type { ClusterSpec, MinioStorage, PeerSpec } from "../cluster/spec";
import { isIPv6 } from "../cluster/validators";
import { listensOnVirtualIp, virtualAddress } from "../cluster/virtual-ip";
import type { Service } from "./service";

export const NGINX_CONF = "nginx.conf";

/** In a tmpfs, because a socket that a killed nginx has left would keep the next one from starting. */
const SOCKET_DIR = "/run/nginx";
const STATUS_SOCKET = `${SOCKET_DIR}/status.sock`;
/** Directories that nginx creates when it starts. They need another place, because its root file system is read-only. */
const TEMP_PATHS = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];

/** After one failed connection, a server isn't tried for 5 s. So a dead VM delays one client by a second, and not all. */
const OUT = "max_fails=1 fail_timeout=5s";

/** How long a connection may be silent. Milvus pings idle clients every 60 s (internal/distributed/proxy/service.go). */
const SILENT = "2m";

export function nginxService(spec: ClusterSpec): Service {
  return {
    component: "nginx",
    image: spec.images.nginx,
    files: [`${RENDER_DIR}/${NGINX_CONF}:/etc/nginx/nginx.conf`, `${TLS_DIR}:${TLS_DIR}`],
    // A reload can't replace listening sockets by a wildcard one on the same port.
    reads: listensOnVirtualIp(spec) ? { "virtual IP listener": wildcard(spec) } : undefined,
    tmpfs: [SOCKET_DIR, "/tmp"],
    // The master process starts its workers as another user.
    capabilities: ["CHOWN", "SETGID", "SETUID"],
    healthcheck: {
      test: ["CMD", "curl", "-fsS", "--unix-socket", STATUS_SOCKET, "http://localhost/status"],
      startPeriod: "10s",
    },
    stopGraceSeconds: 5,
  };
}

/**
 * The load balancer of a peer. Clients connect to `ports.lb` and reach Milvus' proxies as `loadBalancing` says. The peer's own Milvus roles
 * connect to ports on loopback and reach etcd and MinIO, first those of the same peer. TLS passes through.
 */
export function nginxConf(spec: ClusterSpec, peer: PeerSpec): string {
  return `worker_processes auto;
worker_rlimit_nofile 16384;
pid ${SOCKET_DIR}/nginx.pid;
error_log stderr warn;

events {
  worker_connections 8192;
}

http {
  access_log off;
${TEMP_PATHS.map((name) => `  ${name}_temp_path ${SOCKET_DIR}/${name};`).join("\n")}
  server {
    listen unix:${STATUS_SOCKET};
    location = /status {
      stub_status;
    }
  }
  server {
    listen ${NGINX_LIVENESS};
    return 204;
  }
}

stream {
  proxy_connect_timeout 1s;
  proxy_timeout ${SILENT};
  proxy_next_upstream on;
  proxy_socket_keepalive on;

  upstream milvus {
${directives(milvusServers(spec, peer))}
  }
  server {
${listens(spec, peer)}
    proxy_pass milvus;
  }
${otherAddresses(spec)}${etcd(spec, peer)}${spec.storage.kind === "minio" ? minio(spec, spec.storage, peer) : ""}${pulsar(spec, peer)}}
`;
}

/**
 * The broker listens only on loopback of its host. There, nginx accepts connections from peers with their certificates. On all other peers,
 * nginx forwards the same loopback ports to it, because the broker redirects Milvus to its own address, 127.0.0.1.
 */
function pulsar(spec: ClusterSpec, peer: PeerSpec): string {
  const host = pulsarHost(spec);
  if (host === undefined) return "";
  const ports = [spec.ports.pulsar, spec.ports.pulsarHttp];
  const servers = ports.map((port) =>
    host === peer.name ? brokerForPeers(peer, port) : brokerOnPeer(spec, host, port),
  );
  return servers.join("");
}

function brokerForPeers({ address }: PeerSpec, port: number): string {
  return `
  server {
    listen ${hostPort(address, port)} ssl;
    ssl_certificate ${PEER_CERT};
    ssl_certificate_key ${PEER_KEY};
    ssl_client_certificate ${CA_CERT};
    ssl_verify_client on;
    ssl_protocols TLSv1.3;
    proxy_pass 127.0.0.1:${port};
  }
`;
}

/** The certificate must have the peer's name, because nginx doesn't check the addresses in it. */
function brokerOnPeer(spec: ClusterSpec, host: string, port: number): string {
  return `
  server {
    listen 127.0.0.1:${port};
    proxy_ssl on;
    proxy_ssl_certificate ${PEER_CERT};
    proxy_ssl_certificate_key ${PEER_KEY};
    proxy_ssl_trusted_certificate ${CA_CERT};
    proxy_ssl_verify on;
    proxy_ssl_name ${host};
    proxy_ssl_protocols TLSv1.3;
    proxy_pass ${hostPort(peerOf(spec, host).address, port)};
  }
`;
}

/**
 * Milvus 2.3 to 2.5 keep connections to all members that they know, without a keep-alive, so a connection to a VM without power hangs for
 * 15 minutes (milvus-io/milvus#29345). So they only know this address.
 */
function etcd(spec: ClusterSpec, peer: PeerSpec): string {
  const members = etcdPeers(spec).map(({ name }) => name);
  return onLoopback("etcd", ETCD_LOCAL_PORT, ownFirst(spec, peer, members, spec.ports.etcdClient));
}

function minio(spec: ClusterSpec, storage: MinioStorage, peer: PeerSpec): string {
  const nodes = ownFirst(spec, peer, poolPeers(storage), spec.ports.minio);
  return onLoopback("minio", spec.ports.minioLocal, nodes);
}

function onLoopback(name: string, port: number, servers: string[]): string {
  return `
  upstream ${name} {
${directives(servers)}
  }
  server {
    listen 127.0.0.1:${port};
    proxy_pass ${name};
  }
`;
}

/** Peers without a proxy distribute their clients evenly. */
function milvusServers(spec: ClusterSpec, peer: PeerSpec): string[] {
  const all = peersWith(spec, "proxy").map((p) => p.name);
  const local = spec.loadBalancing === "local" && all.includes(peer.name) ? peer.name : undefined;
  return [...(local ? [] : ["least_conn"]), ...preferring(local, all, spec, spec.ports.milvus)];
}

/** A peer that is among them uses its own server first. */
function ownFirst(spec: ClusterSpec, peer: PeerSpec, names: readonly string[], port: number): string[] {
  return preferring(names.includes(peer.name) ? peer.name : undefined, names, spec, port);
}

/** The first peer's server gets all connections, and the others only while it fails. Without a first one, all are equal. */
function preferring(
  first: string | undefined,
  names: readonly string[],
  spec: ClusterSpec,
  port: number,
): string[] {
  return names.map((name) => {
    const server = `server ${hostPort(peerOf(spec, name).address, port)} ${OUT}`;
    return first !== undefined && name !== first ? `${server} backup` : server;
  });
}

function directives(list: string[]): string {
  return list.map((directive) => `    ${directive};`).join("\n");
}

function listens(spec: ClusterSpec, { address }: PeerSpec): string {
  const addresses = new Set([
    address,
    "127.0.0.1",
    ...(listensOnVirtualIp(spec) ? [virtualAddress(spec)!] : []),
  ]);
  return [...addresses].map((a) => `    listen ${hostPort(a, spec.ports.lb)};`).join("\n");
}

/**
 * nginx can't bind the virtual IP while another peer has it. With a wildcard listener it only binds that, and picks the server by each
 * connection's local address (ngx_stream_core_module, listen). This server closes connections to any other address of the VM.
 */
function otherAddresses(spec: ClusterSpec): string {
  if (!listensOnVirtualIp(spec)) return "";
  return `  server {
    listen ${hostPort(wildcard(spec), spec.ports.lb)};
    return "";
  }
`;
}

function wildcard(spec: ClusterSpec): string {
  return isIPv6(virtualAddress(spec)!) ? "::" : "0.0.0.0";
}
