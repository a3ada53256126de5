import { PassThrough, type Readable } from "node:stream";
import { exchange } from "../../../api/exchange";
import { connectTcp, type PeerTls } from "../../../api/peers";
import type { PeerAddress } from "../../../cluster/spec";
import { report, type Report } from "./report";

export const HEARTBEATS_PATH = "/internal/heartbeats";

/** Heartbeats are 500 ms apart, and a retransmission adds at least 200 ms. */
export const LATE_MS = 640;
/** After a partition, a new connection recovers sooner than TCP's backoff. */
const IDLE_MS = 3_000;
/** Leaves time for retransmissions in the handshakes. */
const CONNECT_MS = 5_000;
const BACKLOG_BYTES = 1 << 16;

/** The last response of a peer's daemon. */
export interface Heartbeat {
  readonly atMs: number;
  /** When one last arrived late. */
  readonly lateMs: number;
  /** Daemons before 0.3.0 send none. */
  readonly report?: Report;
}

/** Streams this peer's report to the other daemons, and receives theirs, over one long-lived TLS connection each. */
export class Heartbeats {
  private readonly subscribers = new Set<PassThrough>();
  private readonly received = new Map<string, Heartbeat>();
  private readonly closing = new AbortController();

  constructor(
    private readonly port: number,
    private readonly tls: PeerTls,
    private readonly now: () => number,
  ) {}

  /** One line of JSON per heartbeat. */
  subscribe(signal: AbortSignal): Readable {
    const stream = new PassThrough({ signal }).on("error", () => undefined);
    if (this.closing.signal.aborted) return stream.end();
    this.subscribers.add(stream.once("close", () => this.subscribers.delete(stream)));
    return stream;
  }

  publish(own: Report): void {
    const line = `${JSON.stringify(own)}\n`;
    for (const stream of this.subscribers) {
      if (stream.writableLength > BACKLOG_BYTES) stream.destroy();
      else stream.write(line);
    }
  }

  last(peer: string): Heartbeat | undefined {
    return this.received.get(peer);
  }

  /** Receives a peer's heartbeats until they stop, or it isn't `wanted` any more. Never rejects: missing heartbeats are the signal. */
  async receive({ name, address }: PeerAddress, wanted: () => boolean): Promise<void> {
    const ending = new AbortController();
    const end = (): void => ending.abort();
    let timer = setTimeout(end, CONNECT_MS);
    this.closing.signal.addEventListener("abort", end);
    const socket = await connectTcp(address, this.port, CONNECT_MS).catch(() => undefined);
    try {
      if (!socket) return;
      const who = { ...this.tls, caPem: this.tls.ca, servername: name };
      const body = await exchange(socket, who, { method: "GET", path: HEARTBEATS_PATH }, ending.signal);
      if (body.statusCode !== 200) return this.note(name, undefined);
      clearTimeout(timer);
      timer = setTimeout(end, IDLE_MS);
      let [rest, previous] = ["", ""];
      await new Promise((resolve, reject) => {
        body.setEncoding("utf8").on("close", resolve).on("error", reject);
        body.on("data", (chunk: string) => {
          const lines = (rest + chunk).split("\n");
          rest = lines.pop()!;
          const line = lines.at(-1);
          if (line === undefined) return;
          this.note(name, line === previous ? this.last(name)?.report : parse(line));
          previous = line;
          if (wanted()) timer.refresh();
        });
      });
    } catch {
      // The next attempt connects again.
    } finally {
      clearTimeout(timer);
      this.closing.signal.removeEventListener("abort", end);
      socket?.destroy();
    }
  }

  close(): void {
    this.closing.abort();
    for (const stream of this.subscribers) stream.end();
    this.subscribers.clear();
  }

  private note(peer: string, found: Report | undefined): void {
    const atMs = this.now();
    const { atMs: before = atMs, lateMs = -Infinity } = this.last(peer) ?? {};
    this.received.set(peer, { atMs, lateMs: atMs - before > LATE_MS ? atMs : lateMs, report: found });
  }
}

function parse(line: string): Report | undefined {
  try {
    return report.parse(JSON.parse(line));
  } catch {
    return undefined;
  }
}
