import { setTimeout as sleep } from "node:timers/promises";
import { ExponentialBackoff, halfJitterGenerator, type IBackoff } from "cockatiel";

export interface BackoffOptions {
  readonly initialMs?: number;
  readonly maxMs: number;
  /** The last attempt begins at this time. @default Infinity */
  readonly budgetMs?: number;
  readonly signal?: AbortSignal;
  /** Whether another attempt can help. */
  readonly when?: (error: unknown) => boolean;
  /** A delay that the server has requested. */
  readonly delayMs?: (error: unknown) => number | undefined;
}

/**
 * Exponential backoff with jitter. The result waits for the next attempt, or throws the error if there is none. Unlike that of cockatiel's
 * retry policy, its delay ends on an abort.
 */
export function backoff(o: BackoffOptions): (error?: unknown) => Promise<void> {
  const { initialMs: initialDelay = 250, maxMs: maxDelay, budgetMs = Infinity, signal } = o;
  const end = performance.now() + budgetMs;
  const delays = new ExponentialBackoff({ initialDelay, maxDelay, generator: halfJitterGenerator });
  let last: IBackoff<unknown> | undefined;
  return async (error) => {
    last = (last ?? delays).next(error);
    const leftMs = end - performance.now();
    const ms = o.delayMs?.(error) ?? Math.min(last.duration, leftMs);
    signal?.throwIfAborted();
    if (o.when?.(error) === false || leftMs <= 0 || ms > leftMs) throw error;
    await sleep(ms, undefined, { signal }).catch(() => signal?.throwIfAborted());
  };
}

/** Throws the last attempt's error, or the signal's reason. */
export function retry<T>(work: () => Promise<T>, o: BackoffOptions): Promise<T> {
  const wait = backoff(o);
  const attempt = (): Promise<T> => work().catch((error: unknown) => wait(error).then(attempt));
  return attempt();
}
