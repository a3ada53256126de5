import { z } from "zod";
import { BACKUP_NAME } from "../../cluster/backups";
import { LIMITS } from "../../cluster/limits";
import { clusterSpec as schema } from "../../cluster/schema/cluster";
import type { ClusterSpec } from "../../cluster/spec";

/** Zod's type allows members that are undefined, which JSON can't have. */
export const clusterSpec = schema as unknown as z.ZodType<ClusterSpec>;

const secret = z.string().min(1).max(256);
const given = z.string().min(1).max(LIMITS.secret);
const foreign = given.optional();

export const clusterSecrets = z.strictObject({
  minioRootUser: secret,
  minioRootPassword: secret,
  milvusRootPassword: secret,
  minioUser: secret,
  minioPassword: secret,
  pulsarTokenKey: secret,
  pulsarToken: secret,
  external: z
    .strictObject({
      s3AccessKey: foreign,
      s3SecretKey: foreign,
      pulsarToken: foreign,
      kafkaUser: foreign,
      kafkaPassword: foreign,
      backupAccessKey: foreign,
      backupSecretKey: foreign,
      backupIdentity: foreign,
      config: z.record(z.string(), given).optional(),
    })
    .optional(),
});

export const formRequest = z.strictObject({
  spec: clusterSpec,
  secrets: clusterSecrets,
  registryAuth: z.strictObject({ username: z.string().min(1), password: given }).optional(),
  alertWebhookUrl: z
    .url({ protocol: /^https?$/ })
    .max(LIMITS.url)
    .optional(),
  restoreFrom: z.string().regex(BACKUP_NAME).optional().describe("backup to restore afterwards, or `latest`"),
  allowUnencrypted: z.boolean().optional().describe("accept that backup if it isn't encrypted"),
  caKeyPem: z.string().max(4096).optional().describe("sent by `init`; Terraform writes it over SSH"),
});

export const stagedSecrets = z.strictObject({
  of: z.string().regex(/^[1-9]\d{0,9}(-[0-9a-f]{8})?(\+[0-9a-f]{8})?$/),
  cluster: clusterSecrets,
});

export const teardownRequest = z.strictObject({ deleteData: z.boolean() });

const certificate = z.string().min(1).max(16_384);

/** Certificates of a peer and of its Milvus, for their existing keys. */
export const renewedCertificates = z.strictObject({
  certPem: certificate.describe("PEM"),
  milvusCertPem: certificate.describe("PEM"),
});

export const jobType = z.string().min(1).max(64);

export const idempotencyKey = z
  .string()
  .regex(/^[\w.:-]{1,128}$/, "must be 1 to 128 letters, digits or _ . : -")
  .optional()
  .describe("a second request with the same key returns the job of the first one");

export const jobRequest = z.strictObject({
  type: jobType.describe("as GET /jobs/types names it"),
  params: z.record(z.string(), z.unknown()).optional().describe("must match the schema of the type"),
  idempotencyKey,
});
