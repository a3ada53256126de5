import { z } from "zod";
import { isPhysical, isPortable, type BackedUpObject, type Manifest } from "../../../../backups/manifest";
import { verifyPhysical, type Verified } from "../../../../backups/physical/verify";
import type { EngineContext } from "../../../../backups/portable/context";
import { digestOf, NotEncrypted, NotThere } from "../../../../backups/target";
import { warningsOf } from "../../../../backups/warnings";
import type { JobContext, JobStep, JobType } from "../../type";
import { backupName, catalogOf, engineOf, inWorker } from "./context";

/** How many findings the job's result has. All of them are in its log. */
export const MOST_FINDINGS = 20;

const params = z.strictObject({ name: backupName });
type Params = z.infer<typeof params>;

/** Fails if a file of the backup is not what was written. */
export const verifyBackup: JobType<Params> = {
  name: "verify-backup",
  title: "Read the complete backup, and check every file and row",
  params,
  lock: "backups",
  steps: () => [verify],
};

const verify: JobStep<Params> = {
  name: "verify",
  title: "Read every file of the backup",
  run: async (ctx) => {
    const { name } = ctx.params;
    const manifest = await manifestOf(ctx);
    const engine = engineOf(ctx);
    const { files, findings } = await verified(ctx, manifest);
    for (const object of [manifest.etcd, manifest.spec]) {
      const problem = object && (await problemIn(engine, name, object));
      if (problem !== undefined) findings.push({ path: object!.path, problem });
    }
    for (const { path, problem } of findings) ctx.log(`${path}: ${problem}`, "error");
    for (const warning of warningsOf(manifest.data)) ctx.log(warning, "warn");
    const rows = manifest.data.collections.map((c) => c.rows).reduce((sum, n) => sum + n, 0);
    await ctx.setResult({ name, files, rows, findings: findings.slice(0, MOST_FINDINGS) });
    const [first] = findings;
    const more = findings.length > 1 ? `, and ${findings.length - 1} more` : "";
    if (first) throw new Error(`"${name}" is damaged: ${first.path}: ${first.problem}${more}`);
    ctx.log(
      isPhysical(manifest)
        ? `"${name}" has all of its ${files} file(s), with the right sizes; their content can't be checked`
        : `"${name}" is intact: ${rows} rows in ${files} file(s)`,
    );
  },
};

/** Accepts a manifest that isn't encrypted, because nothing is restored from it here. */
async function manifestOf(ctx: JobContext<Params>): Promise<Manifest> {
  const { name } = ctx.params;
  const catalog = catalogOf(ctx);
  try {
    return await catalog.manifest(name);
  } catch (error) {
    if (!(error instanceof NotEncrypted)) throw error;
    ctx.log(`"${name}" is not encrypted, but backups.encryption is set`, "warn");
    return catalog.manifest(name, { allowUnencrypted: true });
  }
}

async function verified(ctx: JobContext<Params>, manifest: Manifest): Promise<Verified> {
  if (isPhysical(manifest)) return verifyPhysical(engineOf(ctx), manifest);
  if (!isPortable(manifest))
    throw new Error(`this release doesn't know the engine that created "${manifest.name}"`);
  const files = manifest.data.collections.reduce((sum, c) => sum + c.files.length, 0);
  return { files, findings: await inWorker(ctx, "verify", { manifest, prefix: manifest.name }) };
}

async function problemIn(
  { target, signal }: EngineContext,
  name: string,
  { path, bytes, sha256 }: BackedUpObject,
): Promise<string | undefined> {
  try {
    const found = await digestOf(target.get(`${name}/${path}`, signal));
    if (found.bytes !== bytes) return `it has ${found.bytes} bytes, but ${bytes} were written`;
    return found.sha256 === sha256 ? undefined : "its content is not what was written";
  } catch (error) {
    if (error instanceof NotThere) return "it is missing";
    throw error;
  }
}
