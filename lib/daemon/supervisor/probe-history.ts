import type { ProbeSample } from "../../api/observability";

export const SAMPLE_MS = 30_000;
const HOUR_MS = 3_600_000;

/** The last hour, with one more probe. `latencyMs` is undefined if that has failed. */
export function withProbe(
  samples: readonly ProbeSample[],
  nowMs: number,
  latencyMs: number | undefined,
): ProbeSample[] {
  const atMs = nowMs - (nowMs % SAMPLE_MS);
  const sample = { atMs, failures: 0, ...samples.find((known) => known.atMs === atMs) };
  if (latencyMs === undefined) sample.failures += 1;
  else sample.latencyMs = Math.max(sample.latencyMs ?? 0, Math.round(latencyMs));
  // The clock may have been set back.
  return [...samples.filter((known) => known.atMs < atMs && known.atMs > atMs - HOUR_MS), sample];
}
