import type * as z from "zod";
import * as backups from "./schema/backups";
import type * as cluster from "./schema/cluster";
import type { Frozen, Open } from "./schema/field";
import type * as objects from "./schema/objects";
import type * as queue from "./schema/queue";
import * as settings from "./schema/settings";
import type * as storage from "./schema/storage";

/**
 * Types for the schemas in lib/cluster/schema, which describe each member. tools/declarations.ts writes them out for users, with these
 * descriptions. It reads the lines below that have `Given<typeof …>` or `Compiled<typeof …>`.
 */

/** What a user writes. */
type Given<S extends z.ZodType> = Open<z.input<S>>;
/** The same with all defaults filled in. */
type Compiled<S extends z.ZodType> = Frozen<z.output<S>>;

export type ClusterSpec = Compiled<typeof cluster.clusterSpec>;
export type SecretsMark = Compiled<typeof cluster.secretsMark>;
export type PeerSpec = Compiled<typeof cluster.peerSpec>;
export type PeerAddress = Pick<PeerSpec, "name" | "address">;
export type ConfigValue = ClusterSpec["config"][string];

export type Mode = ClusterSpec["mode"];
export type LoadBalancing = ClusterSpec["loadBalancing"];
export type Ports = Compiled<typeof settings.ports>;
export type Images = Compiled<typeof settings.images>;
export type Limits = Compiled<typeof settings.limits>;
export type ControlSpec = Compiled<typeof settings.control>;
export type SecuritySpec = Compiled<typeof settings.security>;
export type FirewallSpec = Compiled<typeof settings.firewall>;
export type WatchdogMode = ControlSpec["watchdog"];
export type AlertFormat = ControlSpec["alertFormat"];
export type ClientTls = SecuritySpec["clientTls"];
export type DataDirs = Compiled<typeof settings.dataDirs>;
export type DataDir = keyof DataDirs;

export const { ALERT_FORMATS, COMPONENTS, ROLES, WATCHDOG_MODES } = settings;
export const { BACKUP_ENGINES } = backups;
export const DATA_DIR_NAMES = settings.dataDirs.keyof().options;
export type Component = (typeof COMPONENTS)[number];
export type RoleName = (typeof ROLES)[number];

export type StorageSpec = ClusterSpec["storage"];
export type MinioStorage = Compiled<typeof storage.minioStorage>;
export type PoolSpec = Compiled<typeof storage.poolSpec>;
export type S3Storage = Compiled<typeof storage.s3Storage>;
export type S3Auth = S3Storage["auth"];
export type S3Provider = S3Storage["provider"];

export type QueueSpec = ClusterSpec["queue"];
export type PulsarSingletonQueue = Compiled<typeof queue.pulsarSingletonQueue>;
export type PulsarFailover = Compiled<typeof queue.failover>;
export type ExternalPulsarQueue = Compiled<typeof queue.externalPulsarQueue>;
export type ExternalKafkaQueue = Compiled<typeof queue.externalKafkaQueue>;
export type KafkaProtocol = ExternalKafkaQueue["protocol"];
export type SaslMechanism = NonNullable<ExternalKafkaQueue["saslMechanism"]>;

export type BackupsSpec = Compiled<typeof backups.backupsSpec>;
export type KeepSpec = Compiled<typeof backups.keep>;
export type BackupEngine = NonNullable<BackupsSpec["engine"]>;
export type BackupTargetSpec = NonNullable<BackupsSpec["target"]>;
export type S3TargetSpec = Compiled<typeof storage.s3Target>;

/** Properties of `MilvusCluster`, without its parts. */
export type ClusterSettings = Frozen<Given<typeof settings.clusterSettings>>;
export type OwnImages = Frozen<Given<typeof settings.ownImages>>;
export type SecurityProps = Frozen<Given<typeof settings.security>>;
export type FirewallProps = Frozen<Given<typeof settings.firewall>>;
export type MinioDrivesProps = Frozen<Given<typeof storage.drives>>;
/** Properties of all pools of a cluster together. Set them on the first pool. */
export type MinioDeploymentProps = Frozen<Given<typeof storage.deployment>>;
export type S3Settings = Frozen<Given<typeof storage.s3Input>>;
export type S3TargetSettings = Frozen<Given<typeof storage.s3TargetInput>>;
export type TargetSettings = Frozen<Given<typeof storage.targetInput>>;
export type BackupSettings = Frozen<Given<typeof backups.backupSettings>>;
export type PulsarSettings = Frozen<Given<typeof queue.pulsarSettings>>;
export type ExternalPulsarSettings = Frozen<Given<typeof queue.externalPulsar>>;
export type ExternalKafkaSettings = Frozen<Given<typeof queue.externalKafka>>;
export type PeerInput = ClusterSpecInput["peers"][number];
export type StorageInput = Given<typeof storage.storageInput>;
export type PoolInput = Given<typeof storage.poolInput>;
export type QueueInput = Given<typeof queue.queueInput>;
export type BackupsInput = Given<typeof backups.backupsInput>;
export type BackupTargetInput = Given<typeof storage.targetInput>;
export type S3TargetInput = Given<typeof storage.s3TargetInput>;

export interface ClusterSpecInput extends Given<typeof cluster.clusterInput> {
  /** Keys of Milvus' settings whose values are secret. @default - none */
  secretConfig?: readonly string[];
  /** Counts how often the cluster's own secrets were replaced. @default 1 */
  secretsGeneration?: number;
  /** Mark of the secrets of services outside the cluster. @default - those with which it was formed */
  outsideSecrets?: string;
  /** Mark of the secrets of backups. @default - those with which it was formed */
  backupSecrets?: string;
}

/** Something that is wrong with the input. A `warning` is allowed, but worth a second look. */
export interface Problem {
  readonly severity: "error" | "warning";
  /** Of the attribute, e.g. `storage.pools[0].drivesPerPeer`. */
  readonly path: string;
  /** What is wrong, and what to do. */
  readonly message: string;
  /** Show it in every plan. Other warnings appear only in the plan of a new cluster. */
  readonly lasting?: true;
}

/** It has a spec if no problem is an error. */
export interface CompileResult {
  readonly spec?: ClusterSpec;
  readonly problems: readonly Problem[];
}

export type DatabaseSettings = Given<typeof objects.databaseSettings>;
export type CollectionSettings = Given<typeof objects.collectionSettings>;
export type FieldProps = Given<typeof objects.field>;
export type IndexProps = Given<typeof objects.index>;
export type FunctionProps = Given<typeof objects.milvusFunction>;
export type RoleSettings = Given<typeof objects.roleSettings>;
export type GrantProps = Given<typeof objects.grant>;
