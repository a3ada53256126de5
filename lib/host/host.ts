import type { Duplex } from "node:stream";
import type { Client, ClientChannel } from "ssh2";
import { hostPort } from "../cluster/host";
import { messageOf } from "../util/wait";
import { collectOutput, DeadlineExceeded, sendInput } from "./command-io";
import { isProhibited, openChannel, openConnection, type Connection } from "./connect";
import { HostError } from "./errors";
import { DEFAULT_DEADLINE_MS, lastLines, Machine, nameOf, type RunOptions, type RunResult } from "./machine";
import { hangUp } from "./attempt";
import { commandLine, SUDO_PROBE, SUDO_REFUSALS, withPassword, type Sudo } from "./remote-command";
import { targetName, type SshOptions } from "./options";

/** As long as for a TCP connection of our own. */
const FORWARD_MS = 10_000;

/** A machine over one SSH connection. */
export class Host extends Machine {
  /** OpenSSH line of the host key that was presented, e.g. "ssh-ed25519 AAAA…". */
  readonly hostKey: string;
  /** The same of the jump host, where there is one. */
  readonly jumpHostKey: string | undefined;
  /** Resolves when the connection has ended, on either side. */
  readonly closed: Promise<void>;
  readonly #sudo: Sudo;
  #lost: string | undefined;

  private constructor(
    readonly target: string,
    private readonly connection: Connection,
    o: SshOptions,
  ) {
    super();
    this.hostKey = connection.hostKey.line;
    this.jumpHostKey = connection.jump?.hostKey.line;
    this.closed = new Promise((resolve) => connection.client.once("close", () => resolve()));
    this.#sudo = (o.sudo ?? o.user !== "root") && { password: o.sudoPassword };
    connection.client.on("error", (error) => (this.#lost ??= error.message));
    connection.jump?.client.on("error", (error) => (this.#lost ??= `jump host: ${error.message}`));
  }

  /**
   * Logs in, and tries again while the VM boots. When the signal fires, now or later, the connection is closed, and whatever
   * runs over it fails with kind "aborted". Throws HostError.
   */
  static async connect(o: SshOptions, signal?: AbortSignal): Promise<Host> {
    const host = new Host(targetName(o), await openConnection(o, signal), o);
    const onAbort = (): void => {
      host.#lost = "aborted";
      host.connection.client.destroy();
    };
    signal?.addEventListener("abort", onAbort, { once: true });
    host.connection.client.once("close", () => signal?.removeEventListener("abort", onAbort));
    await host.#checkSudoPassword().catch((error: unknown) => {
      host.close();
      throw error;
    });
    return host;
  }

  /** Sends nothing but the password. With more input, sudo would retry a wrong one with the following lines, and might lock the account. */
  async #checkSudoPassword(): Promise<void> {
    if (!this.#sudo || this.#sudo.password === undefined) return;
    const o = { input: `${this.#sudo.password}\n` };
    const result = await exec(this.connection.client, SUDO_PROBE, o, DEFAULT_DEADLINE_MS).catch(
      (error: unknown) => {
        throw this.#failure(error, "check the sudo password", DEFAULT_DEADLINE_MS);
      },
    );
    if (result.code !== 0) throw this.#sudoError(result);
  }

  async run(script: string, o: RunOptions = {}): Promise<RunResult> {
    const deadlineMs = o.deadlineMs ?? DEFAULT_DEADLINE_MS;
    const command = commandLine(script, this.#sudo);
    const input = withPassword(o.input, this.#sudo);
    const result = await exec(this.connection.client, command, { ...o, input }, deadlineMs).catch(
      (error: unknown) => {
        throw this.#failure(error, nameOf(script, o), deadlineMs);
      },
    );
    if (this.#sudo && result.code !== 0 && SUDO_REFUSALS.test(result.stderr)) throw this.#sudoError(result);
    return result;
  }

  /** A connection to a port as seen from the VM, e.g. ("127.0.0.1", 19500). */
  async forward(host: string, port: number): Promise<Duplex> {
    try {
      return await openChannel(this.connection.client, { host, port, timeoutMs: FORWARD_MS });
    } catch (error) {
      throw this.#forwardError(hostPort(host, port), error as Error);
    }
  }

  close(): void {
    hangUp(this.connection);
    if (this.connection.jump) hangUp(this.connection.jump);
  }

  #failure(error: unknown, what: string, deadlineMs: number): HostError {
    if (this.#lost === "aborted") {
      return this.failed("aborted", what, "the operation was cancelled", "Run it again to continue", error);
    }
    if (error instanceof DeadlineExceeded) return this.late(what, deadlineMs, error);
    if (error instanceof ConnectionLost) {
      const why = `lost the SSH connection (${this.#lost ?? error.message})`;
      return this.failed("connection-lost", what, why, "Check that the host is up, and run it again", error);
    }
    return this.failed("command", what, messageOf(error), "Check the input on this machine", error);
  }

  #sudoError(result: RunResult): HostError {
    const hasPassword = this.#sudo && this.#sudo.password !== undefined;
    const fix = hasPassword
      ? "Check the sudo password, and that sudoers allows the user all commands"
      : "Allow the user to run sudo without a password (NOPASSWD in /etc/sudoers.d), set ssh.sudoPassword (--sudo-password-file), or log in as root";
    const tty = /must have a tty/.test(result.stderr)
      ? '. Also turn off requiretty for the user: "Defaults:USER !requiretty"'
      : "";
    return new HostError("sudo", this.target, {
      what: "cannot become root",
      why: `sudo ${hasPassword ? "-S" : "-n"}: ${lastLines(result)}`,
      fix: fix + tty,
    });
  }

  #forwardError(to: string, cause: Error): HostError {
    const what = `connect to ${to} from the host`;
    if (!isProhibited(cause)) {
      const fix = "Check that the service runs and listens there";
      return this.failed("unreachable", what, this.#lost ?? cause.message, fix, cause);
    }
    const fix = "Set AllowTcpForwarding yes (or local) in the host's sshd_config";
    return this.failed("unreachable", what, "its SSH server refuses to forward connections", fix, cause);
  }
}

/** The connection ended before the command did. */
class ConnectionLost extends Error {}

/** Runs one command in one channel. Rejects with DeadlineExceeded, ConnectionLost, or the error of the input stream. */
async function exec(client: Client, command: string, o: RunOptions, deadlineMs: number): Promise<RunResult> {
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise((resolve, reject) => {
      let channel: ClientChannel | undefined;
      timer = setTimeout(() => {
        channel?.signal("TERM");
        channel?.close();
        reject(new DeadlineExceeded());
      }, deadlineMs);
      client.exec(command, (error, opened) => {
        if (error) return reject(new ConnectionLost(error.message));
        channel = opened;
        // Listen right away: the exit of a quick command may be in the packet that is being read.
        ended(channel, o).then(resolve, reject);
      });
    });
  } catch (error) {
    throw messageOf(error) === "Not connected" ? new ConnectionLost("Not connected") : error;
  } finally {
    clearTimeout(timer);
  }
}

function ended(channel: ClientChannel, o: RunOptions): Promise<RunResult> {
  const output = collectOutput(channel, channel.stderr, o);
  channel.on("error", () => undefined); // "close" follows, and says what happened
  return new Promise((resolve, reject) => {
    let code: number | undefined;
    channel.once("exit", (exit: number | null) => (code = exit ?? -1));
    channel.once("close", () => {
      if (code === undefined) reject(new ConnectionLost("the connection ended while the command ran"));
      else resolve({ code, ...output() });
    });
    sendInput(channel, o.input, (error) => {
      reject(error);
      channel.close();
    });
  });
}
