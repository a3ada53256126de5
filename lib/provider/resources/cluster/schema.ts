import {
  bool,
  list,
  map,
  number,
  object,
  objects,
  string,
  textLines,
  type Attributes,
  type Model,
} from "../../framework";
import { checkAgeIdentity } from "../../../cluster/age";
import { checkSecret, checkSecretConfig } from "../../../cluster/limits";
import { checkBackupName } from "../../../cluster/restore-from";
import { checkWebhookUrl } from "../../../cluster/validators";
import { oneOf, secondsProblem } from "../checks";
import { ON_DESTROY, type OnDestroy } from "../../../cluster/on-destroy";
import { peersAttribute } from "../peer-reference";
import { specAttributes } from "./spec-attributes";

/** Forming pulls images of some GB on every VM. */
export const DEFAULT_CREATE_SECONDS = 1800;
export const DEFAULT_DELETE_SECONDS = 600;
/** A rolling upgrade of fifty peers takes its time. */
export const DEFAULT_UPDATE_SECONDS = 7200;

const optional = { optional: true } as const;

const secret = { required: true, sensitive: true } as const;
/** A secret that milvus_credentials has made. */
const generated = (name: string) =>
  string({ ...secret, description: `\`${name}\` of the milvus_credentials.` });
const outside = { optional: true, sensitive: true, validate: checkSecret } as const;
const computed = { computed: true, keep: true } as const;

