import { setTimeout as sleep } from "node:timers/promises";
import type { Job, JobStepReport } from "../../api/wire";
import { canonicalJson } from "../../cluster/canonical";
import type { Log } from "../../util/log";
import { Serial } from "../../util/serial";
import { messageOf } from "../../util/wait";
import type { ClusterKeys } from "../store/keys";
import { Changed, NotLeader, type RecordChange, type Records, type Versioned } from "../store/records";
import type { JobStep } from "./type";

/** Where jobs are recorded. */
export interface JobStore {
  readonly records: Records;
  readonly keys: ClusterKeys;
}

interface JobRecordOptions extends JobStore {
  readonly log: Log;
  /** Fires when this leader must let go of the job. */
  readonly signal: AbortSignal;
  /** Longest time between two writes, in milliseconds. */
  readonly heartbeatMs: number;
  /** Called when somebody else has written the record: this leader no longer owns the job. */
  readonly onLost: (reason: Error) => void;
}

/** A job's record, written by its owner: one write after the other, each only if nobody else has written since. */
export class JobRecord {
  private readonly writes = new Serial();
  private value: Job;
  private modRevision: string;
  private noted = false;
  private writtenMs = -Infinity;
  private beating: NodeJS.Timeout | undefined;

  constructor(
    stored: Versioned<Job>,
    private readonly options: JobRecordOptions,
  ) {
    this.value = stored.value;
    this.modRevision = stored.modRevision;
  }

  get job(): Job {
    return this.value;
  }

  /** Records a change with the next heartbeat. It is lost if this leader dies before. */
  note(change: Partial<Job>): void {
    this.value = { ...this.value, ...change };
    this.noted = true;
  }

  /** Records a change in etcd before it resolves. Rejects if this leader no longer owns the job. */
  save(change: Partial<Job>): Promise<void> {
    this.note(change);
    return this.writes.run(() => this.write());
  }

  /** Writes noted changes once a second, and otherwise a heartbeat. */
  startBeating(): void {
    const everyMs = Math.min(1_000, this.options.heartbeatMs / 2);
    this.beating ??= setInterval(() => void this.beat().catch(() => undefined), everyMs);
  }

  stopBeating(): void {
    clearInterval(this.beating);
  }

  private async beat(): Promise<void> {
    const due = performance.now() - this.writtenMs >= this.options.heartbeatMs;
    if (!this.noted && !due) return;
    // Counts from before the write, so that heartbeats don't pile up while etcd is slow.
    this.writtenMs = performance.now();
    this.noted = false;
    await this.writes.run(() => this.write());
  }

  private async write(): Promise<void> {
    const { log, signal, onLost } = this.options;
    this.noted = false;
    const next = (this.value = { ...this.value, heartbeatAt: new Date().toISOString() });
    const onProblem = (problem: string): void =>
      log.warn({ job: next.id }, `cannot write job ${next.id}: ${problem}`);
    try {
      const written = await retryTransient(() => writeJob(this.options, next, this.modRevision), {
        signal,
        onProblem,
      });
      this.modRevision = written.modRevision;
      this.writtenMs = performance.now();
    } catch (error) {
      onLost(error as Error);
      throw error;
    }
  }
}

/**
 * Writes a job if it has not changed since revision `expected`, otherwise throws Changed. If the answer to an earlier try was lost, the record
 * may already be as wanted: that counts as success.
 */
export async function writeJob(
  { records, keys }: JobStore,
  job: Job,
  expected: string,
  others: readonly RecordChange[] = [],
): Promise<Versioned<Job>> {
  try {
    const change = { key: keys.job(job.id), value: job, expected };
    return { value: job, modRevision: await records.commit([change, ...others]) };
  } catch (error) {
    if (!(error instanceof Changed)) throw error;
    const found = (await records.read()).jobs.get(job.id);
    if (!found || canonicalJson(found.value) !== canonicalJson(job)) throw error;
    return found;
  }
}

const RETRY_MS = 250;

/**
 * Repeats a write until etcd takes it. Ends with Changed or NotLeader, which another try would not change, or when the signal fires. A leader
 * without etcd loses its leadership soon, so there is no other deadline.
 */
export async function retryTransient<T>(
  write: () => Promise<T>,
  o: { signal: AbortSignal; onProblem: (sentence: string) => void },
): Promise<T> {
  let reported = "";
  for (;;) {
    o.signal.throwIfAborted();
    try {
      return await write();
    } catch (error) {
      if (error instanceof Changed || error instanceof NotLeader) throw error;
      if (reported !== messageOf(error)) o.onProblem(messageOf(error));
      reported = messageOf(error);
      await sleep(RETRY_MS, undefined, { signal: o.signal }).catch(() => undefined);
    }
  }
}

/**
 * Records that can only be written in one term. Otherwise a peer that has lost an election and won the next one could still write what belongs
 * to its earlier term.
 */
export function inTerm(records: Records, term: string, current: () => string | undefined): Records {
  return {
    get cached() {
      return records.cached;
    },
    get trouble() {
      return records.trouble;
    },
    read: () => records.read(),
    onChange: (listener) => records.onChange(listener),
    commit: async (changes) => {
      if (current() !== term) throw new NotLeader(`term ${term} of this peer has ended; nothing was written`);
      return records.commit(changes);
    },
    announce: (record) => records.announce(record),
    jobLog: (id, after) => records.jobLog(id, after),
    followJobLog: (id, after, onLine) => records.followJobLog(id, after, onLine),
  };
}

export function hasEnded({ state }: Pick<Job, "state">): boolean {
  return state === "succeeded" || state === "failed" || state === "cancelled";
}

/** Reports for the steps of a job. Those that a former leader has done stay done. */
export function reportsFor(steps: readonly JobStep[], before: readonly JobStepReport[]): JobStepReport[] {
  return steps.map(({ name, title }) => {
    const known = before.find((report) => report.name === name && report.state === "done");
    return known ? { ...known, title } : { name, title, state: "pending" };
  });
}

/** 0 to 99, with the same weight for every step; only a job that has succeeded is at 100. */
export function progressOf(steps: readonly JobStepReport[], part: number): number {
  const done = steps.filter((s) => s.state === "done").length + Math.min(Math.max(part, 0), 1);
  return Math.min(99, Math.floor((100 * done) / Math.max(steps.length, 1)));
}
