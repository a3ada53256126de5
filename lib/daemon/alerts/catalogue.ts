/** All alerts except those about disks, which are in ../disks/disk-watch.ts. docs/alerts.md explains what to do about each. */
import type { PeerAddress } from "../../cluster/spec";
import { seconds, type Alert } from "./alert";

export function peerDown({ name, address }: PeerAddress, ticks: number, downMs: number): Alert {
  return {
    name: "PEER_DOWN_ALERT",
    severity: "critical",
    fields: { node: name, ip: address, ticks, down_for: seconds(downMs) },
    summary: `${name} (${address}) has not answered for ${seconds(downMs)}`,
    sinceMs: downMs,
  };
}

export function peerUp({ name, address }: PeerAddress, wasDownMs: number): Alert {
  return {
    name: "PEER_UP_ALERT",
    severity: "info",
    fields: { node: name, ip: address, was_down: seconds(wasDownMs) },
    summary: `${name} (${address}) answers again after ${seconds(wasDownMs)}`,
    sinceMs: wasDownMs,
    resolves: "PEER_DOWN_ALERT",
  };
}

export type Operation = "read" | "write";

/** `node`: the peer whose load balancer was tried. */
export function serviceDown(
  node: string,
  cannot: readonly Operation[],
  downMs: number,
  reason: string,
): Alert {
  return {
    name: "SERVICE_DOWN_ALERT",
    severity: "critical",
    fields: { node, cannot: cannot.join(" and "), down_for: seconds(downMs), reason },
    summary: `clients have not been able to ${cannot.join(" or ")} through the load balancer of ${node} for ${seconds(downMs)}: ${reason}`,
    sinceMs: downMs,
  };
}

export function serviceUp(node: string, wasDownMs: number): Alert {
  return {
    name: "SERVICE_UP_ALERT",
    severity: "info",
    fields: { node, was_down: seconds(wasDownMs) },
    summary: `clients can read and write through the load balancer of ${node} again, after ${seconds(wasDownMs)}`,
    sinceMs: wasDownMs,
    resolves: "SERVICE_DOWN_ALERT",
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

export function virtualIpDown(address: string, downMs: number): Alert {
  return {
    name: "VIRTUAL_IP_DOWN_ALERT",
    severity: "critical",
    fields: { address, down_for: seconds(downMs) },
    summary: `no peer has had the virtual IP ${address} for ${seconds(downMs)}: clients can't connect`,
    sinceMs: downMs,
  };
}

export function virtualIpUp(address: string, wasDownMs: number): Alert {
  return {
    name: "VIRTUAL_IP_UP_ALERT",
    severity: "info",
    fields: { address, was_down: seconds(wasDownMs) },
    summary: `clients can connect to the virtual IP ${address} again, after ${seconds(wasDownMs)}`,
    sinceMs: wasDownMs,
    resolves: "VIRTUAL_IP_DOWN_ALERT",
  };
}

export function pulsarDown(node: string, downMs: number): Alert {
  return {
    name: "PULSAR_DOWN_ALERT",
    severity: "critical",
    fields: { node, component: "pulsar", down_for: seconds(downMs) },
    summary: `Pulsar on ${node} has not answered for ${seconds(downMs)}: writes wait, and so do all reads that aren't eventually consistent`,
    sinceMs: downMs,
  };
}

export function pulsarUp(node: string, wasDownMs: number): Alert {
  return {
    name: "PULSAR_UP_ALERT",
    severity: "info",
    fields: { node, component: "pulsar", was_down: seconds(wasDownMs) },
    summary: `Pulsar answers again after ${seconds(wasDownMs)}: writes are accepted`,
    sinceMs: wasDownMs,
    resolves: "PULSAR_DOWN_ALERT",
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
    summary: `etcd on ${node} has reached its quota (alarm NOSPACE), so Milvus stands still. To make room, run: milvus-onprem rescue nospace`,
  };
}

export function etcdHasRoom(node: string, wasFullMs: number): Alert {
  return {
    name: "ETCD_ROOM_ALERT",
    severity: "info",
    fields: { node, component: "etcd", after: seconds(wasFullMs) },
    summary: `etcd on ${node} accepts writes again after ${seconds(wasFullMs)}`,
    sinceMs: wasFullMs,
    resolves: "ETCD_FULL_ALERT",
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
    summary: `${restarts} restarts did not help ${component} on ${node}, so the next ones come less and less often: ${reason}`,
  };
}

export function restartLoopOver(node: string, component: string, afterMs: number): Alert {
  return {
    name: "COMPONENT_RESTART_LOOP",
    severity: "info",
    fields: { node, component, action: "released", after: seconds(afterMs) },
    summary: `${component} on ${node} runs well again`,
    sinceMs: afterMs,
    resolves: "COMPONENT_RESTART_LOOP",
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
    summary: `${key} in etcd is ignored, because no daemon has written it. If it wasn't you, somebody may control Milvus: see docs/alerts.md`,
  };
}

/** What the leader does by a schedule. */
export type Scheduled = "backup" | "drill";

const SCHEDULED = {
  backup: { bad: "BACKUP_ALERT", ok: "BACKUP_OK_ALERT" },
  drill: { bad: "DRILL_ALERT", ok: "DRILL_OK_ALERT" },
} as const;

export function scheduledFailed(what: Scheduled, o: { name: string; job: string; reason: string }): Alert {
  const { name, job, reason } = o;
  return {
    name: SCHEDULED[what].bad,
    severity: "critical",
    fields: { problem: "failed", [what]: name, job, reason },
    summary: `the scheduled ${what} ${name} has failed: ${reason}`,
  };
}

/** `lastGoodAt`: ISO 8601; undefined when none is on record. */
export function scheduledLate(what: Scheduled, o: { lastGoodAt?: string; sinceMs: number }): Alert {
  const { lastGoodAt = "none", sinceMs } = o;
  return {
    name: SCHEDULED[what].bad,
    severity: "critical",
    fields: { problem: "late", last_good: lastGoodAt, late_for: seconds(sinceMs) },
    summary: `two scheduled ${what}s in a row were not made; last good one: ${lastGoodAt}`,
    sinceMs,
  };
}

export function scheduledMade(what: Scheduled, { name, job }: { name: string; job: string }): Alert {
  return {
    name: SCHEDULED[what].ok,
    severity: "info",
    fields: { [what]: name, job },
    summary: `the scheduled ${what} ${name} was made`,
    resolves: SCHEDULED[what].bad,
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

export function probeUp(node: string, wasDownMs: number): Alert {
  return {
    name: "PROBE_UP_ALERT",
    severity: "info",
    fields: { node, was_down: seconds(wasDownMs) },
    summary: `the probe of ${node} is no longer failing after ${seconds(wasDownMs)}`,
    sinceMs: wasDownMs,
    resolves: "PROBE_DOWN_ALERT",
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

export function firewallUp(node: string, wasDownMs: number): Alert {
  return {
    name: "FIREWALL_UP_ALERT",
    severity: "info",
    fields: { node, was_down: seconds(wasDownMs) },
    summary: `the firewall of ${node} matches the spec again after ${seconds(wasDownMs)}`,
    sinceMs: wasDownMs,
    resolves: "FIREWALL_DOWN_ALERT",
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
