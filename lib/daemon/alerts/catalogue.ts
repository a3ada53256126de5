/** The text of all alerts. docs/guides/alerts.md explains what to do about each. */
import type { BrokenLink, Resource } from "../../api/wire";
import type { PeerAddress } from "../../cluster/spec";
import { type Disk, diskText } from "../../plan/disk";
import { driveText, type LostDrive } from "../../plan/resilience";
import { linkText } from "../../plan/text";
import { identityOf, seconds, type Alert, type AlertName } from "./alert";

type Resolution = [name: AlertName, duration: string, summary: (of: Record<string, string>) => string];

const HAS_SPACE: Resolution = [
  "DISK_ROOM_ALERT",
  "after",
  (of) => `${of.node}: ${of.disk} has free space again`,
];

const scheduledSummary = (what: Scheduled) => (of: Record<string, string>) =>
  of[what] ? `the scheduled ${what} ${of[what]} has succeeded` : `${what}s are no longer scheduled`;

/** How each lasting alert ends. */
export const RESOLUTIONS: Partial<Record<AlertName, Resolution>> = {
  PEER_DOWN_ALERT: [
    "PEER_UP_ALERT",
    "was_down",
    (of) => `${of.node} (${of.ip}) responds again or was removed`,
  ],
  LINK_DOWN_ALERT: [
    "LINK_UP_ALERT",
    "was_down",
    (of) => `the link between ${of.node} and ${of.peer} is no longer broken`,
  ],
  OUT_OF_SERVICE_ALERT: ["IN_SERVICE_ALERT", "after", (of) => `${of.node} is no longer out of service`],
  PRESSURE_ALERT: ["PRESSURE_OK_ALERT", "after", (of) => `${of.node} is no longer under pressure`],
  PAUSED_ALERT: ["UNPAUSED_ALERT", "after", () => "automatic actions are on again"],
  SERVICE_DOWN_ALERT: [
    "SERVICE_UP_ALERT",
    "was_down",
    (of) => `clients can read and write through the load balancer of ${of.node} again`,
  ],
  VIRTUAL_IP_DOWN_ALERT: [
    "VIRTUAL_IP_UP_ALERT",
    "was_down",
    (of) => `clients can connect to the virtual IP ${of.address} again`,
  ],
  PULSAR_DOWN_ALERT: ["PULSAR_UP_ALERT", "was_down", () => "Pulsar responds again"],
  PROBE_DOWN_ALERT: ["PROBE_UP_ALERT", "was_down", (of) => `the probe of ${of.node} is no longer failing`],
  FIREWALL_DOWN_ALERT: [
    "FIREWALL_UP_ALERT",
    "was_down",
    (of) => `the firewall of ${of.node} matches the spec again`,
  ],
  ETCD_FULL_ALERT: ["ETCD_ROOM_ALERT", "after", (of) => `etcd on ${of.node} accepts writes again`],
  DISK_FILLING_ALERT: HAS_SPACE,
  DISK_FULL_ALERT: HAS_SPACE,
  DRIVE_DOWN_ALERT: [
    "DRIVE_UP_ALERT",
    "after",
    (of) => `MinIO on ${of.node}: drive ${of.disk} has all its data again`,
  ],
  BACKUP_ALERT: ["BACKUP_OK_ALERT", "after", scheduledSummary("backup")],
  DRILL_ALERT: ["DRILL_OK_ALERT", "after", scheduledSummary("drill")],
  COMPONENT_RESTART_LOOP: [
    "COMPONENT_RESTART_LOOP",
    "after",
    (of) => `${of.component} on ${of.node} is stable again`,
  ],
};

/** The alert that ends a lasting one. `details` say what has ended it. */
export function resolution(alert: Alert, lastedMs: number, details?: Record<string, string>): Alert {
  // A newer release may have persisted an alert that this one doesn't know.
  const [name, duration, summary] = RESOLUTIONS[alert.name] ?? [alert.name, "after", () => "resolved"];
  const known = { ...identityOf(alert.fields), ...details };
  return {
    name,
    severity: "info",
    fields: {
      ...known,
      ...(name === alert.name && { action: "released" }),
      [duration]: seconds(lastedMs),
    },
    summary: `${summary(known)}, after ${seconds(lastedMs)}`,
    sinceMs: lastedMs,
    resolves: alert.name,
    resolvedSeverity: alert.severity,
  };
}

