import { targetText } from "../cluster/backups";
import { etcdPeers } from "../cluster/etcd";
import { hasFirewall } from "../cluster/firewall";
import { namesOf } from "../cluster/host";
import { outsideEndpoints } from "../cluster/outside";
import { minioOf } from "../cluster/pool";
import { pulsarHost } from "../cluster/queue";
import type { ClusterSpec } from "../cluster/spec";
import { familyOf } from "../cluster/version";
import { firewallTitle } from "./firewall";
import { everyone, membersText } from "./text";
import { addressTitle } from "./steps/safeguards";
import { poolText } from "./summary";

/** Kinds of step that form a cluster, in the order in which they run. Each has one executor in lib/daemon/forming. */
export const FORM_STEP_KINDS = [
  "outside",
  "address",
  "firewall",
  "configure",
  "images",
  "start",
  "etcd",
  "etcdAccess",
  "storage",
  "storageAccess",
  "queue",
  "milvus",
  "credentials",
  "commit",
] as const;

export type FormStepKind = (typeof FORM_STEP_KINDS)[number];

export interface FormStep {
  readonly kind: FormStepKind;
  /** One line for a person: what will happen, and where. */
  readonly title: string;
  /** Names of the peers that take part. */
  readonly peers: readonly string[];
  /** Only the leader does it; the other peers wait until the cluster's spec is committed. */
  readonly once: boolean;
}

/**
 * The steps that form a new cluster. Plans show them and every daemon executes them. Containers start together on all peers; the steps
 * after that wait for one layer after the other.
 */
export function formSteps(spec: ClusterSpec): FormStep[] {
  const every = everyone(spec);
  const outside = [...namesOf(outsideEndpoints(spec)), ...share(spec)];
  const { etcdPrefixes } = familyOf(spec.version);
  const { virtualIp } = spec;
  return [
    ...(outside.length > 0 ? [onAll(spec, "outside", `reach ${outside.join(", ")} from ${every}`)] : []),
    ...(virtualIp === undefined ? [] : [onAll(spec, "address", addressTitle(spec, virtualIp))]),
    ...(hasFirewall(spec) ? [onAll(spec, "firewall", firewallTitle(spec))] : []),
    onAll(spec, "configure", `write configuration on ${every}`),
    onAll(spec, "images", `pull images on ${every}`),
    onAll(spec, "start", `start all containers on ${every}, together`),
    onAll(spec, "etcd", `wait for etcd: ${membersText(etcdPeers(spec).length)}`),
    once(spec, "etcdAccess", `limit Milvus to ${etcdPrefixes.join(" and ")} in etcd`),
    ...storageSteps(spec),
    ...queueSteps(spec),
    onAll(spec, "milvus", `wait for Milvus ${spec.version} roles on ${every}`),
    ...(spec.security.authentication
      ? [once(spec, "credentials", "replace Milvus' well-known root password")]
      : []),
    once(spec, "commit", "record the cluster's spec as generation 1"),
  ];
}

function share(spec: ClusterSpec): string[] {
  return spec.backups?.target?.kind === "directory" ? [`the backups' share at ${targetText(spec)}`] : [];
}

function storageSteps(spec: ClusterSpec): FormStep[] {
  const storage = minioOf(spec);
  if (!storage) return [];
  return [
    onAll(spec, "storage", `wait for MinIO: ${poolText(spec, storage)}`),
    once(
      spec,
      "storageAccess",
      `create bucket ${storage.bucket} and a MinIO user for Milvus restricted to it`,
    ),
  ];
}

function queueSteps(spec: ClusterSpec): FormStep[] {
  const host = pulsarHost(spec);
  if (host === undefined) return [];
  return [{ ...onAll(spec, "queue", `wait for Pulsar on ${host}`), peers: [host] }];
}

function onAll({ peers }: ClusterSpec, kind: FormStepKind, title: string): FormStep {
  return { kind, title, peers: namesOf(peers), once: false };
}

function once(spec: ClusterSpec, kind: FormStepKind, title: string): FormStep {
  return { ...onAll(spec, kind, title), once: true };
}
