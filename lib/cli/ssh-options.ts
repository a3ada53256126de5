/** How commands log in to a VM. */
import type { Command } from "commander";
import { readSshTarget, type SshTarget } from "../cluster/ssh-target";
import type { SshOptions } from "../host";
import { credentialsOf, GIVE_PASSPHRASE } from "../host/credentials";
import { readText } from "../util/user-text";
import { collect } from "./arguments";
import { askSecret } from "./ask-secret";
import { UsageError } from "./exit";

export interface RemoteOptions {
  readonly ssh?: readonly string[];
  readonly identityFile?: string;
  readonly passphraseFile?: string;
  readonly sudoPasswordFile?: string;
  readonly hostKey?: readonly string[];
  readonly jump?: string;
  readonly jumpHostKey?: string;
}

/** Names of the options that `sshOptions` adds. */
export const SSH_OPTIONS = [
  "identityFile",
  "passphraseFile",
  "sudoPasswordFile",
  "hostKey",
  "jump",
  "jumpHostKey",
] as const satisfies readonly (keyof RemoteOptions)[];

/** `target` is how the command names its VMs. */
export function sshOptions(command: Command, target: string): Command {
  return command
    .option("-i, --identity-file <file>", "SSH private key")
    .option("--passphrase-file <file>", "file with the key's passphrase; default: a prompt")
    .option("--sudo-password-file <file>", "file with the user's password for sudo")
    .option("--host-key <key>", `expected host key, one for each ${target}`, collect)
    .option("-J, --jump <user@host[:port]>", "jump host to connect through, with the same key")
    .option("--jump-host-key <key>", "expected host key of the jump host");
}

export function isRemote(o: RemoteOptions): boolean {
  if ((o.ssh?.length ?? 0) > 0) return true;
  if (o.identityFile !== undefined || o.hostKey !== undefined)
    throw new UsageError("--identity-file and --host-key need --ssh");
  if (SSH_OPTIONS.some((name) => o[name] !== undefined))
    throw new UsageError("--jump, --jump-host-key, --passphrase-file and --sudo-password-file need --ssh");
  return false;
}

/** Seconds for one target: the next one may be up. */
const CONNECT_SECONDS = 10;

/** One SSH connection for each --ssh, with the --host-key of the same position. */
export async function sshTargets(o: RemoteOptions): Promise<SshOptions[]> {
  const { ssh = [], identityFile, hostKey = [], jump, jumpHostKey } = o;
  if (hostKey.length > 0 && hostKey.length !== ssh.length) {
    throw new UsageError(
      `--host-key is given ${hostKey.length} times for ${ssh.length} --ssh: give one for each, in order`,
    );
  }
  if (jumpHostKey !== undefined && jump === undefined) throw new UsageError("--jump-host-key needs --jump");
  const targets = ssh.map((text) => parseSshTarget(text));
  const key = { privateKeyFile: identityFile, passphrase: await passphraseOf(o) };
  const sudoPassword = o.sudoPasswordFile && (await passwordIn(o.sudoPasswordFile));
  return targets.map((target, i) => ({
    ...target,
    ...key,
    sudoPassword,
    hostKey: hostKey[i],
    jump:
      jump === undefined ? undefined : { ...parseSshTarget(jump, "--jump"), ...key, hostKey: jumpHostKey },
    timeoutSeconds: CONNECT_SECONDS,
  }));
}

/** Spaces at either end belong to a password. */
const passwordIn = async (file: string): Promise<string> => (await readText(file)).split("\n")[0]!;

/** Other problems of the key are reported when it is used. */
async function passphraseOf({ identityFile, passphraseFile }: RemoteOptions): Promise<string | undefined> {
  if (passphraseFile !== undefined) return passwordIn(passphraseFile);
  if (identityFile === undefined || !process.stdin.isTTY) return undefined;
  const isEncrypted = await credentialsOf({ host: "", user: "", privateKeyFile: identityFile }).then(
    () => false,
    (error: { fix?: string }) => error.fix === GIVE_PASSPHRASE,
  );
  return isEncrypted ? askSecret(`Passphrase for ${identityFile}: `) : undefined;
}

export function parseSshTarget(text: string, option = "--ssh"): SshTarget {
  const target = readSshTarget(text);
  if (target) return target;
  throw new UsageError(`${option} ${text}: expected user@host, user@host:port or user@[IPv6]:port`);
}