export function linkDown(link: BrokenLink, downMs: number): Alert {
  return {
    name: "LINK_DOWN_ALERT",
    severity: "critical",
    fields: { node: link.from, peer: link.to, loss: `${link.lossPercent}%`, down_for: seconds(downMs) },
    summary: linkText(link),
    sinceMs: downMs,
  };
}

export function outOfService(node: string, reason: string): Alert {
  return {
    name: "OUT_OF_SERVICE_ALERT",
    severity: "critical",
    fields: { node, reason },
    summary: `${node} is out of service until its links recover: ${reason}`,
  };
}

export function underPressure(node: string, resources: readonly Resource[], forMs: number): Alert {
  return {
    name: "PRESSURE_ALERT",
    severity: "warning",
    fields: { node, resources: resources.join(","), for: seconds(forMs) },
    summary: `${node} is under ${resources.join(" and ")} pressure; slow components are not restarted`,
    sinceMs: forMs,
  };
}

export function paused(reason: string | undefined, forMs: number): Alert {
  return {
    name: "PAUSED_ALERT",
    severity: "warning",
    fields: { for: seconds(forMs), ...(reason && { reason }) },
    summary:
      "automatic actions are paused, so nothing fails over. To resume them, run: milvus-onprem unpause",
    sinceMs: forMs,
  };
}

export function lowDisk(name: "DISK_FILLING_ALERT" | "DISK_FULL_ALERT", node: string, disk: Disk): Alert {
  const { path, freeBytes: free, totalBytes: size, freeInodes, fullAt } = disk;
  const inodes = freeInodes === undefined ? undefined : { free_inodes: freeInodes };
  return {
    name,
    severity: name === "DISK_FULL_ALERT" ? "critical" : "warning",
    fields: { node, disk: path, free, size, ...inodes, ...(fullAt && { full_at: fullAt }) },
    summary: `${node}: ${diskText(disk)}`,
  };
}

export function driveDown(drive: LostDrive): Alert {
  const { peer: node, path: disk, state } = drive;
  return {
    name: "DRIVE_DOWN_ALERT",
    severity: "critical",
    fields: { node, component: "minio", disk, state },
    summary: `MinIO on ${node}: ${driveText(drive)}; other drives have its data, but you can lose fewer of them now`,
  };
}

export function peerDown({ name, address }: PeerAddress, ticks: number, downMs: number): Alert {
  return {
    name: "PEER_DOWN_ALERT",
    severity: "critical",
    fields: { node: name, ip: address, ticks, down_for: seconds(downMs) },
    summary: `${name} (${address}) has been unreachable for ${seconds(downMs)}`,
    sinceMs: downMs,
  };
}

/** `node`: the peer whose load balancer was tried. */
export function serviceDown(node: string, cannot: readonly string[], downMs: number, reason: string): Alert {
  return {
    name: "SERVICE_DOWN_ALERT",
    severity: "critical",
    fields: { node, cannot: cannot.join(" and "), down_for: seconds(downMs), reason },
    summary: `clients have not been able to ${cannot.join(" or ")} through the load balancer of ${node} for ${seconds(downMs)}: ${reason}`,
    sinceMs: downMs,
  };
}

export function virtualIpMoved(node: string, address: string): Alert {
  return {
    name: "VIRTUAL_IP_ALERT",
    severity: "info",
    fields: { node, address },
    summary: `${node} has the virtual IP ${address} now`,
  };
}

export function virtualIpDown(address: string, downMs: number, reason: string): Alert {
  return {
    name: "VIRTUAL_IP_DOWN_ALERT",
    severity: "critical",
    fields: { address, down_for: seconds(downMs), reason },
    summary: `the virtual IP ${address} has been unreachable for ${seconds(downMs)}: ${reason}`,
    sinceMs: downMs,
  };
}

export function pulsarDown(node: string, downMs: number): Alert {
  return {
    name: "PULSAR_DOWN_ALERT",
    severity: "critical",
    fields: { node, component: "pulsar", down_for: seconds(downMs) },
    summary: `Pulsar on ${node} has been unreachable for ${seconds(downMs)}: writes wait, and so do all reads that aren't eventually consistent`,
    sinceMs: downMs,
  };
}

export function pulsarFailedOver(node: string, target: string, goneMs: number): Alert {
  return {
    name: "PULSAR_FAILOVER_ALERT",
    severity: "critical",
    fields: { node, component: "pulsar", to: target, gone_for: seconds(goneMs) },
    summary: `${node} has been gone for ${seconds(goneMs)}: Pulsar starts empty on ${target}, and writes that were acknowledged but not flushed are lost`,
    sinceMs: goneMs,
  };
}

