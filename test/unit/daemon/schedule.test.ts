import type { Job, JobRequest } from "../../../lib/api/wire";
import type { BackupsSpec } from "../../../lib/cluster/spec";
import { BackupSchedule } from "../../../lib/daemon/backup-schedule";
import { createBackup } from "../../../lib/daemon/jobs/types/backups/create";
import { drillBackup } from "../../../lib/daemon/jobs/types/backups/drill";
import { Rules } from "../supervisor/support";
import { MemoryLog } from "./support";

const HOUR = 3_600_000;
const NIGHTLY: BackupsSpec = {
  schedule: "0 2 * * *",
  timeZone: "UTC",
  keep: { last: 7, daily: 0, weekly: 0, monthly: 0 },
};

/** What all leaders share: the time, the backup settings, and the jobs. */
class World {
  nowMs = Date.parse("2026-01-01T01:00:00Z");
  backups: BackupsSpec | undefined = NIGHTLY;
  jobs: Job[] = [];
  isPaused = false;
  refuses: Error | undefined;
  /** Submitting a backup takes until this resolves. */
  slowly = Promise.resolve();
  /** State of jobs that are submitted. */
  ends: "succeeded" | "failed" | "running" | "queued" = "succeeded";

  submit(request: JobRequest): void {
    if (this.refuses) throw this.refuses;
    (request.type === "drill-backup" ? drillBackup : createBackup).params.parse(request.params);
    const at = new Date(this.nowMs).toISOString();
    const ended = this.ends === "running" || this.ends === "queued" ? {} : { endedAt: at };
    const error = this.ends === "failed" ? { error: "the store is full" } : {};
    this.jobs.push({
      id: `job-${this.jobs.length + 1}`,
      type: request.type,
      params: request.params!,
      state: this.ends,
      progress: 0,
      steps: [],
      attempts: 1,
      createdAt: at,
      idempotencyKey: request.idempotencyKey,
      ...ended,
      ...error,
    });
  }

  get names(): string[] {
    return this.jobs.map((job) => job.idempotencyKey!);
  }
}

let world: World;
beforeEach(() => (world = new World()));

class Leader {
  readonly rules = new Rules();
  readonly alerts = this.rules.alerts;
  readonly log = new MemoryLog();
  leads = true;
  /** Alerts that another peer's heartbeats announce. */
  heard: string[] = [];

  private readonly schedule = new BackupSchedule({
    backups: () => world.backups,
    isSuspended: () => world.isPaused,
    leads: () => this.leads,
    jobs: () => world.jobs,
    submit: async (request) => {
      if (request.type === "create-backup") await world.slowly;
      world.submit(request);
    },
    log: this.log.log,
    clock: () => world.nowMs,
  });

  /** Sets the time, and runs three ticks of the schedule and the alert rules. `nowMs` is their monotonic clock. */
  async until(iso: string, nowMs = 0): Promise<void> {
    world.nowMs = Date.parse(iso);
    for (let i = 0; i < 3; i++) {
      await this.schedule.tick();
      const reports = new Map([["peer-2", { links: [], failed: [], failovers: 0, alerts: this.heard }]]);
      this.rules.at(nowMs, { schedules: this.schedule.states, leads: this.leads, reports });
    }
  }

  get told(): string[] {
    return this.alerts.map(({ name, fields }) => `${name} ${String(fields.problem ?? fields.backup)}`);
  }
}

test("makes one backup a day, when it is due", async () => {
  const leader = new Leader();
  await leader.until("2026-01-01T01:59:59Z");
  expect(world.jobs).toEqual([]);
  await leader.until("2026-01-01T02:00:00Z");
  await leader.until("2026-01-01T02:00:20Z");
  expect(world.jobs).toMatchObject([
    {
      type: "create-backup",
      params: { name: "scheduled-20260101T020000Z", retain: { keep: NIGHTLY.keep, timeZone: "UTC" } },
    },
  ]);
  await leader.until("2026-01-02T02:00:05Z");
  expect(world.names).toEqual(["scheduled-20260101T020000Z", "scheduled-20260102T020000Z"]);
  expect(leader.alerts).toEqual([]);
});

test("if a backup and a drill are due at the same time, the backup comes first, so that the drill tests it", async () => {
  world.backups = { ...NIGHTLY, drillSchedule: "0 2 * * *" };
  let taken: () => void;
  world.slowly = new Promise((resolve) => (taken = resolve));
  const leader = new Leader();
  await leader.until("2026-01-01T01:59:59Z");
  setTimeout(() => taken(), 50);
  await leader.until("2026-01-01T02:00:00Z");
  expect(world.jobs.map(({ type }) => type)).toEqual(["create-backup", "drill-backup"]);
});

