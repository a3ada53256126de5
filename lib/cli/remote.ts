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
export async function runRemotely(args: readonly string[], o: RemoteOptions): Promise<number> {
  const targets = await sshTargets(o);
  const problems: string[] = [];
  for (const target of targets) {
    const code = await runOn(target, args).catch((error: unknown) => {
      if (error instanceof LostMidway) throw error;
      problems.push((error as Error).message);
      return undefined;
    });
    if (code !== undefined) return code;
  }
  throw new Error(`could not run the command on any peer:\n  ${problems.join("\n  ")}`);
}

async function runOn(target: SshOptions, args: readonly string[]): Promise<number> {
  const host = await Host.connect(target);
  try {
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
    const { code, stderr } = await passedOn(host, args);
    if (CANNOT_RUN.has(code)) throw new Error(`${host.target}: ${stderr.trim() || `exit code ${code}`}`);
    return code;
  } finally {
    host.close();
  }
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