/** Each peer reports its own member, because there may be no leader while etcd is full. */
export function etcdFull(node: string): Alert {
  return {
    name: "ETCD_FULL_ALERT",
    severity: "critical",
    fields: { node, component: "etcd" },
    summary: `etcd on ${node} has reached its quota (alarm NOSPACE), so Milvus stalls. To free space, run: milvus-onprem rescue nospace`,
  };
}

/** A component that had to be restarted, and why. */
export interface Failure {
  readonly node: string;
  readonly component: string;
  readonly reason: string;
}

/** `by`: Docker restarts what has crashed. `count`: restarts since the component last ran well, including this one. */
export function restarted(failure: Failure, by: "watchdog" | "docker", count: number): Alert {
  const { node, component, reason } = failure;
  return {
    name: "COMPONENT_RESTART",
    severity: "warning",
    fields: { node, component, reason, by, count },
    summary: `${component} on ${node} was restarted by ${by}: ${reason}`,
  };
}

/** `windowMs`: the time in which the restarts happened. */
export function restartLoop(failure: Failure, restarts: number, windowMs: number): Alert {
  const { node, component, reason } = failure;
  return {
    name: "COMPONENT_RESTART_LOOP",
    severity: "critical",
    fields: { node, component, restarts, window: seconds(windowMs), action: "retrying", reason },
    summary: `${restarts} restarts did not help ${component} on ${node}, so further restarts back off: ${reason}`,
  };
}

const MAX_KEY = 200;

/** Every peer that sees such a record raises this, not only the leader: whoever forges records can also prevent an election. */
export function recordForged(node: string, name: string, revision: string): Alert {
  // Whoever wrote the record chose its name.
  const key = name.replace(/[^!-~]/g, "?").slice(0, MAX_KEY);
  return {
    name: "RECORD_FORGED_ALERT",
    severity: "critical",
    fields: { node, key, revision },
    summary: `${key} in etcd is ignored, because no daemon has written it. If it wasn't you, an attacker may control Milvus: see docs/guides/alerts.md`,
  };
}

/** What the leader does by a schedule. */
export type Scheduled = "backup" | "drill";

const SCHEDULED = { backup: "BACKUP_ALERT", drill: "DRILL_ALERT" } as const;

export function scheduledFailed(what: Scheduled, o: { name: string; job: string; reason: string }): Alert {
  const { name, job, reason } = o;
  return {
    name: SCHEDULED[what],
    severity: "critical",
    fields: { problem: "failed", [what]: name, job, reason },
    summary: `the scheduled ${what} ${name} has failed: ${reason}`,
  };
}

/** `lastGoodAt`: ISO 8601; undefined when none is on record. */
export function scheduledLate(what: Scheduled, o: { lastGoodAt?: string; sinceMs: number }): Alert {
  const { lastGoodAt = "none", sinceMs } = o;
  return {
    name: SCHEDULED[what],
    severity: "critical",
    fields: { problem: "late", last_good: lastGoodAt, late_for: seconds(sinceMs) },
    summary: `two scheduled ${what}s in a row were missed; last successful one: ${lastGoodAt}`,
    sinceMs,
  };
}

export function probeDown(node: string, downMs: number, reason: string): Alert {
  return {
    name: "PROBE_DOWN_ALERT",
    severity: "warning",
    fields: { node, down_for: seconds(downMs), reason },
    summary: `${node} cannot check whether clients can read and write: ${reason}`,
    sinceMs: downMs,
  };
}

export function firewallDown(node: string, downMs: number, reason: string): Alert {
  return {
    name: "FIREWALL_DOWN_ALERT",
    severity: "critical",
    fields: { node, down_for: seconds(downMs), reason },
    summary: `the daemon of ${node} cannot load the firewall, so its internal ports may be open: ${reason}`,
    sinceMs: downMs,
  };
}

export function jobCrashed(fields: { job: string; type: string; crashes: number; reason: string }): Alert {
  const { job, type, crashes, reason } = fields;
  return {
    name: "JOB_CRASH_ALERT",
    severity: "critical",
    fields,
    summary: `job ${job} (${type}) failed after it crashed its process ${crashes} times: ${reason}`,
  };
}
