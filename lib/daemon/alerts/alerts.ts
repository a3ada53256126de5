import type { AlertFormat } from "../../cluster/spec";
import type { Log } from "../../util/log";
import type { Redactor } from "../../util/redact";
import { alertLine, identityOf, type Alert, type AlertName, type AlertSink } from "./alert";
import type { Webhook } from "./webhook";

export interface AlertsOptions {
  /** Name of the cluster. */
  readonly cluster: string;
  readonly log: Pick<Log, "warn">;
  readonly redactor: Redactor;
  readonly format: () => AlertFormat;
  readonly webhook?: Webhook;
  readonly onRaise?: (alert: Alert) => void;
  /** @default - stdout */
  readonly write?: (line: string) => void;
}

/** Writes alerts as plain lines to stdout and into the log, and posts them to the webhook if there is one. */
export class Alerts implements AlertSink {
  constructor(private readonly options: AlertsOptions) {}

  raise(alert: Alert): void {
    const { cluster, log, redactor, format, webhook, write = toStdout } = this.options;
    write(`${redactor.text(alertLine(alert))}\n`);
    log.warn({ alert: alert.name, ...alert.fields }, alert.summary);
    this.options.onRaise?.(alert);
    webhook?.post(redactor.text(JSON.stringify(PAYLOADS[format()](alert, cluster))));
  }

  async stop(): Promise<void> {
    await this.options.webhook?.stop();
  }
}

function toStdout(line: string): void {
  process.stdout.write(line);
}

/** What is posted, by format. */
const PAYLOADS: Readonly<Record<AlertFormat, (alert: Alert, cluster: string) => object>> = {
  alertmanager,
  slack,
};

/**
 * Alertmanager ends an alert that nobody repeats after its resolve_timeout (5 min by default), unless the alert says when it ends.
 * One that is still open gets a day.
 */
const OPEN_MS = 24 * 3600_000;
/** Something that happens once: long enough to be grouped and sent. */
const ONCE_MS = 5 * 60_000;
const ONCE: readonly AlertName[] = ["COMPONENT_RESTART", "VIRTUAL_IP_ALERT", "JOB_CRASH_ALERT"];

/** The body of POST /api/v2/alerts. */
function alertmanager(alert: Alert, cluster: string): object {
  const { name, resolves, fields, summary, sinceMs = 0 } = alert;
  // A resolution needs the labels of the alert that it resolves, and the severity is one of them.
  const severity = resolves ? (alert.resolvedSeverity ?? "critical") : alert.severity;
  const nowMs = Date.now();
  const posted = {
    labels: { alertname: resolves ?? name, cluster, severity, ...identityOf(fields) },
    annotations: { summary, description: alertLine(alert) },
    startsAt: new Date(nowMs - sinceMs).toISOString(),
    endsAt: new Date(nowMs + lastsMs(alert)).toISOString(),
  };
  return [posted];
}

function lastsMs({ name, resolves }: Alert): number {
  if (resolves) return 0;
  return ONCE.includes(name) ? ONCE_MS : OPEN_MS;
}

/** Slack gives &, < and > a meaning of their own, and a backtick would end the code that the line is shown as. */
function slack(alert: Alert, cluster: string): object {
  const text = `[${cluster}] ${alert.summary}\n\`${alertLine(alert).replaceAll("`", "'")}\``;
  return { text: text.replace(/&/g, "&amp;").replace(/</g, "&lt;").replace(/>/g, "&gt;") };
}