export const clusterAttributes = {
  ...specAttributes,
  peers: peersAttribute,
  registry_auth: object(
    {
      username: string({ required: true, description: "Name of the user." }),
      password: string({ ...secret, validate: checkSecret, description: "Password of the user." }),
    },
    { ...optional, description: "Login for the registry. Default: anonymous." },
  ),
  restore_from: object(
    {
      backup: string({
        required: true,
        validate: checkBackupName,
        description: 'Name of the backup, or "latest" for the newest complete one.',
      }),
      allow_unencrypted: bool({
        ...optional,
        description:
          "Restore a backup that is not encrypted, although backups.encryption is set. Anyone who can write to the target could have put it there. Default: false.",
      }),
    },
    {
      ...optional,
      description:
        "Fill the new cluster from a backup in backups.target. Has no effect once the cluster exists. Default: it starts empty.",
    },
  ),
  alert_webhook_url: string({
    ...optional,
    sensitive: true,
    validate: checkWebhookUrl,
    description:
      "URL to which alerts are posted, besides the daemons' log. Default: alerts are only in the log.",
  }),
  cluster_id: string({ required: true, description: "`id` of the milvus_credentials." }),
  ca_cert_pem: string({ required: true, description: "`ca_cert_pem` of the milvus_credentials." }),
  token: generated("token"),
  minio_root_user: generated("minio_root_user"),
  minio_root_password: generated("minio_root_password"),
  milvus_root_password: generated("milvus_root_password"),
  minio_user: generated("minio_user"),
  minio_password: generated("minio_password"),
  pulsar_token_key: generated("pulsar_token_key"),
  pulsar_token: generated("pulsar_token"),
  secrets_generation: number({
    optional: true,
    description:
      "The same number as in the milvus_credentials. While it stays, a change of the secrets above is rejected. Default: 1.",
  }),
  s3_access_key: string({
    ...outside,
    description: 'Access key for storage.s3. Required with auth = "keys". Default: none.',
  }),
  s3_secret_key: string({ ...outside, description: "Secret of s3_access_key. Default: none." }),
  external_pulsar_token: string({
    ...outside,
    description: "Token (JWT) for queue.external_pulsar. Default: none.",
  }),
  kafka_user: string({
    ...outside,
    description: "User for queue.external_kafka. Required with a SASL protocol. Default: none.",
  }),
  kafka_password: string({ ...outside, description: "Password of kafka_user. Default: none." }),
  backup_access_key: string({
    ...outside,
    description: "Access key for backups.target.s3, where it is required. Default: none.",
  }),
  backup_secret_key: string({ ...outside, description: "Secret of backup_access_key. Default: none." }),
  backup_identity: string({
    ...outside,
    validate: checkAgeIdentity,
    description:
      "Identities of age for backups.encryption, one per line. The first one encrypts; all of them decrypt. Keep a copy elsewhere. Default: none.",
  }),
  secret_config: map("string", {
    ...outside,
    validate: checkSecretConfig,
    description:
      "Milvus settings like those in `config`, but with secret values, such as keys of embedding services. Default: none.",
  }),
  deletion_protection: bool({
    default: true,
    description: "Protect the cluster against deletion. Default: true.",
  }),
  on_destroy: string({
    default: "keep_data" satisfies OnDestroy,
    validate: oneOf(ON_DESTROY),
    description:
      'Whether the data stays on the VMs ("keep_data") or is deleted ("delete_data") when the cluster is destroyed. Default: "keep_data".',
  }),
  timeouts: object(
    {
      create: number({
        ...optional,
        validate: secondsProblem,
        description: `Seconds that bootstrapping the cluster may take, including the backup of restore_from. Default: ${DEFAULT_CREATE_SECONDS}.`,
      }),
      update: number({
        ...optional,
        validate: secondsProblem,
        description: `Seconds that an apply waits for a change of the cluster; the change continues after that. Default: ${DEFAULT_UPDATE_SECONDS}.`,
      }),
      delete: number({
        ...optional,
        validate: secondsProblem,
        description: `Seconds that removing the cluster may take. Default: ${DEFAULT_DELETE_SECONDS}.`,
      }),
    },
    { ...optional, description: "How long Terraform waits." },
  ),
  id: string({ ...computed, description: "Id of the cluster." }),
  endpoint: string({
    ...computed,
    description:
      "`host:port` where clients connect: that of virtual_ip, or of the first peer's load balancer if there is none.",
  }),
  endpoints: list("string", { ...computed, description: "`host:port` of every peer's load balancer." }),
  context: string({
    ...computed,
    sensitive: true,
    description: "CLI context for the cluster, as JSON, for `milvus-onprem context add NAME --from -`.",
  }),
  access: string({
    ...computed,
    sensitive: true,
    description:
      "For `cluster` of databases, collections, aliases, roles and users. It has the SSH logins and the token.",
  }),
  read_token: string({
    ...computed,
    sensitive: true,
    description:
      "Read-only token of the daemons' API, for Prometheus and the console. It changes with token.",
  }),
  leader: string({ ...computed, description: "Name of the peer whose daemon is the leader." }),
  generation: number({ ...computed, description: "Increments with every change of the cluster." }),
  rollout: list("string", {
    ...computed,
    description: "Steps of the planned change, or of the last one, in order.",
  }),
  drift: objects(
    {
      peer: string({ computed: true, description: "Name of the peer." }),
      kind: string({ computed: true, description: '"file", "container", "certificate" or "data".' }),
      name: string({ computed: true, description: "Name of the file or component." }),
      expected: string({ computed: true, description: "What it should be." }),
      found: string({ computed: true, description: "What it is." }),
    },
    {
      ...computed,
      description: "Drift: changes made on the peers outside Terraform. The next apply reverts them.",
    },
  ),
  resilience: list("string", {
    ...computed,
    description: "Fault tolerance of the cluster, one line per layer.",
  }),
  links: list("string", {
    ...computed,
    description: "How each connection between components is protected.",
  }),
  rendered: textLines({
    ...computed,
    description:
      "Every file on the peers, by name, with secrets masked. Files that are the same appear once.",
  }),
  status: string({ ...computed, description: '"ok", "degraded", "down", "stopped" or "unformed".' }),
} satisfies Attributes;

export type ClusterAttributes = typeof clusterAttributes;
export type ClusterModel = Model<ClusterAttributes>;
