import { setTimeout as sleep } from "node:timers/promises";
import { DaemonClient } from "../../api/client";
import type { PeerAddress } from "../../cluster/spec";
import type { Host, SshOptions } from "../../host";

export interface SessionOptions {
  /** Name of the peer, which its certificate carries. */
  readonly name: string;
  readonly ssh: SshOptions;
  readonly daemonPort: number;
  readonly caPem: string;
  readonly token: string;
  readonly signal: AbortSignal;
  /** Milliseconds that a request to the daemon may take. @default - as DaemonClient */
  readonly requestMs?: number;
}

/** For logging in during a plan or a destruction. These don't wait for a VM that is away. */
export const LOOK_SECONDS = 10;
/** For a request to another peer through this one's VM. */
const OTHERS_MS = 5_000;

/**
 * A peer's VM and its daemon over one SSH connection. All requests share the connection, so a failed one must not close it. If the connection is
 * lost, the next request logs in again.
 */
export class PeerSession {
  readonly name: string;
  readonly daemon: DaemonClient;
  #host: Promise<Host> | undefined;

  constructor(private readonly options: SessionOptions) {
    this.name = options.name;
    this.daemon = new DaemonClient({
      caPem: options.caPem,
      servername: options.name,
      token: options.token,
      signal: options.signal,
      timeoutMs: options.requestMs,
      connect: () => this.#forward("127.0.0.1", options.daemonPort),
      connectTo: (host, port) => this.#forward(host, port),
    });
  }

  /** Logs in, unless that was done before. After a failed login, throws the same HostError at once. */
  host(): Promise<Host> {
    if (this.#host) return this.#host;
    const host = this.#connect();
    host.then(
      ({ closed }) => closed.then(() => this.#forget(host)),
      () => undefined,
    );
    this.#host = host;
    return host;
  }

  /** The daemon of another peer, reached through this one's VM. */
  daemonOf({ name: servername, address }: PeerAddress): DaemonClient {
    const { caPem, token, signal, daemonPort } = this.options;
    const connect = (): ReturnType<Host["forward"]> => this.#forward(address, daemonPort);
    return new DaemonClient({ caPem, servername, token, signal, timeoutMs: OTHERS_MS, connect });
  }

  close(): void {
    this.#host?.then((host) => host.close()).catch(() => undefined);
    this.#host = undefined;
  }

  async #connect(): Promise<Host> {
    const { Host } = await import("../../host/index.js");
    return Host.connect(this.options.ssh, this.options.signal);
  }

  #forget(host: Promise<Host>): void {
    if (this.#host === host) this.#host = undefined;
  }

  /** Callers that wait for a daemon ask again and again, so a new request may try another login. */
  async #forward(host: string, port: number): ReturnType<Host["forward"]> {
    const login = this.host();
    login.catch(() => this.#forget(login));
    return (await login).forward(host, port);
  }
}

/** Runs `work`, and closes the sessions in any case. */
export async function withSessions<R>(
  sessions: readonly PeerSession[],
  work: (sessions: readonly PeerSession[]) => Promise<R>,
): Promise<R> {
  try {
    return await work(sessions);
  } finally {
    for (const session of sessions) session.close();
  }
}

/** Peers that are asked at first. After that, the number doubles each time. */
const AT_FIRST = 3;
/** A peer that is up usually answers faster than this. */
const HEDGE_DELAY_MS = 1_000;

/**
 * The first answer of any peer. Asks a few peers, and more only if those fail or are slow: for most answers, a peer asks all others, so with fifty
 * peers each one would be asked fifty times. If nobody answers, rejects with an AggregateError that has one error for each session.
 */
export async function soonest<P, T>(sessions: readonly P[], ask: (session: P) => Promise<T>): Promise<T> {
  const asked: Promise<T>[] = [];
  while (asked.length < sessions.length) {
    const more = Math.max(AT_FIRST, asked.length);
    asked.push(...sessions.slice(asked.length, asked.length + more).map(ask));
    const answer = await early(Promise.any(asked));
    if (answer) return answer.value;
  }
  return Promise.any(asked);
}

/** The answer if it arrives within HEDGE_DELAY_MS. Undefined if it doesn't, and at once if all have failed. */
async function early<T>(answer: Promise<T>): Promise<{ value: T } | undefined> {
  const end = new AbortController();
  const delay = sleep(HEDGE_DELAY_MS, undefined, { signal: end.signal }).catch(() => undefined);
  try {
    return await Promise.race([
      answer.then(
        (value) => ({ value }),
        () => undefined,
      ),
      delay,
    ]);
  } finally {
    end.abort();
  }
}
