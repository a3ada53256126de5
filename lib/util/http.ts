import * as http from "node:http";
import * as https from "node:https";

/** A client for HTTP and HTTPS. */
export interface Http {
  get(url: string, timeoutMs: number): Promise<HttpAnswer>;
  send(request: HttpRequest): Promise<HttpAnswer>;
}

export interface HttpRequest {
  readonly method: string;
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
  readonly timeoutMs: number;
}

export interface HttpAnswer {
  readonly status: number;
  readonly body: string;
}

/** Answers are health reports and similar. */
const BODY_LIMIT = 4 << 20;

export class HttpTimeout extends Error {}

/** For health and admin endpoints of components, with the cluster's CA and the peer's certificate in `tls`. Without `tls`, it trusts public CAs. */
export class HttpClient implements Http {
  private readonly agents: Readonly<Record<"http" | "https", http.Agent | false>>;

  /** `keepAlive` is for polling: a TLS handshake costs ten times as much CPU time as a request. */
  constructor(
    private readonly tls?: { ca: string; cert: string; key: string },
    { keepAlive = false } = {},
  ) {
    const pool = { keepAlive };
    this.agents = { http: keepAlive && new http.Agent(pool), https: keepAlive && new https.Agent(pool) };
  }

  get(url: string, timeoutMs: number): Promise<HttpAnswer> {
    return this.send({ method: "GET", url, timeoutMs });
  }

  /** For responses of any size: the caller reads or destroys the result. */
  open(url: string, headers: HttpRequest["headers"], signal: AbortSignal): Promise<http.IncomingMessage> {
    return new Promise((resolve, reject) =>
      this.request(url, { headers, signal }, resolve).on("error", reject).end(),
    );
  }

  send({ method, url, headers, body, timeoutMs }: HttpRequest): Promise<HttpAnswer> {
    let timer: NodeJS.Timeout | undefined;
    return new Promise<HttpAnswer>((resolve, reject) => {
      const receive = (response: http.IncomingMessage): void => {
        let text = "";
        response.setEncoding("utf8");
        response.on("data", (chunk: string) => (text = (text + chunk).slice(0, BODY_LIMIT)));
        response.on("error", reject);
        response.on("end", () => resolve({ status: response.statusCode ?? 0, body: text }));
      };
      const request = this.request(url, { method, headers }, receive);
      request.on("error", reject).end(body);
      timer = setTimeout(
        () => request.destroy(new HttpTimeout(`timed out after ${timeoutMs} ms`)),
        timeoutMs,
      );
    }).finally(() => clearTimeout(timer));
  }

  private request(
    url: string,
    o: http.RequestOptions,
    receive: (response: http.IncomingMessage) => void,
  ): http.ClientRequest {
    return url.startsWith("https:")
      ? https.request(url, { ...o, agent: this.agents.https, ...this.tls }, receive)
      : http.request(url, { ...o, agent: this.agents.http }, receive);
  }
}
