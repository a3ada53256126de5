/**
 * Names and types of every construct's properties, for programs that no compiler has checked. Values are checked later, with the cluster.
 * `satisfies` keeps each list equal to its interface.
 */
import * as z from "zod";
import { backupSettings } from "../../lib/cluster/schema/backups";
import { externalKafka, externalPulsar, failover, pulsarSettings } from "../../lib/cluster/schema/queue";
import { clusterSettings, security } from "../../lib/cluster/schema/settings";
import { deployment, drives, s3Input, s3TargetInput, targetInput } from "../../lib/cluster/schema/storage";
import type { BackupsProps } from "../backups";
import type { ImportProps, MilvusClusterProps, TimeoutProps } from "../cluster-props";
import type { ExternalKafkaProps, ExternalPulsarProps, ExternalS3Props } from "../external-props";
import type { PeerProps } from "../peer-props";
import type { SshLoginProps, SshProps } from "../ssh";
import { isTagged, PEER } from "./tag";

export type Shape<Props> = Record<keyof Props, z.ZodType>;

const text = z.string().optional();
const number = z.number().optional();
const flag = z.boolean().optional();

/** The description completes "expected …". */
const peer = z.custom((value) => isTagged(value, PEER)).describe("a Peer");
const peerOrName = z
  .custom((value) => typeof value === "string" || isTagged(value, PEER))
  .describe("a Peer or its name");
const version = z
  .custom(
    (value) => typeof (typeof value === "object" ? (value as { name?: unknown }).name : value) === "string",
  )
  .describe('MilvusVersion.V2_6, or a string such as "2.6.27"');

const login = {
  user: z.string(),
  host: text,
  port: number,
  privateKeyFile: text,
  privateKey: text,
  passphrase: text,
  agent: flag,
  password: text,
  hostKey: text,
} satisfies Shape<SshLoginProps>;

/** The user may be given by the cluster or by the peer. */
const ssh = z.object({
  ...login,
  user: text,
  sudo: flag,
  sudoPassword: text,
  jump: z.object(login).optional(),
  timeoutSeconds: number,
} satisfies Shape<SshProps>);

const backups = z.object({
  ...backupSettings.shape,
  target: targetInput
    .extend({ s3: s3TargetInput.extend({ accessKey: z.string(), secretKey: z.string() }).optional() })
    .optional(),
  encryption: z.object({ ageIdentity: z.string() }).optional(),
} satisfies Shape<BackupsProps>);

export const clusterProps = {
  ...clusterSettings.shape,
  // Their deprecated names.
  ...security.pick({ authentication: true, clientTls: true, internalTls: true, firewall: true }).shape,
  version,
  name: text,
  ssh: ssh.optional(),
  registryAuth: z.object({ username: z.string(), password: z.string() }).optional(),
  config: z.record(z.string(), z.unknown()).optional(),
  secretConfig: z.record(z.string(), z.string()).optional(),
  backups: backups.optional(),
  restoreFrom: z.object({ backup: z.string(), allowUnencrypted: flag }).optional(),
  alertWebhookUrl: text,
  installDocker: flag,
  allowReboot: flag,
  imageArchive: text,
  deletionProtection: flag,
  onDestroy: text,
  tokenGeneration: number,
  secretsGeneration: number,
  importFrom: z.object({ tokenFile: z.string(), caKeyFile: text } satisfies Shape<ImportProps>).optional(),
  timeouts: z
    .object({ create: number, update: number, delete: number } satisfies Shape<TimeoutProps>)
    .optional(),
  createTimeoutSeconds: number,
  updateTimeoutSeconds: number,
  deleteTimeoutSeconds: number,
} satisfies Shape<MilvusClusterProps>;

export const peerProps = {
  address: z.string(),
  ssh: ssh.optional(),
  name: text,
  roles: z.array(z.string()).optional(),
  installDocker: flag,
  allowReboot: flag,
  proxy: text,
  imageArchive: text,
} satisfies Shape<PeerProps>;

export const widePoolProps = { peers: z.array(peer), ...drives.shape, ...deployment.shape };

export const hostPoolsProps = { ...widePoolProps, acceptSingleHost: flag };

export const externalS3Props = {
  ...s3Input.shape,
  bucket: deployment.shape.bucket,
  accessKey: text,
  secretKey: text,
} satisfies Shape<ExternalS3Props>;

export const pulsarSingletonProps = {
  ...pulsarSettings.shape,
  host: peer,
  lostHost: peerOrName.optional(),
  failover: failover.extend({ host: peer }).optional(),
};

export const externalPulsarProps = {
  ...externalPulsar.shape,
  token: text,
} satisfies Shape<ExternalPulsarProps>;

export const externalKafkaProps = {
  ...externalKafka.shape,
  username: text,
  password: text,
} satisfies Shape<ExternalKafkaProps>;

export const virtualIpProps = { address: z.string() };
