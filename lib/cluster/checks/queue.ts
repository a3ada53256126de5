import type { Family } from "../families";
import { wantsLogin } from "../outside-secrets";
import { givenQueues, isEmbedded, queueByDefault, queuesOf } from "../queue";
import {
  externalKafkaQueue,
  externalPulsarQueue,
  pulsarSingletonQueue,
  SASL_MECHANISMS,
} from "../schema/queue";
import type {
  ClusterSpec,
  ClusterSpecInput,
  ExternalKafkaQueue,
  ExternalPulsarQueue,
  Problem,
  PulsarSingletonQueue,
  QueueSpec,
  StorageSpec,
} from "../spec";
import { didYouMean } from "../suggest";
import { checkFailover } from "./pulsar-failover";
import { isIPv6 } from "../validators";
import { error, fieldErrors, warning } from "./problem";

/** Many outages take longer than this. What had not reached the object store would then be lost. */
const SHORT_RETENTION_MINUTES = 60;

const QUEUE_NAMES: Readonly<Record<QueueSpec["kind"], string>> = {
  pulsarSingleton: "a Pulsar singleton",
  externalPulsar: "an external Pulsar",
  externalKafka: "an external Kafka",
  woodpecker: "Woodpecker",
  rocksmq: "rocksmq",
};

export function checkQueue(input: ClusterSpecInput, spec: ClusterSpec, family: Family): Problem[] {
  const given = givenQueues(input.queue);
  if (given.length > 1) {
    return [
      error(
        "queue",
        `a cluster has one message queue, and ${given.length} are given (${given.join(", ")}); choose one`,
      ),
    ];
  }
  const fits = checkKind(given[0], spec, family);
  return fits.length > 0 ? fits : checkSettings(spec);
}

function checkKind(given: QueueSpec["kind"] | undefined, { mode }: ClusterSpec, family: Family): Problem[] {
  const known = queuesOf(family, mode);
  const names = known.map((kind) => QUEUE_NAMES[kind]).join(", ");
  if (given === undefined) {
    if (queueByDefault(family, mode) !== undefined) return [];
    return [error("queue", `Milvus ${family.line} needs a message queue; add one of ${names}`)];
  }
  if (known.includes(given)) return [];
  const as = mode === "standalone" ? "standalone " : "";
  return [
    error(
      isEmbedded(given) ? "queue.embedded" : `queue.${given}`,
      `${as}Milvus ${family.line} does not work with ${QUEUE_NAMES[given]}; use one of ${names}`,
    ),
  ];
}

function checkSettings(spec: ClusterSpec): Problem[] {
  const { queue } = spec;
  const names = spec.peers.map((p) => p.name);
  if (queue.kind === "pulsarSingleton")
    return [...pulsarSingleton(queue, names), ...checkFailover(queue, spec)];
  if (queue.kind === "externalPulsar") return externalPulsar(queue);
  if (queue.kind === "externalKafka") return externalKafka(queue);
  return queue.kind === "woodpecker" ? woodpecker(spec.storage) : [];
}

/** Its client doesn't put brackets around an IPv6 address (zilliztech/woodpecker common/minio/minio_client_helper.go). */
function woodpecker(storage: StorageSpec): Problem[] {
  if (storage.kind !== "s3" || !isIPv6(storage.host)) return [];
  const message =
    "Woodpecker can't reach an object store by an IPv6 address; give the store a DNS name, or choose another queue";
  return [error("storage.s3.endpoint", message)];
}

function pulsarSingleton(queue: PulsarSingletonQueue, names: readonly string[]): Problem[] {
  const at = (name: string): string => `queue.pulsarSingleton.${name}`;
  const host = names.includes(queue.host)
    ? []
    : [error(at("host"), `"${queue.host}" is not a peer of this cluster${didYouMean(queue.host, names)}`)];
  const lost =
    queue.lostHost === queue.host
      ? [error(at("lostHost"), `"${queue.host}" can't be lost if Pulsar runs there; remove lostHost`)]
      : [];
  // The hosts are checked above and in checkFailover.
  const others = pulsarSingletonQueue.omit({ host: true, failover: true });
  return [
    ...host,
    ...lost,
    ...fieldErrors(others, queue, "queue.pulsarSingleton"),
    ...(queue.retentionMinutes >= 1 && queue.retentionMinutes < SHORT_RETENTION_MINUTES
      ? [
          warning(
            at("retentionMinutes"),
            `what Milvus has not stored within ${queue.retentionMinutes} minutes of an outage is lost; keep it for an hour or more`,
          ),
        ]
      : []),
  ];
}

function externalPulsar(queue: ExternalPulsarQueue): Problem[] {
  const at = (name: string): string => `queue.externalPulsar.${name}`;
  const problems = fieldErrors(externalPulsarQueue, queue, "queue.externalPulsar");
  if (problems.length > 0) return problems;
  return [
    ...(queue.token && queue.adminPort !== undefined
      ? [
          warning(
            at("adminPort"),
            "Milvus sends its token unencrypted to this port; leave it out, or trust the network",
          ),
        ]
      : []),
    ...(queue.serviceUrl.startsWith("pulsar+ssl:")
      ? []
      : [
          warning(at("serviceUrl"), "messages are sent unencrypted to a pulsar:// broker; use pulsar+ssl://"),
        ]),
    ...(queue.token
      ? []
      : [warning(at("token"), "the broker accepts clients without a token, so anyone can use it; set one")]),
  ];
}

function externalKafka(queue: ExternalKafkaQueue): Problem[] {
  const at = (name: string): string => `queue.externalKafka.${name}`;
  const sasl = wantsLogin(queue.protocol);
  const problems = [
    ...(queue.brokers.length > 0 ? [] : [error(at("brokers"), "name at least one broker, as host:port")]),
    ...fieldErrors(externalKafkaQueue, queue, "queue.externalKafka"),
  ];
  if (problems.length > 0) return problems;
  if (sasl !== (queue.saslMechanism !== undefined)) {
    const message = sasl
      ? `${queue.protocol} needs a mechanism; choose one of ${SASL_MECHANISMS.join(", ")}`
      : `${queue.protocol} has no mechanism; remove it, or use a SASL protocol`;
    return [error(at("saslMechanism"), message)];
  }
  return [
    ...(queue.protocol.endsWith("SSL")
      ? []
      : [warning(at("protocol"), "messages are sent unencrypted to the brokers; use SSL or SASL_SSL")]),
    ...(sasl
      ? []
      : [
          warning(
            at("protocol"),
            "the brokers accept clients without a user, so anyone can use them; use a SASL protocol",
          ),
        ]),
  ];
}
