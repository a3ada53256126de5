import { newClusterId, newSecrets } from "../../api/credentials";
import { newToken } from "../../api/token";
import { checkGeneration, checkName } from "../../cluster/validators";
import {
  type Attributes,
  type Model,
  number,
  type PlanContext,
  type Resource,
  string,
  UNKNOWN,
} from "../framework";
import { caKeyOf, memberAt, readId, secretAttributes } from "./import/member";

const secret = { computed: true, keep: true, sensitive: true } as const;

const attributes = {
  cluster_name: string({
    required: true,
    validate: checkName,
    description: "Name of the cluster, a DNS label.",
  }),
  token_generation: number({
    default: 1,
    description: "Change this number to rotate the token. Default: 1.",
  }),
  secrets_generation: number({
    optional: true,
    validate: checkGeneration,
    description:
      "Change this number, here and in the milvus_cluster, to rotate the passwords of Milvus' root and of MinIO's users. Default: 1.",
  }),
  id: string({ computed: true, keep: true, description: "Id of the cluster." }),
  ca_cert_pem: string({
    computed: true,
    keep: true,
    description: "Certificate of the cluster's own CA, PEM.",
  }),
  ca_key_pem: string({ ...secret, description: "Private key of that CA, PEM." }),
  token: string({ ...secret, description: "Bearer token of the daemons' API." }),
  minio_root_user: string({ ...secret, description: "Name of MinIO's administrator." }),
  minio_root_password: string({ ...secret, description: "Password of MinIO's administrator." }),
  milvus_root_password: string({ ...secret, description: "Password of Milvus' user root." }),
  minio_user: string({ ...secret, description: "User with which Milvus logs in to MinIO." }),
  minio_password: string({ ...secret, description: "Password of minio_user." }),
  pulsar_token_key: string({ ...secret, description: "Key with which Pulsar checks tokens, base64." }),
  pulsar_token: string({ ...secret, description: "Token with which Milvus logs in to Pulsar." }),
} satisfies Attributes;

/** Secrets that are missing in the state of an earlier release. */
const LATER = ["minio_user", "minio_password", "pulsar_token_key", "pulsar_token"] as const;

/** Secrets that a new secrets_generation replaces. The name of MinIO's root user stays, as it is not a secret. */
const REPLACED = ["minio_root_password", "milvus_root_password", "minio_user", "minio_password"] as const;

/** All secrets of a cluster, generated once. They are only in Terraform's state, so deleting the resource deletes them. */
export const credentials: Resource<typeof attributes> = {
  type: "milvus_credentials",
  schema: {
    attributes,
    description:
      "Certificate authority and secrets of one cluster, generated once and kept in Terraform's state.",
  },

  plan,

  async create({ planned }) {
    const { createCa } = await import("../../pki/index.js");
    const ca = await createCa(`${planned.cluster_name} CA`);
    return {
      id: newClusterId(planned.cluster_name!),
      ca_cert_pem: ca.certPem,
      ca_key_pem: ca.keyPem,
      token: newToken(ca.certPem),
      ...secretAttributes(newSecrets()),
    };
  },

  async import(text, { signal }) {
    const id = readId("milvus_credentials", text);
    const member = await memberAt(id, signal);
    const { name, secrets: { generation } = { generation: 1 } } = member.inForce.spec;
    return {
      cluster_name: name,
      id: member.identity.clusterId,
      token_generation: id.tokenGeneration,
      secrets_generation: generation > 1 ? generation : null,
      ca_cert_pem: member.caPem,
      ca_key_pem: await caKeyOf(member, id),
      token: member.token,
      ...secretAttributes(member.cluster),
    };
  },

  /** New secrets are used after the milvus_cluster was updated with them. */
  async update({ planned, prior }) {
    const rotated = planned.token_generation !== prior.token_generation;
    return {
      ...(rotated && { token: newToken(prior.ca_cert_pem!) }),
      ...(isEarlier(prior) && fresh(LATER)),
      ...(replacesSecrets(planned, prior) && fresh(REPLACED)),
    };
  },
};

type CredentialsModel = Model<typeof attributes>;

const isEarlier = (prior: CredentialsModel): boolean => LATER.some((name) => prior[name] === null);

/** New values for these attributes, all from one set, because key and token belong together. */
function fresh(names: readonly (typeof LATER | typeof REPLACED)[number][]): Partial<CredentialsModel> {
  const all = secretAttributes(newSecrets());
  return Object.fromEntries(names.map((name) => [name, all[name]]));
}

type Generation = Pick<CredentialsModel, "secrets_generation">;

function replacesSecrets(planned: Generation, prior: Generation): boolean {
  return (planned.secrets_generation ?? 1) !== (prior.secrets_generation ?? 1);
}

function plan({ changed, diagnostics, planned, prior }: PlanContext<typeof attributes>): void {
  if (prior !== null && changed("token_generation")) planned.token = UNKNOWN;
  if (prior !== null && isEarlier(prior)) for (const name of LATER) planned[name] = UNKNOWN;
  if (prior !== null && replacesSecrets(planned as Generation, prior))
    for (const name of REPLACED) planned[name] = UNKNOWN;
  if (changed("cluster_name")) {
    diagnostics.error(
      `Cannot rename cluster ${prior?.cluster_name}`,
      `Its name is part of its certificates and its id. Put cluster_name back to "${prior?.cluster_name}", or create another cluster with its own credentials.`,
      ["cluster_name"],
    );
  }
}
