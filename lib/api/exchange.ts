import * as http from "node:http";
import * as net from "node:net";
import { pipeline, type Duplex, type Readable } from "node:stream";
import * as tls from "node:tls";
import { checkPeerIdentity } from "./peer-certificate";

export interface Call {
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
  /** Sent unchanged, instead of a body. */
  readonly content?: { readonly stream: Readable; readonly bytes: number };
  readonly headers?: Readonly<Record<string, string>>;
}

/** Whom to trust, and how to log in. */
export interface Credentials {
  /** Certificate of the cluster's CA (PEM). Undefined trusts anybody, and is only for the first contact. */
  readonly caPem?: string;
  /** Name (or IP address) that the daemon's certificate must have. */
  readonly servername: string;
  readonly token?: string;
  readonly cert?: string;
  readonly key?: string;
}

/** Sends one request over `raw`, and resolves with the response's head. */
export function exchange(
  raw: Duplex,
  who: Credentials,
  call: Call,
  signal: AbortSignal,
): Promise<http.IncomingMessage> {
  const { method, path, body, content } = call;
  const payload = body === undefined ? undefined : Buffer.from(JSON.stringify(body));
  const headers = {
    host: net.isIPv6(who.servername) ? `[${who.servername}]` : who.servername,
    connection: "close",
    ...(who.token !== undefined && { authorization: `Bearer ${who.token}` }),
    ...(payload && { "content-type": "application/json", "content-length": payload.length }),
    ...(content && { "content-type": "application/octet-stream", "content-length": content.bytes }),
    ...call.headers,
  };
  return new Promise((resolve, reject) => {
    const createConnection = (): Duplex => secure(raw, who);
    const request = http.request({ method, path, headers, signal, createConnection }, resolve);
    request.on("error", reject);
    if (content) pipeline(content.stream, request, (error) => error && reject(error));
    else request.end(payload);
  });
}

/** Node sends nothing, and so no token, before it has verified the server. */
function secure(raw: Duplex, { servername, caPem, cert, key }: Credentials): tls.TLSSocket {
  // Only a host name is allowed here (RFC 6066, section 3): no IP address, and not the host:port of a first contact.
  const isName = !net.isIP(servername) && !servername.includes(":");
  return tls.connect({
    socket: raw,
    ca: caPem,
    rejectUnauthorized: caPem !== undefined,
    checkServerIdentity: checkPeerIdentity,
    cert,
    key,
    minVersion: "TLSv1.2",
    ...(isName ? { servername } : { host: servername }),
  });
}
