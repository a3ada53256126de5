import type { Job, JobRequest } from "../api/wire";
import { lastDue } from "../cluster/schedule";
import type { BackupsSpec } from "../cluster/spec";
import type { Log } from "../util/log";
import { messageOf } from "../util/wait";
import { PeriodicTask, type PeriodicTaskOptions } from "../util/periodic-task";
import type { Alert } from "./alerts/alert";
import { type Scheduled, scheduledFailed, scheduledLate } from "./alerts/catalogue";
import { hasEnded } from "./jobs/record";

/** A type of job that the leader submits by a schedule. */
export interface Duty {
  readonly what: Scheduled;
  readonly jobType: string;
  /** The name of such a job has this prefix and the time when it was due. */
  readonly prefix: string;
  schedule(backups: BackupsSpec): string | undefined;
  params(name: string, backups: BackupsSpec): Readonly<Record<string, unknown>>;
}

export const BACKUPS: Duty = {
  what: "backup",
  jobType: "create-backup",
  prefix: "scheduled-",
  schedule: ({ schedule }) => schedule,
  params: (name, { keep, timeZone }) => ({ name, retain: { keep, timeZone } }),
};

/** A drill tests the newest backup, whatever its name. */
export const DRILLS: Duty = {
  what: "drill",
  jobType: "drill-backup",
  prefix: "drill-",
  schedule: ({ drillSchedule }) => drillSchedule,
  params: () => ({}),
};

/** Whether the schedule has made a backup, and not a person. */
export function isScheduled(name: string): boolean {
  return name.startsWith(BACKUPS.prefix);
}

export interface BackupScheduleOptions extends PeriodicTaskOptions {
  /** The settings in force. */
  readonly backups: () => BackupsSpec | undefined;
  /** The cluster is stopped, automatic actions are paused, or the spec is unknown. */
  readonly isSuspended: () => boolean;
  readonly leads: () => boolean;
  readonly jobs: () => readonly Job[];
  readonly submit: (request: JobRequest) => Promise<unknown>;
  readonly log: Pick<Log, "info" | "warn">;
  /** Wall clock. @default Date.now */
  readonly clock?: () => number;
}

/** What the jobs of one schedule show. Without a problem, the schedule works or doesn't exist. */
export interface ScheduleState {
  /** `atMs` grows with each further job that fails or is missed. */
  readonly problem?: { readonly alert: Alert; readonly atMs: number };
  readonly lastGood?: Job;
}

/** A schedule is missing while its state is unknown. */
export type ScheduleStates = Partial<Record<Scheduled, ScheduleState>>;

/** A new leader submits a job that was due up to this long ago. After a longer outage it waits for the next time. */
const CATCH_UP_MS = 600_000;
/** How long after its time a backup is reported as missing. */
const GRACE_MS = 600_000;

/**
 * The leader submits a job each time it is due. The time is the job's idempotency key, so a change of the leader doesn't repeat it. Every
 * peer keeps the `states`, from which the supervisor raises alerts.
 */
export class BackupSchedule extends PeriodicTask<BackupScheduleOptions> {
  protected override readonly runsAtStart = false;
  readonly states: ScheduleStates = {};
  /** The last due time that has a job. */
  private readonly handled = new Map<Duty, number>();
  /** Since when this daemon knows a schedule. Jobs that were due before that don't count as missed. */
  private readonly since = new Map<Duty, { readonly ms: number; readonly schedule: string }>();

  /** In this order, so that a drill tests the backup that is due at the same time. */
  async tick(): Promise<void> {
    for (const duty of [BACKUPS, DRILLS])
      await this.check(duty).catch((error: unknown) =>
        this.options.log.warn(`backups cannot be scheduled: ${messageOf(error)}`),
      );
  }

  private async check(duty: Duty): Promise<void> {
    const backups = this.options.backups();
    const schedule = backups && duty.schedule(backups);
    const isSuspended = this.options.isSuspended();
    if (schedule === undefined || isSuspended) {
      this.since.delete(duty);
      this.states[duty.what] = isSuspended ? undefined : {};
      return;
    }
    const nowMs = (this.options.clock ?? Date.now)();
    const { timeZone } = backups!;
    const key = `${schedule} ${timeZone}`;
    const since = this.since.get(duty);
    // The time may be in the future, if a wrong clock was corrected.
    if (since?.schedule !== key || since.ms > nowMs) this.since.set(duty, { ms: nowMs, schedule: key });
    const due = lastDue({ schedule, timeZone }, new Date(nowMs));
    this.states[duty.what] = this.stateOf(duty, due, nowMs);
    const [last] = due;
    const isDue = last && last.getTime() !== this.handled.get(duty) && nowMs - last.getTime() <= CATCH_UP_MS;
    if (isDue && this.options.leads()) await this.submit(duty, last, backups!);
  }

  private async submit(duty: Duty, due: Date, backups: BackupsSpec): Promise<void> {
    // One waiting job is enough: otherwise several would follow a long one.
    if (this.jobsOf(duty).some(({ state }) => state === "queued")) return;
    const name = `${duty.prefix}${due.toISOString().replace(/[-:]|\.\d+/g, "")}`;
    if (!this.options.jobs().some((job) => job.idempotencyKey === name)) {
      await this.options.submit({
        type: duty.jobType,
        params: duty.params(name, backups),
        idempotencyKey: name,
      });
      this.options.log.info({ [duty.what]: name }, `a ${duty.what} is due`);
    }
    this.handled.set(duty, due.getTime());
  }

  /** Newest first. */
  private jobsOf({ jobType, prefix }: Duty): Job[] {
    return this.options
      .jobs()
      .filter(({ type, idempotencyKey }) => type === jobType && idempotencyKey?.startsWith(prefix))
      .sort((a, b) => (a.id < b.id ? 1 : -1));
  }

  private stateOf(duty: Duty, [last, before]: readonly Date[], nowMs: number): ScheduleState | undefined {
    const createdMs = (job: Job | undefined): number => (job ? Date.parse(job.createdAt) : 0);
    const jobs = this.jobsOf(duty).filter((job) => createdMs(job) <= nowMs);
    const newest = jobs.find(({ state }) => state === "succeeded" || state === "failed");
    const lastGood = jobs.find(({ state }) => state === "succeeded");
    const [lastMs, beforeMs] = [last?.getTime() ?? 0, before?.getTime() ?? 0];
    const isLate =
      jobs.every(hasEnded) &&
      nowMs >= lastMs + GRACE_MS &&
      Math.max(createdMs(lastGood), this.since.get(duty)!.ms) < beforeMs;
    if (isLate) {
      const alert = scheduledLate(duty.what, { lastGoodAt: lastGood?.createdAt, sinceMs: nowMs - beforeMs });
      return { problem: { alert, atMs: lastMs + GRACE_MS } };
    }
    if (newest?.state !== "failed") return createdMs(lastGood) >= beforeMs ? { lastGood } : undefined;
    const failure = { name: newest.idempotencyKey!, job: newest.id, reason: newest.error ?? "" };
    return { problem: { alert: scheduledFailed(duty.what, failure), atMs: createdMs(newest) } };
  }
}
