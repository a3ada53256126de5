import { createHash } from "node:crypto";
import * as net from "node:net";
import type { Duplex } from "node:stream";
import type { AnyAuthMethod, Client, ConnectConfig } from "ssh2";
import { messageOf } from "../util/wait";
import { enableCertificates } from "./certificate-auth";
import type { Credential } from "./credentials";
import { HostError } from "./errors";
import { DEFAULT_SSH_PORT, type LoginOptions } from "./options";

export interface Attempt {
  readonly login: LoginOptions;
  /** How errors name the server. */
  readonly target: string;
  readonly credentials: readonly Credential[];
  readonly pin: HostKeyPin | undefined;
  /** Time for TCP, key exchange and authentication together. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** A channel through a jump host, instead of a TCP connection of our own. */
  readonly sock?: Duplex;
}

/** A server that let us in. */
export interface Session {
  readonly client: Client;
  readonly hostKey: HostKey;
  /** The connection that carries it. */
  readonly socket: Duplex;
}

/** ssh2 gives up after this many unanswered questions, so a server that is gone is noticed after 30 s. */
const KEEPALIVE_COUNT = 5;
const KEEPALIVE_MS = 5_000;

/** Strongest first; every OpenSSH since 7.2 has these. ssh2's own default lists ssh-ed25519 only where Node supports it. */
const HOST_KEY_ALGORITHMS = [
  "ssh-ed25519",
  "ecdsa-sha2-nistp256",
  "ecdsa-sha2-nistp384",
  "ecdsa-sha2-nistp521",
  "rsa-sha2-512",
  "rsa-sha2-256",
];

/**
 * Tries to log in once. Throws a HostError if another try is useless ("authentication", "host-key", "aborted"), and the plain error
 * of a server that may answer later.
 */
export async function attempt(a: Attempt): Promise<Session> {
  const { Client } = (await import("ssh2")).default;
  const client = new Client();
  let presented: HostKey | undefined;
  let denied: HostKey | undefined;
  const verify = (blob: Buffer): boolean => {
    presented = hostKeyOf(blob);
    const accepted = a.pin === undefined || a.pin.fingerprint === presented.fingerprint;
    if (!accepted) denied = presented;
    return accepted;
  };
  const socket = a.sock ?? dial(a.login);
  try {
    await ready(client, connectConfig(a, socket, verify), a.signal);
  } catch (error) {
    socket.destroy();
    throw finalError(a, denied, error) ?? error;
  }
  if (presented === undefined) throw new Error("the server presented no host key");
  return { client, hostKey: presented, socket };
}

function dial({ host, port = DEFAULT_SSH_PORT }: LoginOptions): net.Socket {
  // ssh2 listens for errors once it has the socket, which it never gets if the signal has fired by then.
  return net.connect({ host, port }).on("error", () => undefined);
}

/** For a server to answer our goodbye. One that is gone never does. */
const GOODBYE_MS = 2_000;

/** Ends a session. If the server is gone, its socket would otherwise keep this program from ending for a quarter of an hour. */
export function hangUp({ client, socket }: Session): void {
  client.end();
  setTimeout(() => socket.destroy(), GOODBYE_MS).unref();
}

function connectConfig(a: Attempt, socket: Duplex, hostVerifier: (blob: Buffer) => boolean): ConnectConfig {
  return {
    username: a.login.user,
    sock: socket as ConnectConfig["sock"],
    readyTimeout: a.timeoutMs,
    keepaliveInterval: KEEPALIVE_MS,
    keepaliveCountMax: KEEPALIVE_COUNT,
    algorithms: { serverHostKey: hostKeyAlgorithms(a.pin) as never },
    authHandler: a.credentials.map((c) => c.method) as AnyAuthMethod[],
    hostVerifier,
  };
}

function ready(client: Client, config: ConnectConfig, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(new Error("stopped"));
    signal?.addEventListener("abort", onAbort, { once: true });
    const settle = (act: () => void): void => {
      signal?.removeEventListener("abort", onAbort);
      act();
    };
    client.once("ready", () => settle(resolve));
    client.once("close", () => settle(() => reject(new Error("the server closed the connection"))));
    client.on("error", (error: Error & { level?: string }) => {
      // When an agent refuses, ssh2 continues with the next way to log in.
      if (error.level !== "agent") settle(() => reject(error));
    });
    if (signal?.aborted) return onAbort();
    client.connect(config);
    enableCertificates(client);
    client.setNoDelay(true); // requests are many small packets, which would otherwise wait 40 ms for an acknowledgement
  });
}

