import type { ClusterSnapshot } from "../supervisor/snapshot";
import { type Alert, type AlertName, type AlertSink, type FiringAlert, identityOf } from "./alert";
import { resolution } from "./catalogue";

/** Alertmanager ends an alert a day after it was posted. */
const REPEAT_MS = 12 * 3_600_000;

/** Something that is wrong now. */
export interface Condition {
  /** Its name and identity fields must not depend on the duration. */
  readonly alert: (lastedMs: number) => Alert;
  /** How long it has to last before the alert fires. @default 0 */
  readonly forMs?: number;
  /** Monotonic. @default - when it was first found */
  readonly sinceMs?: number;
  /** The alert fires again when this grows. @default 0 */
  readonly level?: number;
  /** Every peer sees it, so only the leader raises the alert. */
  readonly isClusterWide?: boolean;
}

/** Conditions by the name of their alert. Undefined if the snapshot doesn't say: such alerts stay as they are. */
export type Conditions = Partial<Record<AlertName, readonly Condition[] | undefined>>;

interface Tracked {
  readonly name: AlertName;
  readonly sinceMs: number;
  fired?: FiringAlert;
  firedMs?: number;
}

/** The one state machine of alerts: pending, firing, resolved. */
export class AlertTracker {
  /** To be persisted. Replaced on each change. */
  firing: readonly FiringAlert[] = [];
  /** Keys of the cluster-wide ones that this peer has raised, so that the next leader doesn't repeat them. */
  announced: string[] = [];
  private readonly tracked = new Map<string, Tracked>();

  constructor(private readonly sink: AlertSink) {}

  restore(firing: readonly FiringAlert[], nowMs: number): void {
    for (const fired of firing) {
      const sinceMs = nowMs - Math.max(0, Date.now() - fired.since);
      this.tracked.set(keyOf(fired.alert), { name: fired.alert.name, sinceMs, fired, firedMs: sinceMs });
    }
    this.changed();
  }

  update(
    conditions: Conditions,
    s: Pick<ClusterSnapshot, "nowMs" | "leads" | "reports">,
    detailsOf?: (resolved: AlertName) => Record<string, string> | undefined,
  ): void {
    const found = new Set<string>();
    for (const condition of Object.values(conditions).flatMap((list) => list ?? [])) {
      const alert = condition.alert(0);
      const key = keyOf(alert);
      found.add(key);
      const state = this.tracked.get(key) ?? { name: alert.name, sinceMs: condition.sinceMs ?? s.nowMs };
      this.tracked.set(key, state);
      const isAnnounced = [...s.reports.values()].some(({ alerts }) => alerts.includes(key));
      this.advance(state, condition, s, isAnnounced);
    }
    for (const [key, { name, sinceMs, fired }] of this.tracked) {
      if (found.has(key) || conditions[name] === undefined) continue;
      this.tracked.delete(key);
      if (!fired) continue;
      if (fired.isOwn || s.leads)
        this.sink.raise(resolution(fired.alert, s.nowMs - sinceMs, detailsOf?.(name)));
      this.changed();
    }
  }

  private advance(
    state: Tracked,
    { alert: alertAfter, forMs = 0, level = 0, isClusterWide = false }: Condition,
    { nowMs, leads }: Pick<ClusterSnapshot, "nowMs" | "leads">,
    isAnnounced: boolean,
  ): void {
    const lastedMs = nowMs - state.sinceMs;
    const { fired, firedMs = nowMs } = state;
    const isNew = fired ? level > fired.level || nowMs - firedMs >= REPEAT_MS : !isAnnounced;
    const isOwn = isNew && lastedMs >= forMs && (leads || !isClusterWide);
    if (!isOwn && (fired || !isAnnounced)) return;
    const alert = alertAfter(lastedMs);
    if (isOwn) this.sink.raise(alert);
    state.fired = { alert, since: Date.now() - lastedMs, level, isClusterWide, isOwn };
    state.firedMs = nowMs;
    this.changed();
  }

  private changed(): void {
    this.firing = [...this.tracked.values()].flatMap(({ fired }) => fired ?? []);
    this.announced = this.firing.flatMap(({ alert, isClusterWide, isOwn }) =>
      isClusterWide && isOwn ? [keyOf(alert)] : [],
    );
  }
}

function keyOf({ name, fields }: Alert): string {
  return [name, ...Object.values(identityOf(fields))].join(" ");
}
