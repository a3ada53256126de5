import { z } from "zod";
import { removeLeftovers, type Claim } from "../../../../backups/catalog";
import {
  FORMAT,
  type BackedUpObject,
  type DataManifest,
  type PhysicalManifest,
} from "../../../../backups/manifest";
import { backupPhysically } from "../../../../backups/physical/create";
import { once } from "../../../../backups/target";
import { milvusBackupProblem } from "../../../../cluster/backups";
import { canonicalJson } from "../../../../cluster/canonical";
import { ATTEMPT, STRATEGIES } from "../../../../cluster/milvus-backup";
import { BACKUP_ENGINES } from "../../../../cluster/spec";
import { BadRequest } from "../../../../util/errors";
import { messageOf } from "../../../../util/wait";
import { withEtcdDatabase } from "../../etcd-database";
import { Cancelled, type JobContext, type JobStep, type JobType } from "../../type";
import {
  backupName,
  catalogOf,
  collectionNames,
  engineOf,
  inWorker,
  nextAttempt,
  physicalOf,
} from "./context";
import { retain } from "./delete";

const ETCD = "etcd.db";
const SPEC = "spec.json";

/** For deleting what milvus-backup has left. */
const CLEAN_UP_MS = 300_000;

const count = z.int().min(0);

const params = z.strictObject({
  name: backupName.optional().describe("by default the time (UTC) and the id of the job"),
  databases: z.array(z.string().min(1)).min(1).optional().describe("by default all"),
  collections: collectionNames.optional(),
  engine: z.enum(BACKUP_ENGINES).optional().describe("by default the one of backups.engine in the spec"),
  strategy: z
    .enum(STRATEGIES)
    .optional()
    .describe(
      "only for milvus-backup: how Milvus writes the rows in memory to its object store; by default the tool's own choice",
    ),
  retain: z
    .strictObject({
      keep: z.strictObject({ last: z.int().min(1), daily: count, weekly: count, monthly: count }),
      timeZone: z.string(),
    })
    .optional()
    .describe("which scheduled backups to keep: the others are deleted once this one is complete"),
});
type Params = z.infer<typeof params>;
type Context = JobContext<Params>;

/** Backs up Milvus' data, a snapshot of etcd, and the current spec, into one folder of the target. */
export const createBackup: JobType<Params> = {
  name: "create-backup",
  title: "Back up Milvus' data, etcd and the cluster's spec",
  params,
  lock: "backups",
  steps: ({ retain: policy }) => [begin, data, control, seal, ...(policy ? [retain] : [])],
};

const begin: JobStep<Params> = {
  name: "begin",
  title: "Take the backup's name",
  isDone: async ({ result }) => result.name !== undefined,
  run: async (ctx) => {
    const { spec, params, jobId, identity } = ctx;
    const createdAt = new Date().toISOString();
    const name = params.name ?? `${createdAt.replace(/[-:]|\.\d+/g, "")}-${jobId.slice(-8)}`;
    const engine = params.engine ?? spec.backups?.engine ?? "portable";
    const problem =
      engine === "milvus-backup" ? milvusBackupProblem(spec) : params.strategy && STRATEGY_OF_TOOL;
    if (problem) throw new BadRequest(problem);
    const own = await catalogOf(ctx).claim(name, { job: jobId, createdAt, cluster: identity.clusterId });
    await ctx.setResult({ name, createdAt: own.createdAt, engine });
  },
};

const STRATEGY_OF_TOOL = "a strategy is for the engine milvus-backup: the portable one has none";

const data: JobStep<Params> = {
  name: "data",
  title: "Read every collection, and write its rows",
  isDone: async (ctx) => (await catalogOf(ctx).data(nameOf(ctx))) !== undefined || (await isSealed(ctx)),
  run: async (ctx) => {
    const found = await (ctx.result.engine === "milvus-backup" ? copyFiles(ctx) : readRows(ctx));
    await catalogOf(ctx).setData(nameOf(ctx), found);
    await ctx.setResult({
      collections: found.collections.length,
      rows: found.collections.map(({ rows }) => rows).reduce((sum, rows) => sum + rows, 0),
    });
  },
};

