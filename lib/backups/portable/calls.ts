import type { MilvusClient } from "@zilliz/milvus2-sdk-node";
import type { ClientLimits } from "../../milvus/client";
import { retry } from "../../util/retry";
import { messageOf } from "../../util/wait";
import type { Moment } from "../manifest";
import type { EngineContext } from "./context";
import { isTransient, MilvusRefusal, UnknownCall } from "./errors";
import { lineNumber } from "../../cluster/version";
import { rpc } from "./rpc";

const CALL_MS = 60_000;
/** Twice what a failover of Milvus' coordinators takes with all of its retries. */
const RETRY_BUDGET_MS = 120_000;
/** The lowest bits of Milvus' timestamps count within a millisecond (pkg/util/tsoutil of Milvus). */
const LOGICAL_BITS = 18n;
const CLEAN_UP_MS = 60_000;

interface Status {
  readonly error_code?: string;
  readonly code?: number;
  readonly reason?: string;
}

/** Opens a client for some work, and closes it afterwards. */
export async function withMilvus<T>(
  { milvus, signal }: Pick<EngineContext, "milvus" | "signal">,
  work: (calls: MilvusCalls) => Promise<T>,
  limits?: ClientLimits,
): Promise<T> {
  const client = await milvus.open(limits);
  try {
    return await work(new MilvusCalls(client, signal));
  } finally {
    await client.closeConnection().catch(() => undefined);
  }
}

/**
 * Sends Milvus' own messages over the SDK's connections. The SDK's rows would take twice the time, and would round large numbers in
 * JSON.
 */
export class MilvusCalls {
  constructor(
    readonly client: MilvusClient,
    readonly signal: AbortSignal,
  ) {}

  /** For calls that must also run after the job was cancelled. */
  uninterruptible(): MilvusCalls {
    return new MilvusCalls(this.client, AbortSignal.timeout(CLEAN_UP_MS));
  }

  /** `what` begins the error's text: "describe default/books". Throws MilvusRefusal, or gRPC's error. */
  async ask<T extends object>(
    what: string,
    method: string,
    request: object,
    timeoutMs = CALL_MS,
  ): Promise<T> {
    this.signal.throwIfAborted();
    const reply = await rpc(this.client, method, request, timeoutMs).catch((error: unknown) => {
      const { code } = error as { code?: unknown };
      throw Object.assign(new Error(`${what}: ${messageOf(error)}`), { code });
    });
    // Every answer of Milvus has a status. The SDK returns an empty one if the server doesn't know the call.
    if (Object.keys(reply).length === 0) throw new UnknownCall(`${what}: this server has no ${method}`);
    const status: Status = (reply as { status?: Status }).status ?? (reply as Status);
    // Milvus Lite sets only the number for unexpected errors.
    const { error_code = "Success", code = 0, reason } = status;
    if (error_code === "Success" && code === 0) return reply as T;
    throw new MilvusRefusal(`${what}: ${reason || error_code}`, error_code, code);
  }

  /** Returns undefined if this Milvus doesn't have the call. */
  async askIfKnown<T extends object>(what: string, method: string, request: object): Promise<T | undefined> {
    return this.ask<T>(what, method, request).catch((error: unknown) => {
      if (error instanceof UnknownCall) return undefined;
      throw error;
    });
  }

  retry<T>(call: () => Promise<T>, when = isTransient): Promise<T> {
    return retry(call, { maxMs: 5_000, budgetMs: RETRY_BUDGET_MS, signal: this.signal, when });
  }

  /** The time by which Milvus orders its writes. Milvus Lite has none: there it is this machine's. */
  async now(): Promise<Moment> {
    const what = "get a timestamp from Milvus";
    const reply = await this.askIfKnown<{ timestamp: string }>(what, "AllocTimestamp", {});
    const tso = reply ? BigInt(reply.timestamp) : BigInt(Date.now()) << LOGICAL_BITS;
    return { tso: String(tso), at: new Date(Number(tso >> LOGICAL_BITS)).toISOString() };
  }

  /** Throws if Milvus is too old. */
  async version(): Promise<string> {
    const reply = await this.askIfKnown<{ version: string }>("get the Milvus version", "GetVersion", {});
    if (reply && lineNumber(reply.version) >= 203) return reply.version;
    throw new Error(
      `Milvus ${reply?.version ?? "before 2.2"} is not supported: it can't count rows, so a copy can't be checked. Upgrade it to 2.3 or newer first`,
    );
  }
}

/** Milvus' list of key-value pairs as an object. */
export function paramsOf(
  pairs: readonly { key: string; value: string }[] | undefined,
): Record<string, string> {
  return Object.fromEntries((pairs ?? []).map(({ key, value }) => [key, value]));
}

export function pairsOf(params: Readonly<Record<string, string>>): { key: string; value: string }[] {
  return Object.entries(params).map(([key, value]) => ({ key, value }));
}
