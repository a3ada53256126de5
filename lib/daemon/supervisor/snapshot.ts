import type { ProbeSample } from "../../api/observability";
import type { Resource } from "../../api/wire";
import type { ClusterSpec } from "../../cluster/spec";
import type { Disk } from "../../plan/disk";
import type { LostDrive } from "../../plan/resilience";
import type { FiringAlert } from "../alerts/alert";
import type { ScheduleStates } from "../backup-schedule";
import type { OutOfServiceRecord, PauseRecord, Snapshot, StopRecord } from "../store/records";
import type { CanaryState } from "./canary";
import type { ContainerStates } from "./containers/watchdog";
import type { Report } from "./network/report";

/** Everything that one supervisor knows at one tick. Decisions, alerts, status and metrics only read this. */
export interface ClusterSnapshot {
  /** Monotonic. */
  readonly nowMs: number;
  /** Since this supervisor started. */
  readonly uptimeMs: number;
  /** Since the loop last stalled, as it does when the VM is paused. */
  readonly sinceStallMs: number;
  readonly self: string;
  readonly spec: ClusterSpec;
  readonly leads: boolean;
  /** Undefined while etcd is unavailable. */
  readonly records: Snapshot | undefined;
  /** The last known records, even while etcd is unavailable. */
  readonly stopped: StopRecord | undefined;
  readonly paused: PauseRecord | undefined;
  /** Ignored after 10 s without etcd: that peer's vote may be what is missing. */
  readonly outOfService: OutOfServiceRecord | undefined;
  /** Peers whose MinIO drives lack what was written while they were offline. */
  readonly unhealed: readonly string[];
  /** False in monitor mode, and while automatic actions are paused. */
  readonly mayAct: boolean;
  /** Recent reports by peer, including this peer's. */
  readonly reports: ReadonlyMap<string, Report>;
  /** Other peers whose daemons don't respond, and for how long. */
  readonly unresponsive: ReadonlyMap<string, number>;
  /** Undefined before the first list from Docker. */
  readonly containers: ContainerStates | undefined;
  /** When the local proxy was last known to have a session in etcd. */
  readonly proxySessionMs: number;
  /** Local components that neither respond nor use any CPU time. */
  readonly hung: readonly string[];
  /** The local etcd member is unhealthy, but others respond. */
  readonly isEtcdLagging: boolean;
  readonly canary: CanaryState;
  readonly probes: readonly ProbeSample[];
  /** After the previous tick. */
  readonly firing: readonly FiringAlert[];
  readonly schedules: ScheduleStates;
  /** Undefined before the first check, as are the following. */
  readonly disks: readonly Disk[] | undefined;
  /** Local drives that MinIO can't use. */
  readonly drives: readonly LostDrive[] | undefined;
  readonly pressure: readonly Resource[] | undefined;
  readonly isPulsarUp: boolean | undefined;
  readonly firewallError: string | undefined;
}
