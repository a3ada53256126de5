import { rolesIn } from "../../../lib/cluster/roles";
import { type Alert, alertLine } from "../../../lib/daemon/alerts/alert";
import { conditionsOf, resolutionDetails } from "../../../lib/daemon/alerts/rules";
import { AlertTracker } from "../../../lib/daemon/alerts/tracker";
import type { ClusterSnapshot } from "../../../lib/daemon/supervisor/snapshot";
import { decide, sentence } from "../../../lib/daemon/supervisor/containers/decide";
import type { History } from "../../../lib/daemon/supervisor/containers/history";
import type { Observation } from "../../../lib/daemon/supervisor/containers/evaluate";
import { LIMITS } from "../../../lib/daemon/supervisor/containers/limits";
import type { Component, ComponentEvent } from "../../../lib/docker/interface";
import { specOf } from "../daemon/support";

const ROLES = rolesIn(specOf("/data")).map(({ name }) => name);
export const running = (service: string): Component => ({ service, phase: "running", health: "healthy" });
export const unhealthy = (service: string): Component => ({ service, phase: "running", health: "unhealthy" });
export const starting = (service: string): Component => ({ service, phase: "running", health: "starting" });
export const exited = (service: string): Component => ({
  service,
  phase: "exited",
  health: "none",
  detail: "Exited (137) 1 second ago",
});
export const event = (
  service: string,
  action: ComponentEvent["action"],
  exitCode?: number,
): ComponentEvent => ({
  service,
  action,
  exitCode,
});

export const QUIET: ClusterSnapshot = {
  ...{
    nowMs: 0,
    uptimeMs: Infinity,
    sinceStallMs: Infinity,
    self: "peer-1",
    spec: specOf("/data"),
    leads: true,
  },
  ...{ records: undefined, stopped: undefined, paused: undefined, outOfService: undefined, mayAct: true },
  unhealed: [],
  ...{
    containers: undefined,
    hung: [],
    proxySessionMs: 0,
    isEtcdLagging: false,
    canary: {},
    probes: [],
    firing: [],
    schedules: {},
    disks: undefined,
    drives: undefined,
  },
  ...{ pressure: undefined, isPulsarUp: undefined, firewallError: undefined, unresponsive: new Map() },
  reports: new Map([["peer-1", { links: [], failed: [], failovers: 0, alerts: [] }]]),
};

/** The alert rules of peer-1, with their state machine. */
export class Rules {
  private readonly lines: string[] = [];
  /** All that were raised. */
  readonly alerts: Alert[] = [];
  readonly tracker = new AlertTracker({
    raise: (alert) => {
      this.alerts.push(alert);
      this.lines.push(alertLine(alert));
    },
  });

  /** Returns the alerts for a snapshot in which nothing else is known. */
  at(nowMs: number, known: Partial<ClusterSnapshot>): string[] {
    const snapshot = { ...QUIET, ...known, nowMs };
    this.tracker.update(conditionsOf(snapshot), snapshot, (name) => resolutionDetails(snapshot, name));
    return this.lines.splice(0);
  }
}

/** One peer, whose watchdog looks every ten seconds and started a minute before the first look. */
export class Peer {
  nowMs = 60_000;
  options: Partial<Observation> = {};
  said: string[] = [];
  readonly alerts: string[] = [];
  readonly notes: string[] = [];
  private readonly rules = new Rules();
  private history: ReadonlyMap<string, History> = new Map();

  /** @returns what is done, e.g. "restart proxy". */
  look(components: readonly Component[], events: readonly ComponentEvent[] = [], afterMs = 10_000): string[] {
    this.nowMs += afterMs;
    const decisions = decide(this.history, {
      node: "peer-1",
      mode: "auto",
      roles: ROLES,
      limits: LIMITS,
      heldBy: () => undefined,
      missing: new Map(),
      nowMs: this.nowMs,
      beganMs: 0,
      components: new Map(components.map((component) => [component.service, component])),
      events,
      ...this.options,
    });
    this.history = new Map(decisions.map(({ service, history }) => [service, history]));
    this.said.push(sentence(decisions));
    const containers = { components, history: this.history, restarts: new Map() };
    this.alerts.push(...this.rules.at(this.nowMs, { containers }));
    this.alerts.push(...decisions.flatMap(({ alerts }) => alerts.map(alertLine)));
    this.notes.push(...decisions.flatMap(({ notes }) => notes));
    return decisions.flatMap(({ action, service }) => (action ? [`${action} ${service}`] : []));
  }
}
