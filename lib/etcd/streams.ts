import type { Readable } from "node:stream";
import {
  castGrpcError,
  Range,
  type IDuplexStream,
  type IKeyValue,
  type ISnapshotResponse,
  type IWatchRequest,
  type IWatchResponse,
} from "etcd3";
import { Keepalive } from "../api/keepalive";
import { messageOf, within } from "../util/wait";
import type { EtcdClient } from "./client";
import type { KeyedValue, Watch, WatchHandlers } from "./interface";

/**
 * For a watch to notice within 5 s that its member is gone. It asks for progress, which a member answers at once, with or without a
 * quorum, however often it is asked (etcd v3.5.21, server/etcdserver/api/v3rpc/watch.go). gRPC's own pings are limited to one every 5 s.
 */
const SIGNS_OF_LIFE = { everyMs: 1_000, misses: 4 };

/** Watches a prefix on one member. Rejects when the member does not confirm it in time. */
export async function watchPrefix(
  etcd: EtcdClient,
  prefix: string,
  afterRevision: string,
  handlers: WatchHandlers,
  timeoutMs: number,
): Promise<Watch> {
  const opening = etcd.watches.watch();
  const stream = await within(timeoutMs, "etcd", opening, () => void opening.then((late) => late.cancel()));
  const watch = new EtcdWatch(stream, handlers);
  const { start, end } = Range.prefix(prefix);
  const after = String(BigInt(afterRevision) + 1n);
  stream.write({ create_request: { key: start, range_end: end, start_revision: after } });
  await within(timeoutMs, "etcd", watch.confirmed, () => watch.close());
  return watch;
}

class EtcdWatch implements Watch {
  readonly confirmed: Promise<void>;
  private state: "opening" | "open" | "over" = "opening";
  private confirm!: () => void;
  private refuse!: (error: Error) => void;
  private readonly keepalive: Keepalive;

  constructor(
    private readonly stream: IDuplexStream<IWatchRequest, IWatchResponse>,
    private readonly handlers: WatchHandlers,
  ) {
    this.confirmed = new Promise((resolve, reject) => {
      this.confirm = resolve;
      this.refuse = reject;
    });
    this.keepalive = new Keepalive({
      ...SIGNS_OF_LIFE,
      ask: () => void stream.write({ progress_request: {} }),
      onLost: () => this.end(new Error("the member no longer responds")),
    });
    stream.on("data", (reply) => this.receive(reply));
    stream.on("error", (error) => this.end(castGrpcError(error)));
    stream.on("end", () => this.end(new Error("etcd ended the watch")));
  }

  close(): void {
    this.state = "over";
    this.keepalive.stop();
    this.stream.cancel();
  }

  private receive(reply: IWatchResponse): void {
    if (this.state === "over") return;
    this.keepalive.heard();
    if (reply.canceled) return this.cancelled(reply);
    if (reply.created) {
      this.state = "open";
      this.confirm();
    }
    if (reply.events.length === 0) return;
    const changed = new Map<string, KeyedValue>();
    const deleted = new Set<string>();
    for (const { type, kv } of reply.events) {
      const entry = keyedValue(kv);
      changed.delete(entry.key);
      deleted.delete(entry.key);
      if (type === "Delete") deleted.add(entry.key);
      else changed.set(entry.key, entry);
    }
    this.handlers.onChange([...changed.values()], [...deleted], reply.header.revision);
  }

  private cancelled({ compact_revision: compacted, cancel_reason: reason }: IWatchResponse): void {
    const isCompacted = compacted !== "0";
    this.end(
      new Error(isCompacted ? `compacted up to revision ${compacted}` : reason || "etcd cancelled it"),
    );
  }

  /** Until the watch is confirmed, the caller gets the error; after that, the handler. */
  private end(error: Error): void {
    const { state } = this;
    this.close();
    if (state === "opening") this.refuse(error);
    if (state === "open") this.handlers.onLost(messageOf(error));
  }
}

export function keyedValue(kv: IKeyValue): KeyedValue {
  const { create_revision: createRevision, mod_revision: modRevision, version, lease } = kv;
  return {
    key: kv.key.toString("utf8"),
    value: kv.value.toString("utf8"),
    createRevision,
    modRevision,
    version,
    lease,
  };
}

/** Renews a lease. One stream for one message each way, so that no state is lost when the members change. */
export async function keepAlive(etcd: EtcdClient, lease: string, timeoutMs: number): Promise<boolean> {
  const stream = await etcd.leaseClient.leaseKeepAlive({ deadline: Date.now() + timeoutMs });
  try {
    const reply = await new Promise<{ TTL: string }>((resolve, reject) => {
      stream.on("data", resolve);
      stream.on("error", (error) => reject(castGrpcError(error)));
      stream.on("end", () => reject(new Error("etcd ended the keep-alive without a response")));
      stream.write({ ID: lease });
    });
    return Number(reply.TTL) > 0;
  } finally {
    stream.end();
  }
}

/** What gRPC's stream of answers really is; etcd3's types say less. */
type Answers = Readable & { cancel(): void };

/** Streams the member's database. The result throws if the stream ends early. */
export async function openSnapshot(
  etcd: EtcdClient,
  signal: AbortSignal,
  timeoutMs: number,
): Promise<AsyncIterable<Buffer>> {
  signal.throwIfAborted();
  const stream = (await etcd.maintenance.snapshot()) as unknown as Answers;
  const cancel = (): void => stream.cancel();
  signal.addEventListener("abort", cancel, { once: true });
  const parts = stream[Symbol.asyncIterator]() as AsyncIterator<ISnapshotResponse>;
  const first = await within(timeoutMs, "etcd", parts.next(), cancel);
  return blobs(first, parts, () => signal.removeEventListener("abort", cancel));
}

async function* blobs(
  first: IteratorResult<ISnapshotResponse>,
  rest: AsyncIterator<ISnapshotResponse>,
  onEnd: () => void,
): AsyncGenerator<Buffer> {
  let remaining = "unknown";
  try {
    for (let part = first; !part.done; part = await rest.next()) {
      remaining = part.value.remaining_bytes;
      yield part.value.blob;
    }
  } catch (error) {
    throw castGrpcError(error as Error);
  } finally {
    onEnd();
    await rest.return?.();
  }
  if (remaining !== "0") throw new Error(`etcd ended its snapshot early (${remaining} bytes to go)`);
}
