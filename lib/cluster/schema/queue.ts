import * as z from "zod";
import { checkHostPort, checkName, checkPort, checkPulsarName, checkPulsarUrl } from "../validators";
import { checked, compiled, oneOf, optional, whole } from "./field";
import { port } from "./settings";
import { certificate, peerName } from "./storage";

export const failover = z.strictObject({
  host: peerName.describe("Name of the peer on which Pulsar starts."),
  /** At least a minute, because Milvus' sessions and the host's lease must expire first. After more than a day, a person should decide. */
  afterSeconds: whole(60, 86_400).describe(
    "Seconds, from 60 to 86400, for which the host and Pulsar must be unreachable.",
  ),
});

export const pulsarSettings = z.strictObject({
  heapMb: whole(256).default(512).describe("JVM heap in MiB, at least 256."),
  directMemoryMb: whole(256).default(512).describe("JVM direct memory in MiB, at least 256."),
  retentionMinutes: whole(1, 525_600)
    .default(10_080)
    .describe(
      "Minutes that messages are kept after Milvus has read them. Milvus reads some again after an outage, so this must be longer than the longest one. The default is a week.",
    ),
  retentionMb: whole(-1)
    .default(-1)
    .describe(
      "MiB of read messages that a topic keeps at most; older ones are deleted earlier. -1 means no limit.",
    ),
});

/**
 * One Pulsar on one of the peers. By default, it gets a quarter of the memory that Pulsar's image asks for. That is enough for the log of
 * one cluster, and fits on a VM of 4 GiB. After a restart, Milvus reads again from its last checkpoint, so messages are kept for 7 days
 * after it has read them (zilliztech/milvus-helm 5.0.19).
 */
export const pulsarSingleton = z.strictObject({
  host: peerName.describe("Name of the peer that runs Pulsar. While it is down, nothing can be written."),
  lostHost: optional(checked(peerName, checkName), "none, Pulsar moves with all its data").describe(
    "Name of the old host, if its VM and disk are permanently lost. Pulsar then starts empty on `host`, and writes that Milvus had not yet flushed are lost.",
  ),
  failover: optional(failover, "none, writes wait").describe(
    "Start an empty Pulsar on another peer automatically when the host has been gone for some time. Writes that Milvus had not yet flushed are lost then.",
  ),
  ...pulsarSettings.shape,
});

const pulsarName = checked(z.string().min(1), checkPulsarName);

/** A Pulsar outside the cluster. Every Pulsar has the default tenant and namespace (milvus-io/milvus v2.3.22 configs/milvus.yaml). */
export const externalPulsar = z.strictObject({
  serviceUrl: checked(z.string().min(1), checkPulsarUrl).describe(
    "URL of the broker: `pulsar+ssl://host:port`, or `pulsar://host:port` without TLS.",
  ),
  adminPort: optional(checked(port, checkPort), "none, let subscriptions expire in Pulsar").describe(
    "Port of the broker's admin API, where Milvus removes subscriptions of dead nodes. It speaks plain HTTP only, and sends the token over it.",
  ),
  tenant: pulsarName.default("public").describe("Tenant in Pulsar."),
  namespace: pulsarName.default("default").describe("Namespace of the tenant. Every cluster needs its own."),
  token: z.boolean().default(false).describe("Whether Milvus logs in with `externalPulsarToken`."),
  caPem: certificate("the broker's certificate"),
});

export const SASL_MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] as const;

/** A Kafka outside the cluster. */
export const externalKafka = z.strictObject({
  brokers: z
    .array(checked(z.string().min(1), checkHostPort))
    .min(1)
    .describe("`host:port` of each broker."),
  /** Milvus passes it to librdkafka as security.protocol. */
  protocol: oneOf(["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"])
    .default("PLAINTEXT")
    .describe("Security protocol of the brokers."),
  saslMechanism: optional(oneOf(SASL_MECHANISMS), "none").describe(
    "How Milvus logs in. Required with a SASL protocol.",
  ),
  caPem: certificate("the brokers' certificates"),
});

export const queueInput = z.strictObject({
  pulsarSingleton: optional(pulsarSingleton, "none").describe("One Pulsar, on one of the peers."),
  externalPulsar: optional(externalPulsar, "none").describe("A Pulsar outside the cluster."),
  externalKafka: optional(externalKafka, "none").describe("A Kafka outside the cluster."),
  embedded: optional(z.enum(["woodpecker", "rocksmq"]), "none").describe(
    "Milvus' own log: `woodpecker` (from 2.6 on) or `rocksmq` (standalone only).",
  ),
});

/** Milvus' own log in the object store, with metadata in etcd. It is as available as these two. */
export const woodpecker = z.strictObject({ kind: z.literal("woodpecker") });
/** The log of a standalone process, on its local disk. */
export const rocksmq = z.strictObject({ kind: z.literal("rocksmq") });

const kind = <K extends string>(name: K): { kind: z.ZodLiteral<K> } => ({ kind: z.literal(name) });

export const pulsarSingletonQueue = compiled(pulsarSingleton).extend(kind("pulsarSingleton"));
export const externalPulsarQueue = compiled(externalPulsar).extend(kind("externalPulsar"));
export const externalKafkaQueue = compiled(externalKafka).extend(kind("externalKafka"));
