import { z } from "zod";
import type { OpenAlert, Severity } from "../../api/wire";

export type AlertName =
  | "PEER_DOWN_ALERT"
  | "PEER_UP_ALERT"
  | "LINK_DOWN_ALERT"
  | "LINK_UP_ALERT"
  | "OUT_OF_SERVICE_ALERT"
  | "IN_SERVICE_ALERT"
  | "PRESSURE_ALERT"
  | "PRESSURE_OK_ALERT"
  | "PAUSED_ALERT"
  | "UNPAUSED_ALERT"
  | "SERVICE_DOWN_ALERT"
  | "SERVICE_UP_ALERT"
  | "PROBE_DOWN_ALERT"
  | "PROBE_UP_ALERT"
  | "PULSAR_DOWN_ALERT"
  | "PULSAR_UP_ALERT"
  | "PULSAR_FAILOVER_ALERT"
  | "ETCD_FULL_ALERT"
  | "ETCD_ROOM_ALERT"
  | "DISK_FILLING_ALERT"
  | "DISK_FULL_ALERT"
  | "DISK_ROOM_ALERT"
  | "DRIVE_DOWN_ALERT"
  | "DRIVE_UP_ALERT"
  | "COMPONENT_RESTART"
  | "COMPONENT_RESTART_LOOP"
  | "VIRTUAL_IP_ALERT"
  | "VIRTUAL_IP_DOWN_ALERT"
  | "VIRTUAL_IP_UP_ALERT"
  | "FIREWALL_DOWN_ALERT"
  | "FIREWALL_UP_ALERT"
  | "BACKUP_ALERT"
  | "BACKUP_OK_ALERT"
  | "DRILL_ALERT"
  | "DRILL_OK_ALERT"
  | "JOB_CRASH_ALERT"
  | "RECORD_FORGED_ALERT";

/** Something that a person on call wants to know; see docs/guides/alerts.md. Holds no secret. */
export interface Alert {
  readonly name: AlertName;
  readonly severity: Severity;
  /** In the order in which they are printed. */
  readonly fields: Readonly<Record<string, string | number>>;
  /** One sentence for people. */
  readonly summary: string;
  /** How long it has been like this, in milliseconds. @default 0 */
  readonly sinceMs?: number;
  /** The alert that this one ends. */
  readonly resolves?: AlertName;
  /** Of that alert. @default "critical" */
  readonly resolvedSeverity?: Severity;
}

export type FiringAlert = z.infer<typeof firingAlert>;
export const firingAlert = z.object({
  alert: z.object({
    name: z.string(),
    severity: z.enum(["critical", "warning", "info"]),
    fields: z.record(z.string(), z.union([z.string(), z.number()])),
    summary: z.string(),
  }) as z.ZodType<Alert>,
  /** When the condition began, in milliseconds since 1970. */
  since: z.number(),
  level: z.number(),
  isClusterWide: z.boolean(),
  /** False if another peer has raised it. */
  isOwn: z.boolean(),
});

export function openAlert({ alert: { name, severity, summary, fields }, since }: FiringAlert): OpenAlert {
  return { name, severity, summary, since: new Date(since).toISOString(), labels: identityOf(fields) };
}

/** Takes alerts; never blocks and never throws. */
export interface AlertSink {
  raise(alert: Alert): void;
}

const IDENTITY = ["node", "peer", "ip", "component", "disk", "address", "key"];

/** The fields that tell alerts of one name apart, so that an alert finds the one that it resolves. */
export function identityOf(fields: Alert["fields"]): Record<string, string> {
  const identity = Object.entries(fields).filter(([key]) => IDENTITY.includes(key));
  return Object.fromEntries(identity.map(([key, value]) => [key, String(value)]));
}

/** `NAME key=value …`: logfmt after the word, so that a value with a space is quoted. */
export function alertLine({ name, fields }: Pick<Alert, "name" | "fields">): string {
  const pairs = Object.entries(fields).map(([key, value]) => `${key}=${logfmt(String(value))}`);
  return [name, ...pairs].join(" ");
}

function logfmt(value: string): string {
  return /^[^\s"=\\]+$/.test(value) ? value : JSON.stringify(value);
}

/** A duration as the alerts print it: whole seconds. */
export function seconds(ms: number): string {
  return `${Math.round(ms / 1000)}s`;
}
