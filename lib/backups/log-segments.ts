import { Reader } from "protobufjs";
import { ETCD_ROOT } from "../cluster/families/shared";
import type { Store } from "../etcd/interface";
import type { BucketTarget } from "./bucket";
import { eachOf } from "./parallel";

/**
 * Woodpecker's keys are `<prefix><log name>` and `<prefix><log name>/segments/<number>` (zilliztech/woodpecker v0.1.29 meta/constant.go).
 * Later versions use the second prefix for new clusters.
 */
const LOG_PREFIXES = ["woodpecker/logs/", `${ETCD_ROOT}woodpecker/logs/`];
/** Its objects are `<rootPath>/wp/<log id>/<number>/<file>` (server/storage/objectstorage/writer_impl.go). */
const LOG_FOLDER = "wp/";
const SEGMENT_OBJECT = /^wp\/(\d+\/\d+)\//;
/** Protobuf tag of `int64 logId = 1`, the first field of LogMeta (proto/meta.proto). */
const LOG_ID_TAG = 8;
const PARALLEL_REQUESTS = 16;

/** Next to the log, because a key may be restricted to Milvus' root path. */
export const MOVED_FOLDER = "wp-moved";

/** Milvus' root path in the object store. */
export type MilvusObjects = Pick<BucketTarget, "name" | "list" | "copy" | "remove">;

export interface MoveOptions {
  /** The restored etcd. */
  readonly store: Pick<Store, "bytes">;
  readonly objects: MilvusObjects;
  /** Name of a new folder in `wp-moved`. */
  readonly name: string;
  readonly signal: AbortSignal;
  readonly onProgress?: (moved: number, total: number) => void;
}

export interface MovedSegments {
  readonly segments: number;
  readonly bytes: number;
  /** Relative to Milvus' root path. */
  readonly folder: string;
}

/**
 * Moves the log segments that etcd doesn't know out of Woodpecker's folder. Woodpecker would reuse their numbers, and hang on the old
 * objects. A segment that etcd knows stays, even if it was finished later: Woodpecker recovers it from its footer. Call this while Milvus is
 * stopped. After an interruption, call it again with another name.
 */
export async function moveUnknownSegments(o: MoveOptions): Promise<MovedSegments> {
  const folder = `${MOVED_FOLDER}/${o.name}`;
  if ((await sizes(o, `${folder}/`)).size > 0)
    throw new Error(`${o.objects.name} already has objects in ${folder}, which must not be overwritten`);
  // Objects first: Woodpecker records a segment before it writes to it, so one that is created meanwhile is known.
  const stored = await storedSegments(o);
  const known = await knownSegments(o.store);
  const unknown = [...stored].filter(([id]) => !known.has(id));
  const moved = { segments: 0, bytes: 0, folder };
  for (const [id, files] of unknown) {
    await moveSegment(o, `${LOG_FOLDER}${id}/`, `${folder}/${id}/`, files);
    for (const bytes of files.values()) moved.bytes += bytes;
    moved.segments += 1;
    o.onProgress?.(moved.segments, unknown.length);
  }
  return moved;
}

/** Sizes by file name. */
type Files = Map<string, number>;

/** Removes nothing until all copies are verified, so that the segment is always complete in one folder. */
async function moveSegment(o: MoveOptions, from: string, to: string, files: Files): Promise<void> {
  const { objects, signal } = o;
  const names = [...files.keys()];
  await eachOf(names, PARALLEL_REQUESTS, signal, (name, own) => objects.copy(from + name, to + name, own));
  const copies = await sizes(o, to);
  const bad = names.find((name) => copies.get(name) !== files.get(name));
  if (bad !== undefined)
    throw new Error(`${objects.name}: ${to}${bad} is missing or incomplete, so ${from} was not removed`);
  await eachOf(names, PARALLEL_REQUESTS, signal, async (name, own) => {
    await objects.remove(from + name, own);
  });
}

async function sizes({ objects, signal }: MoveOptions, folder: string): Promise<Files> {
  const found: Files = new Map();
  for await (const { path, bytes } of objects.list(folder, signal))
    found.set(path.slice(folder.length), bytes);
  return found;
}

/** By `<log id>/<number>`. */
async function storedSegments({ objects, signal }: MoveOptions): Promise<Map<string, Files>> {
  const found = new Map<string, Files>();
  for await (const { path, bytes } of objects.list(LOG_FOLDER, signal)) {
    const [folder, id] = SEGMENT_OBJECT.exec(path) ?? [];
    if (folder === undefined || id === undefined) continue;
    if (!found.has(id)) found.set(id, new Map());
    found.get(id)!.set(path.slice(folder.length), bytes);
  }
  return found;
}

/** As `<log id>/<number>`. */
async function knownSegments(store: MoveOptions["store"]): Promise<Set<string>> {
  const entries = (await Promise.all(LOG_PREFIXES.map((prefix) => store.bytes(prefix)))).flat();
  const values = new Map(entries.map(({ key, value }) => [key, value]));
  const segments = entries.flatMap(({ key }) => {
    const [, log, number] = /^(.+)\/segments\/(\d+)$/.exec(key) ?? [];
    return log === undefined ? [] : [`${logId(log, values.get(log))}/${number}`];
  });
  return new Set(segments);
}

function logId(key: string, value: Buffer | undefined): number {
  if (value?.[0] === LOG_ID_TAG) return Reader.create(value.subarray(1)).uint32();
  throw new Error(`can't read the id of Woodpecker's log from ${key} in etcd, so no segment was moved`);
}
