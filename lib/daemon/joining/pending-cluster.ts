import { rm } from "node:fs/promises";
import { join } from "node:path";
import { compileSpec } from "../../cluster/compile";
import type { ClusterSecrets } from "../../cluster/secrets";
import type { ClusterSpecInput, CompileResult, PeerAddress, StorageInput } from "../../cluster/spec";
import { readIfThere, writeAtomic } from "../../util/files";

/** A cluster that `init` has begun and that waits for its other peers. The first peer keeps this, including the secrets. */
export interface PendingCluster {
  readonly template: ClusterTemplate;
  /** Number of peers that the cluster is formed with. */
  readonly expected: number;
  readonly secrets: ClusterSecrets;
  readonly registryAuth?: { readonly username: string; readonly password: string };
  readonly alertWebhookUrl?: string;
  readonly caKeyPem: string;
  /** Peers that have joined. The first one is where `init` ran. */
  readonly peers: readonly JoinedPeer[];
}

/** A spec before its peers are known. */
export type ClusterTemplate = Omit<ClusterSpecInput, "peers" | "storage"> & {
  readonly storage: StorageTemplate;
};

/** Either an S3 endpoint, or drives that every peer has. */
export interface StorageTemplate extends Omit<StorageInput, "pools"> {
  readonly drivesPerPeer?: number;
  readonly mountPoints?: string[];
  /** A pool for each peer instead of one for all. */
  readonly poolPerHost?: boolean;
}

/** A VM that has joined with `init` or `join`. */
export interface JoinedPeer {
  readonly name: string;
  readonly address: string;
  /** SHA-256 (hex) of its public key, which identifies the VM when it asks again. */
  readonly keySha256: string;
  readonly hostname: string;
  readonly machineId?: string;
  /** As `uname -m` prints it. Absent for the first peer, whose daemon compares the others with itself. */
  readonly arch?: string;
  /** Its clock minus that of the first peer when it joined, in milliseconds. */
  readonly clockOffsetMs: number;
}

/** Addresses that count up stay in order, so that MinIO's arguments can name them as a range. */
const natural = new Intl.Collator("en", { numeric: true });

/** The spec with these peers. It doesn't depend on the order in which they joined. */
export function compileFor(t: ClusterTemplate, joined: readonly PeerAddress[]): CompileResult {
  const peers = [...joined]
    .sort((a, b) => natural.compare(a.address, b.address))
    .map(({ name, address }) => ({ name, address }));
  const names = peers.map((peer) => peer.name);
  return compileSpec({ ...t, peers, storage: storageFor(t.storage, names) });
}

function storageFor(
  { poolPerHost, drivesPerPeer, mountPoints, ...rest }: StorageTemplate,
  names: string[],
): StorageInput {
  if (rest.s3) return rest;
  const pools = poolPerHost ? names.map((name) => [name]) : [names];
  return { ...rest, pools: pools.map((peers) => ({ peers, drivesPerPeer, mountPoints })) };
}

/** The spec with placeholders for peers that have not joined yet, to find mistakes before they do. */
export function compileAhead(
  t: ClusterTemplate,
  expected: number,
  joined: readonly PeerAddress[],
): CompileResult {
  const pulsarHost = t.queue?.pulsarSingleton?.host;
  const names = Array.from({ length: expected }, (_, i) => `peer-to-come-${i + 1}`);
  if (pulsarHost !== undefined) names.unshift(pulsarHost);
  const free = names.filter((name) => !joined.some((peer) => peer.name === name));
  const missing = free.slice(0, Math.max(0, expected - joined.length));
  return compileFor(t, [...joined, ...missing.map((name) => ({ name, address: `${name}.invalid` }))]);
}

export const PENDING_CLUSTER_FILE = "gathering.json";

/** `gathering.json` in the configuration directory. Only root can read it, and it is deleted once the cluster is formed. */
export class PendingClusterFile {
  private readonly path: string;

  constructor(configDir: string) {
    this.path = join(configDir, PENDING_CLUSTER_FILE);
  }

  async load(): Promise<PendingCluster | undefined> {
    const text = await readIfThere(this.path);
    if (text === undefined) return undefined;
    try {
      return JSON.parse(text) as PendingCluster;
    } catch {
      // Not the parser's message, because it quotes the text with its secrets.
      throw new Error(`${this.path} is damaged: run milvus-onprem teardown on this VM, and init again`);
    }
  }

  save(cluster: PendingCluster): Promise<void> {
    return writeAtomic(this.path, JSON.stringify(cluster), 0o600);
  }

  remove(): Promise<void> {
    return rm(this.path, { force: true });
  }
}
