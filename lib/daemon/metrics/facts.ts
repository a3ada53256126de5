import type { ComponentHealth, JobState, Memory, OpenAlert, Resource, Tolerance } from "../../api/wire";
import type { Disk } from "../../plan/disk";
import type { LostDrive } from "../../plan/resilience";

/** The facts for one scrape. If a member is undefined, its value is unknown, and there is no series for it. */
export interface Facts {
  readonly version: string;
  readonly node: string;
  readonly leads: boolean;
  /** Term of the current leader. */
  readonly term?: number;
  /** The cluster was stopped on purpose; undefined if this peer is in no cluster. */
  readonly stopped?: boolean;
  /** Members of the cluster and whether their daemons answer. */
  readonly peers: readonly { readonly name: string; readonly reachable: boolean }[];
  /** Of this peer. */
  readonly components: readonly { readonly name: string; readonly health: ComponentHealth }[];
  readonly watchdog?: {
    readonly restarts: readonly { readonly component: string; readonly count: number }[];
    /** Components that restarts have not helped yet. */
    readonly looping: readonly string[];
  };
  readonly supervisor?: {
    readonly paused: boolean;
    /** This peer is. */
    readonly outOfService: boolean;
    readonly pressure: readonly Resource[];
    readonly links: readonly { readonly peer: string; readonly loss: number }[];
  };
  /** Whether clients can read and write through the load balancer of this peer. */
  readonly service?: Readonly<Record<"read" | "write", OperationFacts>>;
  /** Whether this peer has the virtual IP; undefined where there is none. */
  readonly hasVirtualIp?: boolean;
  /** Of the slowest probe in the last interval. */
  readonly probeSeconds?: number;
  readonly alerts?: readonly OpenAlert[];
  readonly memory?: Memory;
  readonly jobs: readonly JobFact[];
  readonly etcd?: {
    /** Seconds that a read with quorum took; undefined when it failed. */
    readonly readSeconds?: number;
    /** Database of this peer's member, in bytes. */
    readonly dbSizeBytes?: number;
    readonly alarms?: number;
  };
  readonly minio: readonly {
    readonly peer: string;
    readonly drives: number;
    readonly drivesOnline: number;
  }[];
  readonly disks?: readonly Disk[];
  /** Drives of all peers that MinIO can't count on. */
  readonly lostDrives?: readonly LostDrive[];
  /** Peers that may be lost right now. */
  readonly tolerance?: Tolerance;
  /** Ends of validity, in seconds since 1970. */
  readonly certificates: readonly { readonly name: "ca" | "peer" | "milvus"; readonly notAfter: number }[];
  readonly process: {
    readonly cpuSeconds: number;
    readonly residentBytes: number;
    readonly heapUsedBytes: number;
    readonly openFds?: number;
    readonly startSeconds: number;
  };
}

export interface OperationFacts {
  readonly ok: boolean;
  /** Whether it has worked since this daemon started. */
  readonly worked: boolean;
  /** When it last worked; if it hasn't, when it was first tried. ISO 8601, UTC. */
  readonly since: string;
}

/** What the metrics need of a job. Times are ISO 8601. */
export interface JobFact {
  readonly type: string;
  readonly state: JobState;
  readonly startedAt?: string;
  readonly endedAt?: string;
}
