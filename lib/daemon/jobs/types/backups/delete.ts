import { z } from "zod";
import type { BackupCatalog, Freed } from "../../../../backups/catalog";
import { expired } from "../../../../backups/retention";
import type { BackupsSpec } from "../../../../cluster/spec";
import { mibText } from "../../../../plan/text";
import { NotFound } from "../../../../util/errors";
import { isScheduled } from "../../../backup-schedule";
import type { JobContext, JobStep, JobType } from "../../type";
import { backupName, catalogOf } from "./context";

const params = z.strictObject({ name: backupName });
type Params = z.infer<typeof params>;

/** Also deletes an unfinished backup. */
export const deleteBackup: JobType<Params> = {
  name: "delete-backup",
  title: "Delete a backup permanently",
  params,
  lock: "backups",
  steps: () => [remove],
};

const remove: JobStep<Params> = {
  name: "delete",
  title: "Delete the backup's manifest, then its files",
  isDone: async ({ result }) => result.objects !== undefined,
  run: async (ctx) => {
    const { name } = ctx.params;
    const freed = await catalogOf(ctx).remove(name);
    if (freed.objects === 0) throw new NotFound(`there is no backup "${name}"`);
    ctx.log(`"${name}" is deleted: ${freed.objects} files, ${freedText(freed)}`);
    await ctx.setResult({ name, ...freed });
  },
};

/** What a deletion has really freed. */
function freedText({ freedBytes, keptBytes }: Freed): string {
  const freed = `${mibText(freedBytes)} freed`;
  if (keptBytes === 0) return freed;
  return (
    `${freed}; the bucket has versioning, and keeps ${mibText(keptBytes)} as old versions until a lifecycle rule deletes them, with object lock ` +
    "not before their date"
  );
}

interface Retain {
  readonly retain?: Pick<BackupsSpec, "keep" | "timeZone">;
}

/** Deletes scheduled backups of this cluster. Those that a person or another cluster has made are never deleted automatically. */
export const retain: JobStep<Retain> = {
  name: "retain",
  title: "Delete scheduled backups that are no longer kept",
  isDone: async ({ result }) => result.deleted !== undefined,
  run: async (ctx) => {
    const catalog = catalogOf(ctx);
    const names = await notKept(ctx, catalog);
    const sum = { freedBytes: 0, keptBytes: 0 };
    for (const name of names) {
      ctx.safePoint();
      const freed = await catalog.remove(name);
      sum.freedBytes += freed.freedBytes;
      sum.keptBytes += freed.keptBytes;
      ctx.log(`"${name}" is no longer kept: deleted, ${freedText(freed)}`);
    }
    await ctx.setResult({ deleted: names.length, ...sum });
  },
};

/** Expired backups, and unfinished ones: only one backup is made at a time, so their jobs have failed. */
async function notKept({ identity, params }: JobContext<Retain>, catalog: BackupCatalog): Promise<string[]> {
  // Releases that only knew the cluster's own bucket didn't record the cluster.
  const isOwn = (cluster = identity.clusterId): boolean => cluster === identity.clusterId;
  const scheduled = (await catalog.list()).filter(({ name }) => isScheduled(name));
  const complete = scheduled.flatMap(({ name, about, unencrypted }) =>
    about && isOwn(about.cluster.id) ? { name, createdAt: about.createdAt, unencrypted } : [],
  );
  // Somebody else may have written a backup that isn't encrypted. It must not displace one of the cluster's own.
  const safe = complete.filter(({ unencrypted }) => !unencrypted);
  const others = expired(complete, params.retain!).filter(({ unencrypted }) => unencrypted);
  const names = [...expired(safe, params.retain!), ...others].map(({ name }) => name);
  for (const { name, about, problem } of scheduled)
    if (!about && problem === undefined && isOwn((await catalog.claimOf(name))?.cluster)) names.push(name);
  return names;
}
