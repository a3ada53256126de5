import { z } from "zod";
import type { Job, JobLogLine } from "../../api/wire";
import type { ClusterSpec } from "../../cluster/spec";
import { clusterSpec } from "../../api/schemas/requests";

/** A record in etcd. Fields that a newer daemon has added are kept, so that an older one never drops them. */
const record = <S extends z.ZodRawShape>(shape: S): z.ZodType<Readonly<z.output<z.ZodObject<S>>>> =>
  z.looseObject(shape) as unknown as z.ZodType<Readonly<z.output<z.ZodObject<S>>>>;

/** A spec may have settings that only newer daemons know. The known ones must be valid. */
export const storedSpec = z.unknown().superRefine((value, ctx) => {
  const issues = clusterSpec.safeParse(value).error?.issues ?? [];
  for (const { code, path, message } of issues)
    if (code !== "unrecognized_keys") ctx.addIssue({ code: "custom", path, message });
}) as unknown as z.ZodType<ClusterSpec>;

/** The current spec. Peers that join or return use it. */
export type CommittedSpec = z.infer<typeof committedSpec>;
export const committedSpec = record({
  /** 1 for a new cluster; each change adds one, also when a cluster is formed again from kept data. */
  generation: z.number().int().positive(),
  digest: z.string().min(1),
  spec: storedSpec,
});

/** The target of a change that has begun and hasn't ended: some of it may be in effect. */
export type UnfinishedChange = z.infer<typeof unfinishedChange>;
export const unfinishedChange = record({
  /** Id of the job that works on it, or was the last to do so. */
  job: z.string().min(1),
  digest: z.string().min(1),
  spec: storedSpec,
});

/** The cluster was stopped on purpose: only etcd and the daemons run. */
export type StopRecord = z.infer<typeof stopRecord>;
export const stopRecord = record({
  /** Id of the job that works on it, or was the last to do so. */
  job: z.string().min(1),
  /** False while the job is still stopping the cluster. Once it is true, only etcd and the daemons may run. */
  done: z.boolean(),
});

/** An operator has switched off automatic actions. */
export type PauseRecord = z.infer<typeof pauseRecord>;
export const pauseRecord = record({ since: z.iso.datetime(), reason: z.string().optional() });

/** The peer that the others isolate, because links to it are broken. */
export type OutOfServiceRecord = z.infer<typeof outOfServiceRecord>;
export const outOfServiceRecord = record({
  peer: z.string().min(1),
  address: z.string().min(1),
  reason: z.string(),
  /** How long its links must be good before it returns. */
  holdMs: z.number().positive(),
});

/** The peers whose MinIO drives have been offline, and aren't healed yet. */
export type UnhealedRecord = z.infer<typeof unhealedRecord>;
export const unhealedRecord = record({ peers: z.array(z.string().min(1)) });

/** The current bearer token. Every daemon uses it as soon as it sees it. */
export type TokenRecord = z.infer<typeof tokenRecord>;
export const tokenRecord = record({
  generation: z.number().int().positive(),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});

/** A daemon's record of itself. No other daemon writes it. */
export type PeerRecord = z.infer<typeof peerRecord>;
export const peerRecord = record({
  name: z.string().min(1),
  address: z.string().min(1),
  daemonVersion: z.string(),
  startedAt: z.string(),
  /** SHA-256 (hex) of the public key in its certificate. Daemons of earlier releases don't write it. */
  keySha256: z.string().optional(),
  /** As in its PeerSpec. */
  instance: z.string().optional(),
  /** `<job>@<term>` for each job that was running when this daemon crashed. */
  crashedJobs: z.array(z.string()).optional(),
});

/** A certificate of a peer or of its Milvus, which is revoked when that peer has left. Written by that peer's daemon. */
export type CertificateRecord = z.infer<typeof certificateRecord>;
export const certificateRecord = record({
  /** Name of the peer. */
  peer: z.string().min(1),
  address: z.string().min(1),
  instance: z.string().optional(),
  /** SHA-256 (hex) of the peer's own public key, also for the certificate of its Milvus. */
  keySha256: z.string().min(1),
  /** When it expires. */
  end: z.iso.datetime(),
});

const state = z.enum(["queued", "running", "succeeded", "failed", "cancelled"]);
const anything = z.record(z.string(), z.unknown());

const step = z.looseObject({
  name: z.string(),
  title: z.string(),
  state: z.enum(["pending", "running", "done", "failed"]),
  startedAt: z.string().optional(),
  endedAt: z.string().optional(),
  error: z.string().optional(),
});

