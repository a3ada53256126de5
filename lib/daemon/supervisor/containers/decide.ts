import type { Component } from "../../../docker/interface";
import type { Alert } from "../../alerts/alert";
import { restarted } from "../../alerts/catalogue";
import { afterEvents, isLoop, NO_HISTORY, backoffMs, type History } from "./history";
import { isInGracePeriod, isFull, evaluate, waitsFor, type Verdict, type Observation } from "./evaluate";
import { BASE, VOTERS } from "./limits";

export type Action = "restart" | "forceRestart" | "start" | "stop" | "remove";

/** What to do about one component. */
export interface Decision {
  readonly service: string;
  /** To be remembered until the next pass. */
  readonly history: History;
  readonly action?: Action;
  /** For the action. */
  readonly reason: string;
  /** One for each restart. */
  readonly alerts: readonly Alert[];
  /** What monitor mode would have done. */
  readonly notes: readonly string[];
  /** For the log; undefined while the component is healthy. */
  readonly status?: string;
  /** Components that start after this one have to wait. */
  readonly isStarting: boolean;
}

/** What to do about the components of this peer, in the order in which they start. Pure: `history` and `seen` are its only input. */
export function decide(history: ReadonlyMap<string, History>, seen: Observation): Decision[] {
  const decisions: Decision[] = [];
  let starting: string | undefined;
  for (const stage of [...BASE.map((service) => [service]), seen.roles]) {
    const found = stage.flatMap((service) => seen.components.get(service) ?? []);
    const made = found.map((component) => {
      const before = history.get(component.service) ?? NO_HISTORY;
      return whileStopped(component, seen) ?? new ComponentDecision(component, before, starting, seen);
    });
    decisions.push(...made);
    starting ??= made.find(({ isStarting }) => isStarting)?.service;
  }
  return decisions;
}

/** The state of all components, in one sentence. */
export function sentence(decisions: readonly Decision[]): string {
  const found = decisions.flatMap(({ service, status }) =>
    status === undefined ? [] : [`${service}: ${status}`],
  );
  return found.length > 0 ? found.join("; ") : `${decisions.length} components are healthy`;
}

/**
 * While the cluster is stopped, only etcd runs: it remembers that. Any other component that runs is removed. That happens when its peer was
 * away while the others stopped, and Docker has started it with the VM.
 */
function whileStopped({ service }: Component, { stopped, heldBy }: Observation): Decision | undefined {
  if (!stopped || service === "etcd") return undefined;
  const action = stopped.done && heldBy(service) === undefined ? "remove" : undefined;
  const status = "the cluster is stopped";
  return {
    service,
    history: NO_HISTORY,
    action,
    reason: status,
    alerts: [],
    notes: [],
    status,
    isStarting: false,
  };
}

class ComponentDecision implements Decision {
  readonly service: string;
  history: History;
  action: Action | undefined;
  reason = "";
  readonly alerts: Alert[] = [];
  readonly notes: string[] = [];
  status: string | undefined;
  isStarting = false;

  /** `after`: a component that starts before this one, and is still starting. */
  constructor(
    component: Component,
    before: History,
    after: string | undefined,
    private readonly seen: Observation,
  ) {
    const { events, nowMs, heldBy } = seen;
    const service = (this.service = component.service);
    const own = events.filter((event) => event.service === service);
    const history = afterEvents(before, own, nowMs, heldBy(service) !== undefined);
    const verdict = evaluate(component, history, seen);
    this.history = this.remembered(component, history, verdict);
    this.forgetRestarts();
    this.countCrashes();
    if (verdict && !this.action) this.follow(verdict, after);
  }

  private remembered(component: Component, history: History, verdict: Verdict | undefined): History {
    const { nowMs, isPaused = false } = this.seen;
    const { fault, isManual = false } = verdict ?? {};
    const isUp = component.phase === "running" || component.phase === "restarting";
    return {
      ...history,
      healthySinceMs: verdict ? undefined : (history.healthySinceMs ?? nowMs),
      wasHealthy: history.wasHealthy || !verdict,
      isFull: verdict && (history.isFull || isFull(component)),
      lackedMs: waitsFor(this.service, this.seen) === undefined ? history.lackedMs : nowMs,
      // What exits during a pause is started afterwards, even if no daemon saw it exit.
      seenUp: history.seenUp || isUp || isPaused,
      stoppedManually: history.stoppedManually || isManual,
      fault,
      noted: fault ? history.noted : false,
    };
  }

