import type { Loaded } from "../plan/crowded";
import type { Disk } from "../plan/disk";
import type { Drift } from "../plan/drift";
import type { LostDrive } from "../plan/resilience";
import type { FormStepKind } from "../plan/form";
import type { ClusterSecrets } from "../cluster/secrets";
import type { BackupEngine, ClusterSpec } from "../cluster/spec";

/**
 * The JSON that daemons exchange with the provider, the CLI and each other. Both sides may be of different releases, so new fields are optional, and
 * unknown ones are ignored. The same holds for what daemons keep in etcd.
 */

/** `unjoined` → `forming` → `member` → `removed`. */
export type PeerState = "unjoined" | "forming" | "member" | "removed";

/** GET /health (open). */
export interface HealthReply {
  status: "ok" | "degraded";
  state: PeerState;
  /** Why it is degraded. Anybody can read this. */
  reason?: string;
}

/** GET /ca (open): clients compare this certificate with the pin in their token before they send the token. */
export interface CaReply {
  certPem: string;
}

/** GET /leader. */
export interface LeaderReply {
  /** Nobody leads while there is no quorum, or for up to the TTL after a leader died. */
  leader?: { peer: string; address: string; term: string };
}

/** GET /spec: the current spec. */
export interface SpecReply {
  generation: number;
  digest: string;
  spec: ClusterSpec;
  /** Job and target of a change that has begun and not ended. */
  unfinished?: { job: string; spec: ClusterSpec };
}

/** GET /drift: what differs from the current spec on the peers. */
export interface DriftReply {
  /** Of the spec that was compared with. */
  generation: number;
  found: Drift[];
  /** Peers that could not look, each with the reason. */
  missing: { peer: string; reason: string }[];
}

/** GET /loaded: what users have loaded into Milvus. */
export interface LoadedReply {
  collections: Loaded[];
}

/** GET /certificates: when a peer's certificates expire, and requests (PKCS #10, PEM) for new ones, for the peer and for its Milvus. */
export interface CertificateRequests {
  csrPem: string;
  milvusCsrPem: string;
  /** Certificate of the CA that must sign them. */
  caPem: string;
  /** When the first of them expires, ISO 8601. */
  end: string;
  /** They must be renewed soon, and the peer can't do that itself. */
  due: boolean;
  /** Whether the peer's certificate has the name that etcd requires. Absent from daemons of earlier releases. */
  inEtcd?: boolean;
  /** Whether the peer renews them itself. Daemons of earlier releases never do. */
  renews?: boolean;
}

/** PUT /certificates. */
export interface RenewedCertificates {
  certPem: string;
  milvusCertPem: string;
}

/** GET /version (open). */
export interface VersionReply {
  version: string;
  node: string;
}

/** GET /internal/records: the revision of etcd after which the daemon only accepts signed records, if it knows one. */
export interface RecordsReply {
  signedSince?: string;
}

/** POST /form, sent to every peer. Idempotent: a second one with the same spec continues with the first unfinished step. */
export interface FormRequest {
  spec: ClusterSpec;
  secrets: ClusterSecrets;
  /** Login for the image registry, if it needs one. */
  registryAuth?: { username: string; password: string };
  /** URL to which alerts are posted. It is secret, because such URLs often contain a key. */
  alertWebhookUrl?: string;
  /** Backup to restore after forming, or LATEST. Forming doesn't start if the target lacks it. */
  restoreFrom?: string;
  /** Accept an unencrypted backup although the cluster encrypts its own. @default false */
  allowUnencrypted?: boolean;
  /**
   * Private key of the cluster's CA, if `init` made the cluster: its peers then admit others themselves. Terraform writes the key over SSH
   * instead.
   */
  caKeyPem?: string;
}

/** POST /secrets, to the leader: new secrets for a change that will introduce them. Idempotent. */
export interface StagedSecrets {
  /** Names them; see secretsId. */
  of: string;
  cluster: ClusterSecrets;
}

/** POST /repair: everything that a member needs, whatever it has lost. Idempotent. */
export interface RepairRequest extends Omit<FormRequest, "restoreFrom" | "allowUnencrypted"> {
  /** Of the spec, which is the one in force. */
  generation: number;
  /** What was found to be lost on this peer. */
  drift: readonly Drift[];
}

export interface RepairReply {
  /** Components whose containers were restored. */
  services: string[];
}

/** Params of the job `converge`. A plan has shown all of it. */
export interface ChangeParams {
  /** The current spec when the change was planned. */
  readonly from: ClusterSpec;
  readonly to: ClusterSpec;
  /** Target of an earlier, unfinished change. */
  readonly unfinished?: ClusterSpec;
  /** Differences from `from` that were found, and are fixed by the same change. */
  readonly drift?: readonly Drift[];
}

