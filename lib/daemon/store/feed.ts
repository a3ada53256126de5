import type { Range, Store, WatchHandlers } from "../../etcd/interface";
import { backoff } from "../../util/retry";

export interface FeedOptions extends Pick<WatchHandlers, "onChange"> {
  readonly store: Store;
  readonly prefix: string;
  /** Gets everything below the prefix, at the start and whenever the watch has to start again. */
  onRange(range: Range): void;
}

/** After a watch that has lasted this long, the next one may start at once. */
const WORTH_MS = 5_000;

/** Follows everything below a prefix until it is stopped, even if members, the quorum or etcd's history are lost. */
export class Feed {
  private readonly stopping = new AbortController();
  private loop: Promise<void> | undefined;

  constructor(private readonly options: FeedOptions) {}

  start(): void {
    this.loop ??= this.run(this.stopping.signal);
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    await this.loop;
  }

  private async run(signal: AbortSignal): Promise<void> {
    const policy = { initialMs: 100, maxMs: 5_000, signal };
    for (let wait = backoff(policy); !signal.aborted;) {
      const began = performance.now();
      await this.follow(signal).catch(() => undefined);
      if (performance.now() - began > WORTH_MS) wait = backoff(policy);
      await wait().catch(() => undefined);
    }
  }

  /** Returns when the watch is lost. */
  private async follow(signal: AbortSignal): Promise<void> {
    const { store, prefix } = this.options;
    const range = await store.range(prefix);
    if (signal.aborted) return;
    this.options.onRange(range);
    let end!: () => void;
    const ended = new Promise<void>((resolve) => (end = resolve));
    const onChange: WatchHandlers["onChange"] = (...change) => {
      if (signal.aborted) return;
      try {
        this.options.onChange(...change);
      } catch {
        // No caller could catch this error, so everything is read again.
        end();
      }
    };
    const watch = await store.watch(prefix, range.revision, { onChange, onLost: end });
    signal.addEventListener("abort", end, { once: true });
    if (signal.aborted) end();
    await ended;
    signal.removeEventListener("abort", end);
    watch.close();
  }
}
