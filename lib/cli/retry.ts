import { setTimeout as sleep } from "node:timers/promises";
import { DaemonError, DaemonUnreachableError } from "../api/client";

/** Enough for a leader's death and the election of the next one: the TTL is 10 s by default. */
const DEADLINE_MS = 60_000;

/** Retries while the leader changes or peers restart. Throws the error of the last attempt. */
export async function retryTransient<T>(work: () => Promise<T>, deadlineMs = DEADLINE_MS): Promise<T> {
  const end = performance.now() + deadlineMs;
  for (;;) {
    try {
      return await work();
    } catch (error) {
      const pauseMs = ((error as Partial<DaemonError>).retryAfterSeconds ?? 1) * 1_000;
      if (!isTransient(error) || performance.now() + pauseMs > end) throw error;
      await sleep(pauseMs);
    }
  }
}

function isTransient(error: unknown): boolean {
  if (error instanceof DaemonError) return [307, 429, 502, 503].includes(error.status);
  return error instanceof DaemonUnreachableError;
}