/** GET /join: what a VM needs to know before it joins. Before the cluster is formed, only the peer where `init` ran answers it. */
export interface JoinTerms {
  clusterId: string;
  clusterName: string;
  /** A VM that joins must run the same version. */
  daemonVersion: string;
  daemonPort: number;
  dataRoot: string;
  /** Mount points of drives that a VM that joins must have. */
  mountPoints: string[];
  /** Data directories outside of `dataRoot` that it needs. */
  dataDirs: string[];
  /** Ports that must be free on a VM that joins. */
  requiredPorts: number[];
  /** Members that the cluster will have. */
  expected: number;
  /** Peers that have joined so far. */
  peers: { name: string; address: string }[];
  /** The cluster is formed, so a VM that was admitted becomes a member by a change of the cluster. */
  formed?: boolean;
}

/** POST /join. Idempotent for the same key. */
export interface JoinRequest {
  name: string;
  address: string;
  /** Certificate request (PKCS #10, PEM). The cluster decides which names the certificate has. */
  csrPem: string;
  /** The same for the key of Milvus on this VM. */
  milvusCsrPem: string;
  daemonVersion: string;
  dataRoot: string;
  daemonPort: number;
  /** Clock of the VM when it sent this: milliseconds since 1970, UTC. */
  clockMs: number;
  hostname: string;
  machineId?: string;
  /** As `uname -m` prints it. */
  arch?: string;
}

/** POST /join/place, from a VM that has its certificates and a running daemon. */
export interface PlaceRequest {
  /** With the name of an existing peer, the VM replaces that peer's VM. */
  name: string;
  address: string;
  /** Distinguishes the VM from earlier ones with the same name and address. */
  instance: string;
  /** Drives of a MinIO pool of its own. */
  drives?: number;
  /** Peer where Pulsar starts empty, if the replaced VM ran it. */
  pulsarHost?: string;
  idempotencyKey?: string;
}

/** POST /join/token */
export interface JoinTokenRequest {
  validSeconds?: number;
}

/** VMs can join with this token until it expires. It gives no other rights. */
export interface JoinTokenReply {
  token: string;
  /** host:port of the daemon that admits them. */
  endpoint: string;
  /** ISO 8601, UTC. */
  expiresAt: string;
}

/** The VM was admitted, and the others wait for its daemon. */
export interface JoinReply {
  clusterId: string;
  /** SHA-256 (hex) of the cluster's token, which the VM's daemon accepts, too. */
  tokenSha256: string;
  certPem: string;
  milvusCertPem: string;
  expected: number;
  /** Peers that have joined, including this one. */
  joined: number;
  /** E.g. clocks that differ. */
  warnings: string[];
}

export interface FormStepProgress {
  kind: FormStepKind;
  title: string;
  state: "pending" | "running" | "done" | "failed";
  /** ISO 8601, UTC. */
  startedAt?: string;
  endedAt?: string;
  /** What it waits for, e.g. "etcd: 2 of 3 members answer". */
  detail?: string;
  error?: string;
}

/** GET /form, and the reply of POST /form (202): progress of this peer. */
export interface FormProgress {
  peer: string;
  state: "idle" | "running" | "failed" | "done";
  /** SHA-256 of the spec. A POST with another spec is refused (409). */
  specDigest?: string;
  steps: FormStepProgress[];
  error?: string;
}

export type ComponentHealth = "healthy" | "starting" | "unhealthy" | "stopped" | "missing";

export interface ComponentStatus {
  /** etcd, minio, pulsar, nginx, coord, proxy, querynode, datanode, indexnode … */
  name: string;
  health: ComponentHealth;
  image?: string;
  /** E.g. "leader" for etcd, "active: rootcoord, querycoord" for coordinators, "4/4 drives" for MinIO. */
  detail?: string;
}

export interface PeerStatus {
  name: string;
  address: string;
  reachable: boolean;
  state?: PeerState;
  daemonVersion?: string;
  /** When the first of its certificates expires, ISO 8601. */
  certificatesEnd?: string;
  components: ComponentStatus[];
  /** What clients can do through its load balancer. Absent if that isn't known, and from older daemons. */
  service?: ServiceStatus;
  /** Disks with its data. Absent from older daemons, and before it is a member. */
  disks?: Disk[];
  /** Drives that MinIO can't use; absent if there are none. */
  drives?: LostDrive[];
  /** Why its daemon can't load the firewall; absent if the rules match the spec. */
  firewallError?: string;
  /** Why its daemon has been unable for a minute to check whether clients can read and write. */
  probeError?: string;
  /** What its VM is short of; absent if nothing. */
  pressure?: Resource[];
  /** Of its VM. Absent from older daemons. */
  memory?: Memory;
  /** Firing alerts that it knows of: its own, and cluster-wide ones. Absent if there are none. */
  alerts?: OpenAlert[];
  /** Why it didn't answer. */
  error?: string;
}

