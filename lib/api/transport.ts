import * as http from "node:http";
import type { Duplex } from "node:stream";
import * as consume from "node:stream/consumers";
import { messageOf } from "../util/wait";
import { type Call, type Credentials, exchange } from "./exchange";
import { followDaemon, SIGN_MS } from "./keepalive";
import type { ProblemReply } from "./wire";

/** The daemon answered with an error. */
export class DaemonError extends Error {
  constructor(
    readonly peer: string,
    readonly status: number,
    readonly problem: ProblemReply,
    /** Seconds to wait before another try, if the daemon says so. */
    readonly retryAfterSeconds?: number,
  ) {
    super(`${peer}: ${problem.title} (${status}): ${problem.detail}`);
    this.name = "DaemonError";
  }
}

/** There was no connection, no valid certificate, or no answer in time. */
export class DaemonUnreachableError extends Error {
  constructor(
    readonly peer: string,
    readonly reason: string,
    options?: ErrorOptions,
  ) {
    super(`${peer}: its daemon cannot be reached: ${reason}`, options);
    this.name = "DaemonUnreachableError";
  }
}

export interface TransportOptions extends Credentials {
  /** Opens a raw TCP stream to the daemon: a socket, or a channel through SSH. */
  readonly connect: () => Promise<Duplex>;
  /**
   * Opens one to another peer, to follow a redirection (307) to the leader. The request is sent there with the same authentication, and the
   * certificate must be valid for that address. @default - a 307 is an error that names the leader
   */
  readonly connectTo?: (host: string, port: number) => Promise<Duplex>;
  /** Cancels running requests. */
  readonly signal?: AbortSignal;
}

/** An answer whose body is read as it arrives. The caller must close it. */
export interface OpenAnswer {
  readonly headers: http.IncomingHttpHeaders;
  readonly body: http.IncomingMessage;
  close(): void;
}

/** Sends requests to one daemon, each over its own connection. Throws DaemonError and DaemonUnreachableError. */
export class Transport {
  constructor(private readonly options: TransportOptions) {}

  /** The whole answer as text, all within the deadline. */
  text(call: Call, deadlineMs: number): Promise<string> {
    return this.request(call, deadlineMs, ({ body, close }) => consume.text(body).finally(close));
  }

  /** Whether the daemon answers at all, even with an error. */
  answers(): Promise<boolean> {
    return this.text({ method: "GET", path: "/health" }, SIGN_MS).then(
      () => true,
      (error: unknown) => error instanceof DaemonError,
    );
  }

  /** Resolves when the answer begins, within the deadline. Its body may take any time while the daemon is alive. */
  open(call: Call, deadlineMs: number, signal?: AbortSignal): Promise<OpenAnswer> {
    return this.request(call, deadlineMs, (answer) => answer, signal);
  }

  /** The deadline ends when `read` has. */
  private async request<T>(
    call: Call,
    ms: number,
    read: (answer: OpenAnswer) => T,
    signal?: AbortSignal,
  ): Promise<Awaited<T>> {
    const abort = new AbortController();
    const cleanUps: (() => void)[] = [];
    const close = (): void => cleanUps.splice(0).forEach((cleanUp) => cleanUp());
    const fail = (why: string) => (): void => abort.abort(new Error(`${call.method} ${call.path} ${why}`));
    const timer = setTimeout(fail(`timed out after ${ms} ms`), ms);
    for (const given of [this.options.signal, signal])
      if (given) cleanUps.push(onAbort(given, fail("was cancelled")));
    try {
      const body = await this.send(call, abort, cleanUps);
      const { statusCode = 0, headers } = body;
      if (statusCode >= 300) throw await problemIn(this.options.servername, body, abort.signal);
      return await read({ headers, body, close });
    } catch (error) {
      close();
      throw error instanceof DaemonError ? error : this.unreachable(abort.signal.reason ?? error);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Follows one redirection. */
  private async send(
    call: Call,
    abort: AbortController,
    cleanUps: (() => void)[],
  ): Promise<http.IncomingMessage> {
    const { connect, connectTo } = this.options;
    let body: http.IncomingMessage | undefined;
    const onLost = (reason: Error): void => {
      // This comes first, or the body would fail with a mere "aborted".
      body?.destroy(this.unreachable(reason));
      abort.abort(reason);
    };
    const opening = connect();
    const unfollow = followDaemon(() => this.answers(), onLost);
    cleanUps.push(unfollow, () => void opening.then((raw) => raw.destroy()).catch(() => undefined));
    const aborted = new Promise<never>((_, reject) => onAbort(abort.signal, reject));
    const raw = await Promise.race([aborted, opening]);
    const response = await Promise.race([aborted, exchange(raw, this.options, call, abort.signal)]);
    const leader = connectTo && redirection(response);
    if (!leader) return (body = response);
    unfollow();
    const servername = leader.hostname.replace(/^\[|\]$/g, "");
    const there = {
      servername,
      connect: () => connectTo(servername, Number(leader.port || 443)),
      connectTo: undefined,
    };
    const path = leader.pathname + leader.search;
    return new Transport({ ...this.options, ...there }).send({ ...call, path }, abort, cleanUps);
  }

  private unreachable(cause: unknown): Error {
    return new DaemonUnreachableError(this.options.servername, messageOf(cause), { cause });
  }
}

/** Returns a function that removes the listener. */
function onAbort(signal: AbortSignal, listener: () => void): () => void {
  if (signal.aborted) listener();
  signal.addEventListener("abort", listener);
  return () => signal.removeEventListener("abort", listener);
}

function redirection({ statusCode, headers }: http.IncomingMessage): URL | undefined {
  if (statusCode !== 307 || !headers.location || !URL.canParse(headers.location)) return undefined;
  const url = new URL(headers.location);
  return url.protocol === "https:" ? url : undefined;
}

async function problemIn(
  peer: string,
  body: http.IncomingMessage,
  signal: AbortSignal,
): Promise<DaemonError> {
  const { statusCode: status = 0, headers } = body;
  const problem: Partial<ProblemReply> =
    (await consume.json(body).catch(() => signal.throwIfAborted())) ?? {};
  const whole: ProblemReply = {
    type: problem.type ?? "about:blank",
    title: problem.title ?? http.STATUS_CODES[status] ?? "error",
    status,
    detail: problem.detail ?? "the response has no details; does something else listen on this port?",
    requestId: problem.requestId,
  };
  const after = Number(headers["retry-after"]);
  return new DaemonError(peer, status, whole, Number.isFinite(after) && after > 0 ? after : undefined);
}
