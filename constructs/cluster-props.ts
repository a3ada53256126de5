import type { MilvusConfig, NestedConfig } from "../lib/cluster/common-config";
import type { OnDestroy } from "../lib/cluster/on-destroy";
import type { ClientTls, ClusterSettings, FirewallProps } from "../lib/cluster/spec";
import type { BackupsProps, RestoreFromProps } from "./backups";
import type { MilvusVersion } from "./milvus-version";
import type { RegistryAuth } from "./registry-auth";
import type { SshProps } from "./ssh";

/** What an import needs to know besides the program. */
export interface ImportProps {
  /**
   * File with the token of the daemons' API, on the machine that runs Terraform: an absolute path, or one that starts with `~/`.
   * `milvus-onprem init` printed the token; `milvus-onprem rotate-token --print` on a peer generates and prints a new one.
   */
  readonly tokenFile: string;

  /**
   * File with the CA key. Only needed if Terraform created the cluster with release 0.1.0, and no later release has been applied.
   * @default - read from the peers
   */
  readonly caKeyFile?: string;
}

/** How long Terraform waits, in seconds. */
export interface TimeoutProps {
  /**
   * For a new cluster, including the backup of `restoreFrom`.
   * @default 1800
   */
  readonly create?: number;

  /**
   * For a change of the cluster. The change itself continues after that.
   * @default 7200
   */
  readonly update?: number;

  /**
   * For the removal of the cluster.
   * @default 600
   */
  readonly delete?: number;
}

export interface MilvusClusterProps extends ClusterSettings {
  /** Milvus version: see docs/reference/milvus-versions.md. */
  readonly version: MilvusVersion;

  /**
   * Name of the cluster, a DNS label.
   * @default - the construct's id
   */
  readonly name?: string;

  /**
   * How the machine that runs Terraform logs in to the VMs. A peer's own `ssh` replaces single properties of it.
   * @default - every peer has its own `ssh`
   */
  readonly ssh?: SshProps;

  /**
   * Login for one registry: that of `registry` or your own `images`, otherwise Docker Hub. Other images are pulled anonymously.
   * @default - anonymous
   */
  readonly registryAuth?: RegistryAuth;

  /**
   * Milvus settings by dotted key, e.g. `{ "dataCoord.segment.maxSize": 2048 }`. Common keys are type-checked, and every key is
   * checked against the version: see docs/reference/configuration.md.
   * @default - none
   */
  readonly config?: MilvusConfig;

  /**
   * Milvus settings with secret values, such as `{ "credential.openai.apikey": key.stringValue }` for embeddings. Plans show the
   * names of these settings, but not their values. Pass sensitive `TerraformVariable`s: a literal would be written to cdk.tf.json.
   * @default - none
   */
  readonly secretConfig?: Readonly<Record<string, string>>;

  /**
   * Where backups are stored, and when the cluster creates them: see docs/guides/backup.md.
   * @default - backups are created on request, and stored in the cluster's own bucket
   */
  readonly backups?: BackupsProps;

  /**
   * Fill the new cluster from a backup. It is read from the target of `backups`, or from the `ExternalS3`. Once the cluster exists, this
   * has no effect and may stay in the program.
   * @default - the cluster starts empty
   */
  readonly restoreFrom?: RestoreFromProps;

  /**
   * URL to which alerts are posted, besides the daemons' log: see docs/guides/alerts.md. It is treated as a secret, because such URLs often
   * contain a key.
   * @default - alerts are only in the daemons' log
   */
  readonly alertWebhookUrl?: string;

  /**
   * Install Docker on VMs that don't have it: see docs/getting-started/hosts.md.
   * @default false
   */
  readonly installDocker?: boolean;

  /**
   * Let the daemons reboot their VMs, one at a time, when an operator runs `milvus-onprem reboot`.
   * @default false
   */
  readonly allowReboot?: boolean;

  /**
   * Archive of images (of `milvus-onprem bundle` or `docker save`) on the machine that runs Terraform: an absolute path, or one that starts
   * with `~/`. It is sent to every VM over SSH and loaded there.
   * @default - one peer pulls each image from its registry, and the others copy it
   */
  readonly imageArchive?: string;

  /**
   * Protect the cluster against deletion.
   * @default true
   */
  readonly deletionProtection?: boolean;

  /**
   * Whether the data stays on the VMs (`keep_data`) or is deleted (`delete_data`) when the cluster is destroyed.
   * @default "keep_data"
   */
  readonly onDestroy?: OnDestroy;

  /**
   * Change this number to rotate the token of the daemons' API.
   * @default 1
   */
  readonly tokenGeneration?: number;

  /**
   * Change this number to rotate the passwords of Milvus' `root` and of MinIO's users. Milvus' roles restart for it, one at a time, and
   * clients that log in as `root` need the new `rootPassword`: see docs/guides/secrets.md.
   * @default 1
   */
  readonly secretsGeneration?: number;

  /**
   * Import an existing cluster, instead of bootstrapping one: see docs/guides/import.md. Remove this property after the deploy that
   * imports. Every peer needs `ssh.privateKeyFile` or an SSH agent.
   * @default - a new cluster is bootstrapped
   */
  readonly importFrom?: ImportProps;

  /**
   * How long Terraform waits.
   * @default - the defaults of each property
   */
  readonly timeouts?: TimeoutProps;

  /** @deprecated Use `security.authentication`. */
  readonly authentication?: boolean;
  /** @deprecated Use `security.clientTls`. */
  readonly clientTls?: ClientTls;
  /** @deprecated Use `security.internalTls`. */
  readonly internalTls?: boolean;
  /** @deprecated Use `security.firewall`. */
  readonly firewall?: FirewallProps;
  /** @deprecated Use `timeouts.create`. */
  readonly createTimeoutSeconds?: number;
  /** @deprecated Use `timeouts.update`. */
  readonly updateTimeoutSeconds?: number;
  /** @deprecated Use `timeouts.delete`. */
  readonly deleteTimeoutSeconds?: number;
}

/** What the constructor accepts: `MilvusClusterProps`, and other notations for two of them. `cluster.props` has them normalised. */
export interface MilvusClusterOptions extends Omit<MilvusClusterProps, "version" | "config"> {
  /** Milvus version, e.g. `MilvusVersion.V2_6` or `"2.6.27"`: see docs/reference/milvus-versions.md. */
  readonly version: MilvusVersion | string;

  /**
   * Milvus settings, by dotted key (`{ "dataCoord.segment.maxSize": 2048 }`) or nested as in a user.yaml. Common dotted keys are
   * type-checked, and every key is checked against the version: see docs/reference/configuration.md.
   * @default - none
   */
  readonly config?: NestedConfig;
}
