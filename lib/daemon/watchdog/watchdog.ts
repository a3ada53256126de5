import type { WatchdogMode } from "../../cluster/spec";
import type { Component, ComponentEvent, Components } from "../../docker/interface";
import { type Log, withoutRepeats } from "../../util/log";
import { messageOf, within } from "../../util/wait";
import { Watch, type WatchOptions } from "../../util/watch";
import type { AlertSink } from "../alerts/alert";
import type { StopRecord } from "../store/records";
import type { Backoffs } from "./backoffs";
import { decide, sentence, type Decision } from "./decide";
import { EventFeed } from "./event-feed";
import type { WatchdogFacts } from "./facts";
import { NO_PAST, type Past } from "./history";
import type { MaintenanceMarks } from "./marks";
import { LIMITS, type Limits } from "./rules";

/** How long Docker may take to answer. */
const LIST_MS = 8_000;
/** Longer than the longest stop grace period in the rendered files. */
const ACTION_MS = 240_000;

export interface WatchdogOptions extends WatchOptions {
  readonly node: string;
  readonly components: Components;
  /** The components as they are. @default - as the engine sees them */
  readonly list?: () => Promise<Component[]>;
  /** Names of Milvus' roles, on whichever peer. */
  readonly roles: readonly string[];
  readonly marks: MaintenanceMarks;
  /** Why a component must not be started, if that is so. @default - all may be started */
  readonly fenced?: (service: string) => string | undefined;
  readonly backoffs: Pick<Backoffs, "load" | "save">;
  readonly mode: () => WatchdogMode;
  /** Whether somebody has stopped the cluster. @default - nobody has */
  readonly stopped?: () => StopRecord | undefined;
  /** What components need and don't have, by component. While all are well, only full disks matter. */
  readonly missing: (allWell: boolean) => Promise<ReadonlyMap<string, string>>;
  readonly alerts: AlertSink;
  readonly log: Log;
  /** @default LIMITS */
  readonly limits?: Limits;
}

/** Keeps the components of this peer running: looks at them every tick and after each event, and does what `decide` says. */
export class Watchdog extends Watch<WatchdogOptions> {
  private readonly limits = this.o.limits ?? LIMITS;
  protected override readonly tickMs = this.limits.tickMs;
  private readonly beganMs = this.now();
  private readonly feed = new EventFeed(this.o.components, this.o.log);
  private past: ReadonlyMap<string, Past> = new Map();
  private hasResumedBackoffs = false;
  private readonly busy = new Map<string, Promise<void>>();
  private readonly restarts = new Map<string, number>();
  private readonly info = withoutRepeats((found) => this.o.log.info(`watchdog: ${found}`));

  get facts(): Pick<WatchdogFacts, "restarts" | "stopped"> {
    const looping = [...this.past].filter(([, { streak }]) => streak?.reported);
    return {
      restarts: [...this.restarts].map(([component, count]) => ({ component, count })),
      stopped: looping.map(([service]) => service),
    };
  }

  override start(): void {
    this.feed.start();
    super.start();
  }

  /** The engine completes what it was asked to do. */
  override async stop(): Promise<void> {
    await Promise.all([this.feed.stop(), super.stop()]);
  }

  /** Looks now instead of at the next tick. */
  hurry(): void {
    this.feed.poke();
  }

  async tick(): Promise<void> {
    const found = await this.look().catch((error: unknown) => `cannot look: ${messageOf(error)}`);
    if (!this.stopped) this.info(found);
  }

  /** One look; returns what it found, in one sentence. Does not wait for the actions that it starts. */
  async look(): Promise<string> {
    const { node, mode, roles, stopped } = this.o;
    // The list may still show the state before an action or a job that ends during this look.
    const reasons = new Map([...this.past.keys()].map((service) => [service, this.whyLeaveAlone(service)]));
    // The events come first, so that the list is never older than they are.
    const events = this.feed.take();
    const components = await this.list(events);
    if (!this.hasResumedBackoffs) await this.resumeBackoffs(components);
    const missing = await this.o.missing(allWell(components, events));
    const decisions = decide(this.past, {
      node,
      mode: mode(),
      roles,
      limits: this.limits,
      nowMs: this.now(),
      beganMs: this.beganMs,
      components: new Map(components.map((component) => [component.service, component])),
      events,
      missing,
      stopped: stopped?.(),
      leaveAlone: (service) => reasons.get(service) ?? this.whyLeaveAlone(service),
    });
    if (!this.stopped) {
      this.past = new Map(decisions.map(({ service, past }) => [service, past]));
      await this.saveBackoffs();
      for (const decision of decisions) this.carryOut(decision);
    }
    return sentence(decisions);
  }

  /** Waits until all actions have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.busy.values());
  }

  protected override pause(ms: number): Promise<void> {
    return this.feed.next(ms);
  }

  private whyLeaveAlone(service: string): string | undefined {
    const { marks, fenced } = this.o;
    return marks.why(service) ?? fenced?.(service) ?? (this.busy.has(service) ? "under way" : undefined);
  }

  private async resumeBackoffs(components: readonly Component[]): Promise<void> {
    this.hasResumedBackoffs = true;
    const services: string[] = await this.o.backoffs.load().catch((error: unknown) => (this.warn(error), []));
    const waiting = components.filter((c) => c.health !== "healthy" || c.phase !== "running");
    const resumed = waiting.filter(({ service }) => services.includes(service));
    this.past = new Map(resumed.map(({ service }) => [service, { ...NO_PAST, seenUp: true, pausing: true }]));
  }

  private async saveBackoffs(): Promise<void> {
    const services = [...this.past].flatMap(([service, { pausing }]) => (pausing ? [service] : []));
    await this.o.backoffs.save(services).catch((error: unknown) => this.warn(error));
  }

  /** The watchdog must also work on a full disk. */
  private warn(error: unknown): void {
    this.o.log.warn(`watchdog: can't track crash backoffs: ${messageOf(error)}`);
  }

  private async list(events: readonly ComponentEvent[]): Promise<Component[]> {
    const { components, list = () => components.list() } = this.o;
    try {
      return await within(LIST_MS, "Docker", list());
    } catch (error) {
      this.feed.giveBack(events);
      throw error;
    }
  }

  private carryOut({ service, alerts, notes, action }: Decision): void {
    const { log, components } = this.o;
    for (const note of notes) log.warn(note);
    for (const alert of alerts) this.o.alerts.raise(alert);
    const restarts = alerts.filter(({ name }) => name === "COMPONENT_RESTART").length;
    if (restarts > 0) this.restarts.set(service, (this.restarts.get(service) ?? 0) + restarts);
    if (!action) return;
    const done = within(ACTION_MS, `docker ${action} of ${service}`, components[action](service))
      .then(() => log.info({ component: service }, `watchdog: ${action} of ${service} done`))
      .catch((error: unknown) => log.error({ component: service }, `watchdog: ${messageOf(error)}`))
      .finally(() => this.busy.delete(service));
    this.busy.set(service, done);
  }
}

function allWell(components: readonly Component[], events: readonly ComponentEvent[]): boolean {
  const well = components.every((c) => c.phase === "running" && c.health !== "unhealthy");
  return well && !events.some((e) => e.action === "die");
}
