import type { ComponentEvent, Components } from "../../../docker/interface";

/** Buffers Docker's events until the watchdog takes them. */
export class DockerEvents {
  private pending: ComponentEvent[] = [];
  /** Time of the last event, on Docker's clock. Undefined from when that clock is set back until it has caught up: old events would come again. */
  private sinceSeconds: number | undefined;
  private latestSeconds = 0;

  constructor(private readonly components: Pick<Components, "events">) {}

  get hasPending(): boolean {
    return this.pending.length > 0;
  }

  take(): readonly ComponentEvent[] {
    return this.pending.splice(0);
  }

  /** Returns events that were taken and could not be used. */
  putBack(events: readonly ComponentEvent[]): void {
    this.pending.unshift(...events);
  }

  /** Listens until the connection ends, starting with the events that were missed since the last one. */
  listen(signal: AbortSignal): Promise<void> {
    const { sinceSeconds } = this;
    const onEvent = (event: ComponentEvent, atSeconds: number): void => {
      // Docker repeats events from the second of the last one.
      if (atSeconds === sinceSeconds) return;
      this.sinceSeconds = atSeconds >= this.latestSeconds ? atSeconds : undefined;
      this.latestSeconds = Math.max(this.latestSeconds, atSeconds);
      this.pending.push(event);
    };
    return this.components.events({ sinceSeconds, signal, onEvent });
  }
}
