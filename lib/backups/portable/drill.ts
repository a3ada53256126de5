import type { CollectionEntry, PortableBackup } from "../manifest";
import type { MilvusCalls } from "./calls";
import type { EngineContext } from "./context";
import type { PortableRestore } from "./destinations";
import { load } from "./loading";
import { collectionsOf, DRILL_DATABASE, drop, fullName, listDatabases } from "./names";
import { sourceOf, withConnections } from "./query";
import { restoreData } from "./restore";
import { Samples } from "./sample";
import { unindexed } from "./temporary-index";
import { fieldsToLoad } from "./temporary-load";

export interface DrillReport extends Pick<Samples, "compared" | "searches" | "findings"> {
  readonly collections: number;
  /** Rows that were restored and counted. */
  readonly rows: number;
}

export interface Drill {
  readonly manifest: PortableBackup;
  /** The backup's folder in the target. */
  readonly prefix: string;
  /** As in RestoreOptions. */
  readonly mark: string;
}

/**
 * Restores the collections into a scratch database, and compares them with the backup: the number of rows, samples of them value by
 * value, and searches for their own vectors. Each collection is dropped before the next one is restored, to save space.
 */
export function drillData(ctx: EngineContext, drill: Drill): Promise<DrillReport> {
  const { manifest, prefix } = drill;
  const all = manifest.data.collections;
  const database = `${DRILL_DATABASE}_${drill.mark}`;
  return withConnections(ctx, async (connections) => {
    const { calls } = connections;
    const samples = new Samples(ctx, prefix);
    // Only one drill runs at a time, so former leaders have left these.
    for (const name of await listDatabases(calls))
      if (name.startsWith(DRILL_DATABASE)) await clear(calls, name);
    try {
      for (const [i, entry] of all.entries()) {
        ctx.signal.throwIfAborted();
        await clear(calls, database);
        const progress: EngineContext["progress"] = (part, detail) =>
          ctx.progress((i + part) / all.length, detail);
        const { restored } = await restoreData({ ...ctx, progress }, scratch(drill, entry, database));
        // Milvus only loads a collection with an index on every vector field.
        if (unindexed(entry).length > 0) continue;
        const copy = { ...entry, database };
        await load(calls, copy, 1, { load_fields: fieldsToLoad(entry) });
        await samples.add(entry, sourceOf(connections, copy), restored[0]!.newKeys);
      }
      const { compared, searches, findings } = samples;
      const rows = all.reduce((sum, c) => sum + c.rows, 0);
      return { collections: all.length, rows, compared, searches, findings };
    } finally {
      await clear(calls.uninterruptible(), database).catch((error: Error) =>
        ctx.log(`${error.message}: the next drill removes what is left`),
      );
    }
  });
}

/** Restores one collection. */
function scratch(drill: Drill, entry: CollectionEntry, database: string): PortableRestore {
  const name = fullName(entry);
  return {
    ...drill,
    collections: [name],
    rename: { [name]: fullName({ database, name: entry.name }) },
    dropExisting: false,
    load: false,
    dryRun: false,
    done: [],
    onCollection: async () => undefined,
  };
}

/** Drops a scratch database, if it exists. */
async function clear(calls: MilvusCalls, database: string): Promise<void> {
  if (!(await listDatabases(calls)).includes(database)) return;
  for (const c of await collectionsOf(calls, database)) await drop(calls, c);
  await calls.ask(`drop database ${database}`, "DropDatabase", { db_name: database });
}
