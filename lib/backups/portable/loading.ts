import { until } from "../../util/wait";
import type { MilvusCalls } from "./calls";
import { collectionId, fullName, where, type CollectionName } from "./names";

/** Milvus reads the indexes from its object store, which takes a while for a large collection. */
const LOAD_MS = 3_600_000;

export interface Loadable extends CollectionName {
  readonly partitions: readonly string[];
}

/** How many replicas are in memory; 0 if nothing is loaded. */
export async function replicasOf(calls: MilvusCalls, c: Loadable): Promise<number> {
  if ((await releasedPartitions(calls, c)).length === c.partitions.length) return 0;
  return (await replicaCount(calls, c)) ?? 1;
}

/** Of a loaded collection. Undefined if the server lists none, as Milvus Lite. */
export async function replicaCount(calls: MilvusCalls, c: CollectionName): Promise<number | undefined> {
  const request = { ...where(c), collectionID: await collectionId(calls, c) };
  const what = `list the replicas of ${fullName(c)}`;
  const reply = await calls.askIfKnown<{ replicas: unknown[] }>(what, "GetReplicas", request);
  return reply?.replicas.length || undefined;
}

/** Loads a collection, or only some partitions, and waits until all of `c.partitions` can be queried. */
export async function load(
  calls: MilvusCalls,
  c: Loadable,
  replicas: number,
  only: { readonly partition_names?: readonly string[]; readonly load_fields?: readonly string[] } = {},
): Promise<void> {
  const what = `load ${fullName(c)}`;
  const request = { ...where(c), replica_number: replicas, ...only };
  // Milvus Lite only loads whole collections.
  const partly = only.partition_names && (await calls.askIfKnown(what, "LoadPartitions", request));
  if (!partly) await calls.ask(what, "LoadCollection", request);
  await untilLoaded(calls, c);
}

export function untilLoaded(calls: MilvusCalls, c: Loadable): Promise<void> {
  return until(
    async () => {
      const { length } = await partitionsNotIn(calls, c, ["LoadStateLoaded"]);
      return length === 0 ? undefined : `${length} partitions are not loaded yet`;
    },
    { what: `load ${fullName(c)}`, deadlineMs: LOAD_MS, everyMs: 500, signal: calls.signal },
  );
}

/** Partitions that are neither loaded nor loading. */
export function releasedPartitions(calls: MilvusCalls, c: Loadable): Promise<string[]> {
  return partitionsNotIn(calls, c, ["LoadStateLoaded", "LoadStateLoading"]);
}

async function partitionsNotIn(
  calls: MilvusCalls,
  c: Loadable,
  states: readonly string[],
): Promise<string[]> {
  const found: string[] = [];
  for (const partition of c.partitions) {
    const request = { ...where(c), partition_names: [partition] };
    const what = `get the load state of ${fullName(c)}`;
    const { state } = await calls.ask<{ state: string }>(what, "GetLoadState", request);
    if (!states.includes(state)) found.push(partition);
  }
  return found;
}
