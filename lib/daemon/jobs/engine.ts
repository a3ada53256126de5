import type { Job, JobRequest } from "../../api/wire";
import type { ClusterSpec } from "../../cluster/spec";
import { Conflict, NotFound } from "../../util/errors";
import type { Log } from "../../util/log";
import type { Redactor } from "../../util/redact";
import { messageOf, within } from "../../util/wait";
import type { AlertSink } from "../alerts/alert";
import { Changed, NotLeader, type Snapshot, type Versioned } from "../store/records";
import { type CrashMarkers, daemonCrashes } from "./crash-markers";
import { Notifier } from "./notifier";
import { dueJobs, locksOf, submitJob, type Submitted } from "./queue";
import { hasEnded, inTerm, type JobStore, writeJob } from "./record";
import { ClockWatch, sweepJobs } from "./retention";
import { type JobEnvironment, Runner } from "./runner";
import type { JobLock } from "./type";
import type { JobTypes } from "./types";

export interface JobEngineOptions extends JobStore {
  /** Name of this peer. */
  readonly peer: string;
  /** Term of this peer while it leads, else undefined. */
  readonly term: () => string | undefined;
  readonly types: JobTypes;
  /** The spec that this peer knows, for as long as etcd has none. */
  readonly spec: () => ClusterSpec;
  /** What steps need to work with a spec. Jobs wait if this fails. */
  readonly environment: (spec: ClusterSpec) => Promise<JobEnvironment>;
  readonly redactor: Redactor;
  readonly log: Log;
  readonly alerts: AlertSink;
  readonly markers: Pick<CrashMarkers, "set" | "clear">;
  /** Longest time between two heartbeats of a running job. @default 3000 */
  readonly heartbeatMs?: number;
  /** How often this peer checks whether it still leads. @default 200 */
  readonly tickMs?: number;
  /** How often expired jobs are deleted. @default 1 hour */
  readonly sweepMs?: number;
  /** Wall clock. @default Date.now */
  readonly clock?: () => number;
}

/** How often all jobs are checked without a sign of a change, in case one was missed. */
const LOOK_MS = 5_000;
const SWEEP_MS = 60 * 60 * 1_000;
/** How long `stop` waits for steps that ignore their signal. Docker kills the daemon 10 s after it has asked it to stop. */
const STOP_MS = 4_000;
const TRIES = 5;

interface Active {
  readonly runner: Runner;
  readonly term: string;
  readonly locks: readonly JobLock[];
  readonly done: Promise<void>;
}

/** Runs the cluster's jobs while this peer leads: new ones, and those that a former leader has left. */
export class JobEngine {
  private readonly active = new Map<string, Active>();
  private readonly notifier = new Notifier();
  private readonly stopping = new AbortController();
  /** The term in which this engine runs jobs; undefined while another peer leads. */
  private term: string | undefined;
  /** Revision that the cache must have reached to be used; undefined forces a read with quorum. */
  private seen: bigint | undefined;
  private sweptMs = -Infinity;
  private readonly clock = new ClockWatch(() => this.nowMs());
  private sweeping: Promise<unknown> | undefined;
  private problem: string | undefined;
  private guard: NodeJS.Timeout | undefined;
  private unsubscribe: (() => void) | undefined;
  private loop: Promise<void> | undefined;

  constructor(private readonly options: JobEngineOptions) {}

  start(): void {
    if (this.loop) return;
    this.unsubscribe = this.options.records.onChange(this.notifier.notify);
    this.guardTerm();
    this.loop = this.run();
  }

  /** Leaves all jobs to the next leader, and waits until nothing runs here any more. */
  async stop(): Promise<void> {
    this.stopping.abort();
    this.unsubscribe?.();
    clearTimeout(this.guard);
    this.leaveAll("this daemon stops");
    this.notifier.notify();
    const ended = Promise.all([this.loop, this.sweeping, ...[...this.active.values()].map((a) => a.done)]);
    await within(STOP_MS, "jobs", ended).catch(() =>
      this.options.log.warn(`steps did not stop within ${STOP_MS} ms: ${[...this.active.keys()].join(", ")}`),
    );
    // A step that ignores its signal hasn't crashed the daemon.
    await Promise.all([...this.active].map(([id, { term }]) => this.options.markers.clear(id, term)));
  }

  /** Throws BadJob, Conflict (the idempotency key is taken), TooManyJobs or NotLeader. */
  async submit(request: JobRequest): Promise<Submitted> {
    const { records, types } = this.options;
    this.leading();
    const snapshot = records.cached ?? (await records.read());
    const spec = this.specOf(snapshot);
    const submitted = await submitJob(this.options, types, request, { snapshot, spec, nowMs: this.nowMs() });
    this.refresh();
    return submitted;
  }

  /** Ends a queued job at once, and a running one at its next safe point. Throws NotFound, Conflict (it has ended) or NotLeader. */
  async cancel(id: string): Promise<Job> {
    this.leading();
    for (let tries = 1; ; tries += 1) {
      const running = await this.active.get(id)?.runner.cancel();
      if (running) return running;
      try {
        return await this.cancelInEtcd(id);
      } catch (error) {
        // The job has started or ended meanwhile.
        if (!(error instanceof Changed) || tries === TRIES) throw error;
      }
    }
  }

