import { z } from "zod";
import type { PeerTask, TaskContext } from "./task";
import { leftovers, oldLogs, type Garbage, unusedImages, oldSnapshots } from "./garbage";

const params = z.strictObject({
  dryRun: z.boolean(),
  images: z.boolean(),
  logsOlderThanDays: z.number().int().nonnegative(),
  keepSnapshots: z.number().int().positive(),
});
type Params = z.infer<typeof params>;

export interface CleanUpReport {
  /** What was removed, or would be in a dry run: the largest first, a hundred at most. */
  readonly items: readonly Pick<Garbage, "kind" | "name" | "bytes">[];
  /** Number and size of all of them. */
  readonly count: number;
  readonly bytes: number;
  /** Names of what could not be removed, because something uses it. */
  readonly kept: readonly string[];
}

const ITEMS = 100;
/** No peer needs longer than this to delete. */
const HOLD_MS = 300_000;

/** Removes what this peer no longer needs, or only lists it. */
export const cleanUp: PeerTask<Params, CleanUpReport> = {
  name: "clean-up",
  params,
  run: async (o, ctx) => {
    const found = (await garbage(o, ctx)).sort((a, b) => b.bytes - a.bytes);
    if (o.dryRun) return report(found, []);
    // Docker answers health checks slowly while it deletes.
    ctx.holds.set("clean-up", "*", "maintenance", HOLD_MS);
    try {
      const gone: Garbage[] = [];
      for (const item of found) {
        ctx.signal.throwIfAborted();
        if (await item.remove()) gone.push(item);
      }
      return report(
        gone,
        found.filter((item) => !gone.includes(item)),
      );
    } finally {
      ctx.holds.release("clean-up", "*");
    }
  },
};

async function garbage(o: Params, { config, spec, adapters }: TaskContext): Promise<Garbage[]> {
  const { dataRoot } = config.identity;
  const found = await Promise.all([
    o.images ? unusedImages(spec, adapters.docker.images) : [],
    oldSnapshots(dataRoot, o.keepSnapshots),
    leftovers(dataRoot, config.configDir),
    oldLogs(spec, dataRoot, o.logsOlderThanDays),
  ]);
  return found.flat();
}

function report(items: readonly Garbage[], kept: readonly Garbage[]): CleanUpReport {
  return {
    items: items.slice(0, ITEMS).map(({ kind, name, bytes }) => ({ kind, name, bytes })),
    count: items.length,
    bytes: items.reduce((sum, { bytes }) => sum + bytes, 0),
    kept: kept.slice(0, ITEMS).map(({ name }) => name),
  };
}
