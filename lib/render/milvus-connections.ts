import { hostPort } from "../cluster/host";
import { MILVUS_DATA, RENDER_DIR } from "../cluster/paths";
import type { ClusterSecrets } from "../cluster/secrets";
import type {
  ClusterSpec,
  ConfigValue,
  ExternalKafkaQueue,
  ExternalPulsarQueue,
  S3Storage,
} from "../cluster/spec";
import { isIPv6 } from "../cluster/validators";
import type { RenderedFile } from "./file";

export const MAX_BLOCKS = "woodpecker.client.segmentRollingPolicy.maxBlocks";

/** CA certificates of an object store and a queue outside the cluster. */
export const STORAGE_CA = "storage-ca.crt";
export const QUEUE_CA = "queue-ca.crt";
/** Path of the queue's CA in Milvus' containers, for librdkafka. */
export const QUEUE_CA_PATH = `${RENDER_DIR}/${QUEUE_CA}`;

export function trustFiles({ storage, queue }: ClusterSpec): RenderedFile[] {
  const given = {
    [STORAGE_CA]: storage.kind === "s3" ? storage.caPem : undefined,
    [QUEUE_CA]: "caPem" in queue ? queue.caPem : undefined,
  };
  return Object.entries(given).flatMap(([name, pem]) =>
    pem === undefined ? [] : [{ name, content: `${pem.trim()}\n`, mode: 0o644 } as const],
  );
}

/** Milvus' write-ahead log. Always set, because Milvus would otherwise use the first queue that its own file names. */
export function queueSettings(spec: ClusterSpec, secrets: ClusterSecrets): Settings {
  const { queue } = spec;
  switch (queue.kind) {
    case "pulsarSingleton":
      return { "mq.type": "pulsar", ...pulsarSingleton(spec, secrets) };
    case "externalPulsar":
      return { "mq.type": "pulsar", ...externalPulsar(queue, secrets) };
    case "externalKafka":
      return { "mq.type": "kafka", ...externalKafka(queue, secrets) };
    case "rocksmq":
      // Milvus 2.3 has a default for this path only in the file that ours replaces.
      return { "mq.type": "rocksmq", "rocksmq.path": `${MILVUS_DATA}/rdb_data` };
    case "woodpecker":
      return { "mq.type": "woodpecker", ...SHORT_SEGMENTS, ...fence(spec) };
  }
}

/**
 * A log's new owner reads the blocks of the open segment one by one: up to 2 s for 100, and 19 s for Milvus' default of 1000. The cost is
 * more segments in etcd and the object store (bench/README.md). Every version with Woodpecker has this key.
 */
const SHORT_SEGMENTS: Settings = { [MAX_BLOCKS]: 100 };

/**
 * How a new owner of the log prevents writes of the old one. By default, Milvus tests whether the store can refuse to overwrite objects. Our
 * MinIO can, and a wrong result at a bad moment would lose writes.
 */
function fence({ storage }: ClusterSpec): Settings {
  return storage.kind === "minio" ? { "woodpecker.logstore.fencePolicy.conditionWrite": "enable" } : {};
}

/**
 * While Pulsar is down, its client doubles the pause after each try until this time is over, then starts again with short pauses. So it
 * notices within 3 s that Pulsar is back. With Milvus' default of 60 s, it could take 50 s.
 */
const REQUEST_SECONDS = 6;

/** Through the peer's own load balancer, which connects to the broker with mutual TLS. */
function pulsarSingleton({ ports }: ClusterSpec, { pulsarToken }: ClusterSecrets): Settings {
  return {
    "pulsar.address": "127.0.0.1",
    "pulsar.port": ports.pulsar,
    "pulsar.webport": ports.pulsarHttp,
    "pulsar.requestTimeout": REQUEST_SECONDS,
    ...token(pulsarToken),
  };
}

/**
 * Milvus' admin client always sends its token in plain HTTP to `pulsar.webport` of the broker's host. Unless the user sets that port, this
 * one refuses the connection. The client would only delete subscriptions of dead nodes.
 */
const NO_ADMIN_PORT = 1;

function externalPulsar(queue: ExternalPulsarQueue, { external = {} }: ClusterSecrets): Settings {
  return {
    "pulsar.address": queue.serviceUrl,
    "pulsar.port": portOf(queue.serviceUrl),
    "pulsar.webport": queue.adminPort ?? NO_ADMIN_PORT,
    "pulsar.tenant": queue.tenant,
    "pulsar.namespace": queue.namespace,
    ...(queue.token ? token(external.pulsarToken ?? "") : {}),
  };
}

/** Milvus expects one `name:value` without further colons (pkg/mq/msgstream/mqwrapper/pulsar). */
function token(value: string): Settings {
  return { "pulsar.authPlugin": "token", "pulsar.authParams": `token:${value}` };
}

function externalKafka(queue: ExternalKafkaQueue, { external = {} }: ClusterSecrets): Settings {
  const tls = queue.protocol.endsWith("SSL");
  return {
    "kafka.brokerList": queue.brokers.join(","),
    "kafka.securityProtocol": queue.protocol,
    ...(queue.saslMechanism === undefined
      ? {}
      : {
          "kafka.saslMechanisms": queue.saslMechanism,
          "kafka.saslUsername": external.kafkaUser ?? "",
          "kafka.saslPassword": external.kafkaPassword ?? "",
        }),
    ...(tls ? { "kafka.ssl.enabled": true } : {}),
    ...(tls && queue.caPem !== undefined ? { "kafka.ssl.tlsCaCert": QUEUE_CA_PATH } : {}),
  };
}

const portOf = (url: string): number => Number(/:(\d+)$/.exec(url)![1]);

/** Values of milvus.yaml by dotted key. */
export type Settings = Record<string, ConfigValue>;

/** Where Milvus keeps its objects. */
export function storageSettings(spec: ClusterSpec, secrets: ClusterSecrets): Settings {
  const { storage } = spec;
  return {
    "common.storageType": "remote",
    "minio.bucketName": storage.bucket,
    // With any value here, Milvus' C++ parts don't verify the store's certificate (MinioChunkManager.cpp), and Milvus' own file has a
    // placeholder. So the CA is mounted as the container's trust store instead.
    "minio.ssl.tlsCACert": "",
    ...(storage.kind === "minio" ? own(spec, secrets) : outside(storage, secrets)),
  };
}

/** Through the peer's own load balancer, because Milvus accepts only one address. */
function own({ ports }: ClusterSpec, secrets: ClusterSecrets): Settings {
  return {
    "minio.address": "127.0.0.1",
    "minio.port": ports.minioLocal,
    "minio.useSSL": true,
    "minio.rootPath": "files",
    "minio.accessKeyID": secrets.minioUser,
    "minio.secretAccessKey": secrets.minioPassword,
  };
}

function outside(s3: S3Storage, { external = {} }: ClusterSecrets): Settings {
  return {
    // Milvus expects a port in every address with a colon.
    "minio.address": isIPv6(s3.host) ? hostPort(s3.host, s3.port) : s3.host,
    "minio.port": s3.port,
    "minio.useSSL": s3.tls,
    "minio.rootPath": s3.rootPath,
    "minio.cloudProvider": s3.provider,
    "minio.useVirtualHost": !s3.pathStyle,
    ...(s3.region === undefined ? {} : { "minio.region": s3.region }),
    ...(s3.auth === "iam"
      ? { "minio.useIAM": true }
      : {
          "minio.accessKeyID": external.s3AccessKey ?? "",
          "minio.secretAccessKey": external.s3SecretKey ?? "",
        }),
  };
}
