import {
  ShowCollectionsType,
  type MilvusClient,
  type ReplicasResponse,
  type ResStatus,
} from "@zilliz/milvus2-sdk-node";
import type { Loaded } from "../plan/crowded";
import { check } from "./client";
import { PROBE_DATABASE } from "./probe";

/** Collections that are asked about at the same time: a cluster may have thousands. */
const AT_ONCE = 16;
/** gRPC status of a server without databases, or without replicas. */
const UNIMPLEMENTED = 12;
/** `Status.code` of a missing collection or database. The proxy sets `error_code` to UnexpectedError (describeCollectionTask, 2.3 to 2.6). */
const NOT_FOUND: readonly unknown[] = [100, 800];
const IN_MEMORY: readonly string[] = ["LoadStateLoading", "LoadStateLoaded"];

interface Collection {
  readonly db: string;
  readonly name: string;
  /** Milvus Lite has no ids. */
  readonly id: string | undefined;
}

/** Loaded collections with an incomplete replica. Searches may still work, through another replica. */
export async function recovering(client: MilvusClient, timeout: number): Promise<string[]> {
  const all = await ofLoaded(client, timeout, (collection) => isComplete(client, collection, timeout));
  return all.flatMap(([name, complete]) => (complete ? [] : [name]));
}

/** Loaded collections with their number of replicas, which is 1 if the server has no replicas. */
export async function loaded(client: MilvusClient, timeout: number): Promise<Loaded[]> {
  const all = await ofLoaded(client, timeout, async ({ id }) => {
    return (await replicasById(client, id, timeout))?.replicas.length ?? 1;
  });
  return all.map(([collection, replicas]) => ({ collection, replicas }));
}

/** Replicas that one collection was loaded with: 0 if it isn't loaded, undefined if the server doesn't know. */
export async function replicasOf(
  client: MilvusClient,
  db: string,
  name: string,
  timeout: number,
): Promise<number | undefined> {
  const where = { db_name: db, collection_name: name, timeout };
  const { status, state } = await client.getLoadState(where);
  check(status);
  if (!IN_MEMORY.includes(state)) return 0;
  const described = await client.describeCollection(where);
  check(described.status);
  return (await replicasById(client, described.collectionID, timeout))?.replicas.length;
}

/** Asks about each loaded collection. Returns the answers with the collections' names. */
async function ofLoaded<T>(
  client: MilvusClient,
  timeout: number,
  ask: (collection: Collection) => Promise<T>,
): Promise<[name: string, answer: T][]> {
  const databases = await unlessUnimplemented(client.listDatabases({ timeout }));
  // No user and no change depends on the probe's collection.
  const names = (databases?.db_names ?? ["default"]).filter((name) => name !== PROBE_DATABASE);
  const all = (await Promise.all(names.map((db) => loadedIn(client, db, timeout)))).flat();
  const answers: [string, T][] = [];
  for (let at = 0; at < all.length; at += AT_ONCE) {
    const batch = all.slice(at, at + AT_ONCE).map(async (collection): Promise<[string, T]> => {
      const { db, name } = collection;
      return [db === "default" ? name : `${db}/${name}`, await ask(collection)];
    });
    answers.push(...(await Promise.all(batch)));
  }
  return answers;
}

async function loadedIn(client: MilvusClient, db: string, timeout: number): Promise<Collection[]> {
  const reply = await client.showCollections({ db_name: db, type: ShowCollectionsType.Loaded, timeout });
  check(reply.status);
  return reply.data.map(({ name, id }) => ({ db, name, id }));
}

async function replicasById(
  client: MilvusClient,
  id: string | undefined,
  timeout: number,
): Promise<ReplicasResponse | undefined> {
  return id ? unlessUnimplemented(client.getReplicas({ collectionID: id, timeout })) : undefined;
}

/** Whether every replica serves every channel. True for a collection that was dropped or released meanwhile. */
async function isComplete(
  client: MilvusClient,
  { db, name, id }: Collection,
  timeout: number,
): Promise<boolean> {
  const [described, found] = await Promise.all([
    client.describeCollection({ db_name: db, collection_name: name, timeout }),
    replicasById(client, id, timeout),
  ]);
  if (NOT_FOUND.includes(described.status.code) || !found) return true;
  check(described.status);
  return found.replicas.every(({ shard_replicas: shards }) =>
    described.virtual_channel_names.every((channel) =>
      shards.some(
        ({ dm_channel_name, leaderID, node_ids }) =>
          dm_channel_name === channel && Number(leaderID) > 0 && node_ids.length > 0,
      ),
    ),
  );
}

async function unlessUnimplemented<R extends { status: ResStatus }>(
  call: Promise<R>,
): Promise<R | undefined> {
  try {
    const reply = await call;
    // The SDK may turn that gRPC status into an answer without a status.
    if (reply.status === undefined) return undefined;
    check(reply.status);
    return reply;
  } catch (error) {
    if ((error as { code?: number }).code === UNIMPLEMENTED) return undefined;
    throw error;
  }
}
