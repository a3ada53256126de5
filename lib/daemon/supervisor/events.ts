import type { ActionEvent } from "../../api/wire";
import type { Log } from "../../util/log";
import type { Redactor } from "../../util/redact";

/** Events that each peer keeps. */
const LIMIT = 500;

export type EventSink = Pick<Events, "record">;

/** This peer's automatic actions. They are stored on the peer, because many happen while etcd is unavailable. */
export class Events {
  /** Oldest first. Replaced by each new event. */
  list: readonly ActionEvent[] = [];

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
}
