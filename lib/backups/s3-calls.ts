import { S3Error, type Client } from "minio";
import { backoff, type BackoffOptions, retry } from "../util/retry";
import { messageOf } from "../util/wait";
import { endingWith } from "./s3-client";
import { Denied } from "./target";

const RETRY_BUDGET_MS = 180_000;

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
    ask.signal.throwIfAborted();
    const attempt = async (): Promise<T> => endingWith(ask.signal, () => call(this.options.client));
    return retry(attempt, this.policy(ask)).catch((error: unknown) => this.fail(ask, error));
  }

  /** For retrying a stream. */
  backoff(ask: Ask): (error: unknown) => Promise<void> {
    const wait = backoff(this.policy(ask));
    return (error) => wait(error).catch(() => this.fail(ask, error));
  }

  private policy({ signal }: Ask): BackoffOptions {
    return {
      maxMs: 10_000,
      budgetMs: this.options.retryBudgetMs ?? RETRY_BUDGET_MS,
      signal,
      when: isTransient,
    };
  }

  private fail({ what, action, signal }: Ask, error: unknown): never {
    signal.throwIfAborted();
    const code = codeOf(error);
    const said = [code, messageOf(error)].filter((part) => part !== undefined && part !== "");
    const message = `${this.options.name}: ${what}: ${said.join(": ")}`;
    throw code === "AccessDenied"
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

function isTransient(error: unknown): boolean {
  return !(error instanceof S3Error) || TEMPORARY.includes(error.code ?? "");
}
