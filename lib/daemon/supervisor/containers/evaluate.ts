import type { Resource } from "../../../api/wire";
import type { WatchdogMode } from "../../../cluster/spec";
import type { Component, ComponentEvent } from "../../../docker/interface";
import type { StopRecord } from "../../store/records";
import { faultAfter, type Fault, type History } from "./history";
import { BASE, type Limits } from "./limits";

/** What the watchdog sees in one pass. */
export interface Observation {
  /** Name of this peer. */
  readonly node: string;
  readonly mode: WatchdogMode;
  /** An operator has paused automatic actions. */
  readonly isPaused?: boolean;
  readonly nowMs: number;
  /** When the watchdog started. */
  readonly beganMs: number;
  readonly limits: Limits;
  /** Names of Milvus' roles, on whichever peer. */
  readonly roles: readonly string[];
  /** By service. */
  readonly components: ReadonlyMap<string, Component>;
  /** Since the last pass, in order. */
  readonly events: readonly ComponentEvent[];
  /** Why a component is to be left alone, if it is. */
  readonly heldBy: (service: string) => string | undefined;
  /** What components need from elsewhere and don't have, by component. */
  readonly missing: ReadonlyMap<string, string>;
  /** What the VM is short of. */
  readonly pressure?: readonly Resource[];
  /** An operator has stopped the cluster. */
  readonly stopped?: Pick<StopRecord, "done">;
}

/** Why a component isn't healthy, and what has to be done about it now. */
export interface Verdict {
  readonly why: string;
  readonly fault?: Fault;
  readonly act?: "restart" | "start" | "forceRestart";
  /** Components that start after this one have to wait. */
  readonly isStarting?: boolean;
  /** Somebody stopped it, so it stays stopped. */
  readonly isManual?: boolean;
}

/** Undefined if the component is healthy. */
export function evaluate(component: Component, history: History, seen: Observation): Verdict | undefined {
  const { service, phase, health } = component;
  if (isUp(component) && !component.isHung) return undefined;
  const why = seen.heldBy(service);
  if (why !== undefined) return { why };
  if (phase === "paused" || phase === "removing") return { why: phase };
  if (phase === "restarting") return { why: "Docker is about to start it again", isStarting: true };
  if (phase !== "running") return evaluateStopped(component, history, seen);
  if (component.isHung) return { why: "hung: no response, and no CPU time used", act: "forceRestart" };
  if (isFull(component)) return { why: "etcd quota exceeded (NOSPACE); not restarting" };
  return health === "unhealthy"
    ? evaluateUnhealthy(component, history, seen)
    : { why: "starting", isStarting: true };
}

/** What keeps a component from being healthy through no fault of its own. */
export function waitsFor(service: string, { roles, components, missing }: Observation): string | undefined {
  const local = (roles.includes(service) ? BASE : []).find((need) => !isUp(components.get(need)));
  return local ?? missing.get(service);
}

/** Whether a component lacks something, or did so until a moment ago. What happens to it then is not its fault. */
export function isInGracePeriod({ lackedMs = -Infinity }: History, { nowMs, limits }: Observation): boolean {
  return nowMs - lackedMs < limits.dependencyGraceMs;
}

/** No component waits for one that this peer does not have. */
function isUp(component: Component | undefined): boolean {
  if (!component) return true;
  return component.phase === "running" && (component.health === "healthy" || component.health === "none");
}

/** What `etcdctl endpoint health` says of a database at its quota (etcd-io/etcd v3.5 etcdctl/ctlv3/command/ep_command.go). */
const NOSPACE = /\bAlarm\(s\):.*\bNOSPACE\b/;

/** etcd at its quota. A restart frees no space, but takes a vote away; a restart of all members would end the quorum. */
export function isFull({ service, health, detail }: Component): boolean {
  return service === "etcd" && health === "unhealthy" && NOSPACE.test(detail ?? "");
}

/** What `curl -f` says if the response is an error, not a timeout. */
const SERVER_ERROR = /returned error: 5\d\d/;

function evaluateUnhealthy(
  { service, detail, sessionLost, isFrozen }: Component,
  history: History,
  seen: Observation,
): Verdict {
  const { limits, nowMs, beganMs } = seen;
  const hasJustStarted = nowMs - Math.max(beganMs, history.startedMs ?? beganMs) < limits.graceMs;
  const why = detail ? `unhealthy: ${detail}` : "unhealthy";
  const fault = faultAfter(history, "unhealthy", nowMs, limits.tickMs);
  // It doesn't recover when what it needs is back, and others may be waiting for it.
  if (sessionLost && !hasJustStarted) return { why, fault, act: "forceRestart" };
  const need = waitsFor(service, seen);
  if (need !== undefined) return { why: `waits for ${need}` };
  if (hasJustStarted) return { why: "unhealthy, but has just started" };
  // Pulsar is only in a grace period if its disk was full. It then closes its storage, and only a restart opens it again.
  const isClosed = service === "pulsar" && isInGracePeriod(history, seen);
  // A role that has lost its session can stay in that state. A role that is starting responds with an error, too.
  const hasFailed = history.wasHealthy && seen.roles.includes(service) && SERVER_ERROR.test(detail ?? "");
  const isSlow =
    !isClosed && !isFrozen && !hasFailed && seen.pressure?.length && fault.ticks < limits.slowTicks;
  if (isSlow) return { why: `slow under ${seen.pressure!.join(" and ")} pressure: ${why}`, fault };
  if (isClosed || fault.ticks >= limits.unhealthyTicks) return { why, fault, act: "restart" };
  return { why: `${why} (${fault.ticks} of ${limits.unhealthyTicks})`, fault };
}

function evaluateStopped(component: Component, history: History, seen: Observation): Verdict {
  const { service, phase, detail, startFailed } = component;
  const { limits, nowMs, beganMs } = seen;
  const isManual = { why: "was stopped manually", isManual: true };
  if (history.stoppedManually && !startFailed) return isManual;
  if (nowMs - beganMs < limits.graceMs) return { why: "not started yet", isStarting: true };
  // It had already exited at the first pass, although Docker could have started it.
  if (phase === "exited" && !startFailed && !history.seenUp) return isManual;
  const fault = faultAfter(history, "stopped", nowMs, limits.tickMs);
  const why = detail ?? phase;
  if (fault.ticks < limits.stoppedTicks) return { why, fault, isStarting: true };
  const need = waitsFor(service, seen);
  // The component may not need it, or the information may be wrong, so a start is tried now and then.
  const isTried = fault.ticks % Math.ceil(limits.longestBackoffMs / limits.tickMs) === 0;
  if (need !== undefined && !isTried) return { why: `waits for ${need}`, fault };
  return { why, fault, act: "start" };
}
