import { z } from "zod";
import type { FormRequest, StagedSecrets } from "../../api/wire";
import type { ClusterSpec, PeerAddress } from "../../cluster/spec";
import type { DaemonConfig } from "../config";
import type { Adapters } from "../forming/step";
import type { OwnCertificates } from "../identity/certificates";
import type { PeerSecrets } from "../identity/secrets";
import type { TokenInForce } from "../identity/token";
import type { Holds } from "../supervisor/containers/holds";

/**
 * What one peer does for a job. The leader asks for it with POST /internal/tasks/{name}; it may ask again after a failure. Leader and peer
 * may run different releases, so names, parameters and results stay compatible.
 */
export interface PeerTask<P = unknown, R = unknown> {
  readonly name: string;
  readonly params: z.ZodType<P>;
  run(params: P, ctx: TaskContext): Promise<R>;
}

/** Parameters, or the result, of a task that has none. */
export const nothing = z.strictObject({});
export type Nothing = z.infer<typeof nothing>;

export interface TaskContext {
  readonly config: DaemonConfig;
  readonly spec: ClusterSpec;
  readonly adapters: Adapters;
  /** Secrets of a spec; throws if this peer does not have them. */
  readonly secrets: (spec: ClusterSpec) => Promise<PeerSecrets>;
  /** Keeps the new secrets of a change until they are needed. */
  readonly stage: (given: StagedSecrets) => Promise<void>;
  /** Forgets staged secrets by their id, when their change was rolled back. */
  readonly forget: (of: string) => Promise<void>;
  readonly holds: Holds;
  readonly token: TokenInForce;
  readonly certificates: OwnCertificates;
  /** Called before components of this peer stop, so that clients of the virtual IP go to another peer first. */
  readonly beforeStop: (services: readonly string[]) => Promise<void>;
  /** Takes this peer out of the cluster, after requests under way have been answered. */
  readonly leave: () => void;
  readonly signal: AbortSignal;
}

/** Header with the term of the leader that asks. A peer that has seen a newer term refuses (409). */
export const TERM_HEADER = "milvus-onprem-term";

export interface TaskOptions {
  /** @default 120000 */
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
  /** A spec that has the peer. @default - the current one */
  readonly spec?: ClusterSpec;
}

/** How the leader has tasks done by any peer, itself included. */
export interface PeerTasks {
  /** Throws with the peer's name and the reason. */
  run<P, R>(peer: string, task: PeerTask<P, R>, params: P, o?: TaskOptions): Promise<R>;
  /** Gives a joining peer the spec and the secrets, so that it can do tasks. It can be repeated. */
  admit(peer: PeerAddress, request: FormRequest, signal: AbortSignal): Promise<void>;
}

/** The same tasks, cancelled when this signal fires. */
export function tasksUntil(signal: AbortSignal, tasks: PeerTasks): PeerTasks {
  return {
    run: (peer, task, params, o) => tasks.run(peer, task, params, { signal, ...o }),
    admit: (peer, request, own) => tasks.admit(peer, request, own),
  };
}
