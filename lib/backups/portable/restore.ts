import { until } from "../../util/wait";
import type { CollectionEntry, DataManifest } from "../manifest";
import { warningsOf } from "../warnings";
import { accessWarnings, knowsAccess, restoreAccess } from "./access";
import { type MilvusCalls, pairsOf, withMilvus } from "./calls";
import type { EngineContext } from "./context";
import { createIndexes } from "./create";
import {
  aliasWarnings,
  asText,
  planDestinations,
  takePlace,
  type Planned,
  type PortableRestore,
  type RestoredCollection,
  type RestoreOptions,
  type RestoreReport,
} from "./destinations";
import { MilvusRefusal } from "./errors";
import { fill, type Restoration } from "./fill";
import { fitOf } from "./fit";
import { load } from "./loading";
import { drop, dropMarked, fullName, storedRows, unfinished, type CollectionName } from "./names";
import { keepsAutoIds } from "./release";

/** Milvus seals what was written, which takes as long as its object store needs. */
const FLUSH_MS = 600_000;

type PlannedCollection = Planned<CollectionEntry>;

interface RestorePlan {
  /** Databases to create first. */
  readonly databases: DataManifest["databases"];
  readonly collections: readonly PlannedCollection[];
  /** Whether roles and grants are created. */
  readonly access: boolean;
  readonly report: Omit<RestoreReport, "restored">;
}

/**
 * Restores collections. Each gets a temporary name until it is complete, and only then replaces one that exists. Throws, before it changes
 * anything, if something would not fit.
 */
export function restoreData(ctx: EngineContext, o: PortableRestore): Promise<RestoreReport> {
  return withMilvus(ctx, async (calls) => {
    const version = await calls.version();
    const plan = await planRestore(calls, o, version);
    if (o.dryRun) return { ...plan.report, restored: [] };
    if (plan.report.refusals.length > 0) throw new Error(plan.report.refusals.join("; "));
    return restore({ ctx, calls, o, version }, plan);
  });
}

async function restore(
  r: Restoration,
  { collections, databases, access, report }: RestorePlan,
): Promise<RestoreReport> {
  const { ctx, calls, o } = r;
  for (const { name, properties } of databases) {
    const request = { db_name: name, properties: pairsOf(properties) };
    await calls.ask(`create database ${name}`, "CreateDatabase", request);
    ctx.log(`database ${name} is created`);
  }
  // Only one restore runs at a time, so former leaders have left these.
  if (o.mark !== undefined)
    await dropMarked(
      calls,
      collections.map(({ to }) => to.database),
    );
  const warnings = new Set(report.warnings);
  const restored: RestoredCollection[] = [];
  for (const [i, planned] of collections.entries()) {
    const { entry, to } = planned;
    let done: RestoredCollection = { from: fullName(entry), to: fullName(to), rows: entry.rows };
    if (!o.done.includes(done.from)) {
      const { newKeys } = await restoreCollection(r, planned, (part) =>
        ctx.progress((i + part) / collections.length, `${done.to}: ${Math.round(part * 100)} %`),
      );
      if (newKeys) {
        done = { ...done, newKeys };
        warnings.add(newKeysWarning(entry));
      }
      warnings.delete(newKeysWarning(entry, false));
      await o.onCollection(done);
    }
    restored.push(done);
  }
  if (access) await restoreAccess(calls, o.manifest.data.access!, (c) => nameHere(collections, c));
  for (const warning of warnings) ctx.log(warning);
  return { ...report, warnings: [...warnings], restored };
}

function nameHere(collections: readonly PlannedCollection[], c: CollectionName): CollectionName {
  return collections.find(({ entry }) => fullName(entry) === fullName(c))?.to ?? c;
}

async function restoreCollection(
  r: Restoration,
  planned: PlannedCollection,
  tell: (part: number) => void,
): Promise<{ newKeys: boolean }> {
  const { calls, ctx, o } = r;
  const { entry, to } = planned;
  const half = unfinished(to, o.mark);
  // Left by a run without a mark.
  await drop(calls, unfinished(to));
  let newKeys: boolean;
  try {
    ({ newKeys } = await fill(r, entry, half, tell));
    await sealed(calls, entry, half);
    await createIndexes(calls, entry, half, r.version);
  } catch (error) {
    // Also when the job is stopped: nobody else knows of this collection.
    await drop(calls.uninterruptible(), half).catch(() => undefined);
    throw error;
  }
  await takePlace({ calls, log: ctx.log, dropExisting: o.dropExisting }, planned, half);
  if (o.load && entry.replicas > 0) await loadAsBefore(r, planned);
  ctx.log(`${fullName(to)}: ${entry.rows} rows restored`);
  return { newKeys };
}

