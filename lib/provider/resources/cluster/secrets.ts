import { createHmac } from "node:crypto";
import { canonicalJson } from "../../../cluster/canonical";
import { secretNeeds, type LayoutInput, type SecretNeed } from "../../../cluster/outside-secrets";
import type { ClusterSecrets, ExternalSecrets } from "../../../cluster/secrets";
import type { ClusterSpec, ClusterSpecInput } from "../../../cluster/spec";
import {
  equal,
  hasUnknown,
  UNKNOWN,
  type Diagnostic,
  type DraftModel,
  type PlanContext,
} from "../../framework";
import type { ClusterAttributes, ClusterModel } from "./schema";
import { attributePath } from "./spec-input";

type Name = keyof ClusterAttributes & string;

/** Can't change after the cluster was formed. */
const FOR_LIFE = [
  "cluster_id",
  "ca_cert_pem",
  "minio_root_user",
  "pulsar_token_key",
  "pulsar_token",
] as const satisfies readonly Name[];

/** Secrets that a new secrets_generation replaces. */
const REPLACED = [
  "minio_root_password",
  "milvus_root_password",
  "minio_user",
  "minio_password",
] as const satisfies readonly Name[];

/** Secrets of services outside the cluster that Milvus reads. */
const OF_OTHERS = [
  "s3_access_key",
  "s3_secret_key",
  "external_pulsar_token",
  "kafka_user",
  "kafka_password",
  "secret_config",
] as const satisfies readonly Name[];

/** Login for the store of backups, and the keys that encrypt them. No component of Milvus reads them. */
const OF_BACKUPS = [
  "backup_access_key",
  "backup_secret_key",
  "backup_identity",
] as const satisfies readonly Name[];
const OUTSIDE = [...OF_OTHERS, ...OF_BACKUPS] as const;

export function clusterSecrets(m: ClusterModel): ClusterSecrets {
  return {
    minioRootUser: m.minio_root_user,
    minioRootPassword: m.minio_root_password,
    milvusRootPassword: m.milvus_root_password,
    minioUser: m.minio_user,
    minioPassword: m.minio_password,
    pulsarTokenKey: m.pulsar_token_key,
    pulsarToken: m.pulsar_token,
    ...(OUTSIDE.some((name) => m[name] !== null) && { external: externalSecrets(m) }),
  };
}

function externalSecrets(m: ClusterModel): ExternalSecrets {
  const given = Object.entries(ATTRIBUTES).map(([secret, name]) => [secret, m[name] ?? undefined]);
  return Object.fromEntries(given) as ExternalSecrets;
}

/** The attributes for secrets of services outside the cluster. */
export function outsideAttributes(secrets: ExternalSecrets = {}): Partial<ClusterModel> {
  const given = Object.entries(ATTRIBUTES).map(([secret, name]) => [
    name,
    secrets[secret as keyof ExternalSecrets] ?? null,
  ]);
  return Object.fromEntries(given) as Partial<ClusterModel>;
}

/** Refuses changes that would never reach the peers. */
export function refuseOtherSecrets(c: PlanContext<ClusterAttributes>, prior: ClusterModel): void {
  const missing = [...FOR_LIFE, ...REPLACED].filter((n) => prior[n] !== null && c.planned[n] === null);
  if (missing.length > 0) return refuseMissing(c, prior, missing);
  // The state of an earlier release lacks some. Those are added, not changed.
  const others = (names: readonly Name[]): Name[] => names.filter((n) => prior[n] !== null && c.changed(n));
  for (const name of others(FOR_LIFE)) {
    c.diagnostics.error(
      `Cannot replace the credentials of cluster ${prior.name}`,
      `${name} would change, but the peers would keep using the old one. Keep the milvus_credentials that the cluster was formed with.`,
      [name],
    );
  }
  if ((c.planned.secrets_generation ?? 1) !== (prior.secrets_generation ?? 1)) return;
  for (const name of others(REPLACED)) {
    c.diagnostics.error(
      `Cannot replace the credentials of cluster ${prior.name}`,
      `${name} would change, but secrets_generation stays the same. Keep the milvus_credentials that the cluster was formed with, and raise ` +
        "secrets_generation (secretsGeneration) to replace passwords. To resume a replacement that stopped halfway, " +
        "keep the number that started it; to undo it, run milvus-onprem rollback on a peer.",
      [name],
    );
  }
}