test("only the leader makes a backup, and a new leader doesn't repeat it", async () => {
  const [one, two] = [new Leader(), new Leader()];
  two.leads = false;
  await one.until("2026-01-01T02:00:00Z");
  await two.until("2026-01-01T02:00:01Z");
  one.leads = false;
  two.leads = true;
  await two.until("2026-01-01T02:00:11Z");
  expect(world.names).toEqual(["scheduled-20260101T020000Z"]);
});

test("a new leader makes a backup that is minutes late, but not one that is hours late", async () => {
  const late = new Leader();
  late.leads = false;
  await late.until("2026-01-01T02:09:00Z");
  late.leads = true;
  await late.until("2026-01-01T02:09:01Z");
  expect(world.names).toEqual(["scheduled-20260101T020000Z"]);
  world.jobs = [];
  const later = new Leader();
  await later.until("2026-01-02T05:00:00Z");
  expect(world.jobs).toEqual([]);
});

test("tries again if a backup can't be submitted", async () => {
  const leader = new Leader();
  world.refuses = new Error("no quorum");
  await leader.until("2026-01-01T02:00:00Z");
  expect(leader.log.lines.join()).toContain("backups cannot be scheduled: no quorum");
  world.refuses = undefined;
  await leader.until("2026-01-01T02:00:10Z");
  expect(world.names).toEqual(["scheduled-20260101T020000Z"]);
});

test("submits no backup while the last one is still queued", async () => {
  world.ends = "queued";
  const leader = new Leader();
  await leader.until("2026-01-01T02:00:00Z");
  await leader.until("2026-01-02T02:00:00Z");
  expect(world.names).toEqual(["scheduled-20260101T020000Z"]);
  world.jobs[0]!.state = "running";
  await leader.until("2026-01-02T02:01:00Z");
  expect(world.names).toEqual(["scheduled-20260101T020000Z", "scheduled-20260102T020000Z"]);
});

test("when the leader's clock is changed, no backup is made twice, and the next one is made in time", async () => {
  const leader = new Leader();
  await leader.until("2026-01-01T02:00:00Z");
  await leader.until("2026-01-01T01:30:00Z");
  await leader.until("2026-01-01T02:00:30Z");
  expect(world.names).toEqual(["scheduled-20260101T020000Z"]);
  await leader.until("2026-01-03T02:00:05Z");
  await leader.until("2026-01-02T03:00:00Z");
  await leader.until("2026-01-03T02:00:05Z");
  await leader.until("2026-01-04T02:00:05Z");
  expect(world.names).toEqual([1, 3, 4].map((day) => `scheduled-2026010${day}T020000Z`));
});

test("misses no backup and no alert after the leader's clock was a year ahead", async () => {
  const leader = new Leader();
  await leader.until("2027-01-01T02:00:05Z");
  await leader.until("2026-01-01T12:00:00Z");
  await leader.until("2026-01-02T02:00:05Z");
  expect(world.names).toEqual(["scheduled-20270101T020000Z", "scheduled-20260102T020000Z"]);
  world.refuses = new Error("no quorum");
  await leader.until("2026-01-05T02:20:00Z");
  expect(leader.alerts).toHaveLength(1);
});

test("makes one backup a night when daylight saving time begins and ends", async () => {
  world.backups = { ...NIGHTLY, schedule: "30 2 * * *", timeZone: "Europe/Berlin" };
  const leader = new Leader();
  for (const from of ["2026-03-28T12:00:00Z", "2026-10-24T12:00:00Z"]) {
    world.jobs = [];
    world.nowMs = Date.parse(from);
    for (let i = 0; i < 6 * 24; i += 1) await leader.until(new Date(world.nowMs + HOUR / 6).toISOString());
    expect(world.jobs).toHaveLength(1);
  }
});

test("makes no backups and raises no alerts without a schedule", async () => {
  world.backups = undefined;
  const leader = new Leader();
  await leader.until("2026-01-09T02:00:00Z");
  expect([world.jobs, leader.alerts]).toEqual([[], []]);
});

