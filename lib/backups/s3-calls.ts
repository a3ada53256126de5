import { setTimeout as sleep } from "node:timers/promises";
import { S3Error, type Client } from "minio";
import { messageOf } from "../util/wait";
import { endingWith } from "./s3-client";
import { Denied } from "./target";

const RETRY_BUDGET_MS = 180_000;
const FIRST_PAUSE_MS = 250;
const LONGEST_PAUSE_MS = 10_000;

/** Names of permissions in Amazon's policies. Other stores use the same. */
type S3Action =
  | "s3:ListBucket"
  | "s3:GetObject"
  | "s3:PutObject"
  | "s3:DeleteObject"
  | "s3:AbortMultipartUpload"
  | "s3:ListBucketMultipartUploads"
  | "s3:ListBucketVersions";

export interface Ask {
  /** For messages: "write x". */
  readonly what: string;
  /** The permission that the key needs. */
  readonly action: S3Action;
  readonly signal: AbortSignal;
}

export interface S3CallsOptions {
  readonly client: Client;
  /** For messages; has no secrets. */
  readonly name: string;
  /** How long a request is repeated while the store is busy or doesn't answer. @default 180000 */
  readonly retryBudgetMs?: number;
}

/** Sends requests to a store, and repeats them while the store is busy or doesn't answer. */
export class S3Calls {
  constructor(private readonly options: S3CallsOptions) {}

  async ask<T>(ask: Ask, call: (client: Client) => Promise<T>): Promise<T> {
    const backoff = this.backoff(ask.signal);
    for (;;) {
      try {
        ask.signal.throwIfAborted();
        return await endingWith(ask.signal, () => call(this.options.client));
      } catch (error) {
        await this.beforeRetry(ask, error, backoff);
      }
    }
  }

  backoff(signal: AbortSignal): Backoff {
    return new Backoff(this.options.retryBudgetMs ?? RETRY_BUDGET_MS, signal);
  }

  /** Waits for the next attempt. Throws if another one can't help, or if the time is up. */
  async beforeRetry(ask: Ask, error: unknown, backoff: Backoff): Promise<void> {
    ask.signal.throwIfAborted();
    if (isFinal(error)) throw this.explained(ask, error);
    await backoff.after(this.explained(ask, error));
  }

  private explained({ what, action }: Ask, error: unknown): Error {
    const code = codeOf(error);
    const said = [code, messageOf(error)].filter((part) => part !== undefined && part !== "");
    const message = `${this.options.name}: ${what}: ${said.join(": ")}`;
    return code === "AccessDenied"
      ? new Denied(message, action, { cause: error })
      : new Error(message, { cause: error });
  }
}

/** The store's error code, of an error of the client or of its cause. */
export function codeOf(error: unknown): string | undefined {
  const said = error instanceof S3Error ? error : (error as Error).cause;
  return said instanceof S3Error ? said.code : undefined;
}

/** Errors that ask to try again ("Error responses" of Amazon's S3 API reference). Others do so by their HTTP status. */
const TEMPORARY = ["RequestTimeout", "OperationAborted"];

function isFinal(error: unknown): boolean {
  return error instanceof S3Error && !TEMPORARY.includes(error.code ?? "");
}

/** Pauses between attempts. Each is about twice as long as the last, with some chance, so that several clients don't retry together. */
class Backoff {
  private failures = 0;
  private end: number;

  /** `ms`: how long attempts may fail in a row. */
  constructor(
    private readonly ms: number,
    private readonly signal: AbortSignal,
  ) {
    this.end = performance.now() + ms;
  }

  /** Throws the error if there is no time left for another attempt. */
  async after(error: unknown): Promise<void> {
    this.signal.throwIfAborted();
    const pauseMs =
      Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** this.failures++) * (0.5 + Math.random() / 2);
    if (performance.now() + pauseMs > this.end) throw error;
    await sleep(pauseMs, undefined, { signal: this.signal }).catch(() => this.signal.throwIfAborted());
  }

  /** Starts over after some progress. */
  renew(): void {
    this.failures = 0;
    this.end = performance.now() + this.ms;
  }
}