/** Waits until Milvus has sealed all rows. */
async function sealed(calls: MilvusCalls, entry: CollectionEntry, half: CollectionName): Promise<void> {
  const request = { db_name: half.database, collection_names: [half.name] };
  await calls.ask(`flush ${fullName(half)}`, "Flush", request);
  await until(
    async () => {
      const rows = await storedRows(calls, half);
      return rows >= entry.rows ? undefined : `${rows} of ${entry.rows} rows are there`;
    },
    { what: `flush ${fullName(half)}`, deadlineMs: FLUSH_MS, everyMs: 500, signal: calls.signal },
  );
}

async function loadAsBefore({ calls, ctx }: Restoration, { entry, to }: PlannedCollection): Promise<void> {
  const c = { ...to, partitions: entry.partitions };
  try {
    await load(calls, c, entry.replicas);
  } catch (error) {
    if (!(error instanceof MilvusRefusal) || entry.replicas === 1) throw error;
    ctx.log(`${error.message}: loaded with one replica`);
    await load(calls, c, 1);
  }
}

/** What a restore will do here, and why it can't. */
export async function planRestore(
  calls: MilvusCalls,
  o: PortableRestore,
  version: string,
): Promise<RestorePlan> {
  const { data } = o.manifest;
  const backup = { databases: data.databases.map(({ name }) => name), collections: data.collections };
  const { collections, here, ...found } = await planDestinations(calls, backup, o);
  const databases = found.databases.map(
    (name) => data.databases.find((d) => d.name === name) ?? { name, properties: {} },
  );
  const fits = collections.map(({ entry }) => fitOf(entry, version));
  // Users and roles belong to the whole cluster: a restore of some collections leaves them alone.
  const wantsAccess = data.access !== undefined && !o.collections;
  const access = wantsAccess && (await knowsAccess(calls));
  const roles = data.access?.roles.map(({ name }) => name).join(", ") || "none";
  const steps = [
    ...databases.map(({ name }) => `create database ${name}`),
    ...found.kept,
    ...collections.map((c) => stepOf(c, here.has(fullName(c.to)), o)),
    ...(access ? [`create roles and their grants: ${roles}`] : []),
  ];
  const entries = collections.map(({ entry }) => entry);
  const keeps = keepsAutoIds(data.server, version);
  const renumbered =
    keeps === "yes" ? [] : entries.filter(({ fields }) => fields.some(({ autoId }) => autoId));
  const warnings = [
    ...warningsOf({ ...data, collections: entries }),
    ...fits.flatMap((fit) => fit.warnings),
    ...renumbered.map((entry) => newKeysWarning(entry, keeps === "no")),
    ...aliasWarnings(collections),
    ...(access ? [...userWarnings(data), ...(await accessWarnings(calls, data.access!))] : []),
    ...(wantsAccess && !access ? [NO_ACCESS] : []),
  ];
  const refusals = [...fits.flatMap((fit) => fit.refusals), ...found.refusals];
  return { databases, collections, access, report: { steps, warnings, refusals } };
}

const NO_ACCESS = "this server has no users and roles: those of the backup are left out";

function stepOf(planned: PlannedCollection, exists: boolean, o: RestoreOptions): string {
  const { entry } = planned;
  const how = [
    `${entry.rows} rows (${(entry.files.reduce((sum, { bytes }) => sum + bytes, 0) / 2 ** 20).toFixed(1)} MiB)`,
    ...(exists && o.dropExisting ? ["replacing the one that exists"] : []),
    ...(o.load && entry.replicas > 0 ? ["then loaded"] : []),
  ];
  return `restore ${fullName(entry)}${asText(planned)}: ${how.join(", ")}`;
}

function newKeysWarning(entry: CollectionEntry, certain = true): string {
  const why = "keeping generated keys needs allow_insert_auto_id (Milvus 2.6.3 or a late 2.5)";
  return `${fullName(entry)}: its rows ${certain ? "get" : "may get"} new primary keys: ${why}`;
}

function userWarnings({ access }: DataManifest): string[] {
  const users = access?.users.map(({ name }) => name).filter((name) => name !== "root") ?? [];
  if (users.length === 0) return [];
  return [
    `users cannot be restored, because Milvus doesn't reveal passwords: create those of ${users.join(", ")} that are missing, and grant ` +
      "them their roles again",
  ];
}