describe("alerts", () => {
  test("report once that a backup has failed and why, and once that the next one succeeded", async () => {
    const leader = new Leader();
    world.ends = "failed";
    await leader.until("2026-01-01T02:00:00Z");
    await leader.until("2026-01-01T02:30:00Z");
    expect(leader.alerts).toMatchObject([
      {
        name: "BACKUP_ALERT",
        severity: "critical",
        fields: { problem: "failed", reason: "the store is full" },
      },
    ]);
    world.ends = "succeeded";
    await leader.until("2026-01-02T02:00:00Z");
    await leader.until("2026-01-03T02:00:00Z");
    expect(leader.told).toEqual(["BACKUP_ALERT failed", "BACKUP_OK_ALERT scheduled-20260102T020000Z"]);
  });

  test("for drills have names of their own, and drills have their own schedule", async () => {
    world.backups = { ...NIGHTLY, schedule: undefined, drillSchedule: "0 5 * * 0" };
    const leader = new Leader();
    await leader.until("2026-01-03T05:00:00Z");
    expect(world.names).toEqual([]);
    world.ends = "failed";
    await leader.until("2026-01-04T05:00:00Z");
    world.ends = "succeeded";
    await leader.until("2026-01-11T05:00:00Z");
    await leader.until("2026-01-11T05:00:30Z");
    expect(world.names).toEqual(["drill-20260104T050000Z", "drill-20260111T050000Z"]);
    expect(leader.alerts.map(({ name, fields }) => `${name} ${String(fields.drill)}`)).toEqual([
      "DRILL_ALERT drill-20260104T050000Z",
      "DRILL_OK_ALERT drill-20260111T050000Z",
    ]);
  });

  test("report that backups work again, even if another leader reported the failure", async () => {
    const [first, second] = [new Leader(), new Leader()];
    [world.ends, second.leads] = ["failed", false];
    await first.until("2026-01-01T02:00:00Z");
    second.heard = first.rules.tracker.announced;
    await second.until("2026-01-01T02:00:01Z");
    [world.ends, second.leads, second.heard] = ["succeeded", true, []];
    await second.until("2026-01-02T02:00:01Z");
    expect(second.told).toEqual(["BACKUP_OK_ALERT scheduled-20260102T020000Z"]);
  });

  test("report that two backups in a row were not made, and each one that is missed after them", async () => {
    const leader = new Leader();
    await leader.until("2026-01-01T02:00:00Z");
    world.refuses = new Error("no quorum");
    await leader.until("2026-01-02T02:00:00Z");
    await leader.until("2026-01-02T03:00:00Z");
    expect(leader.alerts).toEqual([]);
    await leader.until("2026-01-03T02:00:00Z");
    expect(leader.alerts).toEqual([]);
    await leader.until("2026-01-03T02:11:00Z");
    await leader.until("2026-01-03T02:12:00Z");
    expect(leader.alerts).toMatchObject([
      { name: "BACKUP_ALERT", fields: { problem: "late", last_good: "2026-01-01T02:00:00.000Z" } },
    ]);
    await leader.until("2026-01-04T02:11:00Z");
    expect(leader.told).toEqual(["BACKUP_ALERT late", "BACKUP_ALERT late"]);
  });

  test("end a late alert that an earlier daemon raised, but only after a backup", async () => {
    const [first, second] = [new Leader(), new Leader()];
    await first.until("2026-01-01T02:00:00Z");
    await first.until("2026-01-03T02:11:00Z");
    expect(first.told).toEqual(["BACKUP_ALERT late"]);
    second.rules.tracker.restore(first.rules.tracker.firing, 0);
    await second.until("2026-01-03T03:00:00Z");
    expect(second.told).toEqual([]);
    await second.until("2026-01-04T02:00:00Z");
    expect(second.told).toEqual(["BACKUP_OK_ALERT scheduled-20260104T020000Z"]);
  });

  test("report missed backups although the leader has changed", async () => {
    const peer = new Leader();
    peer.leads = false;
    await peer.until("2026-01-01T01:00:00Z");
    peer.leads = true;
    await peer.until("2026-01-02T03:00:00Z");
    expect(peer.told).toEqual(["BACKUP_ALERT late"]);
  });

  test("are repeated before Alertmanager ends them, outlast a pause, and end with the schedule", async () => {
    const leader = new Leader();
    world.ends = "failed";
    await leader.until("2026-01-01T02:00:00Z");
    await leader.until("2026-01-01T14:00:00Z", 12 * HOUR);
    world.isPaused = true;
    await leader.until("2026-01-01T15:00:00Z", 13 * HOUR);
    expect(leader.told).toEqual(["BACKUP_ALERT failed", "BACKUP_ALERT failed"]);
    [world.isPaused, world.backups] = [false, undefined];
    await leader.until("2026-01-01T16:00:00Z", 14 * HOUR);
    expect(leader.alerts.at(-1)!.summary).toBe("backups are no longer scheduled, after 50400s");
  });

  test("don't call a backup late that is still running", async () => {
    const leader = new Leader();
    world.ends = "running";
    await leader.until("2026-01-01T02:00:00Z");
    await leader.until("2026-01-04T03:00:00Z");
    expect(leader.alerts).toEqual([]);
  });
});
