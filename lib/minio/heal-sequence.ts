/** One heal of all objects, through MinIO's admin API. Source: minio/minio RELEASE.2025-09-07 cmd/admin-heal-ops.go, HealHandler. */
import { z } from "zod";
import { slice } from "../cluster/go-json";
import { until } from "../util/wait";
import { ADMIN, type MinioClient, NEVER, parseResponse, problemIn, refusal } from "./client";

const PATH = `${ADMIN}/heal/`;
/** A scan takes as long as the store is large, so the timeout only applies to one that makes no progress. */
const STALLED_MS = 3_600_000;
/** As `mc admin heal --recursive`. With scanMode 1 it checks which objects are there, but doesn't read every byte. */
const OPTIONS = { recursive: true, dryRun: false, remove: false, recreate: false, scanMode: 1 };
/** A node only knows the last heal of a path, so the token of an earlier one is invalid. */
const SUPERSEDED = ["XMinioHealInvalidClientToken", "XMinioHealNoSuchProcess"];

interface Heal {
  readonly root: MinioClient;
  /** The peer whose node runs the heal. */
  readonly via: string;
  readonly signal: AbortSignal;
  readonly onPoll?: () => void;
}

/** madmin.HealResultItem (v3.0.109). An object that can't be healed doesn't fail the heal: only its item has the error. */
const item = z.object({
  type: z.string(),
  bucket: z.string(),
  object: z.string(),
  detail: z.string(),
  after: z.object({ drives: slice(z.object({ endpoint: z.string(), state: z.string() })) }),
});

/** healSequenceStatus. `Items` are those that were scanned since the last request. */
const healStatus = z.object({
  Summary: z.string(),
  Detail: z.string().optional(),
  StartTime: z.string(),
  Items: slice(item),
});

/** The error of an object that was deleted during the scan. */
const DELETED = /^(object|version|file|file version) not found/i;

/** Nodes on which this process runs a heal. Two heals would cancel each other at every retry. */
const healing = new Set<string>();

/**
 * Heals every object. Only returns if the heal that it started has run to its end; otherwise it throws, and the caller retries. Returns a
 * description of the objects that are still incomplete, if there are any.
 */
export async function healAll(heal: Heal): Promise<string | undefined> {
  if (healing.has(heal.via)) throw new Error("this daemon is already healing MinIO");
  healing.add(heal.via);
  try {
    let [count, example] = [0, ""];
    await follow(heal, await start(heal), (result) => {
      const problem = problemOf(result);
      if (problem !== undefined)
        [count, example] = [count + 1, `${result.bucket}/${result.object} (${problem})`];
    });
    return count === 0 ? undefined : `${count} object(s) could not be healed, such as ${example}`;
  } finally {
    healing.delete(heal.via);
  }
}

/** Without forceStart, MinIO returns the token of a heal in progress, which may be a dry run, or may have begun while drives were offline. */
async function start({ root, via }: Heal): Promise<string> {
  const request = { method: "POST", path: `${PATH}?forceStart=true`, body: JSON.stringify(OPTIONS) } as const;
  return (await root.json(via, request, z.object({ clientToken: z.string() }))).clientToken;
}

async function follow(
  { root, via, signal, onPoll }: Heal,
  token: string,
  onItem: (result: z.infer<typeof item>) => void,
): Promise<void> {
  const request = { method: "POST", path: `${PATH}?clientToken=${encodeURIComponent(token)}` } as const;
  let failure: Error | undefined;
  let [scanned, finished] = [0, 0];
  const pending = async (): Promise<string | undefined> => {
    onPoll?.();
    const response = await root.send(via, request);
    if (response.status !== 200 && !SUPERSEDED.includes(problemIn(response.body).code))
      throw refusal(via, request, response);
    try {
      const status = parseResponse(via, request, response, healStatus);
      throwIfFailed(via, status);
      scanned += status.Items.length;
      status.Items.forEach(onItem);
      // A cancelled heal is "finished", too, until MinIO forgets it a second later (stopHealSequence). So the next poll must confirm it.
      return status.Summary === "finished" && ++finished === 2 ? undefined : status.Summary;
    } catch (error) {
      failure = error as Error;
      return undefined;
    }
  };
  const mark = (): number => scanned + finished;
  await until(pending, { what: "heal", deadlineMs: STALLED_MS, mark, everyMs: 2_000, signal });
  if (failure) throw failure;
}

function problemOf({ type, detail, after }: z.infer<typeof item>): string | undefined {
  if (type !== "object" || DELETED.test(detail)) return undefined;
  const lacking = after.drives.find(({ state }) => state !== "ok");
  return detail || (lacking && `${lacking.state} on ${lacking.endpoint}`);
}

/** MinIO also reports "finished" for a heal that it doesn't know, but then without a start time. */
function throwIfFailed(via: string, { Summary, Detail, StartTime }: z.infer<typeof healStatus>): void {
  if (Summary === "stopped") throw new Error(`MinIO on ${via}: the heal failed: ${Detail}`);
  if (Summary === "finished" && StartTime.startsWith(NEVER))
    throw new Error(`MinIO on ${via}: the heal was interrupted by a restart, or stopped by an administrator`);
}
