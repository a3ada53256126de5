import { Token } from "cdktf";
import { clusterSettings } from "../../lib/cluster/schema/settings";
import type {
  ClusterSettings,
  ClusterSpecInput,
  PeerInput,
  PoolInput,
  QueueInput,
} from "../../lib/cluster/spec";
import { unknownAddress } from "../../lib/cluster/unknown-address";
import type { MilvusClusterProps } from "../cluster-props";
import { knownBackups } from "./backups-input";
import { groupsOf } from "./flat-names";
import { known, knownEntries, knownList } from "./known";
import type { Members, PeerNode } from "./members";
import { queueInput } from "./queue-input";
import { storageInput } from "./storage-input";

/** Stand-in for a registry that is a token. */
export const UNKNOWN_REGISTRY = "registry.unknown.invalid";

/** Stand-ins for other tokens. */
const UNKNOWN_ENDPOINT = "https://s3.unknown.invalid";
const UNKNOWN_PULSAR = "pulsar+ssl://pulsar.unknown.invalid:6651";
const UNKNOWN_BROKER = "kafka.unknown.invalid:9093";
const UNKNOWN_NETWORK = "192.0.2.0/24";
const UNKNOWN_DRIVES = 4;
const unknownMount = (i: number): string => `/unknown.invalid/mount-${i + 1}`;
/** The least that Pulsar can have. If the real value is too high for a limit, the plan reports it. */
const UNKNOWN_PULSAR_MB = 256;

/** The specification with valid stand-ins for tokens, so that everything else is checked at synth. The provider checks the real one in the plan. */
export function specInput(name: string, props: MilvusClusterProps, members: Members): ClusterSpecInput {
  const virtualIp = known(members.addresses[0]?.address);
  return {
    ...knownSettings(props),
    name,
    version: props.version.name,
    peers: members.peers.map((p, i) => ({
      name: p.peerName,
      address: known(p.address) ?? unknownAddress(i, virtualIp),
      roles: knownRoles(p.roles),
    })),
    storage: knownStorage(members),
    queue: knownQueue(members),
    config: knownEntries(props.config),
    secretConfig: Object.keys(known(props.secretConfig) ?? {}),
    virtualIp,
    backups: props.backups && knownBackups(props.backups),
    secretsGeneration: known(props.secretsGeneration),
  };
}

/** A token in roles is reported separately. All roles replace it here. */
function knownRoles(roles: PeerNode["roles"]): PeerInput["roles"] {
  return roles === undefined || Token.isUnresolved(roles) || roles.some(Token.isUnresolved)
    ? undefined
    : [...roles];
}

function knownSettings(props: MilvusClusterProps): ClusterSettings {
  const given = { ...props, ...groupsOf(props) };
  const names = Object.keys(clusterSettings.shape) as (keyof ClusterSettings)[];
  const settings = Object.fromEntries(
    names.map((name) => [name, knownParts(given[name])]),
  ) as ClusterSettings;
  const { registry } = props;
  return {
    ...settings,
    registry: registry === undefined ? undefined : (known(registry) ?? UNKNOWN_REGISTRY),
  };
}

/** Removes tokens from a value, at all levels. All lists here are lists of networks. */
function knownParts(value: unknown): unknown {
  if (Token.isUnresolved(value)) return Array.isArray(value) ? [UNKNOWN_NETWORK] : undefined;
  if (Array.isArray(value)) return knownList(value as string[], () => UNKNOWN_NETWORK);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, knownParts(member)]));
}

/** Missing storage is reported separately. A valid pool replaces it here, so that the rest is checked. */
function knownStorage(members: Members): ClusterSpecInput["storage"] {
  const storage = storageInput(members);
  if (!storage)
    return { pools: [{ peers: members.peers.map((p) => p.peerName), drivesPerPeer: UNKNOWN_DRIVES }] };
  const { s3, pools, ...rest } = storage;
  return {
    ...knownEntries(rest),
    pools: pools?.map(knownPool),
    s3: s3 && { ...knownEntries(s3), endpoint: known(s3.endpoint) ?? UNKNOWN_ENDPOINT },
  };
}

function knownPool({ drivesPerPeer, mountPoints, ...pool }: PoolInput): PoolInput {
  const mounts = Token.isUnresolved(mountPoints) ? undefined : mountPoints;
  const counted = drivesPerPeer === undefined ? mountPoints !== undefined : Token.isUnresolved(drivesPerPeer);
  return {
    ...knownEntries(pool),
    drivesPerPeer: known(drivesPerPeer) ?? (counted ? (mounts?.length ?? UNKNOWN_DRIVES) : undefined),
    mountPoints: mounts && knownList(mounts, unknownMount),
  };
}

function knownQueue(members: Members): ClusterSpecInput["queue"] {
  const queue = queueInput(members);
  if (!queue) return undefined;
  const { pulsarSingleton: singleton, externalPulsar: pulsar, externalKafka: kafka, embedded } = queue;
  return {
    pulsarSingleton: singleton && {
      ...knownEntries(singleton),
      heapMb: Token.isUnresolved(singleton.heapMb) ? UNKNOWN_PULSAR_MB : singleton.heapMb,
      directMemoryMb: Token.isUnresolved(singleton.directMemoryMb)
        ? UNKNOWN_PULSAR_MB
        : singleton.directMemoryMb,
    },
    externalPulsar: pulsar && {
      ...knownEntries(pulsar),
      serviceUrl: known(pulsar.serviceUrl) ?? UNKNOWN_PULSAR,
    },
    externalKafka: kafka && knownKafka(kafka),
    embedded,
  };
}

type KafkaInput = NonNullable<QueueInput["externalKafka"]>;

/** Protocol and mechanism must match. If one of them is a token, both get stand-ins. */
function knownKafka({ brokers, protocol, saslMechanism, caPem }: KafkaInput): KafkaInput {
  const unsure = Token.isUnresolved(protocol) || Token.isUnresolved(saslMechanism);
  return {
    brokers: knownList(brokers, () => UNKNOWN_BROKER),
    ...(unsure ? { protocol: "SASL_SSL", saslMechanism: "PLAIN" } : { protocol, saslMechanism }),
    caPem: known(caPem),
  };
}
