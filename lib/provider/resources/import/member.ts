import { createPrivateKey, X509Certificate } from "node:crypto";
import { homedir } from "node:os";
import { join } from "node:path";
import { DaemonError } from "../../../api/client";
import type { SpecReply } from "../../../api/wire";
import { type ImportId, ImportIdError, type ImportLogin, parseImportId } from "../../../cluster/import-id";
import { type ClusterSecrets, secretsId } from "../../../cluster/secrets";
import type { PeerSpec } from "../../../cluster/spec";
import type { StoredSecrets } from "../../../daemon/identity/secrets";
import type { FoundPeer } from "../../../host";
import { readText, unquoted } from "../../../util/user-text";
import { failure } from "../../framework";
import { LOOK_SECONDS, PeerSession } from "../peer-session";
import { NO_LOGIN, type SshModel, sshOptions } from "../ssh";

/** Reads an import id. `type` is the type of the resource. Throws DiagnosticsError. */
export function readId(type: string, text: string): ImportId {
  try {
    return parseImportId(text);
  } catch (error) {
    if (!(error instanceof ImportIdError)) throw error;
    throw failure(`The import id of a ${type} cannot be read`, `${error.message}. ${FORM}`);
  }
}

const FORM =
  "An id looks like ops@10.0.0.11?private_key_file=~/.ssh/id_ed25519&token_file=/run/secrets/milvus-token; see docs/guides/import.md.";

/** The `ssh` attribute for a login. It has no `host` if that is the peer's `address`. */
export function sshModel(login: ImportLogin, address: string): SshModel {
  const { jump, host } = login;
  const { sudo = null, timeoutSeconds: timeout_seconds = null } = login;
  const shared = { ...NO_LOGIN, ...credentialsModel(login), host: host === address ? null : host };
  return { ...shared, sudo, timeout_seconds, jump: jump ? jumpModel(jump) : null };
}

function jumpModel(jump: NonNullable<ImportLogin["jump"]>): NonNullable<SshModel["jump"]> {
  const { passphrase, password, private_key } = NO_LOGIN;
  return { passphrase, password, private_key, ...credentialsModel(jump), host: jump.host };
}

function credentialsModel(
  login: Omit<ImportLogin, "jump">,
): Pick<SshModel, "user" | "port" | "private_key_file" | "agent" | "host_key"> {
  return {
    user: login.user,
    port: login.port ?? null,
    private_key_file: login.privateKeyFile ?? null,
    agent: login.agent ?? null,
    host_key: login.hostKey ?? null,
  };
}

/** Content of a file that an import id names, trimmed. Throws DiagnosticsError. */
async function localFile(parameter: string, path: string): Promise<string> {
  const full = path.startsWith("~/") ? join(homedir(), path.slice(2)) : path;
  const text = await readText(full).catch((error: Error) => {
    throw unreadable(parameter, path, error.message);
  });
  if (text.trim() === "") throw unreadable(parameter, path, "it is empty");
  return unquoted(text);
}

function unreadable(parameter: string, path: string, why: string): Error {
  return failure(
    `${parameter} of the import id cannot be read`,
    `${path}: ${why}. Name a file on the machine that runs Terraform, by its absolute path.`,
  );
}

/** A VM as it describes itself. */
export interface Look extends FoundPeer {
  readonly ssh: SshModel;
  /** OpenSSH line of the host key that it presented. */
  readonly hostKey: string;
  /** That of the jump host, if there is one. */
  readonly jumpHostKey: string | null;
}

/** A member of a formed cluster, as its VM and its daemon describe it. */
export interface Member extends Look {
  readonly token: string;
  readonly inForce: SpecReply;
  readonly self: PeerSpec;
  /** The current secrets of its cluster. */
  readonly cluster: ClusterSecrets;
  readonly stored: StoredSecrets;
}

/** Reads what the VM knows, without changing anything. Throws HostError, or DiagnosticsError if the VM is not a peer. */
export async function lookAtVm(login: ImportLogin, signal: AbortSignal): Promise<Look> {
  const { findPeer, Host } = await import("../../../host/index.js");
  const timeoutSeconds = login.timeoutSeconds ?? LOOK_SECONDS;
  const reach = { address: login.host, timeoutSeconds };
  const host = await Host.connect(sshOptions(sshModel(login, login.host), reach), signal);
  try {
    const found = await findPeer(host);
    if (!found) {
      throw failure(
        `${host.target} is not a peer of a cluster`,
        "There is no identity in /etc/milvus-onprem. Name a VM that was prepared by Terraform, or by milvus-onprem init or join.",
      );
    }
    const keys = { hostKey: host.hostKey, jumpHostKey: host.jumpHostKey ?? null };
    return { ...found, ssh: sshModel(login, found.identity.address), ...keys };
  } finally {
    host.close();
  }
}

