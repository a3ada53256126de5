import type { DaemonClient } from "../../../api/client";
import type { ObjectQuery, ObjectReply } from "../../../api/objects";
import { DaemonError } from "../../../api/transport";
import type { Kind } from "../../../cluster/schema/objects";
import { messageOf } from "../../../util/wait";
import { type PeerReference, sessionsOf } from "../peer-reference";
import { LOOK_SECONDS, type PeerSession, soonest } from "../peer-session";

/** The JSON in `access` of a milvus_cluster. Other stacks store it, so new members must be optional. */
export interface ClusterAccess {
  readonly id: string;
  readonly version: string;
  readonly peers: readonly PeerReference[];
  readonly caPem: string;
  readonly token: string;
  readonly daemonPort: number;
  /** The cluster has `restore_from`, so declared objects may exist already. */
  readonly isRestored: boolean;
}

/** Undefined for anything else. JSON.parse's error would quote the secret text. */
export function parseAccess(text: unknown): ClusterAccess | undefined {
  try {
    const found = JSON.parse(text as string) as ClusterAccess;
    return Array.isArray(found.peers) && typeof found.version === "string" ? found : undefined;
  } catch {
    return undefined;
  }
}

/** The version for which an object's steps are computed. Undefined while Terraform doesn't know it. */
export function milvusVersionOf(
  attributes: Readonly<Record<string, unknown>> | null | undefined,
): string | undefined {
  const version = attributes?.milvus_version ?? parseAccess(attributes?.cluster)?.version;
  return typeof version === "string" ? version : undefined;
}

export class MilvusUnreachable extends Error {}

/** Terraform works on ten resources at once, and sshd drops connections beyond ten logins in progress. */
const shared = new Map<string, { sessions: PeerSession[]; users: number }>();

/** Reads an object through any peer, and passes on that peer's daemon. Throws MilvusUnreachable if none can read it. */
export async function withObject<K extends Kind, T>(
  { cluster, signal }: { cluster: string; signal: AbortSignal },
  kind: K,
  query: ObjectQuery<K>,
  work: (found: ObjectReply<K>, daemon: DaemonClient) => T | Promise<T>,
): Promise<T> {
  const access = parseAccess(cluster)!;
  const pool = shared.get(cluster) ?? {
    sessions: sessionsOf(access.peers, { ...access, signal, timeoutSeconds: LOOK_SECONDS }),
    users: 0,
  };
  shared.set(cluster, pool);
  pool.users += 1;
  try {
    const read = async ({ daemon }: PeerSession) => [await daemon.objects.read(kind, query), daemon] as const;
    const first = await soonest(pool.sessions, read).catch(({ errors }: AggregateError) => {
      signal.throwIfAborted();
      throw new MilvusUnreachable(errors.map(reasonOf).join("\n"));
    });
    return await work(...first);
  } finally {
    if (--pool.users === 0) {
      shared.delete(cluster);
      for (const session of pool.sessions) session.close();
    }
  }
}

function reasonOf(error: unknown): string {
  const isOld = error instanceof DaemonError && error.status === 404;
  return isOld ? `${error.peer}: its daemon is older than 0.3.0; deploy the cluster first` : messageOf(error);
}
