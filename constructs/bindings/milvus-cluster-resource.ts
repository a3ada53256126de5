import { Token, type TerraformMetaArguments } from "cdktf";
import type { Construct } from "constructs";
import { clusterInput } from "../../lib/cluster/schema/cluster";
import type { ClusterSpecInput, ConfigValue } from "../../lib/cluster/spec";
import type { OnDestroy } from "../../lib/cluster/on-destroy";
import type { RegistryAuth } from "../registry-auth";
import { snakeKeys, type Attributes } from "./attributes";
import { MilvusResource } from "./milvus-resource";
import { peerAttributes, type PeerReference } from "./peer-attributes";

/** Attributes of the cluster's specification, described in docs/reference/properties.md. */
type SpecConfig = Omit<
  ClusterSpecInput,
  "peers" | "storage" | "config" | "secretConfig" | "outsideSecrets" | "backupSecrets"
>;

export interface MilvusClusterResourceConfig extends TerraformMetaArguments, Readonly<SpecConfig> {
  readonly peers: readonly PeerReference[];
  readonly storage?: ClusterSpecInput["storage"];
  readonly config?: Readonly<Record<string, ConfigValue>>;
  readonly registryAuth?: RegistryAuth;
  readonly restoreFrom?: { readonly backup: string; readonly allowUnencrypted?: boolean };
  readonly alertWebhookUrl?: string;
  /** Id of the milvus_credentials. */
  readonly clusterId: string;
  readonly caCertPem: string;
  readonly token: string;
  readonly minioRootUser: string;
  readonly minioRootPassword: string;
  readonly milvusRootPassword: string;
  readonly minioUser: string;
  readonly minioPassword: string;
  readonly pulsarTokenKey: string;
  readonly pulsarToken: string;
  /** For an object store outside the cluster. */
  readonly s3AccessKey?: string;
  readonly s3SecretKey?: string;
  /** For a Pulsar outside the cluster. */
  readonly externalPulsarToken?: string;
  /** For a Kafka outside the cluster. */
  readonly kafkaUser?: string;
  readonly kafkaPassword?: string;
  /** For the store in `backups.target`. */
  readonly backupAccessKey?: string;
  readonly backupSecretKey?: string;
  /** For `backups.encryption`. */
  readonly backupIdentity?: string;
  /** Settings of Milvus with secret values. */
  readonly secretConfig?: Readonly<Record<string, string>>;
  readonly deletionProtection?: boolean;
  readonly onDestroy?: OnDestroy;
  readonly createTimeoutSeconds?: number;
  readonly updateTimeoutSeconds?: number;
  readonly deleteTimeoutSeconds?: number;
}

/** A configuration, or a function that returns it at synth, when the construct tree is complete. */
type Late<T> = T | (() => T);

/** Terraform resource `milvus_cluster`: a cluster that is formed from prepared peers. */
export class MilvusClusterResource extends MilvusResource {
  public static readonly tfResourceType = "milvus_cluster";

  constructor(
    scope: Construct,
    id: string,
    private readonly config: Late<MilvusClusterResourceConfig>,
    meta: TerraformMetaArguments = {},
  ) {
    super(scope, id, MilvusClusterResource.tfResourceType, typeof config === "function" ? meta : config);
  }

  public get id(): string {
    return this.getStringAttribute("id");
  }

  /** host:port where clients connect. */
  public get endpoint(): string {
    return this.getStringAttribute("endpoint");
  }

  /** host:port of every peer's load balancer. */
  public get endpoints(): string[] {
    return this.getListAttribute("endpoints");
  }

  /** What the command line needs to reach the cluster, as JSON. Sensitive. */
  public get context(): string {
    return this.getStringAttribute("context");
  }

  /** What objects in Milvus need to reach the cluster. Sensitive. */
  public get access(): string {
    return this.getStringAttribute("access");
  }

  /** Read-only token of the daemons' API. Sensitive. */
  public get readToken(): string {
    return this.getStringAttribute("read_token");
  }

  /** Name of the peer whose daemon leads the others. */
  public get leader(): string {
    return this.getStringAttribute("leader");
  }

  /** Goes up by one with every change of the cluster. */
  public get generation(): number {
    return this.getNumberAttribute("generation");
  }

  /** What the cluster survives, one line for each layer. */
  public get resilience(): string[] {
    return this.getListAttribute("resilience");
  }

  /** How each connection between components is protected. */
  public get links(): string[] {
    return this.getListAttribute("links");
  }

  /** Steps of the last change. */
  public get rollout(): string[] {
    return this.getListAttribute("rollout");
  }

  public get status(): string {
    return this.getStringAttribute("status");
  }

  protected override attributes(): Attributes {
    const c = typeof this.config === "function" ? this.config() : this.config;
    return {
      ...(snakeKeys(specOf(c)) as Attributes),
      peers: c.peers.map(peerAttributes),
      config:
        c.config && Object.fromEntries(Object.entries(c.config).map(([key, value]) => [key, text(value)])),
      registry_auth: c.registryAuth && {
        username: c.registryAuth.username,
        password: c.registryAuth.password,
      },
      restore_from: snakeKeys(c.restoreFrom),
      alert_webhook_url: c.alertWebhookUrl,
      ...secretAttributes(c),
      secrets_generation: c.secretsGeneration,
      deletion_protection: c.deletionProtection,
      on_destroy: c.onDestroy,
      timeouts: timeoutAttributes(c),
    };
  }
}

function specOf(c: MilvusClusterResourceConfig): object {
  const names = Object.keys(clusterInput.shape) as (keyof typeof clusterInput.shape)[];
  return Object.fromEntries(names.map((name) => [name, c[name]]));
}

/** String() would destroy a token. */
function text(value: ConfigValue): string {
  return Token.isUnresolved(value) ? Token.asString(value) : String(value);
}

function secretAttributes(c: MilvusClusterResourceConfig): Attributes {
  return {
    cluster_id: c.clusterId,
    ca_cert_pem: c.caCertPem,
    token: c.token,
    minio_root_user: c.minioRootUser,
    minio_root_password: c.minioRootPassword,
    milvus_root_password: c.milvusRootPassword,
    minio_user: c.minioUser,
    minio_password: c.minioPassword,
    pulsar_token_key: c.pulsarTokenKey,
    pulsar_token: c.pulsarToken,
    s3_access_key: c.s3AccessKey,
    s3_secret_key: c.s3SecretKey,
    external_pulsar_token: c.externalPulsarToken,
    kafka_user: c.kafkaUser,
    kafka_password: c.kafkaPassword,
    backup_access_key: c.backupAccessKey,
    backup_secret_key: c.backupSecretKey,
    backup_identity: c.backupIdentity,
    secret_config: c.secretConfig,
  };
}

function timeoutAttributes(c: MilvusClusterResourceConfig): Attributes | undefined {
  const seconds = {
    create: c.createTimeoutSeconds,
    update: c.updateTimeoutSeconds,
    delete: c.deleteTimeoutSeconds,
  };
  return Object.values(seconds).every((s) => s === undefined) ? undefined : seconds;
}
