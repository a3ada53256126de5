/** Milliseconds since the host booted. Unlike `performance.now`, it continues across restarts of the process. */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}