export interface Memory {
  totalBytes: number;
  availableBytes: number;
}

export type Severity = "critical" | "warning" | "info";

export interface OpenAlert {
  name: string;
  severity: Severity;
  /** As it was when the alert fired. */
  summary: string;
  /** When the condition began, ISO 8601. */
  since: string;
  /** What it is about: `node`, `component`, `disk` … */
  labels: Record<string, string>;
}

/** An alert that has fired or was resolved. */
export interface AlertEvent extends Pick<OpenAlert, "name" | "severity" | "summary"> {
  /** ISO 8601, by the clock of the peer that raised it. */
  at: string;
  peer: string;
  /** Name of the alert that this one ends. */
  resolves?: string;
}

export type Resource = "cpu" | "memory" | "io";

/** A link between two peers that others reach. The names are sorted: a fault in one direction breaks TCP in both. */
export interface BrokenLink {
  from: string;
  to: string;
  /** 100 if it is down. */
  lossPercent: number;
}

export interface VirtualIpStatus {
  /** `10.0.0.10/24` */
  address: string;
  /** The peer that has it now. */
  peer?: string;
  /** Whether another peer can connect to it. Absent until one has tried, and from older daemons. */
  reachable?: boolean;
  /** Why it is unreachable. */
  error?: string;
}

/** Automatic actions are off. */
export interface Pause {
  /** ISO 8601. */
  since: string;
  reason?: string;
}

/** An automatic action; docs/concepts/automatic-actions.md lists them. */
export interface ActionEvent {
  /** ISO 8601, by the clock of the peer that acted. */
  at: string;
  peer: string;
  action: string;
  /** A component of that peer, another peer, or the virtual IP. */
  target: string;
  reason: string;
}

/** GET /events. */
export interface EventsReply {
  /** Oldest first. */
  events: ActionEvent[];
  /** Oldest first. Absent from older daemons. */
  alerts?: AlertEvent[];
  /** Peers whose events are missing, each with the reason. */
  missing: { peer: string; reason: string }[];
}

/** How many peers the cluster can still lose, no matter which ones. */
export interface Tolerance {
  /** Until etcd loses its majority. */
  etcd: number;
  /** Until MinIO can't read or write some objects. Absent if objects are stored outside the cluster. */
  reads?: number;
  writes?: number;
}

/** Whether clients can read and write. It is tested every few seconds. */
export interface ServiceStatus {
  reads: OperationStatus;
  writes: OperationStatus;
}

export interface OperationStatus {
  ok: boolean;
  /** If it doesn't work: when it last did, ISO 8601. */
  since?: string;
}

/** All in bytes. */
export interface StorageCapacity {
  /** Size of the drives. */
  raw: number;
  /** Size without parity. */
  usable: number;
  /** Part of `raw`, including parity. */
  used: number;
  available: number;
}

/** GET /status on any peer. */
export interface StatusReply {
  cluster?: { id: string; name: string; version: string; generation: number };
  /** The daemon that leads the others. Milvus' coordinators have their own election. */
  leader?: { peer: string; term: string };
  /** host:port of every peer's load balancer. */
  endpoints: string[];
  virtualIp?: VirtualIpStatus;
  /** Absent if there are none. */
  brokenLinks?: BrokenLink[];
  /** The peer that the others isolate because of them. */
  outOfService?: { peer: string; reason: string };
  paused?: Pause;
  /** If the cluster isn't formed yet: what it waits for, e.g. "2 of 3 peers have joined: run … on 1 more VM". */
  waitingFor?: string;
  /** What else the cluster can lose, one line for each layer. Empty if there is no cluster. */
  resilience: string[];
  /** The same in numbers. Absent from older daemons. */
  tolerance?: Tolerance;
  /** Of MinIO's drives that are online. Absent if objects are stored outside the cluster, and until MinIO has answered. */
  capacity?: StorageCapacity;
  /** What clients can do through at least one load balancer. Absent if no peer knows. */
  service?: ServiceStatus;
  /**
   * `ok`: everything works. `degraded`: something doesn't, but clients can read and write. `down`: clients can't read, or can't write.
   * `stopped`: somebody stopped the cluster.
   */
  health: "ok" | "degraded" | "down" | "stopped" | "unformed";
  peers: PeerStatus[];
}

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
export type JobState = "queued" | "running" | "succeeded" | "failed" | "cancelled";

export interface JobStepReport {
  name: string;
  title: string;
  state: "pending" | "running" | "done" | "failed";
  /** ISO 8601, UTC. */
  startedAt?: string;
  endedAt?: string;
  error?: string;
}

