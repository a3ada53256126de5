import { compareVersions } from "../../cluster/compare-versions";
import { lineNumber } from "../../cluster/version";
import {
  DONE,
  NAMEABLE,
  parseLogLine,
  RESTORES_TO,
  RIGHTS_SINCE,
  TRUST_VARIABLE,
  type LogLine,
} from "../../cluster/milvus-backup";
import type { JobContainers } from "../../docker/interface";
import type { RenderedFile } from "../../render";
import { MILVUS_BACKUP_TRUST } from "../../render/milvus-backup";
import type { EngineContext } from "../portable/context";
import { fullName, type CollectionName } from "../portable/names";

const NAME = "milvus-backup";
/** It logs every segment, and every import that is under way. A large segment takes a while over a slow network. */
const SILENCE_MS = 3_600_000;
const SAFE_POINT_MS = 500;
/** How much of its last line an error shows. */
const REASON_CHARS = 500;

export interface PhysicalContext extends EngineContext {
  readonly containers: JobContainers;
  /** Reference of milvus-backup's image. */
  readonly image: string;
  /** Pulls the image if this host doesn't have it. */
  fetchImage(): Promise<void>;
  /** Configuration of the program, for backups below this folder of the target. */
  files(folder: string): readonly RenderedFile[];
  /** Removes containers that earlier leaders have left, on every peer that answers. */
  stopLeftovers(): Promise<void>;
  /** Shows what is being done right now. */
  detail(text: string): void;
  /** Throws once somebody has cancelled the job. */
  safePoint(): void;
}

interface Run {
  /** For messages. */
  readonly what: string;
  readonly command: readonly string[];
  /** The backup's folder in the target. */
  readonly folder: string;
  readonly onLog?: (line: LogLine) => void;
}

/** Runs milvus-backup in a container, which is removed afterwards. If it fails, the error has its last words. */
export async function runMilvusBackup(
  ctx: PhysicalContext,
  { what, command, folder, onLog }: Run,
): Promise<void> {
  let last = "";
  const onLine = (text: string): void => {
    const line = parseLogLine(text);
    if (!line) last = text.trim() || last;
    else {
      logProblem(ctx, line);
      onLog?.(line);
    }
  };
  const code = await stoppable(ctx, (signal) =>
    ctx.containers.run({
      name: NAME,
      image: ctx.image,
      command,
      files: ctx.files(folder),
      signal,
      env: { [TRUST_VARIABLE]: MILVUS_BACKUP_TRUST },
      onLine,
      silenceMs: SILENCE_MS,
    }),
  );
  if (code === DONE) return;
  const reason = last.replace(/^Error: /, "").slice(0, REASON_CHARS) || "it gave no reason";
  throw new Error(`${NAME} ${what} failed (exit code ${code}): ${reason}`);
}

/** Adds the program's warnings and errors to the job's log. */
function logProblem({ log }: PhysicalContext, { level, message, fields }: LogLine): void {
  if (level === "INFO" || level === "DEBUG") return;
  const about = [fields.ns ?? fields.target_ns, fields.error].filter((text) => text !== undefined);
  log(`${NAME}: ${[message, ...about].join(": ")}`);
}

/** Stops the work when the job is cancelled: the program itself has no safe points. */
async function stoppable<T>(ctx: PhysicalContext, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const cancelled = new AbortController();
  const timer = setInterval(() => {
    try {
      ctx.safePoint();
    } catch (error) {
      cancelled.abort(error);
    }
  }, SAFE_POINT_MS);
  try {
    return await work(AbortSignal.any([ctx.signal, cancelled.signal]));
  } finally {
    clearInterval(timer);
  }
}

/** Lists the names that milvus-backup doesn't support, one problem each. */
export function unnameable(names: readonly CollectionName[]): string[] {
  const unfit = names.filter(({ database, name }) => !NAMEABLE.test(database) || !NAMEABLE.test(name));
  return unfit.map(
    (c) =>
      `${fullName(c)}: milvus-backup only supports names with letters, digits and underscores: use the engine portable`,
  );
}

/** Whether milvus-backup can read the users and roles of this version of Milvus. */
export function knowsRights(version: string): boolean {
  const release = /^(?:pkg\/)?v?(\d+\.\d+\.\d+)/.exec(version)?.[1];
  return release === undefined || compareVersions(release, RIGHTS_SINCE) >= 0;
}

/** Why a backup of one version can't be restored into a Milvus of another; undefined if it can. */
export function versionProblem(from: string, to: string): string | undefined {
  const [of, here] = [lineNumber(from), lineNumber(to)];
  if (here < RESTORES_TO)
    return `milvus-backup restores into Milvus 2.4 or newer, and this is ${to}: create backups for it with the engine portable`;
  if (of !== Infinity && of > here)
    return `the backup is of Milvus ${from}, and milvus-backup only restores into the same or a newer version: this is ${to}`;
  return undefined;
}
