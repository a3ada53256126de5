import { z } from "zod";
import type { ComponentEvent } from "../../../docker/interface";
import type { Limits } from "./limits";

/** What the watchdog remembers of a component between two passes. Immutable. */
export interface History {
  /** It was seen running, or an event has shown that it ran. */
  readonly seenUp: boolean;
  readonly startedMs?: number;
  /** Its exit, until it runs again. `asked`: somebody stopped it through the engine, so it is no crash. */
  readonly exit?: { readonly code?: number; readonly asked: boolean };
  /** Somebody stopped it, and it stays stopped until somebody starts it. */
  readonly stoppedManually: boolean;
  readonly fault?: Fault;
  /** Its restarts since it last was healthy, by the watchdog or by Docker after a crash. */
  readonly streak?: Streak;
  readonly healthySinceMs?: number;
  /** Since its last start. */
  readonly wasHealthy?: boolean;
  /** The watchdog has stopped it until its next try. */
  readonly inBackoff?: boolean;
  /** When it last lacked something that it needs. */
  readonly lackedMs?: number;
  /** Exit codes of crashes after which Docker has started it since the last pass. */
  readonly crashes: readonly number[];
  /** etcd has exceeded its quota, and has not been healthy since. */
  readonly isFull?: boolean;
  /** In monitor mode: this fault is in the log. */
  readonly noted?: boolean;
}

/** What is wrong with a component, and for how long. */
export interface Fault {
  readonly kind: "unhealthy" | "stopped";
  readonly ticks: number;
  /** When the last tick was counted. */
  readonly atMs: number;
}

export type Streak = Readonly<z.infer<typeof streak>>;
export const streak = z.object({
  count: z.number(),
  firstMs: z.number(),
  /** When it was last restarted, or stopped for a backoff. */
  lastMs: z.number(),
  /** What is wrong, once restarts have proved not to help. */
  loop: z.string().optional(),
});

export const NO_HISTORY: History = { seenUp: false, stoppedManually: false, crashes: [] };

/** `isHeld`: somebody works on the component. Then a stop is part of that work, and the component doesn't have to stay stopped. */
export function afterEvents(
  history: History,
  events: readonly ComponentEvent[],
  nowMs: number,
  isHeld: boolean,
): History {
  const fresh: History = { ...history, crashes: [] };
  return events.reduce((p, event) => afterEvent(p, event, nowMs, isHeld), fresh);
}

function afterEvent(history: History, event: ComponentEvent, nowMs: number, isHeld: boolean): History {
  switch (event.action) {
    case "kill":
      return { ...history, exit: { asked: true } };
    case "die":
      return {
        ...history,
        seenUp: true,
        exit: { code: event.exitCode, asked: history.exit?.asked ?? false },
      };
    case "stop":
      return {
        ...history,
        exit: { ...history.exit, asked: true },
        stoppedManually: !isHeld && !history.inBackoff,
      };
    case "start":
      return afterStart(history, nowMs);
    case "health":
      return history;
  }
}

function afterStart({ exit, crashes, inBackoff, isFull, streak, lackedMs }: History, nowMs: number): History {
  const hasCrashed = exit?.asked === false;
  return {
    seenUp: true,
    startedMs: nowMs,
    stoppedManually: false,
    isFull,
    streak,
    lackedMs,
    crashes: hasCrashed ? [...crashes, exit.code ?? 0] : crashes,
    // After a crash, Docker can start it just before the watchdog's stop takes effect.
    inBackoff: hasCrashed && inBackoff,
  };
}

/** The same fault one tick later. A pass that comes less than a tick after the last one doesn't count. */
export function faultAfter({ fault }: History, kind: Fault["kind"], nowMs: number, tickMs: number): Fault {
  if (fault?.kind !== kind) return { kind, ticks: 1, atMs: nowMs };
  return nowMs - fault.atMs < 0.9 * tickMs ? fault : { kind, ticks: fault.ticks + 1, atMs: nowMs };
}

/** Whether another restart is unlikely to help. */
export function isLoop(streak: Streak | undefined, { loopRestarts }: Limits): streak is Streak {
  return streak !== undefined && streak.count >= loopRestarts;
}

/** How long its next restart has to wait: twice as long after each one. */
export function backoffMs(streak: Streak | undefined, nowMs: number, limits: Limits): number {
  if (!isLoop(streak, limits)) return 0;
  const pause = limits.firstBackoffMs * 2 ** (streak.count - limits.loopRestarts);
  return Math.max(0, streak.lastMs + Math.min(pause, limits.longestBackoffMs) - nowMs);
}
