import type { VNode } from "preact";
import type { ProbesReply } from "../../api/observability";
import { duration } from "../../cli/format";
import { count } from "../../plan/text";
import { useResource } from "../hooks";
import { Live, utc } from "../parts";

const HOUR_MS = 3_600_000;

export function Latency(): VNode {
  return <Live of={useResource<ProbesReply>("/probes", 10_000)}>{chart}</Live>;
}

/** One bar for each interval: its slowest probe, or a full bar if one has failed. */
function chart({ samples: all, intervalMs }: ProbesReply): VNode {
  // The browser's clock may be behind the peer's.
  const endMs = Math.max(Date.now(), (all.at(-1)?.atMs ?? 0) + intervalMs);
  const samples = all.filter(({ atMs }) => atMs >= endMs - HOUR_MS);
  if (samples.length === 0) return <p class="muted">No probe has completed in the last hour.</p>;
  const slowestMs = Math.max(...samples.map(({ latencyMs = 0 }) => latencyMs));
  const failures = samples.reduce((sum, sample) => sum + sample.failures, 0);
  const summary = `slowest ${duration(slowestMs)}, ${count(failures, "failure")}`;
  const slots = HOUR_MS / intervalMs;
  return (
    <div>
      <svg
        class="chart"
        viewBox={`0 0 ${slots} 100`}
        preserveAspectRatio="none"
        role="img"
        aria-label={summary}
      >
        {samples.map(({ atMs, latencyMs = 0, failures }) => {
          const height = failures > 0 ? 100 : Math.max(1, (90 * latencyMs) / (slowestMs || 1));
          const x = slots - (endMs - atMs) / intervalMs;
          return (
            <rect class={failures > 0 ? "bad" : undefined} x={x} y={100 - height} width={0.8} height={height}>
              <title>{`${utc(atMs)} UTC: ${failures > 0 ? count(failures, "failure") : duration(latencyMs)}`}</title>
            </rect>
          );
        })}
      </svg>
      <div class="axis muted">
        <span>1 h ago</span>
        <span>{summary}</span>
        <span>now</span>
      </div>
    </div>
  );
}
