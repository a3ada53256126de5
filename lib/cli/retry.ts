import { DaemonError, DaemonUnreachableError } from "../api/client";
import { retry } from "../util/retry";

/** Enough for a leader's death and the election of the next one: the TTL is 10 s by default. */
const DEADLINE_MS = 60_000;

/** Retries while the leader changes or peers restart. Throws the error of the last attempt. */
export function retryTransient<T>(work: () => Promise<T>, budgetMs = DEADLINE_MS): Promise<T> {
  const delayMs = (error: unknown): number => ((error as DaemonError).retryAfterSeconds ?? 1) * 1_000;
  return retry(work, { maxMs: 1_000, budgetMs, when: isTransient, delayMs });
}

function isTransient(error: unknown): boolean {
  if (error instanceof DaemonError) return [307, 429, 502, 503].includes(error.status);
  return error instanceof DaemonUnreachableError;
}
