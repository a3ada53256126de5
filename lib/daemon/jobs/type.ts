import type { z } from "zod";
import type { PeerIdentity } from "../../cluster/identity";
import type { ClusterSpec } from "../../cluster/spec";
import type { Adapters } from "../forming/step";
import type { PeerSecrets } from "../identity/secrets";
import type { Records } from "../store/records";
import type { PeerTasks } from "../tasks/task";

export type JobLock = "topology" | "token" | "etcd-snapshots" | "backups" | "maintenance" | "smoke";

/** The leader runs the steps of a job in order. If it dies, the next leader continues at the first step that is not done. */
export interface JobType<P = unknown> {
  readonly name: string;
  /** One line for users. */
  readonly title: string;
  readonly params: z.ZodType<P>;
  /** Jobs with the same lock run one after the other, oldest first. @default - runs at the same time as all others */
  readonly lock?: JobLock;
  /** More locks, for a job that also does the work of other jobs. */
  alsoLocks?(params: P): readonly JobLock[];
  steps(params: P, spec: ClusterSpec): readonly JobStep<P>[];
  /** Runs before the job ends, also after a failure or a cancellation, and can't be cancelled. The next leader may repeat it. */
  cleanUp?(ctx: JobContext<P>): Promise<void>;
}

export interface JobStep<P = unknown> {
  readonly name: string;
  readonly title: string;
  /** Whether the step's result exists already, wherever it comes from. @default - `run` finds out itself what is left to do */
  isDone?(ctx: JobContext<P>): Promise<boolean>;
  /** May be called again after a crash at any point. */
  run(ctx: JobContext<P>): Promise<void>;
}

export interface JobContext<P = unknown> {
  readonly jobId: string;
  readonly params: P;
  readonly spec: ClusterSpec;
  /** Of this peer, the leader. */
  readonly identity: PeerIdentity;
  readonly secrets: PeerSecrets;
  /** Secrets of another spec, for a change that replaces them. */
  readonly secretsOf: (spec: ClusterSpec) => Promise<PeerSecrets>;
  readonly adapters: Adapters;
  readonly records: Records;
  /** Has peers do tasks for the job. They end with the job, so there is no need to pass `signal`. */
  readonly tasks: PeerTasks;
  /** Gives up leadership, so that another peer continues the job. Throws NotLeader. */
  handOver(): Promise<void>;
  /** Fires when this peer no longer leads, the daemon stops, or the job is cancelled at a safe point. */
  readonly signal: AbortSignal;
  /** Adds a line to the job's log, without any secrets in it. */
  log(text: string, level?: "info" | "warn" | "error"): void;
  /** Shows what the job is doing or waiting for right now. */
  detail(text: string): void;
  /** Shows which part of this step is done, 0 to 1. */
  progress(part: number): void;
  /** What `setResult` has recorded so far, also under former leaders. */
  readonly result: Readonly<Record<string, unknown>>;
  setResult(members: Record<string, unknown>): Promise<void>;
  /** Throws if the job was cancelled. Called where a step can stop without harm. */
  safePoint(): void;
}

/** The job's type doesn't exist, or its parameters are wrong (400). */
export class BadJob extends Error {
  readonly statusCode = 400;
}

/** Ends a job at the first safe point after its cancellation. */
export class Cancelled extends Error {
  constructor() {
    super("cancelled");
  }
}
