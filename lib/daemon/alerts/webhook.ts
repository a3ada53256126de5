import type { Http } from "../../util/http";
import type { Log } from "../../util/log";
import { backoff } from "../../util/retry";

const REQUEST_MS = 10_000;
/** Alerts that wait for a receiver that is down. When there are more, the oldest is dropped. */
const QUEUE_LIMIT = 100;
/** With pauses from one second, doubling up to a minute: about 50 minutes in all. */
const ATTEMPTS = 72;

export interface WebhookOptions {
  /** A secret: no message of this class contains it. */
  readonly url: string;
  readonly http: Pick<Http, "send">;
  readonly log: Pick<Log, "warn">;
  /** Before the second attempt; doubles with each. Milliseconds. @default 1000 */
  readonly firstPauseMs?: number;
  /** @default 72 */
  readonly attempts?: number;
}

/** Posts bodies to a URL, one after the other. Tries again until the receiver accepts them, or gives up. Never blocks. */
export class Webhook {
  private readonly stopping = new AbortController();
  private readonly queue: string[] = [];
  private sending: Promise<void> | undefined;

  constructor(private readonly options: WebhookOptions) {}

  post(body: string): void {
    if (this.stopping.signal.aborted) return;
    if (this.queue.length >= QUEUE_LIMIT) {
      this.queue.shift();
      this.options.log.warn(
        `alert webhook: more than ${QUEUE_LIMIT} alerts are waiting: the oldest is dropped`,
      );
    }
    this.queue.push(body);
    this.sending ??= this.drain().finally(() => (this.sending = undefined));
  }

  /** Drops what has not been sent yet. */
  async stop(): Promise<void> {
    this.stopping.abort();
    this.queue.length = 0;
    await this.sending;
  }

  private async drain(): Promise<void> {
    for (let body = this.queue.shift(); body !== undefined; body = this.queue.shift())
      await this.deliver(body);
  }

  private async deliver(body: string): Promise<void> {
    const { signal } = this.stopping;
    const { log, attempts = ATTEMPTS, firstPauseMs: initialMs = 1_000 } = this.options;
    const wait = backoff({ initialMs, maxMs: 60_000, signal });
    for (let attempt = 1; !signal.aborted; attempt++) {
      const failure = await this.attempt(body);
      if (!failure) return;
      const isLast = failure.isFinal || attempt >= attempts;
      if (isLast || attempt === 1)
        log.warn(`alert webhook: ${failure.why}: ${isLast ? "this alert is dropped" : "trying again"}`);
      if (isLast) return;
      await wait().catch(() => undefined);
    }
  }

  /** `isFinal`: another attempt would fail in the same way. */
  private async attempt(body: string): Promise<{ why: string; isFinal: boolean } | undefined> {
    const { url, http } = this.options;
    const headers = { "content-type": "application/json" };
    try {
      const { status } = await http.send({ method: "POST", url, headers, body, timeoutMs: REQUEST_MS });
      if (status >= 200 && status < 300) return undefined;
      const isFinal = status < 500 && status !== 408 && status !== 429;
      return { why: `the receiver responded with ${status}`, isFinal };
    } catch (error) {
      // Not the message: it may name the host, which is part of the secret.
      return { why: (error as NodeJS.ErrnoException).code ?? "no response", isFinal: false };
    }
  }
}
