import * as http from "node:http";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "./random";

/**
 * `busy`: answers 503, and does nothing. `failed`: does it, and answers 500. `cut`: closes the connection before doing anything. `lost`: does it, and
 * closes the connection before the answer. `torn`: closes the connection in the middle of the answer. `slow`: takes long.
 */
export const FAULTS = ["busy", "failed", "cut", "lost", "torn", "slow"] as const;
export type Fault = (typeof FAULTS)[number];

export interface FaultyStoreOptions {
  readonly store: { readonly host: string; readonly port: number; readonly caPem?: string };
  readonly random: Random;
  /** Share of the requests that each fault affects. */
  readonly rate: number;
  readonly slowMs: number;
  /** @default "127.0.0.1" */
  readonly address?: string;
}

/** A real store behind a bad network, or while it is overloaded. */
export class FaultyStore {
  readonly counts: Record<Fault | "requests", number> = {
    requests: 0,
    busy: 0,
    failed: 0,
    cut: 0,
    lost: 0,
    torn: 0,
    slow: 0,
  };
  /** 0: no faults. */
  rate: number;
  /** Affects all requests. */
  only: Fault | undefined;

  private constructor(
    private readonly server: http.Server,
    private readonly options: FaultyStoreOptions,
  ) {
    this.rate = options.rate;
    server.on("request", (request, response) => {
      void this.pass(request, response).catch(() => response.destroy());
    });
  }

  static async start(o: FaultyStoreOptions): Promise<FaultyStore> {
    const server = http.createServer();
    await new Promise<void>((resolve) => server.listen(0, o.address ?? "127.0.0.1", resolve));
    return new FaultyStore(server, o);
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  async stop(): Promise<void> {
    this.server.closeAllConnections();
    await new Promise((resolve) => this.server.close(resolve));
  }

  private async pass(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const fault = this.next();
    const body = await buffer(request);
    if (fault === "cut") return void response.destroy();
    if (fault === "busy") return say(response, 503, "SlowDown");
    if (fault === "slow") await sleep(this.options.slowMs);
    const answer = await this.forward(request, body);
    const content = await buffer(answer);
    if (fault === "lost") return void response.destroy();
    if (fault === "failed") return say(response, 500, "InternalError");
    response.writeHead(answer.statusCode!, answer.headers);
    if (fault !== "torn" || content.length < 2) return void response.end(content);
    response.write(content.subarray(0, content.length >> 1), () => response.destroy());
  }

  private next(): Fault | undefined {
    const { random } = this.options;
    this.counts.requests += 1;
    if (!this.only && !random.chance(this.rate * FAULTS.length)) return undefined;
    const fault = this.only ?? random.pick(FAULTS);
    this.counts[fault] += 1;
    return fault;
  }

  /** With the host name that the client has signed. */
  private forward(
    { method, url, headers }: http.IncomingMessage,
    body: Buffer,
  ): Promise<http.IncomingMessage> {
    const { host, port, caPem } = this.options.store;
    const options = { host, port, method, path: url, headers };
    return new Promise((resolve, reject) => {
      const sent = caPem
        ? https.request({ ...options, ca: caPem, servername: "" }, resolve)
        : http.request(options, resolve);
      sent.on("error", reject).end(body);
    });
  }
}

function say(response: http.ServerResponse, status: number, code: string): void {
  response.writeHead(status).end(`<Error><Code>${code}</Code><Message>Please try again.</Message></Error>`);
}
