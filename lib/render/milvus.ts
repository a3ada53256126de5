import { dataDir } from "../cluster/disks";
import { drainTimeouts } from "../cluster/drain";
import type { ProcessSpec } from "../cluster/families";
import { ownMember } from "../cluster/own-member";
import { MILVUS_CA, MILVUS_DATA, MILVUS_TLS_DIR, RENDER_DIR } from "../cluster/paths";
import { DEFAULT_REPLICAS } from "../cluster/replicas";
import type { ClusterSpec, RoleName } from "../cluster/spec";
import { familyOf } from "../cluster/version";
import { MAX_BLOCKS, QUEUE_CA, QUEUE_CA_PATH, type Settings, STORAGE_CA } from "./milvus-connections";
import { MILVUS_YAML, REPLICA_CHECK } from "./milvus-yaml";
import type { Service } from "./service";

/**
 * Sections and keys of milvus.yaml that only some roles read. All others count for every role, also those of coordinators, because nodes
 * and proxies read some of them. A streaming node contains a query node and the writer of a data node.
 */
const READERS: Readonly<Record<string, readonly RoleName[]>> = {
  queryNode: ["query", "streaming"],
  // The data coordinator reads some of it, too (internal/datacoord, e.g. dataNode.segment.binlog.maxsize).
  dataNode: ["data", "streaming", "coord"],
  datanode: ["data", "streaming", "coord"],
  indexNode: ["index"],
  streamingNode: ["streaming"],
  proxy: ["proxy", "coord"],
  [DEFAULT_REPLICAS]: ["coord"],
  [REPLICA_CHECK]: ["coord"],
  [MAX_BLOCKS]: ["streaming"],
};

/** The settings that a process reads, so that it must be recreated when one of them changes. */
function settingsRead({ version }: ClusterSpec, process: ProcessSpec, all: Settings): Settings {
  const role = familyOf(version).roles.find(({ name }) => name === process.name)?.role;
  const read = Object.entries(all).filter(([key]) => role === undefined || concerns(role, key));
  return Object.fromEntries(read);
}

function concerns(role: RoleName, key: string): boolean {
  return (ownMember(READERS, key) ?? ownMember(READERS, key.split(".")[0]!))?.includes(role) ?? true;
}

/**
 * Files with the CAs that programs trust, on Debian and on Red Hat. The object store's CA replaces them, because both Go and libcurl connect
 * to the store, and libcurl ignores SSL_CERT_FILE.
 */
const TRUST_STORES = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"];
/** Go also reads all files of this directory (crypto/x509 root_linux.go). That is enough for the queue, because only Go connects to it. */
const MORE_TRUST = "/etc/ssl/certs/milvus-onprem-queue.crt";

/**
 * For images with their own user. Milvus still runs as root there, so that files of older versions work, and these can read new files after a
 * rollback. The programs in these images belong to that user, so root needs this capability to start them.
 */
const AS_ROOT = { user: "0:0", capabilities: ["DAC_OVERRIDE"] } as const;

/** One process of Milvus. Each has its own data directory, because a query node empties its directory when it starts. */
export function milvusService(spec: ClusterSpec, role: ProcessSpec, settings: Settings): Service {
  const metricsPort = spec.ports.milvusMetricsBase + role.metricsIndex;
  const { configFile, roles, hasOwnUser } = familyOf(spec.version);
  const source = `${dataDir(spec, "milvus")}/${role.name}`;
  return {
    component: roles.find(({ name }) => name === role.name)?.role ?? "standalone",
    image: spec.images.milvus,
    ...(hasOwnUser ? AS_ROOT : {}),
    command: ["milvus", "run", ...role.args],
    environment: { METRICS_PORT: String(metricsPort), ...portVariables(role) },
    files: [
      `${RENDER_DIR}/${MILVUS_YAML}:/milvus/configs/${configFile}`,
      `${MILVUS_TLS_DIR}:${MILVUS_TLS_DIR}`,
      ...trust(spec),
    ],
    data: [{ source, target: MILVUS_DATA, below: spec.dataDirs.milvus }],
    reads: settingsRead(spec, role, settings),
    tmpfs: ["/tmp", "/run"],
    healthcheck: {
      test: ["CMD", "curl", "-fsS", `http://127.0.0.1:${metricsPort}/healthz`],
      startPeriod: "90s",
    },
    stopGraceSeconds: role.stopGraceSeconds ?? drainTimeouts(spec).stopGraceSeconds,
  };
}

/** Ports whose keys in the file, which all roles of a peer read, belong to another role. */
function portVariables({ listens }: ProcessSpec): Record<string, string> {
  const named = listens.filter(({ variable }) => variable !== undefined);
  return Object.fromEntries(named.map(({ variable, port }) => [variable!, String(port)]));
}

function trust({ storage, queue }: ClusterSpec): string[] {
  const store = storage.kind === "minio" ? MILVUS_CA : storage.caPem && `${RENDER_DIR}/${STORAGE_CA}`;
  const log = queue.kind === "externalPulsar" && queue.caPem ? `${RENDER_DIR}/${QUEUE_CA}` : undefined;
  return [
    ...(store ? TRUST_STORES.map((path) => `${store}:${path}`) : []),
    ...(log ? [`${log}:${MORE_TRUST}`] : []),
    ...(queue.kind === "externalKafka" && queue.caPem ? [`${QUEUE_CA_PATH}:${QUEUE_CA_PATH}`] : []),
  ];
}
