/** What the watchdog's decisions are based on: its timeouts, and which component needs which. */
import { TICK_MS } from "../../../util/periodic-task";

/** Times are in milliseconds. */
export const LIMITS = {
  /** Between two passes. Passes that are closer count as one tick. */
  tickMs: TICK_MS,
  /** Ticks for which a component is unhealthy before it is restarted. Docker calls it unhealthy only after three failed checks. */
  unhealthyTicks: 3,
  /** The same on a VM under pressure, if the component still makes progress. */
  slowTicks: 180,
  /** Ticks for which a component is stopped before it is started: Docker may be about to start it. */
  stoppedTicks: 2,
  /** Problems that occur this soon after the start of the component or the daemon don't count. */
  graceMs: 30_000,
  /** Restarts that did not help, after which the next ones have to wait. */
  loopRestarts: 3,
  /** The first wait. Each later one is twice as long. */
  firstBackoffMs: 10_000,
  /** The longest wait. */
  longestBackoffMs: 300_000,
  /** Once a component has been healthy for this long, its restarts are forgotten. */
  stableMs: 60_000,
  /** Crashes and restarts this soon after a component lacked something that it needs don't count. */
  dependencyGraceMs: 60_000,
};

export type Limits = Readonly<typeof LIMITS>;

/**
 * What Milvus' roles need, in the order in which it starts. The roles start together after it. nginx comes last, because the roles reach MinIO
 * through it. It needs nothing itself: without a proxy on its own peer, it uses those of the other peers.
 */
export const BASE = ["etcd", "minio", "pulsar", "nginx"];

/** Members of a quorum. While one runs, its vote may be needed, so it is never stopped, however unhealthy it is. */
export const VOTERS = ["etcd", "minio"];
