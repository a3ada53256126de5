import type { MovedLog } from "../../api/rescue";
import type { BucketTarget } from "../../backups/bucket";
import { MOVED_FOLDER, moveUnknownSegments } from "../../backups/log-segments";
import { milvusObjects, rootPathOf, TEST_RETRY_BUDGET_MS } from "../../backups/stores";
import { messageOf, until } from "../../util/wait";
import type { TaskContext } from "../tasks/task";
import type { Say } from "./nospace";

/** How long a request to etcd or the object store is retried. */
const RETRY_MS = 60_000;
/** If it takes longer, the next run continues. */
const MOVE_TIMEOUT_MS = 3_600_000;
const SEGMENTS_PER_LINE = 100;

export interface LogStatus {
  /** Where segments are moved to. Undefined if the daemons have no key for the object store. */
  readonly folder?: string;
  /** Why the object store is unavailable. */
  readonly problem?: string;
}

/** Undefined if the cluster doesn't use Woodpecker. Changes nothing. */
export async function logStatus(ctx: TaskContext): Promise<LogStatus | undefined> {
  const { queue, storage } = ctx.spec;
  if (queue.kind !== "woodpecker") return undefined;
  if (storage.kind === "s3" && storage.auth === "iam") return {};
  const problem = await objectsOf(ctx, TEST_RETRY_BUDGET_MS)
    .then((objects) => objects.list(`${MOVED_FOLDER}/`, ctx.signal).next())
    .then(() => undefined, messageOf);
  return { folder: inBucket(ctx, MOVED_FOLDER), problem };
}

/** Moves the segments that the restored etcd doesn't know to a folder that is named after the run. */
export async function moveLog(
  ctx: TaskContext,
  run: string,
  cancel: AbortSignal,
  say: Say,
): Promise<MovedLog> {
  const { store } = ctx.adapters;
  const signal = AbortSignal.any([cancel, AbortSignal.timeout(MOVE_TIMEOUT_MS)]);
  // The daemon's client may not have reconnected yet.
  await until(async () => void (await store.get("/")), { what: "etcd", deadlineMs: RETRY_MS, signal });
  const onProgress = (moved: number, total: number): void => {
    if (moved % SEGMENTS_PER_LINE === 0) say(`moved ${moved} of ${total} log segments`);
  };
  const objects = await objectsOf(ctx, RETRY_MS);
  const moved = await moveUnknownSegments({ store, objects, name: run, signal, onProgress });
  return { ...moved, folder: inBucket(ctx, moved.folder) };
}

async function objectsOf(
  { spec, secrets, config }: TaskContext,
  retryBudgetMs: number,
): Promise<BucketTarget> {
  return milvusObjects(spec, (await secrets(spec)).cluster, { caPem: config.tls.ca, retryBudgetMs });
}

function inBucket({ spec }: TaskContext, folder: string): string {
  return `${spec.storage.bucket}/${rootPathOf(spec)}/${folder}`;
}
