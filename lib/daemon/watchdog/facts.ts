import type { Disk } from "../../plan/disk";

/** For metrics and status: what the watchdog sees now, and has counted since the daemon started. */
export interface WatchdogFacts {
  /** Restarts of a component, by the watchdog or by Docker after a crash. */
  readonly restarts: readonly { readonly component: string; readonly count: number }[];
  /** Components that restarts have not helped yet. */
  readonly stopped: readonly string[];
  /** Peers that do not answer this one. */
  readonly peersDown: readonly string[];
  /** Disks with data of this peer. */
  readonly disks: readonly Disk[];
  /** Undefined while it isn't known: the cluster is stopped, or this daemon has just started. */
  readonly service?: ServiceFacts;
  /** Why `service` has been unknown for a minute. */
  readonly probeError?: string;
}

/** Whether clients can read and write through this peer's load balancer, according to the probes. */
export interface ServiceFacts {
  readonly read: OperationFacts;
  readonly write: OperationFacts;
}

export interface OperationFacts {
  readonly ok: boolean;
  /** Whether it has worked since this daemon started. */
  readonly worked: boolean;
  /** When it last worked; if it hasn't, when it was first tried. ISO 8601, UTC. */
  readonly since: string;
}
