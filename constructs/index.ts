import "./private/cdk"; // must be first: it explains what to do if the CDK is missing
export { MilvusCluster } from "./milvus-cluster";
export type { ImportProps, MilvusClusterOptions, MilvusClusterProps, TimeoutProps } from "./cluster-props";
export { Peer, type PeerProps } from "./peer";
export { MinioWidePool, type MinioWidePoolProps } from "./minio-wide-pool";
export { MinioHostPools, type MinioHostPoolsProps } from "./minio-host-pools";
export { ExternalS3 } from "./external-s3";
export type { ExternalKafkaProps, ExternalPulsarProps, ExternalS3Props } from "./external-props";
export type {
  BackupEncryptionProps,
  BackupsProps,
  BackupTargetProps,
  RestoreFromProps,
  S3BackupTargetProps,
} from "./backups";
export { PulsarSingleton, type PulsarFailoverProps, type PulsarSingletonProps } from "./pulsar-singleton";
export { ExternalPulsar } from "./external-pulsar";
export { ExternalKafka } from "./external-kafka";
export { VirtualIp, type VirtualIpProps } from "./virtual-ip";
export { Woodpecker } from "./woodpecker";
export { SmokeTest } from "./smoke-test";
export { Database } from "./objects/database";
export { Alias, type AliasProps, Collection } from "./objects/collection";
export { Role } from "./objects/role";
export { User, type UserOptions, type UserProps } from "./objects/user";
export type {
  ClusterReference,
  CollectionOptions,
  CollectionProps,
  DatabaseOptions,
  DatabaseProps,
  DatabaseReference,
  ObjectOptions,
  RoleOptions,
  RoleProps,
} from "./objects/props";
export { MilvusVersion } from "./milvus-version";
export { MilvusProvider } from "./milvus-provider";
export type { SshProps, SshLoginProps } from "./ssh";
export type { RegistryAuth } from "./registry-auth";
export type { CommonConfig, MilvusConfig, NestedConfig } from "../lib/cluster/common-config";
export type { MonitoringOptions } from "../lib/cluster/monitoring/files";
export type { OnDestroy } from "../lib/cluster/on-destroy";
export type {
  BackupEngine,
  BackupSettings,
  ClientTls,
  ClusterSettings,
  Component,
  ConfigValue,
  ControlSpec,
  DataDir,
  DataDirs,
  ExternalKafkaSettings,
  ExternalPulsarSettings,
  FieldProps,
  FirewallProps,
  FunctionProps,
  GrantProps,
  Images,
  IndexProps,
  KafkaProtocol,
  KeepSpec,
  Limits,
  MinioDeploymentProps,
  MinioDrivesProps,
  LoadBalancing,
  Mode,
  OwnImages,
  Ports,
  PulsarSettings,
  RoleName,
  S3Auth,
  S3Provider,
  S3Settings,
  S3TargetSettings,
  SaslMechanism,
  SecurityProps,
  TargetSettings,
} from "../lib/cluster/spec";

export { MilvusCredentials, type MilvusCredentialsConfig } from "./bindings/milvus-credentials";
export { MilvusPeerResource, type MilvusPeerResourceConfig } from "./bindings/milvus-peer-resource";
export { MilvusClusterResource, type MilvusClusterResourceConfig } from "./bindings/milvus-cluster-resource";
export { DataMilvusStatus, type DataMilvusStatusConfig } from "./bindings/data-milvus-status";
export type { PeerReference } from "./bindings/peer-attributes";
