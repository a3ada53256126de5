import { setTimeout as sleep } from "node:timers/promises";

export interface WaitOptions {
  /** What it waits for, for errors: "etcd". */
  what: string;
  deadlineMs: number;
  /** Milliseconds between two checks. @default 250 */
  everyMs?: number;
  signal?: AbortSignal;
  /** Called after each check with what is still missing. */
  onDetail?: (detail: string) => void;
  /** For work of unknown length: the deadline starts again each time this value changes. */
  mark?: () => unknown;
  /** The probe works with its own deadlines, so always wait until it ends. */
  works?: boolean;
}

/** The deadline was reached. The message says what was still missing. */
export class DeadlineError extends Error {
  constructor(what: string, deadlineMs: number, missing?: string, outcome = "timed out after") {
    super(`${what}: ${outcome} ${Math.round(deadlineMs / 1000)} s${missing ? `: ${missing}` : ""}`);
    this.name = "DeadlineError";
  }
}

/** A check that starts just before the deadline still gets this time. */
const LAST_CHECK_MS = 1_000;

/**
 * Calls `probe` again and again until it returns undefined. Until then, it returns or throws what is still missing. If it hangs, this
 * doesn't wait for it after the deadline.
 */
export async function until(probe: () => Promise<string | undefined>, o: WaitOptions): Promise<void> {
  let end = performance.now() + o.deadlineMs;
  let mark = o.mark?.();
  let missing: string | undefined = "no response";
  for (;;) {
    const check = probe().catch((error: unknown) => messageOf(error));
    const leftMs = Math.max(end - performance.now(), LAST_CHECK_MS);
    missing = await (o.works ? check : orElse(missing, leftMs, check));
    o.signal?.throwIfAborted();
    if (missing === undefined) return;
    o.onDetail?.(`${o.what}: ${missing}`);
    const next = o.mark?.();
    if (next !== mark) [mark, end] = [next, performance.now() + o.deadlineMs];
    if (performance.now() >= end)
      throw new DeadlineError(o.what, o.deadlineMs, missing, o.mark && "no progress for");
    await sleep(o.everyMs ?? 250, undefined, { signal: o.signal });
  }
}

/** The result of the work, or `other` if that takes too long. */
async function orElse<T>(other: T, ms: number, work: Promise<T>): Promise<T> {
  if (ms === Infinity) return work;
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<T>((resolve) => (timer = setTimeout(resolve, ms, other)));
  return Promise.race([work, late]).finally(() => clearTimeout(timer));
}

/** Rejects if the work takes too long, and calls `cancel`, which must stop it. */
export async function within<T>(ms: number, what: string, work: Promise<T>, cancel?: () => void): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      cancel?.();
      reject(new DeadlineError(what, ms));
    }, ms);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** The message of an error. Some errors of sockets only have a code, and Milvus' SDK may reject with a response or its status. */
export function messageOf(error: unknown): string {
  if (error instanceof AggregateError && error.errors.length > 0) return messageOf(error.errors[0]);
  const e = error as NodeJS.ErrnoException & { reason?: string; status?: { reason?: string } };
  return plain(e?.message || e?.reason || e?.status?.reason || e?.code || String(error));
}

/** Extracts the socket's own message from an error of gRPC. */
function plain(message: string): string {
  const wrapped =
    /^\d+ UNAVAILABLE: No connection established\. Last error: (?:Error: )?(.+?)\.? Resolution note:/;
  const inner = wrapped.exec(message)?.[1];
  return inner === "null" ? "no connection" : (inner ?? message);
}
