import * as http from "node:http";
import type { Duplex } from "node:stream";
import { messageOf } from "../util/wait";
import { abortable, type Call, type Credentials, exchange } from "./exchange";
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
  async text(call: Call, deadlineMs: number): Promise<string> {
    const limits = new Limits(call, deadlineMs, [this.options.signal]);
    try {
      const answer = await this.begin(call, limits);
      return await textOf(answer.body);
    } catch (error) {
      throw this.unreachable(error, limits.signal);
    } finally {
      limits.end();
    }
  }

  /** Whether the daemon answers at all, even with an error. */
  answers(): Promise<boolean> {
    return this.text({ method: "GET", path: "/health" }, SIGN_MS).then(
      () => true,
      (error: unknown) => error instanceof DaemonError,
    );
  }

  /** Resolves when the answer begins, within the deadline. Its body may take any time while the daemon is alive. */
  async open(call: Call, deadlineMs: number, signal?: AbortSignal): Promise<OpenAnswer> {
    const limits = new Limits(call, deadlineMs, [this.options.signal, signal]);
    try {
      const answer = await this.begin(call, limits);
      limits.hasBegun((reason) => void answer.body.destroy(this.unreachable(reason, limits.signal)));
      return answer;
    } catch (error) {
      limits.end();
      throw this.unreachable(error, limits.signal);
    }
  }

  private async begin(call: Call, limits: Limits): Promise<OpenAnswer> {
    const { options: o } = this;
    let answer = await this.send(call, limits);
    const elsewhere = o.connectTo && redirection(answer);
    if (elsewhere) {
      const { hostname, port, pathname, search } = elsewhere;
      const host = hostname.replace(/^\[|\]$/g, "");
      const connect = (): Promise<Duplex> => o.connectTo!(host, Number(port || 443));
      const there = new Transport({ ...o, servername: host, connect });
      answer = await there.send({ ...call, path: pathname + search }, limits);
    }
    const { statusCode = 0, headers } = answer;
    if (statusCode < 200 || statusCode >= 300) throw problemIn(o.servername, answer, await textOf(answer));
    return { headers, body: answer, close: () => limits.end() };
  }

  private async send(call: Call, limits: Limits): Promise<http.IncomingMessage> {
    const raw = await limits.open(this.options.connect, () => this.answers());
    return exchange(raw, this.options, call, limits.signal);
  }

  private unreachable(error: unknown, signal: AbortSignal): Error {
    if (error instanceof DaemonError) return error;
    const cause = signal.aborted ? (signal.reason as unknown) : error;
    return new DaemonUnreachableError(this.options.servername, messageOf(cause), { cause });
  }
}

function redirection({ statusCode, headers }: http.IncomingMessage): URL | undefined {
  if (statusCode !== 307 || !headers.location || !URL.canParse(headers.location)) return undefined;
  const url = new URL(headers.location);
  return url.protocol === "https:" ? url : undefined;
}

async function textOf(body: http.IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of body) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString("utf8");
}

function problemIn(peer: string, { statusCode: status = 0, headers }: http.IncomingMessage, text: string) {
  const problem = (tryJson(text) ?? {}) as Partial<ProblemReply>;
  const whole: ProblemReply = {
    type: problem.type ?? "about:blank",
    title: problem.title ?? http.STATUS_CODES[status] ?? "error",
    status,
    detail: problem.detail ?? "the answer carries no details; does something else listen on this port?",
    requestId: problem.requestId,
  };
  const after = Number(headers["retry-after"]);
  return new DaemonError(peer, status, whole, Number.isFinite(after) && after > 0 ? after : undefined);
}

function tryJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Ends a request at its deadline, when it is cancelled, and when the daemon is gone, and closes its connections. */
class Limits {
  private readonly abort = new AbortController();
  private readonly timer: NodeJS.Timeout;
  private readonly opened: Duplex[] = [];
  private readonly cancel: () => void;
  private unfollow = (): void => undefined;
  private onLost: ((reason: Error) => void) | undefined;

  constructor(
    { method, path }: Call,
    ms: number,
    private readonly signals: readonly (AbortSignal | undefined)[],
  ) {
    const fail = (why: string): void => this.abort.abort(new Error(why));
    this.timer = setTimeout(() => fail(`no answer to ${method} ${path} within ${ms} ms`), ms);
    this.cancel = () => fail(`${method} ${path} was cancelled`);
    for (const signal of signals) {
      if (signal?.aborted) this.cancel();
      signal?.addEventListener("abort", this.cancel);
    }
  }

  get signal(): AbortSignal {
    return this.abort.signal;
  }

  /** Opens the connection. If it is ready only after the deadline, it is closed. */
  async open(connect: () => Promise<Duplex>, answers: () => Promise<boolean>): Promise<Duplex> {
    this.unfollow();
    this.unfollow = followDaemon(answers, (reason) => this.lost(reason));
    const opening = connect();
    const late = (): void => void opening.then((s) => s.destroy()).catch(() => undefined);
    const stream = await abortable(this.signal, opening, late);
    this.opened.push(stream);
    return stream;
  }

  /** The answer has begun, so the deadline is met. From now on, `onLost` tells the reader of the body that the daemon is gone. */
  hasBegun(onLost: (reason: Error) => void): void {
    this.onLost = onLost;
    clearTimeout(this.timer);
  }

  end(): void {
    clearTimeout(this.timer);
    this.unfollow();
    for (const signal of this.signals) signal?.removeEventListener("abort", this.cancel);
    for (const stream of this.opened) stream.destroy();
  }

  private lost(reason: Error): void {
    // This comes first, or the body would fail with a mere "aborted".
    this.onLost?.(reason);
    this.abort.abort(reason);
  }
}