  /** Once a component has been healthy for a while, its restarts are forgotten. */
  private forgetRestarts(): void {
    const { nowMs, limits } = this.seen;
    const { streak, healthySinceMs = nowMs } = this.history;
    if (!streak || nowMs - healthySinceMs < limits.stableMs) return;
    this.history = { ...this.history, streak: undefined };
  }

  /** Docker restarts a crashed component at once, every time, which keeps the VM busy. After a few crashes, the component has to wait. */
  private countCrashes(): void {
    const { service, seen } = this;
    const { limits, nowMs } = seen;
    if (isInGracePeriod(this.history, seen) || nowMs - seen.beganMs < limits.graceMs) return;
    if (seen.heldBy(service) !== undefined) return;
    for (const code of this.history.crashes) {
      const reason = `exited with code ${code}`;
      if (seen.mode === "monitor") this.notes.push(`Docker restarted ${service}: ${reason}`);
      // Milvus' roles exit with 0 when an outage has ended their session.
      else if (code === 0) this.reportRestart("docker", reason, false);
      else if (!isLoop(this.history.streak, limits)) this.reportRestart("docker", reason);
      else {
        this.reportLoop(reason);
        if (!VOTERS.includes(service)) return this.backOff(reason);
      }
    }
  }

  private follow({ why, act, isStarting = false }: Verdict, after: string | undefined): void {
    this.status = why;
    this.isStarting = isStarting;
    if (act === "start" && after !== undefined) {
      this.status = `starts after ${after}`;
      this.isStarting = true;
    } else if (act && this.seen.mode === "monitor") {
      if (!this.history.noted)
        this.notes.push(
          `would ${act === "forceRestart" ? "kill" : act} ${this.service} on ${this.seen.node}: ${why}`,
        );
      this.history = { ...this.history, noted: true };
    } else if (act) {
      this.act(act, why);
    }
  }

  private act(act: NonNullable<Verdict["act"]>, why: string): void {
    const { nowMs, limits } = this.seen;
    // An outage has ended its session, or taken something that it needs. That is not its fault, however often it happens.
    const isItsFault = act !== "forceRestart" && !isInGracePeriod(this.history, this.seen);
    if (isItsFault && isLoop(this.history.streak, limits)) {
      this.reportLoop(why);
      const seconds = Math.ceil(backoffMs(this.history.streak, nowMs, limits) / 1_000);
      this.status = `will be restarted in ${seconds} s: ${why}`;
      if (seconds > 0) return;
    }
    this.reportRestart("watchdog", why, isItsFault);
    this.action = act;
    this.reason = why;
    this.isStarting = true;
  }

  /** A restart that is not the component's fault doesn't count, so the component never has to wait for it. */
  private reportRestart(by: "watchdog" | "docker", reason: string, isItsFault = true): void {
    const { nowMs, node } = this.seen;
    const { streak: before, exit } = this.history;
    const streak = { firstMs: nowMs, ...before, count: (before?.count ?? 0) + 1, lastMs: nowMs };
    this.alerts.push(restarted({ node, component: this.service, reason }, by, streak.count));
    this.status = `${by === "watchdog" ? "is being restarted" : "was restarted by Docker"}: ${reason}`;
    this.history = {
      ...this.history,
      streak: isItsFault ? streak : before,
      // So that its next start doesn't look like one after a crash.
      exit: by === "watchdog" ? { asked: true } : exit,
      fault: undefined,
    };
  }

  /** Stops a component until its next try. */
  private backOff(reason: string): void {
    const streak = this.history.streak && { ...this.history.streak, lastMs: this.seen.nowMs };
    this.history = { ...this.history, streak, inBackoff: true, fault: undefined };
    this.action = "stop";
    this.reason = `crash backoff: ${reason}`;
    this.status = `waits for its next try: ${reason}`;
  }

  private reportLoop(reason: string): void {
    const { streak } = this.history;
    if (streak) this.history = { ...this.history, streak: { ...streak, loop: streak.loop ?? reason } };
  }
}
