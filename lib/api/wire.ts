import type { z } from "zod";
import type * as backups from "./schemas/backups";
import type * as changes from "./schemas/changes";
import type * as join from "./schemas/join";
import type * as replies from "./schemas/replies";
import type * as requests from "./schemas/requests";

/**
 * The JSON that daemons exchange with the provider, the CLI and each other. Both sides may be of different releases, so new fields are optional, and
 * unknown ones are ignored. The same holds for what daemons keep in etcd.
 */

/** `unjoined` → `forming` → `member` → `removed`. */
export type PeerState = HealthReply["state"];
/** GET /health (open). */
export type HealthReply = z.infer<typeof replies.healthReply>;
/** GET /ca (open): clients compare this certificate with the pin in their token before they send the token. */
export type CaReply = z.infer<typeof replies.caReply>;
/** GET /leader. */
export type LeaderReply = z.infer<typeof replies.leaderReply>;
/** GET /spec: the current spec. */
export type SpecReply = z.infer<typeof replies.specReply>;
/** GET /drift: what differs from the current spec on the peers. */
export type DriftReply = z.infer<typeof replies.driftReply>;
/** GET /loaded: what users have loaded into Milvus. */
export type LoadedReply = z.infer<typeof replies.loadedReply>;
/** GET /certificates: when a peer's certificates expire, and requests (PKCS #10, PEM) for new ones, for the peer and for its Milvus. */
export type CertificateRequests = z.infer<typeof replies.certificateRequests>;
/** PUT /certificates. */
export type RenewedCertificates = z.infer<typeof requests.renewedCertificates>;
/** GET /version (open). */
export type VersionReply = z.infer<typeof replies.versionReply>;
/** GET /internal/records: the revision of etcd after which the daemon only accepts signed records, if it knows one. */
export type RecordsReply = z.infer<typeof replies.recordsReply>;
/** POST /form, sent to every peer. Idempotent: a second one with the same spec continues with the first unfinished step. */
export type FormRequest = z.infer<typeof requests.formRequest>;
/** POST /secrets, to the leader: new secrets for a change that will introduce them. Idempotent. */
export type StagedSecrets = z.infer<typeof requests.stagedSecrets>;
/** POST /repair: everything that a member needs, whatever it has lost. Idempotent. */
export type RepairRequest = z.infer<typeof changes.repairRequest>;
export type RepairReply = z.infer<typeof replies.repairReply>;
/** Params of the job `converge`. A plan has shown all of it. */
export type ChangeParams = z.infer<typeof changes.changeParams>;
/** GET /join: what a VM needs to know before it joins. Before the cluster is formed, only the peer where `init` ran answers it. */
export type JoinTerms = z.infer<typeof join.joinTerms>;
/** POST /join. Idempotent for the same key. */
export type JoinRequest = z.infer<typeof join.joinRequest>;
/** POST /join/place, from a VM that has its certificates and a running daemon. */
export type PlaceRequest = z.infer<typeof join.placeRequest>;
/** POST /join/token */
export type JoinTokenRequest = z.input<typeof join.joinTokenRequest>;
/** VMs can join with this token until it expires. It gives no other rights. */
export type JoinTokenReply = z.infer<typeof join.joinTokenReply>;
/** The VM was admitted, and the others wait for its daemon. */
export type JoinReply = z.infer<typeof join.joinReply>;
export type FormStepProgress = FormProgress["steps"][number];
/** GET /form, and the reply of POST /form (202): progress of this peer. */
export type FormProgress = z.infer<typeof replies.formProgress>;
export type ComponentHealth = ComponentStatus["health"];
export type ComponentStatus = PeerStatus["components"][number];
export type PeerStatus = StatusReply["peers"][number];
export type Memory = NonNullable<PeerStatus["memory"]>;
export type Severity = OpenAlert["severity"];
export type OpenAlert = NonNullable<PeerStatus["alerts"]>[number];
/** An alert that has fired or was resolved. */
export type AlertEvent = z.infer<typeof replies.alertEvent>;
export type Resource = NonNullable<PeerStatus["pressure"]>[number];
/** A link between two peers that others reach. The names are sorted: a fault in one direction breaks TCP in both. */
export type BrokenLink = NonNullable<StatusReply["brokenLinks"]>[number];
export type VirtualIpStatus = NonNullable<StatusReply["virtualIp"]>;
/** Automatic actions are off. */
export type Pause = z.infer<typeof replies.pauseReply>;
/** An automatic action; docs/concepts/automatic-actions.md lists them. */
export type ActionEvent = z.infer<typeof replies.actionEvent>;
/** GET /events. */
export type EventsReply = z.infer<typeof replies.eventsReply>;
/** How many peers the cluster can still lose, no matter which ones. */
export type Tolerance = NonNullable<StatusReply["tolerance"]>;
/** Whether clients can read and write. It is tested every few seconds. */
export type ServiceStatus = NonNullable<StatusReply["service"]>;
export type OperationStatus = ServiceStatus["reads"];
/** All in bytes. */
export type StorageCapacity = NonNullable<StatusReply["capacity"]>;
/** GET /status on any peer. */
export type StatusReply = z.infer<typeof replies.statusReply>;

