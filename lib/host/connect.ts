import type { Duplex } from "node:stream";
import type { Client } from "ssh2";
import { retry } from "../util/retry";
import { messageOf } from "../util/wait";
import { abortedError, attempt, parsePin, type HostKeyPin, type Session } from "./attempt";
import { credentialsOf } from "./credentials";
import { HostError } from "./errors";
import {
  DEFAULT_SSH_PORT,
  DEFAULT_TIMEOUT_SECONDS,
  jumpName,
  targetName,
  type LoginOptions,
  type SshOptions,
} from "./options";

/** A session with the VM, and with the jump host that carries it. */
export interface Connection extends Session {
  readonly jump?: Session;
}

/** For a single try. The one at the deadline needs a round trip, and a packet lost in a booting network must not use up all the time. */
const ATTEMPT_MS = { least: 250, most: 20_000 };

/**
 * Logs in, through the jump host if there is one. Tries again until the deadline if the server doesn't answer properly.
 * Throws a HostError: "authentication" and "host-key" at once, "unreachable" at the deadline.
 */
export async function openConnection(o: SshOptions, signal?: AbortSignal): Promise<Connection> {
  const deadline = performance.now() + (o.timeoutSeconds ?? DEFAULT_TIMEOUT_SECONDS) * 1000;
  if (o.jump === undefined) return await login(o, targetName(o), deadline, undefined, signal);
  await credentialsOf(o); // report a bad key for the VM before the jump host is asked
  const jump = await login(o.jump, jumpName(o.jump), deadline, undefined, signal);
  try {
    return { ...(await login(o, targetName(o), deadline, jump, signal)), jump };
  } catch (error) {
    jump.socket.destroy();
    throw error;
  }
}

async function login(
  o: LoginOptions,
  target: string,
  deadline: number,
  jump: Session | undefined,
  signal: AbortSignal | undefined,
): Promise<Session> {
  const credentials = await credentialsOf(o);
  const pin = pinOf(o, target);
  const started = performance.now();
  const left = (): number =>
    Math.max(ATTEMPT_MS.least, Math.min(ATTEMPT_MS.most, deadline - performance.now()));
  let tries = 0;
  const once = async (): Promise<Session> => {
    tries += 1;
    const sock = jump && (await tunnel(jump, o, target, left(), signal));
    return attempt({ login: o, target, credentials, pin, timeoutMs: left(), signal, sock });
  };
  const when = (error: unknown): boolean => !(error instanceof HostError);
  return retry(once, { maxMs: 2_000, budgetMs: deadline - started, signal, when }).catch((error: unknown) => {
    if (signal?.aborted) throw abortedError(target, error);
    throw when(error) ? unreachable(target, tries, started, error) : error;
  });
}

function pinOf(o: LoginOptions, target: string): HostKeyPin | undefined {
  if (o.hostKey === undefined) return undefined;
  try {
    return parsePin(o.hostKey);
  } catch (error) {
    throw new HostError("options", target, {
      what: "cannot use the pinned host key",
      why: messageOf(error),
      fix: "Pin a line of `ssh-keyscan` or of /etc/ssh/ssh_host_ed25519_key.pub",
    });
  }
}

async function tunnel(
  { client }: Session,
  { host, port = DEFAULT_SSH_PORT }: LoginOptions,
  target: string,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<Duplex> {
  try {
    return await openChannel(client, { host, port, timeoutMs, signal });
  } catch (error) {
    if (signal?.aborted) throw abortedError(target, error);
    if (!isProhibited(error)) throw error;
    const explanation = {
      what: "cannot go through the jump host",
      why: `it refuses to forward connections (${messageOf(error)})`,
      fix: "Set AllowTcpForwarding yes (or local) in the jump host's sshd_config",
    };
    throw new HostError("unreachable", target, explanation, { cause: error });
  }
}

function unreachable(target: string, tries: number, started: number, cause: unknown): HostError {
  const seconds = Math.round((performance.now() - started) / 1000);
  const explanation = {
    what: "cannot be reached",
    why: `no SSH login within ${seconds} s (${tries} tries), last: ${messageOf(cause)}`,
    fix: "Check the address and port, that the VM is up, and that a firewall lets this machine in; raise timeout_seconds for a VM that boots slowly",
  };
  return new HostError("unreachable", target, explanation, { cause });
}

export interface ChannelOptions {
  readonly host: string;
  readonly port: number;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

/**
 * Connects to a port through an SSH server. Rejects with the server's answer, with the signal's reason, or at the deadline: sshd itself
 * waits two minutes for an address that doesn't answer.
 */
export async function openChannel(
  client: Client,
  { host, port, timeoutMs, signal }: ChannelOptions,
): Promise<Duplex> {
  signal?.throwIfAborted();
  const opening = new Promise<Duplex>((resolve, reject) => {
    client.forwardOut("127.0.0.1", 0, host, port, (error, channel) =>
      error ? reject(error) : resolve(channel),
    );
  });
  const end = new AbortController();
  try {
    return await Promise.race([opening, late(timeoutMs, signal, end.signal)]);
  } catch (error) {
    // Nobody would use a channel that opens later.
    opening.then((channel) => channel.destroy()).catch(() => undefined);
    throw error;
  } finally {
    end.abort();
  }
}

/** Rejects when the time is over, or the signal fires, unless `end` comes first. */
function late(ms: number, signal: AbortSignal | undefined, end: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    const timer = setTimeout(() => reject(new Error(`timed out after ${Math.round(ms / 1_000)} s`)), ms);
    end.addEventListener("abort", () => clearTimeout(timer));
    signal?.addEventListener("abort", () => reject(signal.reason as Error), { signal: end });
  });
}

/** SSH_OPEN_ADMINISTRATIVELY_PROHIBITED of RFC 4254, section 5.1. */
export function isProhibited(error: unknown): boolean {
  return (error as { reason?: unknown }).reason === 1;
}
