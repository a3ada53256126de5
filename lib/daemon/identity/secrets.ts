import { createPrivateKey, hkdfSync, X509Certificate } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { TokenSeal } from "../../api/token";
import type { StagedSecrets } from "../../api/wire";
import { canonicalJson } from "../../cluster/canonical";
import { CA_KEY_FILE } from "../../cluster/paths";
import { secretsId, type ClusterSecrets } from "../../cluster/secrets";
import type { ClusterSpec } from "../../cluster/spec";
import { Conflict } from "../../util/errors";
import { readIfThere, writeAtomic } from "../../util/files";
import { Serial } from "../../util/serial";

/** Secrets that the daemon needs after a restart. They are in no other file of its own. */
export interface PeerSecrets {
  readonly cluster: ClusterSecrets;
  readonly registryAuth?: { readonly username: string; readonly password: string };
  /** Where alerts are posted. */
  readonly alertWebhookUrl?: string;
  /** Private key of the cluster CA, where the cluster was begun by `init`. */
  readonly caKeyPem?: string;
}

export interface StoredSecrets extends PeerSecrets {
  /** Id of the current secrets; see secretsId. @default "1" */
  readonly of?: string;
  /** Those that a change will activate, or has activated. */
  readonly next?: StagedSecrets;
}

/** `secrets.json` in the configuration directory. Only root can read it. */
export class SecretsFile {
  private readonly path: string;
  private readonly changes = new Serial();
  /** As last read or written, in case somebody removes the file. */
  private known: StoredSecrets | undefined;

  constructor(private readonly configDir: string) {
    this.path = join(configDir, "secrets.json");
  }

  async load(): Promise<StoredSecrets | undefined> {
    const text = await readIfThere(this.path);
    if (text === undefined) return undefined;
    try {
      return (this.known = JSON.parse(text) as StoredSecrets);
    } catch {
      // Not the parser's message, because it quotes the text with its secrets.
      throw new Error(`${this.path} is damaged: send the form request again`);
    }
  }

  /** Secrets of a spec, the current one or the next. */
  async of(spec: ClusterSpec): Promise<PeerSecrets> {
    const { of = FIRST, next, ...stored } = await this.there();
    const id = secretsId(spec);
    if (of === id) return stored;
    if (next?.of === id) return { ...stored, cluster: next.cluster };
    throw new Error(`${this.path} has no generation ${id} of the cluster's secrets: apply the change again`);
  }

  /** Stores new secrets next to the current ones. Throws Conflict if their id already belongs to other secrets. */
  stage(given: StagedSecrets): Promise<void> {
    return this.changes.run(async () => {
      const stored = await this.there();
      const { of = FIRST, cluster, next } = stored;
      const known = [{ of, cluster }, ...(next ? [next] : [])].find((set) => set.of === given.of);
      if (known === undefined) return this.save({ ...stored, next: given });
      if (canonicalJson(known.cluster) === canonicalJson(given.cluster)) return;
      throw new Conflict(
        `generation ${given.of} of the cluster's secrets already has other values on this peer: choose another secretsGeneration`,
      );
    });
  }

  /** Deletes the secrets of a change that was undone. */
  forget(of: string): Promise<void> {
    return this.changes.run(async () => {
      const { next, ...inForce } = await this.there();
      if (next?.of === of) await this.save(inForce);
    });
  }

  /** Deletes secrets that are older than those of the current spec. */
  settle(spec: ClusterSpec): Promise<void> {
    return this.changes.run(async () => {
      const stored = await this.load();
      if (!stored?.next || stored.next.of !== secretsId(spec)) return;
      const { next, ...others } = stored;
      await this.save({ ...others, ...next });
    });
  }

  /** Writes the file again if it is missing: with its last content if this daemon knows it, otherwise with `given`. */
  async restore(given: StoredSecrets): Promise<void> {
    if ((await this.load()) === undefined) await this.save(this.known ?? given);
  }

  async save(secrets: StoredSecrets): Promise<void> {
    await writeAtomic(this.path, JSON.stringify(secrets), 0o600);
    this.known = secrets;
  }

  async remove(): Promise<void> {
    await rm(this.path, { force: true });
    this.known = undefined;
  }

  /**
   * Key (PEM) of the cluster's CA, with which a peer renews its own certificates. Terraform writes it to a file of its own, and `init` to the
   * secrets. Undefined if it isn't here.
   */
  async caKey(caPem: string): Promise<string | undefined> {
    const found = (await readIfThere(join(this.configDir, CA_KEY_FILE))) ?? (await this.load())?.caKeyPem;
    return found !== undefined && isKeyOf(found, caPem) ? found : undefined;
  }

  /** For a peer that leaves the cluster: with the key, it could still make certificates. */
  forgetCaKey(): Promise<void> {
    return rm(join(this.configDir, CA_KEY_FILE), { force: true });
  }

  private async there(): Promise<StoredSecrets> {
    const stored = (await this.load()) ?? this.known;
    if (stored) return stored;
    throw new Error(`${this.path} is missing: an apply brings it back`);
  }
}

/** Id of the first secrets. Clusters of early releases don't record it. */
const FIRST = "1";

function isKeyOf(keyPem: string, caPem: string): boolean {
  try {
    return new X509Certificate(caPem).checkPrivateKey(createPrivateKey(keyPem));
  } catch {
    return false;
  }
}

/**
 * A key that all daemons of the cluster can compute and Milvus can't, a different one for each purpose. It is derived from the only secret that
 * every cluster has, that Milvus doesn't know, and that never changes.
 */
export function derivedKey(
  { pulsarTokenKey }: Pick<ClusterSecrets, "pulsarTokenKey">,
  purpose: string,
): Buffer {
  return Buffer.from(hkdfSync("sha256", pulsarTokenKey, "", `milvus-onprem ${purpose}`, 32));
}

export function readTokenSeal(
  secrets: Pick<ClusterSecrets, "pulsarTokenKey">,
  tokenSha256: string,
): TokenSeal {
  return { key: derivedKey(secrets, "read-only tokens"), tokenSha256 };
}