/** GET /jobs/{id}. It is also stored like this in etcd. */
export interface Job {
  /** Sorts by time of creation. */
  id: string;
  type: string;
  params: Record<string, unknown>;
  state: JobState;
  steps: JobStepReport[];
  /** 0 to 100. */
  progress: number;
  /** What it is doing or waiting for. */
  detail?: string;
  /** The leader that works on it, or was the last to do so. */
  owner?: { peer: string; term: string };
  /** How many leaders have worked on it. */
  attempts: number;
  /** The reason for each crash of its worker process. */
  workerCrashes?: string[];
  createdAt: string;
  startedAt?: string;
  endedAt?: string;
  /** When its owner last reported that it is working. */
  heartbeatAt?: string;
  /** Somebody has cancelled it, and it stops at the next safe point. */
  cancelRequested?: boolean;
  error?: string;
  /** Depends on the type, e.g. the path of a snapshot. Never a secret. */
  result?: Record<string, unknown>;
  idempotencyKey?: string;
}

/** POST /jobs. Returns the new job (201), or the one that was created before with the same idempotency key (200). */
export interface JobRequest {
  type: string;
  params?: Record<string, unknown>;
  idempotencyKey?: string;
}

/** GET /jobs?state&type&limit&after, newest first. */
export interface JobPage {
  jobs: Job[];
  /** Use it as `after` to get the next page. Absent on the last page. */
  next?: string;
}

/** GET /jobs/types. */
export interface JobTypeReply {
  types: {
    name: string;
    title: string;
    /** Only one job with the same lock runs at a time. */
    lock?: string;
    /** JSON Schema of `params`. */
    params: Record<string, unknown>;
  }[];
}

/**
 * One line of a job's log. GET /jobs/{id}/log is a stream of server-sent events: `line` for each line, with `seq` as its id, and `end` with
 * the Job when it has ended. With `Last-Event-ID` or `?after=`, it starts after that line.
 */
export interface JobLogLine {
  seq: number;
  at: string;
  level: "info" | "warn" | "error";
  text: string;
}

/** POST /teardown removes all containers of this peer, and optionally its data. Idempotent. */
export interface TeardownRequest {
  deleteData: boolean;
}

/** The body of every error: RFC 9457 problem details. */
export interface ProblemReply {
  type: string;
  title: string;
  status: number;
  detail: string;
  /** To find the request in the daemon's log. */
  requestId?: string;
}

/** One backup. GET /backups lists them, newest first. */
export interface BackupSummary extends Completeness {
  name: string;
  /** `unfinished`: it is being made, or a job was interrupted while it made or deleted it. `damaged`: its manifest can't be read. */
  state: "complete" | "unfinished" | "damaged";
  /** Size of all its files. */
  bytes: number;
  createdAt?: string;
  engine?: BackupEngine;
  /** Version of Milvus in the cluster that was backed up. */
  milvus?: string;
  collections?: number;
  rows?: number;
  /** Why it can't be read. */
  problem?: string;
  /** It is not encrypted, although the cluster encrypts its backups: it is older than that setting, or somebody else has put it there. */
  unencrypted?: boolean;
}

/** Daemons before 0.3.0 send neither. */
export interface Completeness {
  /** Whether the backup was checked against its source when it was made. */
  checked?: boolean;
  /** Why it lacks rows, or may lack some. */
  warnings?: string[];
}

export interface BackupList {
  /** Where they are stored. */
  target: string;
  /** Size of deleted backups and replaced files that the bucket still keeps, if it has versioning. */
  oldVersionBytes?: number;
  backups: BackupSummary[];
}

/** GET /backups/{name}. */
export interface BackupReply extends Completeness {
  name: string;
  createdAt: string;
  engine: BackupEngine;
  cluster: { name: string; id: string; milvus: string; generation: number };
  /** It contains all writes that were acknowledged before `from`, and none that started after `to` (UTC). */
  read: { from: string; to: string };
  /** `read` is for each collection on its own. `rows` were saved; `sourceRows` is count(*) of the source, with duplicate keys. */
  collections: {
    name: string;
    rows: number;
    sourceRows?: number;
    bytes: number;
    read: { from: string; to: string };
  }[];
}

/** Reply of PUT /backups/{name}/files/{path}. */
export interface BackupFile {
  bytes: number;
  sha256: string;
}

/** Whether a peer can give an image to another one. */
export interface ImageReply {
  /** `busy`: it has the image, but is already sending it to others. `coming`: it is getting the image itself. */
  readonly state: "here" | "busy" | "coming" | "absent";
  /** Size, if it has the image. */
  readonly bytes?: number;
  /** A text that changes while the peer makes progress, so that others know if they should keep waiting. */
  readonly at?: string;
}
