import type { Job, JobStepReport } from "../../api/wire";
import type { ClusterSpec } from "../../cluster/spec";
import { Conflict, WorkerCrashed } from "../../util/errors";
import type { Log } from "../../util/log";
import type { Redactor } from "../../util/redact";
import { messageOf } from "../../util/wait";
import type { AlertSink } from "../alerts/alert";
import { jobCrashed } from "../alerts/catalogue";
import { NotLeader, type Versioned } from "../store/records";
import { tasksUntil } from "../tasks/task";
import { JobLog } from "./log";
import { hasEnded, JobRecord, type JobStore, progressOf, reportsFor } from "./record";
import { Cancelled, type JobContext, type JobStep, type JobType } from "./type";
import { parseParams } from "./types";

interface RunnerOptions extends JobStore {
  readonly owner: { readonly peer: string; readonly term: string };
  readonly spec: ClusterSpec;
  readonly environment: JobEnvironment;
  readonly redactor: Redactor;
  readonly log: Log;
  readonly heartbeatMs: number;
  readonly alerts: AlertSink;
  /** One description for each daemon that crashed while it ran this job. */
  readonly daemonCrashes: readonly string[];
}

/** A job fails after this many crashes of its worker or daemon. Otherwise it would crash one leader after the other. */
const MAX_CRASHES = 3;

/** What the steps work with. */
export type JobEnvironment = Pick<
  JobContext,
  "identity" | "secrets" | "secretsOf" | "adapters" | "tasks" | "handOver"
>;

/** This leader must leave the job to the next one (503: ask again soon). */
class LeftToNextLeader extends Error {
  readonly statusCode = 503;
}

/** Runs one job from the first step that is not done, until the job ends or this leader must leave it to the next one. */
export class Runner {
  /** For the steps: fires when the job is left to the next leader, and when it is cancelled. */
  private readonly stop = new AbortController();
  /** For writes: fires when the job is left to the next leader. */
  private readonly left = new AbortController();
  private readonly record: JobRecord;
  private readonly jobLog: JobLog;
  private part = 0;
  private owned = false;

  constructor(
    stored: Versioned<Job>,
    private readonly type: JobType | undefined,
    private readonly options: RunnerOptions,
  ) {
    const { signal } = this.left;
    const onLost = (error: Error): void => this.leave(messageOf(error));
    this.record = new JobRecord(stored, { ...options, signal, onLost });
    this.jobLog = new JobLog({ ...options, signal, jobId: stored.value.id });
  }

  /** Resolves when nothing of the job runs here any more. Never rejects. */
  async run(): Promise<void> {
    const { id } = this.record.job;
    try {
      await this.claim();
      this.record.startBeating();
      await this.end(await this.cleanUp(await this.outcome()));
    } catch (error) {
      this.options.log.warn(
        { job: id },
        `${this.options.owner.peer} leaves job ${id} to the next leader: ${messageOf(error)}`,
      );
    } finally {
      this.record.stopBeating();
      this.jobLog.close();
      // Stops what a step may have left running.
      this.leave(`job ${id} no longer runs here`);
    }
  }

  /** Cancels the running step, and prevents all further writes. */
  leave(reason: string): void {
    const why = new LeftToNextLeader(reason);
    this.left.abort(why);
    this.stop.abort(why);
  }

  /**
   * Ends the job at its next safe point. Returns undefined if this leader does not own the job yet, or no longer. Throws Conflict if the job has
   * ended.
   */
  async cancel(): Promise<Job | undefined> {
    if (!this.owned || this.left.signal.aborted) return undefined;
    const { job } = this.record;
    if (hasEnded(job)) throw new Conflict(`job ${job.id} has ended already: ${job.state}`);
    if (!job.cancelRequested) this.append("cancelled by a request: it ends at the next safe point");
    try {
      await this.record.save({ cancelRequested: true });
      return this.record.job;
    } catch (error) {
      if (this.left.signal.aborted) return undefined;
      throw error;
    }
  }