/** Result of a `smoke` job, which creates a collection, searches it through every peer's load balancer, and drops it. */
export interface SmokeResult {
  ok: boolean;
  checks: { name: string; ok: boolean; ms: number; detail?: string }[];
}

/** One of `faults` in the result of a `failover-test` job. */
export interface FaultResult {
  fault: "kill-coordinator" | "isolate";
  peer: string;
  /** The peer runs the only Pulsar broker, so the cluster needn't serve without it. */
  outageExpected: boolean;
  /** The longest time between two successful calls of one client. Unless the cluster has recovered, it is a lower bound. */
  downtimeMs: { reads: number; writes: number };
  recovered: boolean;
  /** Since the test began. */
  acknowledgedRows: number;
  /** Absent if they couldn't be checked. */
  missingRows?: number;
  /** Why the test has failed at this fault. */
  error?: string;
}

/** queued → running → succeeded | failed | cancelled. If the leader dies, a job stays "running", and the next leader continues it. */
export type JobState = Job["state"];
export type JobStepReport = Job["steps"][number];
/** GET /jobs/{id}. It is also stored like this in etcd. */
export type Job = z.infer<typeof replies.jobReply>;
/** POST /jobs. Returns the new job (201), or the one that was created before with the same idempotency key (200). */
export type JobRequest = z.infer<typeof requests.jobRequest>;
/** GET /jobs?state&type&limit&after, newest first. */
export type JobPage = z.infer<typeof replies.jobPage>;
/** GET /jobs/types. */
export type JobTypeReply = z.infer<typeof replies.jobTypeReply>;

/**
 * One line of a job's log. GET /jobs/{id}/log is a stream of server-sent events: `line` for each line, with `seq` as its id, and `end` with
 * the Job when it has ended. With `Last-Event-ID` or `?after=`, it starts after that line.
 */
export type JobLogLine = z.infer<typeof replies.jobLogLine>;
/** POST /teardown removes all containers of this peer, and optionally its data. Idempotent. */
export type TeardownRequest = z.infer<typeof requests.teardownRequest>;
/** The body of every error: RFC 9457 problem details. */
export type ProblemReply = z.infer<typeof replies.problemReply>;
/** One backup. GET /backups lists them, newest first. */
export type BackupSummary = BackupList["backups"][number];
/** Daemons before 0.3.0 send neither. */
export type Completeness = Pick<BackupReply, "checked" | "warnings">;
export type BackupList = z.infer<typeof backups.backupList>;
/** GET /backups/{name}. */
export type BackupReply = z.infer<typeof backups.backupReply>;
/** Reply of PUT /backups/{name}/files/{path}. */
export type BackupFile = z.infer<typeof backups.backupFile>;
/** Whether a peer can give an image to another one. */
export type ImageReply = z.infer<typeof replies.imageReply>;
