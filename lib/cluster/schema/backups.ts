import * as z from "zod";
import { compiled, oneOf, optional, whole } from "./field";
import { directoryTarget, s3Target, targetInput } from "./storage";

/** Largest number in a rule of `keep`. */
const MOST = 1000;

/** Which scheduled backups are kept. A backup stays if one rule keeps it. With seven daily ones, a loss on Friday can still be fixed on Monday. */
export const keep = z.strictObject({
  last: whole(1, MOST).default(7).describe("Number of newest backups to keep, at least 1."),
  daily: whole(0, MOST).default(0).describe("Number of days of which the newest backup is kept."),
  weekly: whole(0, MOST)
    .default(0)
    .describe("Number of weeks, from Monday, of which the newest backup is kept."),
  monthly: whole(0, MOST).default(0).describe("Number of months of which the newest backup is kept."),
});

export const BACKUP_ENGINES = ["portable", "milvus-backup"] as const;

/** Settings that are the same in a program, in Terraform and in the cluster's specification. */
export const backupSettings = z.strictObject({
  schedule: optional(z.string().min(1), "never").describe(
    "When backups are created automatically: five cron fields, e.g. `30 2 * * *`.",
  ),
  timeZone: z
    .string()
    .min(1)
    .default("UTC")
    .describe('Time zone of the schedules, as an IANA name such as `"Europe/Berlin"`.'),
  keep: keep
    .prefault({})
    .describe(
      "Which scheduled backups are kept. The others are deleted after each new one. Backups that you create manually stay.",
    ),
  drillSchedule: optional(z.string().min(1), "never").describe(
    "When the newest backup is tested: restored into a scratch database, compared, and removed again. A five-field cron expression.",
  ),
  engine: optional(oneOf(BACKUP_ENGINES), '"portable"').describe(
    "Tool that creates the backups. `portable` reads rows through Milvus' API; its backups can be verified row by row and restored into any version. `milvus-backup` copies Milvus' files, which is faster for large datasets, but they can't be encrypted or drilled, and are restored into Milvus 2.4 or newer only.",
  ),
});

const encryption = optional(oneOf(["age"]), "none").describe(
  "`age` encrypts the contents of backups with `backupIdentity` before they leave the peer.",
);

export const backupsInput = backupSettings.extend({
  target: optional(targetInput, "the cluster's own bucket, which is lost with the cluster").describe(
    "Where backups are stored. Set either `s3` or `directory`. If you change it, existing backups stay where they are.",
  ),
  encryption,
});

export const backupsSpec = compiled(backupSettings).extend({
  target: z.discriminatedUnion("kind", [s3Target, directoryTarget]).optional(),
  encryption: compiled(encryption),
});
