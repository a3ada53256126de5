import { AsyncLocalStorage } from "node:async_hooks";
import * as http from "node:http";
import * as https from "node:https";
import { Client } from "minio";
import type { S3Storage } from "../cluster/spec";

type Endpoint = Pick<S3Storage, "host" | "port" | "tls" | "region" | "pathStyle" | "caPem">;

interface Keys {
  readonly accessKey?: string;
  readonly secretKey?: string;
}

/** A client of an S3 store that sends each request once: S3Calls decides what to repeat. */
export function s3Client({ host, port, tls, region, pathStyle, caPem }: Endpoint, keys: Keys): Client {
  return new Client({
    endPoint: host,
    port,
    useSSL: tls,
    region,
    pathStyle,
    transport: s3Transport(tls),
    ...keys,
    transportAgent: tls
      ? new https.Agent({ ca: caPem, keepAlive: true })
      : new http.Agent({ keepAlive: true }),
    retryOptions: { disableRetry: true },
  });
}

/** A request fails if no data is exchanged for this long. */
const IDLE_MS = 60_000;
/** Enough of an error's text to find the reason in it. */
const REASON_BYTES = 16 * 1024;

/** "Error responses" of Amazon's S3 API reference. 408, 499 and 520 come from proxies in front of a store. */
const TEMPORARY = new Set([408, 429, 499, 500, 502, 503, 504, 520]);

/** The store can't answer now, and asks to try again. */
export class NotNow extends Error {}

const signals = new AsyncLocalStorage<AbortSignal>();

/** Ends the requests of a call with the signal: the client itself can't stop a request. */
export function endingWith<T>(signal: AbortSignal, call: () => Promise<T>): Promise<T> {
  return signals.run(signal, call);
}

type Transport = Pick<typeof http, "request">;
type Receive = (response: http.IncomingMessage) => void;

/**
 * Turns answers that ask to try again into errors of the request. The client itself would not read such an answer, and so lose the reason
 * and the connection.
 */
function s3Transport(tls: boolean): Transport {
  const send = tls ? https.request : http.request;
  const request = (options: https.RequestOptions, receive: Receive): http.ClientRequest => {
    const sent = send({ ...options, signal: signals.getStore() }, (response) => {
      if (!TEMPORARY.has(response.statusCode!)) return receive(response);
      void reasonOf(response).then((reason) => {
        sent.emit("error", new NotNow(reason));
        // Don't send the rest of the body.
        if (!sent.writableFinished) sent.destroy();
      });
    });
    return sent.setTimeout(IDLE_MS, () =>
      sent.destroy(new Error(`no data was exchanged for ${IDLE_MS / 1000} s`)),
    );
  };
  return { request } as Transport;
}

/** "SlowDown: Please reduce your request rate." */
async function reasonOf(response: http.IncomingMessage): Promise<string> {
  let text = "";
  try {
    for await (const chunk of response) if (text.length < REASON_BYTES) text += String(chunk);
  } catch {
    // The status alone is enough.
  }
  const said = ["Code", "Message"].flatMap((tag) => new RegExp(`<${tag}>([^<]+)<`).exec(text)?.[1] ?? []);
  return said.length > 0 ? said.join(": ") : `it returned ${response.statusCode}`;
}
