import * as https from "node:https";
import type { IncomingMessage } from "node:http";
import { followDaemon, Keepalive, SIGN_MS } from "../../api/keepalive";
import { checkPeerIdentity } from "../../api/peer-certificate";
import { connectTcp, peerClient, type PeerTls } from "../../api/peers";
import type { ProblemReply } from "../../api/wire";
import { hostPort } from "../../cluster/host";
import type { PeerAddress } from "../../cluster/spec";
import { messageOf } from "../../util/wait";

/** Where another peer's daemon is, and how to authenticate to it. */
interface DaemonAddress {
  readonly peer: PeerAddress;
  readonly port: number;
  /** Certificate and key of this peer, and the only CA that is trusted. */
  readonly tls: PeerTls;
}

export interface PeerRequest {
  readonly method: "GET" | "POST";
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  readonly signal: AbortSignal;
}

/** A host that is gone doesn't even refuse the connection. */
const CONNECT_MS = 5_000;
/** For error documents and the results of tasks. */
const TEXT_LIMIT = 4 << 20;
/** How often the VM is asked for a connection. Its kernel answers at once, however busy its programs are. */
const VM_CHECK = { everyMs: 1_000, misses: 4 };

/**
 * Sends a request to another peer's daemon over mutual TLS, and returns the response before its body is read. Throws with the peer's name
 * if it can't be reached, is another peer than expected, or answers with an error. Reading the body fails if the peer is lost meanwhile.
 */
export async function askPeer(to: DaemonAddress, request: PeerRequest): Promise<IncomingMessage> {
  const { name } = to.peer;
  const lost = new AbortController();
  const unwatch = watchPeer(to, (reason) => lost.abort(reason));
  const signal = AbortSignal.any([request.signal, lost.signal]);
  const failure = (error: unknown): Error => {
    const why = signal.aborted ? signal.reason : error;
    return new Error(`${name}: its daemon cannot be reached: ${messageOf(why)}`, { cause: error });
  };
  const response = await send(to, { ...request, signal }).catch((error: unknown) => {
    unwatch();
    throw failure(error);
  });
  response.once("close", unwatch);
  lost.signal.addEventListener("abort", () => response.destroy(failure(lost.signal.reason)));
  const status = response.statusCode ?? 0;
  if (status >= 200 && status < 300) return response;
  throw new Error(`${name}: ${problemIn(status, await textOf(response))}`);
}

/** Reads a response to its end. */
export async function textOf(response: IncomingMessage): Promise<string> {
  let text = "";
  response.setEncoding("utf8");
  for await (const chunk of response as AsyncIterable<string>) {
    text += chunk;
    if (text.length > TEXT_LIMIT) throw new Error(`the response is longer than ${TEXT_LIMIT >> 20} MiB`);
  }
  return text;
}

function send({ peer, port, tls }: DaemonAddress, o: PeerRequest): Promise<IncomingMessage> {
  const body = o.body === undefined ? undefined : JSON.stringify(o.body);
  const type = body === undefined ? {} : { "content-type": "application/json" };
  const options: https.RequestOptions = {
    method: o.method,
    path: o.path,
    headers: { ...type, ...o.headers },
    signal: o.signal,
    host: peer.address,
    port,
    servername: peer.name,
    minVersion: "TLSv1.2",
    agent: false,
    ca: tls.ca,
    cert: tls.cert,
    key: tls.key,
    checkServerIdentity: checkPeerIdentity,
  };
  return new Promise((resolve, reject) => {
    const request = https.request(options, resolve);
    request.on("error", reject);
    const late = new Error(`no connection in ${CONNECT_MS / 1000} s`);
    const timer = setTimeout(() => request.destroy(late), CONNECT_MS);
    request.on("socket", (socket) => socket.once("secureConnect", () => clearTimeout(timer)));
    request.on("close", () => clearTimeout(timer));
    request.end(body);
  });
}

function problemIn(status: number, text: string): string {
  try {
    return (JSON.parse(text) as ProblemReply).detail;
  } catch {
    return `it returned ${status} without a reason; does another program listen on its daemon's port?`;
  }
}

/**
 * Watches a peer that works for this one. The work may take an hour, and if the VM loses power meanwhile, the connection just stays silent.
 * Calls `onLost` once, when the VM has been gone for 5 s or its daemon has hung for 30 s. Returns a function that ends the watch.
 */
function watchPeer({ peer, port, tls }: DaemonAddress, onLost: (reason: Error) => void): () => void {
  const { address } = peer;
  const lost = (reason: Error): void => {
    stop();
    onLost(reason);
  };
  const silent = `nothing responds at ${hostPort(address, port)}; check that the VM is up and has its network`;
  const vm: Keepalive = new Keepalive({
    ...VM_CHECK,
    ask: () => void isUp(address, port).then((yes) => yes && vm.heard()),
    onLost: () => lost(new Error(silent)),
  });
  const client = peerClient(peer, port, tls, SIGN_MS);
  const unfollow = followDaemon(() => client.answers(), lost);
  const stop = (): void => {
    vm.stop();
    unfollow();
  };
  return stop;
}

function isUp(host: string, port: number): Promise<boolean> {
  return connectTcp(host, port, VM_CHECK.everyMs * VM_CHECK.misses).then(
    // Nothing was sent, so the connection needs no orderly end.
    (socket) => Boolean(socket.resetAndDestroy()),
    // A refusal is an answer, too.
    (error: NodeJS.ErrnoException) => error.code === "ECONNREFUSED",
  );
}
