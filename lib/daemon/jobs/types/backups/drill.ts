import { z } from "zod";
import { isPortable } from "../../../../backups/manifest";
import { Damaged } from "../../../../backups/portable/verify";
import { BadRequest, NotFound } from "../../../../util/errors";
import type { JobContext, JobStep, JobType } from "../../type";
import { allowUnencrypted, backupName, catalogOf, inWorker, nextMark } from "./context";
import { MOST_FINDINGS } from "./verify";

const params = z.strictObject({
  name: backupName.optional().describe("The backup to test; by default the newest one"),
  allowUnencrypted,
});
type Params = z.infer<typeof params>;

const NOT_READABLE =
  "a drill compares restored rows with those in the backup, and only Milvus can read the files that milvus-backup writes. Restore it under another name (restore-backup --rename) instead";

/** Fails if restored data differ from the backup. */
export const drillBackup: JobType<Params> = {
  name: "drill-backup",
  title: "Restore a backup into a scratch database, compare the restored data, and drop the database",
  params,
  lock: "backups",
  steps: () => [drill],
};

const drill: JobStep<Params> = {
  name: "drill",
  title: "Restore each collection for a while: count its rows, compare samples, search for them",
  run: async (ctx) => {
    const name = ctx.params.name ?? (await newest(ctx));
    const manifest = await catalogOf(ctx).manifest(name, ctx.params);
    if (!isPortable(manifest)) throw new BadRequest(`"${name}" can't be tested by a drill: ${NOT_READABLE}`);
    const tested = inWorker(ctx, "drill", { manifest, prefix: name, mark: await nextMark(ctx) });
    const { findings, ...found } = await tested.catch((error: unknown) => {
      if (!(error instanceof Damaged)) throw error;
      throw new Error(`"${name}" cannot be restored: ${error.message}`, { cause: error });
    });
    for (const { path, problem } of findings) ctx.log(`${path}: ${problem}`, "error");
    const { createdAt } = manifest;
    await ctx.setResult({ name, createdAt, ...found, findings: findings.slice(0, MOST_FINDINGS) });
    const [first] = findings;
    if (first)
      throw new Error(
        `the restored data of "${name}" differ from the backup: ${findings.length} finding(s), first: ${first.problem}`,
      );
    const { collections, rows, compared, searches } = found;
    ctx.log(
      `"${name}" can be restored: ${rows} rows of ${collections} collection(s), ${compared} of them compared, ${searches} searches`,
    );
  },
};

async function newest(ctx: JobContext<Params>): Promise<string> {
  const found = (await catalogOf(ctx).list()).find(({ about }) => about?.engine === "portable");
  if (!found) throw new NotFound("there is no finished backup of the engine portable to test");
  return found.name;
}
