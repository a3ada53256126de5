import type { VNode } from "preact";
import { RUNBOOK } from "../cluster/monitoring/runbook";
import { Advice, Card } from "./parts";

/** Where the links of Prometheus' alerts lead. It needs no login. */
export function Runbook({ rule }: { rule: string | undefined }): VNode {
  const asked = RUNBOOK.filter((entry) => entry.rule === rule);
  return (
    <main class="narrow stack">
      <h1>Runbook</h1>
      {(asked.length > 0 ? asked : RUNBOOK).map(({ rule, summary, advice }) => (
        <Card title={rule}>
          <p>
            <strong>{summary.replace(/\{(\w+)\}/g, "<$1>")}</strong>
          </p>
          <Advice text={advice} />
        </Card>
      ))}
      <p>
        <a href="#/overview">Open the console</a> · <a href="#/runbook">All alerts</a>
      </p>
    </main>
  );
}
