import type { Job, JobRequest } from "../api/wire";
import { lastDue } from "../cluster/schedule";
import type { BackupsSpec } from "../cluster/spec";
import type { Log } from "../util/log";
import { messageOf } from "../util/wait";
import { PeriodicTask, type PeriodicTaskOptions } from "../util/periodic-task";
import type { Alert, AlertSink } from "./alerts/alert";
import { type Scheduled, scheduledFailed, scheduledLate, scheduledMade } from "./alerts/catalogue";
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
  readonly duty: Duty;
  /** Checked after this one, so that a drill tests the backup that is due at the same time. */
  readonly next?: BackupSchedule;
  /** The settings in force. */
  readonly backups: () => BackupsSpec | undefined;
  readonly leads: () => boolean;
  readonly jobs: () => readonly Job[];
  readonly submit: (request: JobRequest) => Promise<unknown>;
  readonly alerts: AlertSink;
  readonly log: Pick<Log, "info" | "warn">;
  /** Wall clock. @default Date.now */
  readonly clock?: () => number;
}

/** A new leader submits a job that was due up to this long ago. After a longer outage it waits for the next time. */
const CATCH_UP_MS = 600_000;
/** How long after its time a backup is reported as missing. */
const GRACE_MS = 600_000;

/**
 * Submits a job each time it is due. The time is the job's idempotency key, so a change of the leader doesn't repeat it. Raises alerts if a
 * job has failed, or if none has succeeded for two times in a row.
 */
export class BackupSchedule extends PeriodicTask<BackupScheduleOptions> {
  protected override readonly runsAtStart = false;
  /** The last due time that has a job. */
  private handled = 0;
  /** Since when this peer leads with the current schedule. It doesn't report missing backups from before. */
  private since: { readonly ms: number; readonly schedule: string } | undefined;
  /** Id of the last job whose outcome was reported. */
  private reported: string | undefined;
  /** The last due time for which missing backups were reported. */
  private lateSince: number | undefined;
  private isBad = false;

  async tick(): Promise<void> {
    await this.look().catch((error: unknown) =>
      this.o.log.warn(`backups cannot be scheduled: ${messageOf(error)}`),
    );
    await this.o.next?.tick();
  }

  private async look(): Promise<void> {
    const backups = this.o.backups();
    const schedule = backups && this.o.duty.schedule(backups);
    if (schedule === undefined || !this.o.leads()) {
      this.since = undefined;
      return;
    }
    const nowMs = (this.o.clock ?? Date.now)();
    const { timeZone } = backups!;
    const key = `${schedule} ${timeZone}`;
    // The time may be in the future, if a wrong clock was corrected.
    if (this.since?.schedule !== key || this.since.ms > nowMs) this.since = { ms: nowMs, schedule: key };
    const due = lastDue({ schedule, timeZone }, new Date(nowMs));
    this.report(due, nowMs);
    const [last] = due;
    if (last && last.getTime() !== this.handled && nowMs - last.getTime() <= CATCH_UP_MS)
      await this.submit(last, backups!);
  }

  private async submit(due: Date, backups: BackupsSpec): Promise<void> {
    const { duty } = this.o;
    // One waiting job is enough: otherwise several would follow a long one.
    if (this.own().some(({ state }) => state === "queued")) return;
    const name = `${duty.prefix}${due.toISOString().replace(/[-:]|\.\d+/g, "")}`;
    if (!this.o.jobs().some((job) => job.idempotencyKey === name)) {
      await this.o.submit({ type: duty.jobType, params: duty.params(name, backups), idempotencyKey: name });
      this.o.log.info({ [duty.what]: name }, `a ${duty.what} is due`);
    }
    this.handled = due.getTime();
  }

  private report(due: readonly Date[], nowMs: number): void {
    const jobs = this.own();
    const ended = jobs.filter(hasEnded).sort((a, b) => (a.id < b.id ? 1 : -1));
    this.reportLast(ended);
    const success = ended.find((job) => job.state === "succeeded" && Date.parse(job.createdAt) <= nowMs);
    if (jobs.every(hasEnded)) this.reportLate(due, success, nowMs);
  }

  private own(): Job[] {
    const { jobType, prefix } = this.o.duty;
    return this.o
      .jobs()
      .filter(({ type, idempotencyKey }) => type === jobType && idempotencyKey?.startsWith(prefix));
  }

  private reportLast([last, before]: readonly Job[]): void {
    if (!last || last.id === this.reported) return;
    this.reported = last.id;
    const at = { name: last.idempotencyKey!, job: last.id };
    const { what } = this.o.duty;
    if (last.state === "failed") this.raise(scheduledFailed(what, { ...at, reason: last.error ?? "" }));
    // An earlier leader may have raised the alert.
    if (last.state === "succeeded" && (this.isBad || before?.state === "failed")) {
      this.o.alerts.raise(scheduledMade(what, at));
      this.isBad = false;
    }
  }

  private reportLate([last, before]: readonly Date[], success: Job | undefined, nowMs: number): void {
    if (!last || !before || nowMs < last.getTime() + GRACE_MS || this.lateSince === last.getTime()) return;
    const goodMs = Math.max(success ? Date.parse(success.createdAt) : 0, this.since!.ms);
    if (goodMs >= before.getTime()) return;
    this.lateSince = last.getTime();
    const sinceMs = nowMs - before.getTime();
    this.raise(scheduledLate(this.o.duty.what, { lastGoodAt: success?.createdAt, sinceMs }));
  }

  private raise(alert: Alert): void {
    this.isBad = true;
    this.o.alerts.raise(alert);
  }
}