export const jobRecord = z.looseObject({
  id: z.string().min(1),
  type: z.string().min(1),
  params: anything,
  state,
  steps: z.array(step),
  progress: z.number().min(0).max(100),
  detail: z.string().optional(),
  owner: z.looseObject({ peer: z.string(), term: z.string() }).optional(),
  attempts: z.number().int().nonnegative(),
  workerCrashes: z.array(z.string()).optional(),
  createdAt: z.string(),
  startedAt: z.string().optional(),
  endedAt: z.string().optional(),
  heartbeatAt: z.string().optional(),
  cancelRequested: z.boolean().optional(),
  error: z.string().optional(),
  result: anything.optional(),
  idempotencyKey: z.string().optional(),
}) satisfies z.ZodType<Job>;

export const jobLogLine = z.looseObject({
  seq: z.number().int().nonnegative(),
  at: z.string(),
  level: z.enum(["info", "warn", "error"]),
  text: z.string(),
}) satisfies z.ZodType<JobLogLine>;

/** A value, and the revision to give as `expected` when it is changed. */
export interface Versioned<T> {
  readonly value: T;
  readonly modRevision: string;
}

/** All records of the daemons at one revision. Immutable. */
export interface Snapshot {
  readonly revision: string;
  readonly leader?: { readonly peer: string; readonly term: string };
  readonly spec?: Versioned<CommittedSpec>;
  /** There is a spec, but a newer release has written it, and this one can't read it. */
  readonly hasNewerSpec?: boolean;
  readonly change?: Versioned<UnfinishedChange>;
  /** The same for the change. */
  readonly hasNewerChange?: boolean;
  readonly stopped?: Versioned<StopRecord>;
  readonly paused?: Versioned<PauseRecord>;
  readonly outOfService?: Versioned<OutOfServiceRecord>;
  readonly unhealed?: Versioned<UnhealedRecord>;
  /** The peer that may run Pulsar, if that can change automatically; see ClusterKeys. */
  readonly pulsar?: Versioned<string>;
  /** Name of the peer that has the virtual IP. */
  readonly virtualIp?: string;
  readonly token?: Versioned<TokenRecord>;
  readonly peers: ReadonlyMap<string, Versioned<PeerRecord>>;
  /** By serial number. */
  readonly certificates: ReadonlyMap<string, Versioned<CertificateRecord>>;
  /** By id. A record that cannot be read is left out; the log mentions it once. */
  readonly jobs: ReadonlyMap<string, Versioned<Job>>;
}

/** A change of one key; see lib/daemon/store/keys.ts for the type of its value. */
export interface RecordChange {
  readonly key: string;
  /** Undefined deletes the key. Text and bytes are written as they are, objects as JSON. */
  readonly value: object | string | Buffer | undefined;
  /** The change fails unless the key has this `modRevision`; "0" if it must not exist. @default - any */
  readonly expected?: string;
}

/** The typed store: reads from a watch-fed cache, or with quorum; writes by compare-and-set. */
export interface Records {
  /** From the cache. Undefined until etcd has answered for the first time. */
  readonly cached: Snapshot | undefined;
  /**
   * For how long etcd has not answered (milliseconds), and why; undefined while it answers. Contains no address, so that
   * anybody may read it.
   */
  readonly trouble: { readonly reason: string; readonly sinceMs: number } | undefined;
  /** With quorum. */
  read(): Promise<Snapshot>;
  /** Calls the listener after each change of the cache. Returns a function that ends this. */
  onChange(listener: (snapshot: Snapshot) => void): () => void;
  /**
   * As leader: one transaction that also compares the leader key's create revision. Returns the new revision.
   * Throws NotLeader when this peer does not lead (any more), Changed when an expectation did not hold.
   */
  commit(changes: readonly RecordChange[]): Promise<string>;
  /** A peer's own record, without the leader. */
  announce(record: PeerRecord): Promise<void>;
  /** Lines of a job's log after a sequence number, in order. */
  jobLog(id: string, after: number): Promise<JobLogLine[]>;
  /** Calls `onLine` for each line of a job's log after a sequence number. Returns a function that ends this. */
  followJobLog(id: string, after: number, onLine: (line: JobLogLine) => void): Promise<() => void>;
}

/** This peer does not lead: ask the leader. */
export class NotLeader extends Error {}

/** etcd cannot be read or written with a quorum right now; the message begins with "no quorum". */
export class NoQuorum extends Error {
  readonly statusCode = 503;
}

/** Somebody else has changed a key meanwhile: read again, and decide again. */
export class Changed extends Error {}