/** Only a configuration that Terraform has generated for an import lacks them. */
function refuseMissing(
  { diagnostics }: PlanContext<ClusterAttributes>,
  { name }: ClusterModel,
  missing: readonly Name[],
): void {
  diagnostics.error(
    `Secrets of cluster ${name} are missing`,
    `Terraform leaves them out of configuration that it generates: ${missing.join(", ")}. Set each to the attribute of the same ` +
      "name of the milvus_credentials, there and in each milvus_peer, as docs/guides/import.md shows, and plan again.",
    [missing[0]!],
  );
}

type Draft = DraftModel<ClusterAttributes>;
type Outside = Pick<Draft, (typeof OUTSIDE)[number]>;

/** Whether secrets of outside services must be checked again: they change, or the services that need them do. */
export function mustCheckOutsideSecrets(
  planned: Outside & Pick<Draft, "backups">,
  prior: Outside & Pick<Draft, "backups">,
): boolean {
  return (
    OUTSIDE.some((name) => !equal(planned[name], prior[name])) ||
    canonicalJson(planned.backups ?? null) !== canonicalJson(prior.backups ?? null)
  );
}

/** Marks in the spec that change with the secrets. */
export type SecretMarks = Pick<ClusterSpecInput, "outsideSecrets" | "backupSecrets">;

/**
 * Marks for the secrets of outside services and of backups. They stay as in the current spec until a secret changes. A new mark is an HMAC with a
 * secret of the cluster, so it reveals nothing to others. UNKNOWN if a secret is.
 */
export function secretMarks(
  planned: Outside,
  prior: ClusterModel | null,
  inForce: ClusterSpec | undefined,
): SecretMarks | typeof UNKNOWN {
  const markOf = (names: readonly (typeof OUTSIDE)[number][], before: string | undefined) => {
    if (prior === null || names.every((name) => equal(planned[name], prior[name]))) return before;
    const values = names.map((name) => planned[name]);
    if (hasUnknown(values)) return UNKNOWN;
    const hmac = createHmac("sha256", prior.minio_root_password);
    return hmac.update(canonicalJson(values)).digest("hex").slice(0, MARK_LENGTH);
  };
  const outsideSecrets = markOf(OF_OTHERS, inForce?.secrets?.outside);
  const backupSecrets = markOf(OF_BACKUPS, inForce?.secrets?.backups);
  return outsideSecrets === UNKNOWN || backupSecrets === UNKNOWN
    ? UNKNOWN
    : { outsideSecrets, backupSecrets };
}

/** Enough to distinguish a few secrets, and too little to guess them. */
const MARK_LENGTH = 8;

/** Attribute of each secret of a service outside the cluster. */
const ATTRIBUTES = {
  s3AccessKey: "s3_access_key",
  s3SecretKey: "s3_secret_key",
  pulsarToken: "external_pulsar_token",
  kafkaUser: "kafka_user",
  kafkaPassword: "kafka_password",
  backupAccessKey: "backup_access_key",
  backupSecretKey: "backup_secret_key",
  backupIdentity: "backup_identity",
  config: "secret_config",
} as const satisfies Record<keyof ExternalSecrets, keyof ClusterAttributes>;

type Secrets = Pick<DraftModel<ClusterAttributes>, (typeof ATTRIBUTES)[keyof ExternalSecrets]>;

/** Secrets that the layout needs but are missing, and those that it doesn't need. Unknown ones count as neither. */
export function secretProblems(m: Secrets, input: LayoutInput): Diagnostic[] {
  return secretNeeds(input).flatMap((need): Diagnostic[] => {
    const name = ATTRIBUTES[need.secret];
    const value = m[name];
    const given = value !== null && value !== "";
    if (value === UNKNOWN || given === need.wanted) return [];
    const [what, how] = need.wanted
      ? ["missing", "give it as a sensitive value"]
      : ["not needed", "remove it"];
    const detail = `${because(need)}; ${how}.`;
    return [{ severity: "error", summary: `${name} is ${what}`, detail, path: [name] }];
  });
}

function because({ path, value }: SecretNeed): string {
  const attribute = attributePath(path).join(".");
  return value === undefined ? `There is no ${attribute}` : `${attribute} is ${JSON.stringify(value)}`;
}
