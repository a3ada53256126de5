/** One heal of all objects, through MinIO's admin API. Source: minio/minio RELEASE.2025-09-07 cmd/admin-heal-ops.go, HealHandler. */
import type { Http } from "../util/http";
import { until } from "../util/wait";
import { ADMIN, type MinioClient, NEVER, problemIn, refusal } from "./client";

const PATH = `${ADMIN}/heal/`;
/** A scan takes as long as the store is large, so the timeout only applies to one that makes no progress. */
const STALLED_MS = 3_600_000;
/** As `mc admin heal --recursive`. With scanMode 1 it checks which objects are there, but doesn't read every byte. */
const OPTIONS = { recursive: true, dryRun: false, remove: false, recreate: false, scanMode: 1 };
/** A node only knows the last heal of a path, so the token of an earlier one is invalid. */
const SUPERSEDED = ["XMinioHealInvalidClientToken", "XMinioHealNoSuchProcess"];

interface Heal {
  readonly http: Http;
  readonly root: MinioClient;
  /** The peer whose node runs the heal. */
  readonly via: string;
  readonly signal: AbortSignal;
  readonly onPoll?: () => void;
}

interface Status {
  readonly Summary: string;
  readonly Detail?: string;
  readonly StartTime?: string;
  /** The objects that were scanned since the last request. */
  readonly Items?: readonly unknown[] | null;
}

/** HTTP clients (a daemon has one) with a heal in progress. Two heals would cancel each other at every retry. */
const healing = new WeakSet<Http>();

/** Heals every object. Only returns if the heal that it started has run to its end; otherwise it throws, and the caller retries. */
export async function healAll(heal: Heal): Promise<void> {
  if (healing.has(heal.http)) throw new Error("this daemon is already healing MinIO");
  healing.add(heal.http);
  try {
    await follow(heal, await start(heal));
  } finally {
    healing.delete(heal.http);
  }
}

/** Without forceStart, MinIO returns the token of a heal in progress, which may be a dry run, or may have begun while drives were offline. */
async function start({ root, via }: Heal): Promise<string> {
  const request = { method: "POST", path: `${PATH}?forceStart=true`, body: JSON.stringify(OPTIONS) } as const;
  return (JSON.parse(await root.call(via, request)) as { clientToken: string }).clientToken;
}

async function follow({ root, via, signal, onPoll }: Heal, token: string): Promise<void> {
  const request = { method: "POST", path: `${PATH}?clientToken=${encodeURIComponent(token)}` } as const;
  let failure: Error | undefined;
  let scanned = 0;
  const pending = async (): Promise<string | undefined> => {
    onPoll?.();
    const response = await root.send(via, request);
    if (response.status !== 200) {
      const problem = refusal(via, request, response);
      if (!SUPERSEDED.includes(problemIn(response.body).code)) throw problem;
      failure = problem;
      return undefined;
    }
    const status = JSON.parse(response.body) as Status;
    scanned += status.Items?.length ?? 0;
    if (!["finished", "stopped"].includes(status.Summary)) return status.Summary;
    failure = failureOf(via, status);
    return undefined;
  };
  await until(pending, { what: "heal", deadlineMs: STALLED_MS, mark: () => scanned, everyMs: 2_000, signal });
  if (failure) throw failure;
}

/** MinIO also reports "finished" for a heal that it doesn't know, but then without a start time. */
function failureOf(via: string, { Summary, Detail, StartTime }: Status): Error | undefined {
  if (Summary === "stopped") return new Error(`MinIO on ${via}: the heal failed: ${Detail}`);
  if (!StartTime?.startsWith(NEVER)) return undefined;
  return new Error(`MinIO on ${via}: the heal was interrupted by a restart, or stopped by an administrator`);
}
