import { sortDeep } from "../cluster/canonical";
import { drainTimeouts, GRACEFUL_STOP } from "../cluster/drain";
import type { ProcessSpec } from "../cluster/families";
import { MILVUS_CA, MILVUS_CERT, MILVUS_DATA, MILVUS_INTERNAL_NAME, MILVUS_KEY } from "../cluster/paths";
import { ETCD_LOCAL_PORT } from "../cluster/ports";
import { DEFAULT_REPLICAS, defaultReplicas } from "../cluster/replicas";
import { peersWith, rolesOf } from "../cluster/roles";
import type { ClusterSecrets } from "../cluster/secrets";
import type { ClusterSpec, PeerSpec, SecuritySpec } from "../cluster/spec";
import { isIPv6 } from "../cluster/validators";
import { familyOf } from "../cluster/version";
import { type RenderedFile, yamlFile } from "./file";
import { queueSettings, type Settings, storageSettings } from "./milvus-connections";

export const MILVUS_YAML = "milvus.yaml";
export const REPLICA_CHECK = "queryCoord.checkNodeInReplicaInterval";

/** Our settings of Milvus, without the user's. */
export function milvusSettings(spec: ClusterSpec, peer: PeerSpec, secrets: ClusterSecrets): Settings {
  return {
    ...METADATA,
    ...storageSettings(spec, secrets),
    ...queueSettings(spec, secrets),
    ...listeners(spec, peer),
    ...familyOf(spec.version).fixed,
    ...FAILOVER,
    ...copies(spec),
    ...streamingNodes(spec),
    ...security(spec.security, spec),
    "common.session.ttl": spec.sessionTtlSeconds,
    [GRACEFUL_STOP]: spec.mode === "standalone" ? 1 : drainTimeouts(spec).gracefulStopSeconds,
    "localStorage.path": `${MILVUS_DATA}/data`,
    // Milvus' code has no default for it, and 2.3 reads only this file.
    "log.level": "info",
    "log.stdout": true,
  };
}

/** Our settings, and the user's, which override them. */
export function allSettings(spec: ClusterSpec, peer: PeerSpec, secrets: ClusterSecrets): Settings {
  return { ...milvusSettings(spec, peer, secrets), ...spec.config, ...secrets.external?.config };
}

export function milvusYaml(spec: ClusterSpec, peer: PeerSpec, secrets: ClusterSecrets): RenderedFile {
  return yamlFile(MILVUS_YAML, 0o600, sortDeep(nest(allSettings(spec, peer, secrets))));
}

/**
 * Milliseconds between two checks by the query coordinator. What a lost query node has served is loaded elsewhere in several steps, and each
 * waits for such a check. With the defaults of 1000, 1000 and 500, these waits took most of three seconds.
 */
const QUICK_RELOAD: Settings = {
  "queryCoord.checkChannelInterval": 250,
  "queryCoord.checkSegmentInterval": 250,
  "queryCoord.distPullInterval": 250,
};

/**
 * How Milvus' roles call each other. They repeat a call to a coordinator that is gone or not ready after short pauses (in seconds), for about
 * three seconds. With the default of 10 tries and pauses of up to 10 s, reads stalled for 53 s. They close a connection to a VM that doesn't
 * answer for 3 s instead of 20.
 */
const FAILOVER: Settings = {
  "grpc.client.maxMaxAttempts": 8,
  "grpc.client.maxBackoff": 0.4,
  "grpc.client.keepAliveTimeout": 3000,
  ...QUICK_RELOAD,
};

/** Enough replicas for collections that clients load without a number, so that they can be read while a VM is lost. */
function copies(spec: ClusterSpec): Settings {
  const replicas = defaultReplicas(spec);
  return replicas === undefined ? {} : { [DEFAULT_REPLICAS]: replicas };
}

/**
 * A replica's only streaming node can't stop until the coordinator's next check has assigned another one. The default interval, 60 s, is
 * longer than the graceful stop.
 */
function streamingNodes(spec: ClusterSpec): Settings {
  return spec.mode === "cluster" && peersWith(spec, "streaming").length > 0 ? { [REPLICA_CHECK]: 1 } : {};
}

/** Through the peer's own load balancer, which changes to another member at once when one is dead (see nginx.ts). */
const METADATA: Settings = {
  "etcd.endpoints": `127.0.0.1:${ETCD_LOCAL_PORT}`,
  "etcd.rootPath": "by-dev",
  "etcd.ssl.enabled": true,
  "etcd.ssl.tlsCert": MILVUS_CERT,
  "etcd.ssl.tlsKey": MILVUS_KEY,
  "etcd.ssl.tlsCACert": MILVUS_CA,
  "metastore.type": "etcd",
};

/** All roles of a line, so that all peers have the same keys, and a role that moves keeps its port. */
function processes(spec: ClusterSpec, peer: PeerSpec): readonly ProcessSpec[] {
  return spec.mode === "standalone" ? rolesOf(spec, peer) : familyOf(spec.version).roles;
}

/**
 * REST can't share a port with TLS (internal/distributed/proxy/service.go), so it then has its own, with the same certificate. Milvus
 * expects the same name in the certificates of all roles.
 */
function security(
  { authentication, clientTls, internalTls }: SecuritySpec,
  { ports }: ClusterSpec,
): Settings {
  return {
    "common.security.authorizationEnabled": authentication,
    "common.security.tlsMode": TLS_MODE[clientTls],
    ...(clientTls === "off" ? {} : { "proxy.http.port": ports.milvusRest, ...certificates("tls") }),
    ...(internalTls
      ? {
          "common.security.internaltlsEnabled": true,
          ...certificates("internaltls"),
          "internaltls.sni": MILVUS_INTERNAL_NAME,
        }
      : {}),
  };
}

/** Values of common.security.tlsMode (milvus-io/milvus v2.3.22 configs/milvus.yaml). */
const TLS_MODE = { off: 0, server: 1, mutual: 2 } as const;

function certificates(section: string): Settings {
  return {
    [`${section}.serverPemPath`]: MILVUS_CERT,
    [`${section}.serverKeyPath`]: MILVUS_KEY,
    [`${section}.caPemPath`]: MILVUS_CA,
  };
}

/**
 * Each role has its address, because Milvus itself might choose that of a network bridge. Milvus just appends ":port", so an IPv6 address
 * has brackets (pkg/util/paramtable/grpc_param.go).
 */
function listeners(spec: ClusterSpec, peer: PeerSpec): Settings {
  const settings: Settings = {};
  for (const { listens, activeStandby } of processes(spec, peer)) {
    for (const { section, port, key, variable } of listens) {
      settings[`${section}.ip`] = isIPv6(peer.address) ? `[${peer.address}]` : peer.address;
      if (variable !== undefined) continue;
      settings[`${section}.${key ?? "port"}`] = port === "milvus" ? spec.ports.milvus : port;
    }
    for (const section of activeStandby) settings[`${section}.enableActiveStandby`] = true;
  }
  return settings;
}

/** The objects have no prototype, because any word may be a part of a key. */
function nest(settings: Settings): Record<string, unknown> {
  const section = (): Record<string, unknown> => Object.create(null) as Record<string, unknown>;
  const root = section();
  for (const [key, value] of Object.entries(settings)) {
    const path = key.split(".");
    const last = path.pop()!;
    const parent = path.reduce((at, name) => (at[name] ??= section()) as Record<string, unknown>, root);
    parent[last] = value;
  }
  return root;
}
