import type { ActionEvent, AlertEvent } from "../../api/wire";
import type { Log } from "../../util/log";
import type { Redactor } from "../../util/redact";
import type { Alert } from "../alerts/alert";

/** Events that each peer keeps. */
const LIMIT = 500;

export type EventSink = Pick<Events, "record">;

/** This peer's automatic actions and alerts. They are stored on the peer, because many happen while etcd is unavailable. */
export class Events {
  /** Oldest first. Replaced by each new event. */
  list: readonly ActionEvent[] = [];
  /** Likewise. */
  alerts: readonly AlertEvent[] = [];

  constructor(
    private readonly peer: string,
    private readonly redactor: Pick<Redactor, "text">,
    private readonly log: Pick<Log, "warn">,
  ) {}

  record(action: string, target: string, cause: string): void {
    const reason = this.redactor.text(cause);
    const event = { at: new Date().toISOString(), peer: this.peer, action, target, reason };
    this.list = [...this.list.slice(1 - LIMIT), event];
    this.log.warn({ action, target }, `${action} ${target}: ${reason}`);
  }

  recordAlert({ name, severity, summary, resolves }: Alert): void {
    const event = { at: new Date().toISOString(), peer: this.peer, name, severity, resolves };
    this.alerts = [...this.alerts.slice(1 - LIMIT), { ...event, summary: this.redactor.text(summary) }];
  }
}
