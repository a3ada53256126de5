import { DAEMON_ALERTS, PROMETHEUS_ALERTS, type RunbookEntry } from "./runbook";

interface Rule extends RunbookEntry {
  readonly expr: string;
  readonly for?: string;
  /** @default - that of the daemons' alert */
  readonly severity?: string;
}

/** A YAML scalar. The constructs have no YAML library at run time. */
export const scalar = (text: string): string => JSON.stringify(text);

/** `fallback`: host:port of the daemon that runbook links lead to while none responds. */
export function alertRules(cluster: string, fallback: string): string {
  const ours = `cluster="${cluster}"`;
  const daemons = `up{${ours},address!=""}`;
  const address = `{{ with query \`${daemons} == 1\` }}{{ . | first | label "address" }}{{ else }}${fallback}{{ end }}`;
  const rules = rulesOf(ours, daemons).flatMap((rule) => [
    `- alert: ${rule.rule}`,
    `  expr: ${scalar(rule.expr)}`,
    ...(rule.for ? [`  for: ${rule.for}`] : []),
    `  labels: { cluster: ${scalar(cluster)}${rule.severity ? `, severity: ${rule.severity}` : ""} }`,
    "  annotations:",
    `    summary: ${scalar(rule.summary.replace(/\{(\w+)\}/g, "{{ $$labels.$1 }}"))}`,
    `    description: ${scalar(rule.advice)}`,
    `    runbook_url: ${scalar(`https://${address}/#/runbook/${rule.rule}`)}`,
  ]);
  const head = ["groups:", `  - name: milvus-${cluster}`, "    interval: 15s", "    rules:"];
  return `${[...head, ...rules.map((line) => `      ${line}`)].join("\n")}\n`;
}

function rulesOf(ours: string, daemons: string): Rule[] {
  const { noDaemon, noQuorum, targetDown, restarted, certificate } = PROMETHEUS_ALERTS;
  const metric = (name: string, more = ""): string => `milvus_onprem_${name}{${ours}${more}}`;
  const reached = `label_replace(${metric("peer_up")} == 1, "instance", "$1", "peer", "(.+)")`;
  return [
    { ...noDaemon, severity: "critical", for: "1m", expr: `absent(${daemons} == 1)` },
    {
      ...noQuorum,
      severity: "critical",
      for: "30s",
      expr: `max(${metric("etcd_up")}) == 0 unless max(${metric("cluster_stopped")}) == 1`,
    },
    // The daemons have already applied thresholds and delays. Several may report the same alert.
    ...Object.entries(DAEMON_ALERTS).map(([name, entry]) => ({
      ...entry,
      expr: `max by (severity, node, peer, component, disk) (${metric("alert", `,alert="${name}"`)})`,
    })),
    {
      ...targetDown,
      severity: "warning",
      for: "5m",
      expr:
        `(${daemons} == 0 and on (instance) ${reached}) or ` +
        `(up{${ours}} == 0 and on (instance, component) ${metric("component_healthy")} == 1)`,
    },
    {
      ...restarted,
      severity: "warning",
      // A series begins with its first restart, which increase() alone would miss.
      expr: `increase(${metric("component_restarts_total")}[5m]) > 0 or (${metric("component_restarts_total")} unless ${metric("component_restarts_total")} offset 5m) and on (instance) ${daemons} offset 5m == 1`,
    },
    {
      ...certificate,
      severity: "warning",
      expr: `${metric("certificate_expiry_timestamp_seconds")} - time() < 14 * 86400`,
    },
  ];
}