  private async claim(): Promise<void> {
    const { owner } = this.options;
    const { attempts, startedAt, owner: before, id } = this.record.job;
    await this.record.save({
      state: "running",
      owner,
      attempts: attempts + 1,
      startedAt: startedAt ?? now(),
      detail: undefined,
    });
    this.owned = true;
    const sentence = before
      ? `${owner.peer} (term ${owner.term}) takes over from ${before.peer} (term ${before.term})`
      : `${owner.peer} (term ${owner.term}) begins`;
    this.options.log.info({ job: id, type: this.record.job.type }, `job ${id}: ${sentence}`);
    this.append(sentence);
  }

  /** Runs the steps. Throws if the job must be left to the next leader. */
  private async outcome(): Promise<Partial<Job>> {
    try {
      await this.runSteps();
      return { state: "succeeded", progress: 100 };
    } catch (error) {
      if (this.isLeft(error)) throw error;
      if (this.stop.signal.aborted) return { state: "cancelled" };
      return { state: "failed", error: this.clean(messageOf(error)) };
    }
  }

  /** A failed cleanup fails the job. Throws if the job must be left to the next leader. */
  private async cleanUp(outcome: Partial<Job>): Promise<Partial<Job>> {
    if (!this.type?.cleanUp) return outcome;
    try {
      // One crash more than the steps may have means that the cleanup itself crashes.
      if (this.options.daemonCrashes.length > MAX_CRASHES)
        throw new Error("skipped, because it crashes the daemon. Run the job again to remove what is left");
      const ctx = this.context(this.record.job.params, this.left.signal);
      await this.type.cleanUp({ ...ctx, safePoint: () => undefined });
      return outcome;
    } catch (error) {
      if (this.isLeft(error)) throw error;
      const errors = [outcome.error, `cleanup: ${this.clean(messageOf(error))}`];
      return { state: "failed", error: errors.filter(Boolean).join("; ") };
    }
  }

  private async end(outcome: Partial<Job>): Promise<void> {
    const { id, type } = this.record.job;
    const why = outcome.error === undefined ? "" : `: ${outcome.error}`;
    this.append(`${outcome.state}${why}`, outcome.state === "failed" ? "error" : "info");
    this.record.stopBeating();
    // The log must be complete before others see that the job has ended.
    await this.jobLog.flush();
    await this.record.save({ ...outcome, detail: undefined, endedAt: now() });
    this.options.log.info({ job: id, type }, `job ${id}: ${outcome.state}${why}`);
  }

  private async runSteps(): Promise<void> {
    const { type } = this.record.job;
    if (!this.type) {
      throw new Error(`this version (on ${this.options.owner.peer}) knows no job type "${type}"`);
    }
    // Before any code of the job runs: planning its steps may be what crashes.
    this.failIfCrashLooping();
    const params = parseParams(this.type, this.record.job.params);
    const steps = this.type.steps(params, this.options.spec);
    await this.record.save({ steps: reportsFor(steps, this.record.job.steps) });
    for (const [i, step] of steps.entries()) {
      this.safePoint();
      if (this.record.job.steps[i]!.state !== "done") await this.runStep(i, step, params);
    }
  }

  private async runStep(index: number, step: JobStep, params: unknown): Promise<void> {
    this.part = 0;
    await this.record.save(this.withStep(index, { state: "running", startedAt: now() }));
    try {
      const ctx = this.context(params);
      if (await this.isDone(step, ctx)) {
        this.append(`${step.title}: already done`);
      } else {
        this.stop.signal.throwIfAborted();
        this.append(step.title);
        await this.runWithRestarts(step, ctx);
      }
      this.stop.signal.throwIfAborted();
    } catch (error) {
      throw await this.failed(index, step, error);
    }
    this.part = 0;
    await this.record.save({ ...this.withStep(index, { state: "done", endedAt: now() }), detail: undefined });
  }