  private async cancelInEtcd(id: string): Promise<Job> {
    const stored = (await this.options.records.read()).jobs.get(id);
    if (!stored)
      throw new NotFound(`there is no job "${id}": ended jobs are deleted after their retention time`);
    const { value: job, modRevision } = stored;
    if (job.state === "cancelled" || (job.cancelRequested && !hasEnded(job))) return job;
    if (hasEnded(job)) throw new Conflict(`job ${id} has ended already: ${job.state}`);
    const ended = { state: "cancelled" as const, endedAt: new Date(this.nowMs()).toISOString() };
    const next = { ...job, cancelRequested: true, ...(job.state === "queued" ? ended : {}) };
    return (await writeJob(this.options, next, modRevision)).value;
  }

  private async run(): Promise<void> {
    while (!this.stopping.signal.aborted) {
      try {
        this.watchTerm();
        if (this.term !== undefined) await this.startDue(this.term);
        this.problem = undefined;
      } catch (error) {
        this.report(messageOf(error));
      }
      await this.notifier.wait(this.problem === undefined ? LOOK_MS : (this.options.tickMs ?? 200) * 5);
    }
  }

  /** Runs beside the loop, which may be waiting for etcd: a former leader must stop its jobs in time. */
  private guardTerm(): void {
    const check = (): void => (this.watchTerm(), this.guardTerm());
    this.guard = setTimeout(check, (this.options.tickMs ?? 200) * (this.active.size > 0 ? 1 : 5));
  }

  private watchTerm(): void {
    const term = this.stopping.signal.aborted ? undefined : this.options.term();
    if (term === this.term) return;
    this.leaveAll(`term ${this.term} has ended`);
    this.term = term;
    this.sweptMs = -Infinity;
    this.refresh();
  }

  /** Checks all jobs now, with a read from etcd, because the cache may lag behind. */
  private refresh(): void {
    this.seen = undefined;
    this.notifier.notify();
  }

  private async startDue(term: string): Promise<void> {
    const snapshot = await this.snapshot();
    const due = dueJobs(snapshot, this.options.types, this.active);
    if (due.length > 0) {
      const environment = await this.options.environment(this.specOf(snapshot));
      if (this.options.term() !== term || this.stopping.signal.aborted) return;
      for (const stored of due) this.runJob(stored, term, snapshot, environment);
    }
    this.sweep(snapshot, term);
  }

  /** Uses the cache once it has everything from before this term began, or our last job ended. */
  private async snapshot(): Promise<Snapshot> {
    const { cached } = this.options.records;
    if (cached && this.seen !== undefined && BigInt(cached.revision) >= this.seen) return cached;
    this.seen = 0n;
    const read = await this.options.records.read().catch((error: unknown) => {
      this.seen = undefined;
      throw error;
    });
    // If it was reset meanwhile, this read may have missed something.
    if (this.seen !== undefined) this.seen = BigInt(read.revision);
    return read;
  }

  private runJob(
    stored: Versioned<Job>,
    term: string,
    snapshot: Snapshot,
    environment: JobEnvironment,
  ): void {
    const { id } = stored.value;
    const { peer, types, markers, heartbeatMs = 3_000 } = this.options;
    const type = types.get(stored.value.type);
    const records = inTerm(this.options.records, term, this.options.term);
    const owner = { peer, term };
    const runner = new Runner(stored, type, {
      ...this.options,
      records,
      owner,
      spec: this.specOf(snapshot),
      environment,
      heartbeatMs,
      daemonCrashes: daemonCrashes(snapshot, id),
    });
    const done = markers
      .set(id, term)
      .then(() => runner.run())
      .finally(async () => {
        await markers.clear(id, term);
        this.active.delete(id);
        this.refresh();
      });
    this.active.set(id, { runner, term, locks: locksOf(types, stored.value), done });
  }

  private leaveAll(reason: string): void {
    for (const { runner } of this.active.values()) runner.leave(reason);
  }

  /** Runs beside the loop, because no job should wait until a thousand logs are deleted. */
  private sweep(snapshot: Snapshot, term: string): void {
    const isSteady = this.clock.steadyForMs() >= SWEEP_MS;
    if (!isSteady || this.sweeping || performance.now() - this.sweptMs < (this.options.sweepMs ?? SWEEP_MS))
      return;
    this.sweptMs = performance.now();
    const days = this.specOf(snapshot).control.jobRetentionDays;
    const leads = (): boolean => this.term === term;
    this.sweeping = sweepJobs(this.options, snapshot, { days, nowMs: this.nowMs(), goOn: leads })
      .then(
        (n) =>
          n > 0 && this.options.log.info({ deleted: n, days }, `deleted ${n} jobs older than ${days} days`),
      )
      .catch((error: unknown) => this.options.log.warn(`can't delete old jobs: ${messageOf(error)}`))
      .finally(() => (this.sweeping = undefined));
  }

  private leading(): void {
    if (this.options.term() === undefined)
      throw new NotLeader(`${this.options.peer} is not the leader: send the request to the leader`);
  }

  /** Throws Conflict if this release can't read the current spec, instead of using an older one. */
  private specOf(snapshot: Snapshot): ClusterSpec {
    if (!snapshot.hasNewerSpec) return snapshot.spec?.value.spec ?? this.options.spec();
    throw new Conflict(
      `${this.options.peer} can't read the current spec, which a newer release has recorded: apply again, so that this peer gets that release`,
    );
  }

  private nowMs(): number {
    return (this.options.clock ?? Date.now)();
  }

  /** The same problem is logged once. */
  private report(problem: string): void {
    if (problem !== this.problem) this.options.log.warn(`can't run jobs: ${problem}`);
    this.problem = problem;
  }
}
