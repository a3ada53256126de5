import { minioPeers, poolsOf } from "../../../cluster/pool";
import type { PoolSpec } from "../../../cluster/spec";
import { isSamePool, poolName, poolsGone } from "../../../plan/pools";
import { bytesText } from "../../../plan/text";
import { messageOf } from "../../../util/wait";
import { reportMade } from "../../tasks/containers";
import { attempt, waitFor } from "../steps";
import { Cancelled } from "../type";
import { beginChange, type ChangeContext, type ChangeExecutor } from "./context";
import { emptied, MinioPool } from "./pool";

/** For every node to learn that the pool is closed. A node that is down learns it when it starts. */
const CLOSED_MS = 600_000;
/** By then, writes to the pool that began before MinIO closed it have ended. */
const SETTLED_MS = 30_000;
const LOOK_MS = 1_000;
/** A cancelled job must end soon. */
const CANCEL_MS = 15_000;
/** MinIO takes no cancellation in the 3 min after its nodes have restarted. */
const KEEP_MS = 600_000;

/**
 * Has MinIO move all objects of a pool to the others. Repeats it after every node knows that the pool is closed, and writes under way have
 * ended. Only then can MinIO be started without the pool.
 */
export const emptyPoolAfter = (settledMs: number, everyMs: number): Required<ChangeExecutor> => ({
  isDone: runsWithout,
  run: async (ctx, { peers }) => {
    const pool = await MinioPool.of(ctx, peers);
    const total = await refuseUnready(ctx, pool);
    await beginChange(ctx);
    try {
      await emptied(ctx, pool, { total, everyMs });
      await closed(ctx, pool, everyMs);
      await settled(ctx, pool, settledMs);
      await emptied(ctx, pool, { total, everyMs, again: true });
    } catch (error) {
      if (ctx.signal.reason instanceof Cancelled) await stopEmptying(ctx, pool);
      throw error;
    }
    ctx.log(`${pool.name} is empty: the other pools have all of its objects`);
  },
});

export const emptyPool = emptyPoolAfter(SETTLED_MS, LOOK_MS);

/** Whether a node runs without the pool already. That only happens after the pool was emptied. */
async function runsWithout(ctx: ChangeContext): Promise<boolean> {
  const { to: spec } = ctx.params;
  const asked = minioPeers(spec).map(({ name }) =>
    attempt(ctx, () => ctx.tasks.run(name, reportMade, { spec, services: ["minio"] }, { spec })),
  );
  return (await Promise.all(asked)).some(({ result }) => result?.made.includes("minio"));
}

/** Throws before anything is moved. Returns the bytes to move in total; 0 if that is not known. */
async function refuseUnready(ctx: ChangeContext, pool: MinioPool): Promise<number> {
  const { from, to } = ctx.params;
  const all = await pool.all();
  const { state, bytes } = all[pool.index]!;
  const staying = poolsOf(from).filter((p) => poolsOf(to).some((other) => isSamePool(other, p)));
  if (state !== "emptying" && state !== "emptied") {
    await refuseOffline(pool);
    const isFull = (p: PoolSpec): boolean => all[poolsOf(from).indexOf(p)]!.state !== "emptied";
    const going = poolsGone(from, to).filter(isFull);
    const { held, free } = await pool.room(going, staying);
    if (held > free) throw new Error(noRoom(going.map((p) => poolName(from, p)).join(" and "), held, free));
  }
  const moved = state === "emptying" ? bytes : 0;
  return moved + (await pool.room([pool.pool], staying)).held;
}

async function refuseOffline(pool: MinioPool): Promise<void> {
  const offline = await pool.offline();
  if (offline.length === 0) return;
  throw new Error(
    `drives of ${offline.join(", ")} are offline, but a pool can only be emptied while every drive is online: bring them back first ` +
      "(replace any permanently lost VM); nothing was moved",
  );
}

function noRoom(pools: string, held: number, free: number): string {
  return (
    `${pools} of MinIO hold about ${bytesText(held)}, and the pools that stay have free space for ${bytesText(free)}: ` +
    "add a pool, or drop collections and wait until Milvus has deleted their files; nothing was moved"
  );
}

/** Waits until every node knows that the pool is closed. Others would go on storing objects in it. */
async function closed(ctx: ChangeContext, pool: MinioPool, everyMs: number): Promise<void> {
  const missing = async (): Promise<string | undefined> => {
    ctx.safePoint();
    for (const { name } of minioPeers(ctx.params.from)) {
      const { state } = await pool.status(name);
      if (state === "serving") return `MinIO on ${name} does not know yet that the pool is closed`;
    }
    return undefined;
  };
  await waitFor(ctx, `${pool.name}, closed to new objects`, missing, { deadlineMs: CLOSED_MS, everyMs });
}

async function settled(ctx: ChangeContext, { name }: MinioPool, ms: number): Promise<void> {
  const end = performance.now() + ms;
  const missing = async (): Promise<string | undefined> => {
    ctx.safePoint();
    return performance.now() < end ? "waiting for writes that began before it was closed" : undefined;
  };
  await waitFor(ctx, name, missing, { deadlineMs: 2 * ms, everyMs: 250 });
}

/** For a cancelled job. Its signal has fired already, so this doesn't use it. */
async function stopEmptying(ctx: ChangeContext, pool: MinioPool): Promise<void> {
  try {
    const state = await pool.stopped({ deadlineMs: CANCEL_MS });
    ctx.log(keptText(pool.name, state === "emptied"), "warn");
  } catch (error) {
    ctx.log(`MinIO goes on emptying ${pool.name} until milvus-onprem rollback: ${messageOf(error)}`, "warn");
  }
}

/** Stops emptying a pool that stays after all. MinIO still stores nothing new in it, and the log says so. */
export const keepPool: ChangeExecutor = {
  run: async (ctx, { peers }) => {
    await beginChange(ctx);
    const pool = await MinioPool.of(ctx, peers);
    const state = await pool.stopped({ deadlineMs: KEEP_MS, signal: ctx.signal, onDetail: ctx.detail });
    if (state === "serving") ctx.log(`${pool.name} serves as before: MinIO has not started to empty it`);
    else ctx.log(keptText(pool.name, state === "emptied"), "warn");
  },
};

function keptText(name: string, isEmpty: boolean): string {
  const what = isEmpty ? "was empty already" : "is no longer being emptied, and still serves its objects";
  return `${name} ${what}. MinIO stores nothing new in it any more: to use it again, remove the pool, then add it again`;
}
