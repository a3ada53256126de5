import { restoreCommand, restoreRightsCommand, SAYS } from "../../cluster/milvus-backup";
import { mibText } from "../../plan/text";
import { MILVUS_BACKUP_YAML } from "../../render/milvus-backup";
import type { PhysicalBackup, PhysicalCollection } from "../manifest";
import { type MilvusCalls, withMilvus } from "../portable/calls";
import {
  aliasWarnings,
  asText,
  planDestinations,
  takePlace,
  type Planned,
  type RestoredCollection,
  type RestoreOptions,
  type RestoreReport,
} from "../portable/destinations";
import { load } from "../portable/loading";
import { drop, dropMarked, fullName, unfinished, type CollectionName } from "../portable/names";
import { runMilvusBackup, unnameable, versionProblem, type PhysicalContext } from "./tool";

interface PhysicalRestore extends RestoreOptions {
  readonly manifest: PhysicalBackup;
}

interface PhysicalPlan {
  readonly databases: readonly string[];
  readonly collections: readonly Planned<PhysicalCollection>[];
  readonly rights: boolean;
  readonly report: Omit<RestoreReport, "restored">;
}

interface Restoration {
  readonly ctx: PhysicalContext;
  readonly calls: MilvusCalls;
  readonly o: PhysicalRestore;
}

/**
 * Has milvus-backup restore collections, one after the other. Each gets a temporary name until it is complete, and only then replaces one
 * that exists. Throws, before it changes anything, if something would not fit.
 */
export function restorePhysically(ctx: PhysicalContext, o: PhysicalRestore): Promise<RestoreReport> {
  return withMilvus(ctx, async (calls) => {
    const plan = await planPhysical(calls, o, await calls.version());
    if (o.dryRun) return { ...plan.report, restored: [] };
    if (plan.report.refusals.length > 0) throw new Error(plan.report.refusals.join("; "));
    return restore({ ctx, calls, o }, plan);
  });
}

async function restore(
  r: Restoration,
  { collections, databases, report, rights }: PhysicalPlan,
): Promise<RestoreReport> {
  const { ctx, calls, o } = r;
  await ctx.fetchImage();
  await ctx.stopLeftovers();
  for (const name of databases) {
    await calls.ask(`create database ${name}`, "CreateDatabase", { db_name: name });
    ctx.log(`database ${name} is created`);
  }
  // Only one restore runs at a time, so former leaders have left these.
  await dropMarked(
    calls,
    collections.map(({ to }) => to.database),
  );
  const restored: RestoredCollection[] = [];
  for (const [i, planned] of collections.entries()) {
    const { entry, to } = planned;
    const done = { from: fullName(entry), to: fullName(to), rows: entry.rows };
    if (!o.done.includes(done.from)) {
      ctx.progress(i / collections.length, `${done.to}: Milvus imports its files`);
      await restoreCollection(r, planned);
      await o.onCollection(done);
    }
    restored.push(done);
  }
  if (rights) await restoreRights(r);
  for (const warning of report.warnings) ctx.log(warning);
  return { ...report, restored };
}

async function restoreCollection(r: Restoration, planned: Planned<PhysicalCollection>): Promise<void> {
  const { ctx, calls, o } = r;
  const { entry, to } = planned;
  const half = unfinished(to, o.mark);
  try {
    await importFiles(r, entry, half);
  } catch (error) {
    // Also when the job is stopped: nobody else knows of this collection.
    await drop(calls.uninterruptible(), half).catch(() => undefined);
    throw error;
  }
  await takePlace({ calls, log: ctx.log, dropExisting: o.dropExisting }, planned, half);
  if (o.load && entry.loaded) await load(calls, { ...to, partitions: entry.partitions }, 1);
  ctx.log(`${fullName(to)} is back`);
}

async function importFiles(
  { ctx, o }: Restoration,
  from: PhysicalCollection,
  to: CollectionName,
): Promise<void> {
  const { name, data } = o.manifest;
  let imports = 0;
  await runMilvusBackup(ctx, {
    what: "restore",
    folder: name,
    command: restoreCommand({ config: MILVUS_BACKUP_YAML, name: data.folder, from, to }),
    onLog: ({ message }) => {
      if (message === SAYS.imported) ctx.detail(`${fullName(from)}: ${++imports} parts are imported`);
    },
  });
}

async function restoreRights({ ctx, o }: Restoration): Promise<void> {
  const { name, data } = o.manifest;
  await runMilvusBackup(ctx, {
    what: "restore --rbac",
    folder: name,
    command: restoreRightsCommand({ config: MILVUS_BACKUP_YAML, name: data.folder }),
  });
  ctx.log("users, roles and grants that were missing are back");
}

/** What a restore will do here, and why it can't. */
async function planPhysical(calls: MilvusCalls, o: PhysicalRestore, version: string): Promise<PhysicalPlan> {
  const { data } = o.manifest;
  const { collections, kept, databases, here, refusals } = await planDestinations(calls, data, o);
  // Users and roles belong to the whole cluster: a restore of some collections leaves them alone.
  const rights = data.rights && !o.collections;
  const problem = versionProblem(data.server, version);
  const report = {
    steps: [
      ...databases.map((name) => `create database ${name}`),
      ...kept,
      ...collections.map((c) => stepOf(c, here.has(fullName(c.to)), o)),
      ...(rights ? ["create users with their passwords, roles and grants, unless they exist"] : []),
    ],
    warnings: [
      ...aliasWarnings(collections),
      ...databases.map((name) => `database ${name} gets no properties: milvus-backup doesn't restore them`),
      ...(data.strategy === "meta_only" ? ["the backup has no rows: its strategy was meta_only"] : []),
    ],
    refusals: [
      ...(problem === undefined ? [] : [problem]),
      ...unnameable(collections.flatMap(({ entry, to }) => [entry, to])),
      ...refusals,
    ],
  };
  return { databases, collections, rights, report };
}

function stepOf(planned: Planned<PhysicalCollection>, exists: boolean, o: RestoreOptions): string {
  const { entry } = planned;
  const how = [
    `${mibText(entry.bytes)} of Milvus' files`,
    ...(exists && o.dropExisting ? ["replacing the one that exists"] : []),
    ...(o.load && entry.loaded ? ["then loaded"] : []),
  ];
  return `restore ${fullName(entry)}${asText(planned)}: ${how.join(", ")}`;
}
