import { messageOf } from "../../util/wait";
import type { MilvusCalls } from "./calls";
import { load, releasedPartitions, replicasOf, untilLoaded } from "./loading";
import { fullName, storedRows, where } from "./names";
import type { Described } from "./schema";
import { unindexed, whileIndexed, withoutOurIndexes } from "./temporary-index";

/**
 * Milvus doesn't record who loaded a collection. So a backup adds this empty partition and loads only the others: if it is loaded afterwards,
 * an application has loaded the collection meanwhile.
 */
const SENTINEL = "milvus_onprem_backup";

type Log = (text: string) => void;

/** Removes what an interrupted backup has added to a collection. */
export async function withoutLeftovers(calls: MilvusCalls, c: Described): Promise<Described> {
  if (c.partitions.includes(SENTINEL)) await dropSentinel(calls, c);
  return withoutOurIndexes(calls, { ...c, partitions: c.partitions.filter((name) => name !== SENTINEL) });
}

/**
 * Has all partitions loaded while `read` runs: a query silently leaves out the others. Skips `read` for an empty collection without an index.
 */
export async function whileLoaded(
  calls: MilvusCalls,
  c: Described,
  log: Log,
  read: () => Promise<void>,
): Promise<void> {
  const released = await releasedPartitions(calls, c);
  if (released.length === 0) return untilLoaded(calls, c).then(read);
  const loadAndRead = async (only?: readonly string[]): Promise<void> => {
    const isPart = released.length < c.partitions.length;
    log(`${fullName(c)} is ${isPart ? "only partly" : "not"} loaded: it is loaded while it is read`);
    const replicas = Math.max(1, await replicasOf(calls, c));
    await load(calls, c, replicas, { partition_names: only, load_fields: fieldsToLoad(c) });
    await read();
  };
  const bare = unindexed(c);
  if (bare.length > 0) {
    if (await hasRows(calls, c)) await whileIndexed(calls, c, bare, loadAndRead, log);
    return;
  }
  if (!(await addSentinel(calls, c, log))) return loadAndRead();
  try {
    await loadAndRead(released);
  } finally {
    await releaseUnlessInUse(calls.uninterruptible(), c, released, log).catch((error: Error) =>
      log(`${error.message}: ${fullName(c)} may stay loaded`),
    );
  }
}

/** An explicit list overrides `field.skipLoad` in the schema. */
export function fieldsToLoad({ fields }: Described): string[] {
  if (!fields.some(({ params }) => "field.skipLoad" in params)) return [];
  return [...new Set(fields.map(({ name, struct }) => struct ?? name))];
}

/** Returns false if Milvus doesn't allow it, as with a partition key or a read-only user. */
async function addSentinel(calls: MilvusCalls, c: Described, log: Log): Promise<boolean> {
  try {
    await calls.ask("create a partition", "CreatePartition", { ...where(c), partition_name: SENTINEL });
  } catch (error) {
    calls.signal.throwIfAborted();
    log(
      `${fullName(c)} will stay loaded, because a load by an application can't be detected (${messageOf(error)}). Release it if it isn't used`,
    );
    return false;
  }
  // Milvus loads a new partition of a partly released collection.
  await release(calls, c, [SENTINEL]);
  return true;
}

async function releaseUnlessInUse(
  calls: MilvusCalls,
  c: Described,
  partitions: readonly string[],
  log: Log,
): Promise<void> {
  const isUnused = (await releasedPartitions(calls, { ...c, partitions: [SENTINEL] })).length > 0;
  if (isUnused) await release(calls, c, partitions);
  else log(`${fullName(c)} stays loaded: an application may have loaded it meanwhile`);
  await dropSentinel(calls, c);
}

async function dropSentinel(calls: MilvusCalls, c: Described): Promise<void> {
  await release(calls, c, [SENTINEL]);
  const what = `drop partition ${SENTINEL} of ${fullName(c)}`;
  await calls.ask(what, "DropPartition", { ...where(c), partition_name: SENTINEL });
}

async function release(calls: MilvusCalls, c: Described, partition_names: readonly string[]): Promise<void> {
  await calls.askIfKnown(`release ${fullName(c)}`, "ReleasePartitions", { ...where(c), partition_names });
}

/** Whether anything was ever written. Only a flush reveals rows that are still in memory. */
async function hasRows(calls: MilvusCalls, c: Described): Promise<boolean> {
  if ((await storedRows(calls, c)) > 0) return true;
  const request = { db_name: c.database, collection_names: [c.name] };
  type Segments = Record<string, { data: string[] }>;
  type Reply = { coll_segIDs: Segments; flush_coll_segIDs: Segments };
  const { coll_segIDs, flush_coll_segIDs } = await calls.ask<Reply>(`flush ${fullName(c)}`, "Flush", request);
  return [coll_segIDs, flush_coll_segIDs].some((of) => (of[c.name]?.data ?? []).length > 0);
}