  private async runWithRestarts(step: JobStep, ctx: JobContext): Promise<void> {
    for (;;) {
      try {
        return await step.run(ctx);
      } catch (error) {
        if (!(error instanceof WorkerCrashed)) throw error;
        const reason = this.clean(`${this.options.owner.peer}: ${error.message}`);
        this.append(reason, "warn");
        await this.record.save({ workerCrashes: [...(this.record.job.workerCrashes ?? []), reason] });
      }
      this.safePoint();
      this.failIfCrashLooping();
    }
  }

  private failIfCrashLooping(): void {
    const { id, type, workerCrashes = [] } = this.record.job;
    const crashes = [...this.options.daemonCrashes, ...workerCrashes];
    if (crashes.length < MAX_CRASHES) return;
    const reason = [...new Set(crashes)].join("; ");
    this.options.alerts.raise(jobCrashed({ job: id, type, crashes: crashes.length, reason }));
    throw new Error(`the job crashed its process ${crashes.length} times and is not retried: ${reason}`);
  }

  /** A check that fails counts as "not done": the step itself then reports why. */
  private async isDone(step: JobStep, ctx: JobContext): Promise<boolean> {
    try {
      return (await step.isDone?.(ctx)) ?? false;
    } catch (error) {
      if (this.stop.signal.aborted || this.isLeft(error)) throw error;
      this.append(`${step.title}: can't determine whether it is done: ${messageOf(error)}`, "warn");
      return false;
    }
  }

  /** Records why the step failed, and returns the error that ends the job. */
  private async failed(index: number, step: JobStep, error: unknown): Promise<Error> {
    if (this.isLeft(error)) return error as Error;
    const text = this.stop.signal.aborted ? "cancelled" : this.clean(messageOf(error));
    this.record.note(this.withStep(index, { state: "failed", endedAt: now(), error: text }));
    return new Error(`${step.name}: ${text}`, { cause: error });
  }

  /** Whether another peer leads now. Then the step has not failed: the next leader runs it again. */
  private isLeft(error: unknown): boolean {
    const { cause } = error as { cause?: unknown };
    return this.left.signal.aborted || error instanceof NotLeader || cause instanceof NotLeader;
  }

  private withStep(index: number, change: Partial<JobStepReport>): Partial<Job> {
    const steps = this.record.job.steps.map((s, i) => (i === index ? { ...s, ...change } : s));
    return { steps, progress: Math.max(this.record.job.progress, progressOf(steps, this.part)) };
  }

  private context(params: unknown, signal = this.stop.signal): JobContext {
    const { record } = this;
    const { spec, records, environment } = this.options;
    return {
      ...environment,
      tasks: tasksUntil(signal, environment.tasks),
      jobId: record.job.id,
      params,
      spec,
      records,
      signal,
      get result() {
        return record.job.result ?? {};
      },
      log: (text, level) => this.append(text, level),
      detail: (text) => record.note({ detail: this.clean(text) }),
      progress: (part) => this.progress(part),
      setResult: (members) => this.setResult(members),
      safePoint: () => this.safePoint(),
    };
  }

  private progress(part: number): void {
    this.part = part;
    this.record.note(this.withStep(-1, {}));
  }

  private setResult(members: Record<string, unknown>): Promise<void> {
    return this.record.save({
      result: { ...this.record.job.result, ...this.options.redactor.json(members) },
    });
  }

  private safePoint(): void {
    if (this.record.job.cancelRequested) this.stop.abort(new Cancelled());
    this.stop.signal.throwIfAborted();
  }

  private append(text: string, level: "info" | "warn" | "error" = "info"): void {
    this.jobLog.append(this.clean(text), level);
  }

  private clean(text: string): string {
    return this.options.redactor.text(text);
  }
}

function now(): string {
  return new Date().toISOString();
}
