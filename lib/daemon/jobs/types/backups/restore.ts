import { z } from "zod";
import { isPhysical, isPortable, type Manifest } from "../../../../backups/manifest";
import { restorePhysically } from "../../../../backups/physical/restore";
import type { RestoreOptions, RestoreReport } from "../../../../backups/portable/destinations";
import type { JobContext, JobStep, JobType } from "../../type";
import {
  allowUnencrypted,
  backupName,
  catalogOf,
  collectionNames,
  inWorker,
  nextMark,
  physicalOf,
} from "./context";

const params = z.strictObject({
  name: backupName,
  collections: collectionNames.optional(),
  rename: z
    .record(z.string(), z.string())
    .optional()
    .describe("`database/collection` of the backup to its new name here"),
  dropExisting: z
    .boolean()
    .default(false)
    .describe(
      "replace collections that exist, each once the restored one is complete; otherwise the job fails without restoring anything",
    ),
  keepExisting: z
    .boolean()
    .default(false)
    .describe("leave collections that exist as they are: to resume a restore"),
  load: z
    .boolean()
    .default(true)
    .describe("load the collections that were loaded when the backup was created"),
  dryRun: z.boolean().default(false).describe("only show what a restore would do, and any conflicts"),
  allowUnencrypted,
});
type Params = z.infer<typeof params>;
type Context = JobContext<Params>;

/** Restores collections. The backup's snapshot of etcd is only for the rescue of a lost cluster. */
export const restoreBackup: JobType<Params> = {
  name: "restore-backup",
  title: "Restore collections from a backup",
  params,
  lock: "backups",
  steps: () => [restore],
};

const restore: JobStep<Params> = {
  name: "restore",
  title: "Write each collection again, and give it its name once it is complete",
  run: async (ctx) => {
    const { name, allowUnencrypted, ...options } = ctx.params;
    const manifest = await catalogOf(ctx).manifest(name, { allowUnencrypted });
    // An earlier leader may have restored some collections.
    const done = [...((ctx.result.done as string[] | undefined) ?? [])];
    const report = await restored(ctx, manifest, {
      ...options,
      done,
      mark: await nextMark(ctx),
      onCollection: async ({ from }) => {
        done.push(from);
        await ctx.setResult({ done });
        ctx.safePoint();
      },
    });
    const { steps, warnings, refusals } = report;
    const { dryRun } = options;
    for (const step of dryRun ? steps : []) ctx.log(step);
    for (const refusal of refusals) ctx.log(refusal, "error");
    const rows = report.restored.reduce((sum, c) => sum + c.rows, 0);
    await ctx.setResult({ name, dryRun, steps, warnings, refusals, rows });
    if (refusals.length > 0)
      throw new Error(`"${name}" can't be restored with these options: ${refusals.join("; ")}`);
  },
};

/** Restores with the engine that made the backup. */
async function restored(ctx: Context, manifest: Manifest, o: RestoreOptions): Promise<RestoreReport> {
  if (isPortable(manifest)) return inWorker(ctx, "restore", { ...o, manifest, prefix: manifest.name });
  if (!isPhysical(manifest))
    throw new Error(`this release doesn't know the engine that created "${manifest.name}"`);
  return restorePhysically(physicalOf(ctx), { ...o, manifest });
}
