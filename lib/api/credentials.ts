import { createHmac, randomBytes } from "node:crypto";
import type { ClusterSecrets } from "../cluster/secrets";

/** 192 random bits in 32 characters that need no quoting anywhere. */
export const newPassword = (): string => randomBytes(24).toString("base64url");

/** Name of a MinIO user: 19 of the 20 characters that MinIO allows. */
const newUser = (): string => `milvus-${randomBytes(6).toString("hex")}`;

/** RFC 7518, 3.2 requires at least the size of the hash. */
const TOKEN_KEY_BYTES = 32;

/** Milvus' role in the cluster's own Pulsar. */
const PULSAR_ROLE = "milvus";

/** All secrets of a new cluster. */
export function newSecrets(): ClusterSecrets {
  const pulsarTokenKey = randomBytes(TOKEN_KEY_BYTES).toString("base64");
  return {
    minioRootUser: newUser(),
    minioRootPassword: newPassword(),
    milvusRootPassword: newPassword(),
    minioUser: newUser(),
    minioPassword: newPassword(),
    pulsarTokenKey,
    pulsarToken: signedToken({ sub: PULSAR_ROLE }, pulsarTokenKey),
  };
}

/** A JWT (RFC 7519) with HS256. The key is the text itself, because Pulsar doesn't decode its key file. */
export function signedToken(claims: object, key: string): string {
  const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");
  const text = `${part({ alg: "HS256", typ: "JWT" })}.${part(claims)}`;
  const signature = createHmac("sha256", key).update(text).digest("base64url");
  return `${text}.${signature}`;
}

/** Id of a new cluster, different from others with the same name. */
export const newClusterId = (name: string): string => `${name}-${randomBytes(4).toString("hex")}`;

/** What a client needs to reach and to convince a cluster's daemons: the value of a MilvusCluster's `context`. */
export interface ContextExport {
  /** Name of the cluster. */
  readonly name: string;
  /** host:port of the daemon on every peer. */
  readonly endpoints: readonly string[];
  readonly caCertPem: string;
  readonly token: string;
}
