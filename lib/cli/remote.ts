import { Host, quote, type RunResult, type SshOptions } from "../host";
import { type RemoteOptions, sshTargets } from "./ssh-options";

/** Commands have deadlines of their own; a log may be followed for a day. */
const COMMAND_MS = 86_400_000;
/** Exit codes if the shell or Docker could not run the command at all: the host has no daemon, or it is down. */
const CANNOT_RUN = new Set([125, 126, 127]);

/** The connection was lost while the command ran. It may still be running there, so no other peer must start it again. */
class LostMidway extends Error {}

/**
 * Runs the same command on the first peer that answers, and passes on what it prints and how it ends.
 * Returns its exit code.
 */
export function runRemotely(args: readonly string[], o: RemoteOptions): Promise<number> {
  return onFirstPeer(o, async (host) => {
    const { code, stderr } = await passedOn(host, args);
    if (CANNOT_RUN.has(code)) throw new Error(`${host.target}: ${stderr.trim() || `exit code ${code}`}`);
    return code;
  });
}

/** Tries each --ssh in turn, until `work` succeeds there. */
export async function onFirstPeer<T>(o: RemoteOptions, work: (host: Host) => Promise<T>): Promise<T> {
  const problems: string[] = [];
  for (const target of await sshTargets(o)) {
    try {
      const host = await connect(target);
      return await work(host).finally(() => host.close());
    } catch (error) {
      if (error instanceof LostMidway) throw error;
      problems.push((error as Error).message);
    }
  }
  throw new Error(`could not run the command on any peer:\n  ${problems.join("\n  ")}`);
}

async function connect(target: SshOptions): Promise<Host> {
  const host = await Host.connect(target);
  if (target.hostKey === undefined) {
    process.stderr.write(
      `warning: ${host.target} has an unknown host key, which was not checked; pin it with --host-key '${host.hostKey}'\n`,
    );
  }
  if (target.jump && target.jump.hostKey === undefined) {
    process.stderr.write(
      `warning: the jump host's key was not checked; pin it with --jump-host-key '${host.jumpHostKey}'\n`,
    );
  }
  return host;
}

async function passedOn(host: Host, args: readonly string[]): Promise<RunResult> {
  let hasBegun = false;
  const onOutput = (chunk: Buffer, from: "stdout" | "stderr"): void => {
    hasBegun = true;
    process[from].write(chunk);
  };
  try {
    const command = ["milvus-onprem", ...args].map(quote).join(" ");
    return await host.run(command, { deadlineMs: COMMAND_MS, what: args.join(" "), onOutput });
  } catch (error) {
    throw hasBegun
      ? new LostMidway(`${(error as Error).message}. The command may still be running there`)
      : error;
  }
}
