import type { ClusterSpec } from "./spec";

/** Services that hand over their segments and channels when they stop. */
export const DRAINED_SERVICES: readonly string[] = ["querynode", "streamingnode"];
/** Their grace period without `drainTimeoutSeconds`, and whenever the stop is not a planned drain. */
export const DEFAULT_GRACE_SECONDS = 30;
export const GRACEFUL_STOP = "queryNode.gracefulStopTimeout";

/** Milvus has to give up before Docker kills it: searches would still go to a killed node until its session ends. */
const EXIT_SECONDS = 5;
const DEFAULT_DRAIN_SECONDS = 120;

type Spec = Pick<ClusterSpec, "drainTimeoutSeconds">;

export interface DrainTimeouts {
  /** To move a query node's segments through Milvus' API, before the stop. */
  readonly drainSeconds: number;
  /** For what is left, after SIGTERM. Without this setting, 2.3.5 hands nothing over ("migrate data timed out" at once). */
  readonly gracefulStopSeconds: number;
  /** Between SIGTERM and SIGKILL. */
  readonly stopGraceSeconds: number;
}

export function drainTimeouts({ drainTimeoutSeconds }: Spec): DrainTimeouts {
  const gracefulStopSeconds = drainTimeoutSeconds ?? DEFAULT_GRACE_SECONDS - EXIT_SECONDS;
  return {
    drainSeconds: drainTimeoutSeconds ?? DEFAULT_DRAIN_SECONDS,
    gracefulStopSeconds,
    stopGraceSeconds: gracefulStopSeconds + EXIT_SECONDS,
  };
}

/** The longest time to drain and stop both nodes of a peer. Containers keep the grace period of the spec that they were created for. */
export function longestDrainMs(...specs: readonly Spec[]): number {
  const seconds = specs
    .map(drainTimeouts)
    .map(({ drainSeconds, stopGraceSeconds }) => drainSeconds + DRAINED_SERVICES.length * stopGraceSeconds);
  return Math.max(...seconds) * 1_000;
}