/** The first peer of an id, with the current spec from its daemon. Throws HostError or DiagnosticsError. */
export async function memberAt(
  { peers: [login], tokenFile }: ImportId,
  signal: AbortSignal,
): Promise<Member> {
  const token = await localFile("token_file", tokenFile);
  const look = await lookAtVm(login, signal);
  const { name, clusterId } = look.identity;
  if (look.secrets === undefined) {
    throw failure(
      `${name} of ${clusterId} is not a member of a formed cluster`,
      "Import it when the cluster is formed. Until then, milvus-onprem status on this VM shows what is missing.",
    );
  }
  const stored = JSON.parse(look.secrets) as StoredSecrets;
  const inForce = await specOf(look, { token, tokenFile, signal });
  const self = inForce.spec.peers.find((peer) => peer.name === name);
  if (!self) {
    throw failure(
      `${name} is not a member of ${clusterId}`,
      "It was replaced or removed. Import another peer.",
    );
  }
  return { ...look, token, inForce, self, stored, cluster: secretsInForce(stored, inForce, name) };
}

async function specOf(
  { identity: { name, address, daemonPort }, caPem, ssh, hostKey, jumpHostKey }: Look,
  o: { token: string; tokenFile: string; signal: AbortSignal },
): Promise<SpecReply> {
  const recorded = { recordedHostKey: hostKey, recordedJumpHostKey: jumpHostKey };
  const reach = { address, ...recorded, timeoutSeconds: LOOK_SECONDS };
  const session = new PeerSession({ name, ssh: sshOptions(ssh, reach), daemonPort, caPem, ...o });
  try {
    return await session.daemon.spec();
  } catch (error) {
    o.signal.throwIfAborted();
    throw refusedBy(name, o.tokenFile, error as Error);
  } finally {
    session.close();
  }
}

function refusedBy(name: string, tokenFile: string, error: Error): Error {
  if (error instanceof DaemonError && error.status === 401) {
    return failure(
      `${name} rejects the token of ${tokenFile}`,
      "It belongs to another cluster, or was rotated since then. milvus-onprem rotate-token --print on a peer generates and prints a new one.",
    );
  }
  return failure(
    `The daemon of ${name} does not report the current spec`,
    `${error.message}. It must run to be imported: see docker logs milvus-onprem on that VM.`,
  );
}

/** During an unfinished change, the peer may have two sets of secrets. */
function secretsInForce(stored: StoredSecrets, { spec }: SpecReply, name: string): ClusterSecrets {
  const { of = "1", cluster, next } = stored;
  const found = [{ of, cluster }, ...(next ? [next] : [])].find((set) => set.of === secretsId(spec));
  if (found) return found.cluster;
  throw failure(
    `${name} does not have the current secrets`,
    `Its secrets.json has generation ${of}, and ${secretsId(spec)} is current. Import another peer, or wait until this one has caught up.`,
  );
}

/**
 * Private key of the cluster's CA. It comes from the file that the id names, otherwise from the peer. Peers that release 0.1.0 has prepared don't
 * have it. Throws a DiagnosticsError without the key, because no certificate could be issued or renewed.
 */
export async function caKeyOf(member: Member, { caKeyFile }: ImportId): Promise<string> {
  const { caPem, stored, identity } = member;
  const key =
    caKeyFile === undefined
      ? (stored.caKeyPem ?? member.caKeyPem)
      : await localFile("ca_key_file", caKeyFile);
  if (key === undefined) {
    throw failure(
      `${identity.name} does not have the key of ${identity.clusterId}'s CA`,
      "Release 0.1.0 formed this cluster, and kept the key only in Terraform's state. Write ca_key_pem of the " +
        "milvus_credentials, from an older copy of the state, to a file, and name that as ca_key_file. Without the key, no peer can be " +
        "added and no certificate renewed.",
    );
  }
  if (belongs(caPem, key)) return caKeyFile === undefined ? key : `${key}\n`;
  throw failure(
    `ca_key_file is not the key of ${identity.clusterId}'s CA`,
    `${caKeyFile ?? identity.name} holds no private key, or that of another certificate. Name the key (PEM) of the CA that /etc/milvus-onprem/tls/ca.crt shows.`,
  );
}

function belongs(caPem: string, key: string): boolean {
  try {
    return new X509Certificate(caPem).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

type SecretAttribute =
  | "minio_root_user"
  | "minio_root_password"
  | "milvus_root_password"
  | "minio_user"
  | "minio_password"
  | "pulsar_token_key"
  | "pulsar_token";

/** Secrets of a cluster as the attributes of milvus_credentials and milvus_cluster. */
export function secretAttributes(s: ClusterSecrets): Record<SecretAttribute, string> {
  return {
    minio_root_user: s.minioRootUser,
    minio_root_password: s.minioRootPassword,
    milvus_root_password: s.milvusRootPassword,
    minio_user: s.minioUser,
    minio_password: s.minioPassword,
    pulsar_token_key: s.pulsarTokenKey,
    pulsar_token: s.pulsarToken,
  };
}