function finalError(a: Attempt, denied: HostKey | undefined, error: unknown): HostError | undefined {
  const { level } = error as { level?: string };
  const message = messageOf(error);
  if (a.signal?.aborted) return abortedError(a.target, error);
  if (denied !== undefined && a.pin !== undefined) return hostKeyError(a.target, denied, a.pin);
  if (level === "client-authentication" || /authentication failures/i.test(message))
    return authenticationError(a, error);
  if (!/no matching/i.test(message)) return undefined;
  const explanation = {
    what: "cannot agree with the SSH server on how to encrypt",
    why: message,
    fix: "Update the SSH server: OpenSSH 7.2 or later is needed",
  };
  return new HostError("unreachable", a.target, explanation, { cause: error });
}

export function abortedError(target: string, cause?: unknown): HostError {
  const explanation = {
    what: "stopped",
    why: "the operation was cancelled",
    fix: "Run it again to continue",
  };
  return new HostError("aborted", target, explanation, { cause });
}

function hostKeyError(target: string, denied: HostKey, pin: HostKeyPin): HostError {
  const pinned = [pin.type, pin.fingerprint].filter(Boolean).join(" ");
  return new HostError("host-key", target, {
    what: "refused to log in because the host key differs from the pinned one",
    why: `the host presented ${denied.type} ${denied.fingerprint}, pinned is ${pinned}`,
    fix:
      "If the machine was reinstalled on purpose, pin its new key " +
      "(on the machine: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub); otherwise, someone may be intercepting the connection",
  });
}

function authenticationError(a: Attempt, cause: unknown): HostError {
  const explanation = {
    what: "cannot log in",
    why: `the host rejected user ${JSON.stringify(a.login.user)}; tried ${a.credentials.map((c) => c.label).join(", ")}`,
    fix: `Check the user name, and that the key is in ~${a.login.user}/.ssh/authorized_keys on the host`,
  };
  return new HostError("authentication", a.target, explanation, { cause });
}

/** A host key as a server presents it. */
interface HostKey {
  /** E.g. "ssh-ed25519". */
  readonly type: string;
  /** OpenSSH line without comment: "ssh-ed25519 AAAA…". */
  readonly line: string;
  /** "SHA256:…" as ssh-keygen -l prints it. */
  readonly fingerprint: string;
}

/** The key that a server must present. */
export interface HostKeyPin {
  /** Known if a whole key is pinned. The server is then asked for a key of this type. */
  readonly type?: string;
  readonly fingerprint: string;
}

/** Reads the key blob of RFC 4253, which starts with the length and name of its type. */
function hostKeyOf(blob: Buffer): HostKey {
  const type = blob.toString("latin1", 4, 4 + blob.readUInt32BE(0));
  const digest = createHash("sha256").update(blob).digest("base64").replace(/=+$/, "");
  return { type, line: `${type} ${blob.toString("base64")}`, fingerprint: `SHA256:${digest}` };
}

/** Reads `ssh-ed25519 AAAA… [comment]`, a known_hosts line, or `SHA256:…`. Throws an Error that says what was expected. */
export function parsePin(text: string): HostKeyPin {
  const words = text.trim().split(/\s+/);
  if (words.length === 1 && /^SHA256:[A-Za-z0-9+/]{43}=?$/.test(words[0]!)) {
    return { fingerprint: words[0]!.replace(/=$/, "") };
  }
  const at = words.findIndex((word) => /^(ssh|ecdsa)-[a-z0-9-]+$/.test(word));
  const blob = Buffer.from(words[at + 1] ?? "", "base64");
  if (at < 0 || blob.length < 16 || blob.readUInt32BE(0) !== words[at]?.length) {
    throw new Error(
      `host key ${JSON.stringify(text.trim().slice(0, 40))} is neither an OpenSSH public key (ssh-ed25519 AAAA…) nor a fingerprint (SHA256:…)`,
    );
  }
  const { type, fingerprint } = hostKeyOf(blob);
  return { type, fingerprint };
}

/** Those of the pinned type come first, so that a server with several keys presents the pinned one. */
function hostKeyAlgorithms(pin: HostKeyPin | undefined): string[] {
  const isPinned = (algorithm: string): boolean =>
    pin?.type === "ssh-rsa" ? /rsa/.test(algorithm) : algorithm === pin?.type;
  return [...HOST_KEY_ALGORITHMS].sort((a, b) => Number(isPinned(b)) - Number(isPinned(a)));
}
