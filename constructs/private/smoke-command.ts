import { Fn, Token } from "cdktf";
import type { PeerNode } from "./members";

/**
 * Command that runs the smoke test on the first peer that answers. It accepts only the host keys that the milvus_peers have recorded. Undefined if no
 * peer can be reached without secrets.
 */
export function smokeCommand(program: string, peers: readonly PeerNode[]): string | undefined {
  const [first, ...rest] = peers.filter(reachable);
  if (!first) return undefined;
  const file = identityFile(first);
  const sameLogin = [first, ...rest.filter((peer) => identityFile(peer) === file)];
  const words = [
    program,
    "smoke",
    ...(file === undefined ? [] : ["--identity-file", file]),
    ...sameLogin.flatMap((peer) => ["--ssh", target(peer), "--host-key", peer.recordedHostKey]),
  ];
  return words.map(shellWord).join(" ");
}

/** Whether the CLI can log in with a key file or the agent, and without a jump host or a sudo password. */
function reachable({ ssh }: PeerNode): boolean {
  const { agent, jump, passphrase, password, privateKey, privateKeyFile } = ssh;
  if (jump || ssh.sudoPassword !== undefined) return false;
  if (privateKeyFile !== undefined && passphrase === undefined) return true;
  return agent ?? [passphrase, password, privateKey, privateKeyFile].every((way) => way === undefined);
}

/** Undefined if the agent has the key. */
function identityFile({ ssh }: PeerNode): string | undefined {
  return ssh.passphrase === undefined ? ssh.privateKeyFile : undefined;
}

/** user@host[:port]; an IPv6 address in brackets. */
function target({ ssh, address }: PeerNode): string {
  const host = ssh.host ?? address;
  const bracketed = !Token.isUnresolved(host) && host.includes(":") ? `[${host}]` : host;
  return `${ssh.user}@${bracketed}${ssh.port === undefined ? "" : `:${ssh.port}`}`;
}

/** Quotes a word for a POSIX shell. Tokens are quoted, too; quotes in their values are removed, because an address or a key has none. */
function shellWord(value: string): string {
  if (Token.isUnresolved(value)) return `'${Fn.replace(value, "'", "")}'`;
  return /^[\w@%+=:,./-]+$/.test(value) ? value : `'${value.replace(/'/g, `'\\''`)}'`;
}
