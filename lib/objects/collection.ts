import { randomBytes } from "node:crypto";
import { type MilvusCalls, pairsOf } from "../backups/portable/calls";
import { createIndex, createLike, fieldSchema } from "../backups/portable/create";
import { replicaCount } from "../backups/portable/loading";
import {
  type CollectionName,
  collectionsOf,
  drop,
  fullName,
  listDatabases,
  storedRows,
  where,
} from "../backups/portable/names";
import { encodeMessage } from "../backups/portable/protocol";
import { describe } from "../backups/portable/schema";
import { APPLY_OBJECT_MS } from "../api/objects";
import { OWN_PROPERTIES } from "../cluster/objects/problems";
import type { Declared } from "../cluster/schema/objects";
import { lineNumber } from "../cluster/version";
import type { ObjectStep } from "../plan/objects";
import { messageOf, until } from "../util/wait";
import { alias } from "./alias";
import { declarationOf, descriptionOf, fieldEntry, indexEntry } from "./description";
import { asStrings, type Driver, propertyRequest, type Session } from "./driver";

type Collection = Declared<"collection">;

/** A strong read hangs while the message queue is down. */
const COUNT_TIMEOUT_MS = 5_000;

export const collection: Driver<"collection"> = {
  async read({ calls }, { database = "default", name }, declared) {
    if (!(await listDatabases(calls)).includes(database)) return undefined;
    const c = (await collectionsOf(calls, database)).find((found) => found.name === name);
    if (!c) return undefined;
    const [described, state] = await Promise.all([describe(calls, c), loadState(calls, c)]);
    const loaded = state === "LoadStateLoaded" || state === "LoadStateLoading";
    return {
      ...declarationOf(described, declared),
      loaded,
      replicas: loaded ? await replicaCount(calls, c) : undefined,
    };
  },

  create: ({ calls }, { to }) => createLike(calls, descriptionOf(to), to),

  async update(s, live, { to }, steps) {
    const { calls } = s;
    const target = { ...to, name: live.name, replicas: to.replicas ?? live.replicas };
    const needsRelease = steps.some(({ effect }) => effect === "downtime");
    if (needsRelease && to.loaded) await dryRun(s, target);
    for (const step of steps) if (step.effect !== "downtime") await applyStep(s, live, target, step);
    if (needsRelease) await calls.ask(`release ${fullName(live)}`, "ReleaseCollection", where(live));
    for (const step of steps) if (step.effect === "downtime") await applyStep(s, live, target, step);
    if (to.loaded && (needsRelease || !live.loaded || target.replicas !== live.replicas))
      await startLoad(calls, target);
    // An interrupted apply may have started the load.
    if (to.loaded) await untilLoaded(calls, target);
    // Last: after a failure, Terraform still knows the old name.
    const rename = { db_name: to.database, oldName: live.name, newName: to.name, newDBName: to.database };
    if (to.name !== live.name) await calls.ask(`rename ${fullName(live)}`, "RenameCollection", rename);
  },

  /** Newer versions refuse to drop a collection that has an alias. */
  async drop(s, live) {
    for (const name of (await describe(s.calls, live)).aliases)
      await alias.drop(s, { database: live.database, name, collection: live.name });
    await drop(s.calls, live);
  },
};

/** Tries the new settings on an empty collection, so that one that Milvus rejects doesn't leave the real one released. */
async function dryRun({ calls }: Session, c: Collection): Promise<void> {
  const scratch = {
    ...c,
    name: `milvus_onprem_trial_${randomBytes(6).toString("hex")}`,
    shards: 1,
    partitions: c.partitions && 1,
  };
  try {
    await createLike(calls, { ...descriptionOf(scratch), properties: asStrings(c.properties) }, scratch);
    for (const [field, index] of Object.entries(c.indexes ?? {}))
      await createIndex(calls, scratch, indexEntry(field, index));
    await startLoad(calls, scratch);
  } catch (error) {
    throw new Error(
      `nothing was changed, because a trial on an empty collection failed: ${messageOf(error)}`,
    );
  } finally {
    await drop(calls.uninterruptible(), scratch);
  }
}

/** Renaming, loading and releasing are left to the caller. */
async function applyStep(
  { calls, version }: Session,
  live: Collection,
  to: Collection,
  step: ObjectStep,
): Promise<void> {
  const { title, setting, key = "" } = step;
  const call = async (method: string, request: object): Promise<void> =>
    void (await calls.ask(title, method, { ...where(to), ...request }));
  switch (setting) {
    case "ttlSeconds":
    case "consistencyLevel":
    case "dynamicField":
      return call("AlterCollection", propertyRequest(OWN_PROPERTIES[setting], to[setting] ?? 0));
    case "properties":
      if (to.properties?.[key] === undefined && lineNumber(version) < 205) return;
      return call("AlterCollection", propertyRequest(key, to.properties?.[key]));
    case "fields": {
      const schema = encodeMessage("schema.FieldSchema", fieldSchema(fieldEntry(to, key)));
      if (!live.fields[key]) return call("AddCollectionField", { schema });
      const { maxLength: max_length, maxCapacity: max_capacity } = to.fields[key]!;
      return call("AlterCollectionField", {
        field_name: key,
        properties: pairsOf(asStrings({ max_length, max_capacity })),
      });
    }
    case "indexes":
      for (const { name, field } of (await describe(calls, to)).indexes)
        if (field === key) await call("DropIndex", { field_name: key, index_name: name });
      if (to.indexes?.[key]) await createIndex(calls, to, indexEntry(key, to.indexes[key]));
  }
}

async function loadState(calls: MilvusCalls, c: CollectionName): Promise<string> {
  return (
    await calls.ask<{ state: string }>(`get the load state of ${fullName(c)}`, "GetLoadState", where(c))
  ).state;
}

function startLoad(calls: MilvusCalls, c: Collection): Promise<object> {
  return calls.ask(`load ${fullName(c)}`, "LoadCollection", { ...where(c), replica_number: c.replicas });
}

/** Milvus releases a collection whose load has failed, which the caller's next read reports. */
function untilLoaded(calls: MilvusCalls, c: CollectionName): Promise<void> {
  const loading = async (): Promise<string | undefined> =>
    (await loadState(calls, c)) === "LoadStateLoading" ? "it is still loading" : undefined;
  return until(loading, {
    what: `load ${fullName(c)}`,
    deadlineMs: APPLY_OBJECT_MS,
    everyMs: 250,
    signal: calls.signal,
  });
}

/** Of a released collection, only the flushed ones. */
export async function rowCount(calls: MilvusCalls, c: Collection): Promise<number> {
  if (!c.loaded) return storedRows(calls, c);
  type Reply = { fields_data: [{ scalars: { long_data: { data: [string] } } }] };
  const request = { ...where(c), output_fields: ["count(*)"], consistency_level: "Strong" };
  const reply = await calls.ask<Reply>(`count ${fullName(c)}`, "Query", request, COUNT_TIMEOUT_MS);
  return Number(reply.fields_data[0].scalars.long_data.data[0]);
}