async function readRows(ctx: Context): Promise<DataManifest> {
  const catalog = catalogOf(ctx);
  const prefix = nameOf(ctx);
  const { databases, collections } = ctx.params;
  return inWorker(ctx, "backup", {
    prefix,
    databases,
    collections,
    done: await catalog.done(prefix),
    onCollection: async (entry) => {
      await catalog.setDone(prefix, entry);
      ctx.safePoint();
    },
  });
}

/** Starts over each time: the files of a run that has failed can't be used, because their meta file comes last. */
async function copyFiles(ctx: Context): Promise<PhysicalManifest> {
  const name = nameOf(ctx);
  const attempt = await nextAttempt(ctx);
  await catalogOf(ctx).removeFolders(name, (folder) => folder.startsWith(ATTEMPT));
  const { databases, collections, strategy } = ctx.params;
  try {
    return await backupPhysically(physicalOf(ctx), { name, attempt, databases, collections, strategy });
  } catch (error) {
    // After a change of the leader, the next one deletes them.
    if (!ctx.signal.aborted || ctx.signal.reason instanceof Cancelled)
      await catalogOf(ctx, AbortSignal.timeout(CLEAN_UP_MS)).remove(name);
    throw error;
  }
}

const control: JobStep<Params> = {
  name: "control",
  title: "Write an etcd snapshot and the cluster's spec",
  isDone: async (ctx) => ctx.result.etcd !== undefined || (await isSealed(ctx)),
  run: async (ctx) => {
    const { target } = engineOf(ctx);
    const write = async (path: string, content: AsyncIterable<Uint8Array>): Promise<BackedUpObject> => ({
      path,
      ...(await target.put(`${nameOf(ctx)}/${path}`, content, ctx.signal)),
    });
    const etcd = await withEtcdDatabase(ctx, (content) => write(ETCD, content));
    await ctx.setResult({ etcd, spec: await write(SPEC, once(canonicalJson(ctx.spec))) });
  },
};

const seal: JobStep<Params> = {
  name: "seal",
  title: "Write the manifest, which completes the backup",
  isDone: isSealed,
  run: async (ctx) => {
    const { spec: current, identity, jobId: job } = ctx;
    const catalog = catalogOf(ctx);
    const name = nameOf(ctx);
    const found = await catalog.data(name);
    if (!found) throw new Error(`${name}/ has lost the list of what was read: start another backup`);
    const { spec: inForce } = await ctx.records.read();
    const { etcd, spec, createdAt } = ctx.result as Record<"etcd" | "spec", BackedUpObject> & {
      createdAt: string;
    };
    const cluster = {
      name: current.name,
      id: identity.clusterId,
      milvus: current.version,
      generation: inForce?.value.generation ?? 0,
    };
    await catalog.seal({ format: FORMAT, name, job, createdAt, data: found, etcd, spec, cluster });
    await removeUploads(ctx, { job, createdAt, cluster: identity.clusterId });
  },
};

/** The backup succeeds even if this fails. */
async function removeUploads(ctx: Context, by: Claim): Promise<void> {
  try {
    const count = await removeLeftovers(engineOf(ctx).target, by, ctx.signal);
    if (count > 0) ctx.log(`removed what ${count} interrupted upload(s) had left`);
  } catch (error) {
    ctx.signal.throwIfAborted();
    ctx.log(`can't remove what interrupted uploads may have left: ${messageOf(error)}`, "warn");
  }
}

async function isSealed(ctx: Context): Promise<boolean> {
  return (await catalogOf(ctx).find(nameOf(ctx)))?.job === ctx.jobId;
}

function nameOf({ result }: Context): string {
  return result.name as string;
}
