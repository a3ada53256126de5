/** Replaces node:timers/promises, which Jest's fake timers don't control. */
export function setTimeout(
  ms: number,
  _?: unknown,
  { signal }: { signal?: AbortSignal } = {},
): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const abort = (): void => (clearTimeout(timer), reject(signal!.reason as Error));
    const timer = globalThis.setTimeout(() => (signal?.removeEventListener("abort", abort), resolve()), ms);
    signal?.addEventListener("abort", abort, { once: true });
  });
}
