import { z } from "zod";
import { DEFAULT_GRACE_SECONDS, DRAINED_SERVICES } from "../../../cluster/drain";
import type { Component, Components } from "../../../docker/interface";
import { type Log, withoutRepeats } from "../../../util/log";
import { messageOf, within } from "../../../util/wait";
import type { AlertSink } from "../../alerts/alert";
import type { EventSink } from "../events";
import type { Persisted } from "../state-file";
import { decide, sentence, type Action, type Decision } from "./decide";
import { DockerEvents } from "./docker-events";
import type { Observation } from "./evaluate";
import { NO_HISTORY, streak, type History } from "./history";
import { hold, type Holds } from "./holds";
import { LIMITS, type Limits } from "./limits";

const LIST_TIMEOUT_MS = 8_000;
/** Longer than the longest grace period without a drain. */
const ACTION_TIMEOUT_MS = 240_000;

/** Who has stopped what, and why. Without it, the next daemon would take those containers for stopped by an operator, and never start them. */
export type WatchdogState = z.infer<typeof watchdogState>;
export const watchdogState = z.object({
  holds: z.array(hold),
  containers: z.array(
    z.object({ service: z.string(), isHeld: z.boolean(), inBackoff: z.boolean(), streak: streak.optional() }),
  ),
});

export interface ContainerStates {
  readonly components: readonly Component[];
  readonly history: ReadonlyMap<string, History>;
  /** Restarts by the watchdog or by Docker, since the daemon started. */
  readonly restarts: ReadonlyMap<string, number>;
}

export interface WatchdogOptions {
  readonly node: string;
  readonly components: Components;
  readonly holds: Holds;
  readonly state: Persisted<WatchdogState>;
  readonly alerts: AlertSink;
  readonly events: EventSink;
  readonly log: Log;
  readonly now: () => number;
  /** @default LIMITS */
  readonly limits?: Limits;
}

/** What the rest of the supervisor contributes to one pass. */
export interface Context extends Pick<Observation, "mode" | "isPaused" | "roles" | "stopped" | "pressure"> {
  /** Adds what Docker doesn't know. */
  readonly annotate: (found: Component[]) => Promise<Component[]>;
  /** Missing dependencies by component. While all are healthy, only full disks matter. */
  readonly missing: (allHealthy: boolean) => Promise<ReadonlyMap<string, string>>;
  /** A reason to leave a component alone, besides its holds. */
  readonly heldBy: (service: string) => string | undefined;
  readonly onForceRestart?: (service: string) => void;
  /** For a process that has exited, unless its component is held. Called before `annotate`. */
  readonly onExit?: (service: string, exitCode: number | undefined) => void;
}

/** The one owner of this peer's containers: every automatic start, stop and restart goes through it. */
export class Watchdog {
  readonly docker: DockerEvents;
  /** Undefined before the first pass. */
  states: ContainerStates | undefined;
  private readonly beganMs: number;
  private history: ReadonlyMap<string, History> | undefined;
  private readonly busy = new Map<string, Promise<void>>();
  private readonly restarts = new Map<string, number>();
  private readonly info = withoutRepeats((found) => this.options.log.info(`watchdog: ${found}`));
  private readonly warn = withoutRepeats((why) =>
    this.options.log.warn(`watchdog: can't save its state: ${why}`),
  );

  constructor(private readonly options: WatchdogOptions) {
    this.docker = new DockerEvents(options.components);
    this.beganMs = options.now();
  }

  /** One pass; returns what it found, in one sentence. Does not wait for the actions that it starts. */
  async reconcile(context: Context): Promise<string> {
    const { node, components: docker, holds, now, limits = LIMITS } = this.options;
    const before = (this.history ??= await this.restore());
    const heldBy = (service: string): string | undefined =>
      holds.why(service) ?? context.heldBy(service) ?? (this.busy.has(service) ? "in progress" : undefined);
    // The list may still show the state before an action or a job that ends during this pass.
    const held = new Map([...before.keys()].map((service) => [service, heldBy(service)]));
    // The events come first, so that the list is never older than they are.
    const events = this.docker.take();
    for (const { action, service, exitCode } of events)
      if (action === "die" && heldBy(service) === undefined) context.onExit?.(service, exitCode);
    const listed = await within(LIST_TIMEOUT_MS, "Docker", docker.list()).catch((error: unknown) => {
      this.docker.putBack(events);
      throw error;
    });
    const components = await context.annotate(listed);
    const allHealthy =
      components.every((c) => c.phase === "running" && c.health !== "unhealthy") &&
      !events.some(({ action }) => action === "die");
    const missing = await context.missing(allHealthy);
    const decisions = decide(before, {
      ...context,
      node,
      limits,
      nowMs: now(),
      beganMs: this.beganMs,
      components: new Map(components.map((component) => [component.service, component])),
      events,
      missing,
      heldBy: (service) => held.get(service) ?? heldBy(service),
    });
    const history = (this.history = new Map(decisions.map((made) => [made.service, made.history])));
    this.states = { components, history, restarts: this.restarts };
    await this.save(history, heldBy);
    for (const decision of decisions) this.carryOut(decision, context);
    const found = sentence(decisions);
    this.info(found);
    return found;
  }

  /** Starts an action at once, also for decisions that can't wait for a pass. Never rejects. */
  act(service: string, action: Action | "fence", reason: string): Promise<void> {
    const { components, events, log } = this.options;
    events.record(action === "forceRestart" ? "force-restart" : action, service, reason);
    // A faulty node must not get the time of a planned drain.
    const grace = DRAINED_SERVICES.includes(service) ? DEFAULT_GRACE_SECONDS : undefined;
    const work =
      action === "fence" ? components.signal(service, "SIGKILL") : components[action](service, grace);
    const done = within(ACTION_TIMEOUT_MS, `docker ${action} of ${service}`, work)
      .catch((error: unknown) => log.error({ component: service }, `watchdog: ${messageOf(error)}`))
      .finally(() => this.busy.delete(service));
    this.busy.set(service, done);
    return done;
  }

  /** Waits until all actions have ended. */
  async settled(): Promise<void> {
    await Promise.all(this.busy.values());
  }

  private async restore(): Promise<Map<string, History>> {
    const { holds = [], containers = [] } = (await this.options.state.load()) ?? {};
    this.options.holds.restore(holds);
    const histories = containers.map(({ service, isHeld, ...saved }): [string, History] => [
      service,
      { ...NO_HISTORY, ...saved, seenUp: isHeld || saved.inBackoff },
    ]);
    return new Map(histories);
  }

  /** Never rejects: the watchdog must also work on a full disk. */
  private async save(history: ReadonlyMap<string, History>, heldBy: Context["heldBy"]): Promise<void> {
    const containers = [...history].map(([service, { inBackoff = false, streak, fault }]) => {
      // One that is about to be started isn't held any more, but must not be forgotten either.
      const isHeld = heldBy(service) !== undefined || fault?.kind === "stopped";
      return { service, isHeld, inBackoff, streak };
    });
    const saved = this.options.state.save({ holds: this.options.holds.active, containers });
    this.warn(await saved.then(() => undefined, messageOf));
  }

  private carryOut({ service, alerts, notes, action, reason }: Decision, context: Context): void {
    for (const note of notes) this.options.log.warn(note);
    for (const alert of alerts) this.options.alerts.raise(alert);
    if (alerts.length > 0) this.restarts.set(service, (this.restarts.get(service) ?? 0) + alerts.length);
    if (action === "forceRestart") context.onForceRestart?.(service);
    if (action) void this.act(service, action, reason);
  }
}
