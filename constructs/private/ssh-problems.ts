import { Token } from "cdktf";
import type { SshLoginProps, SshProps } from "../ssh";
import { fileProblems, portProblems, secondsProblems } from "./value-problems";

const WAYS = ["privateKeyFile", "privateKey", "passphrase", "agent", "password"] as const;

/** A peer's login: its own properties, and the rest from its cluster. */
export function sshOf(ofCluster: Partial<SshProps> = {}, own: Partial<SshProps> = {}): SshProps {
  const replaces = WAYS.some((way) => own[way] !== undefined);
  const inherited = Object.entries(ofCluster).filter(
    ([name]) => !replaces || !(WAYS as readonly string[]).includes(name),
  );
  return { user: "", ...Object.fromEntries(inherited), ...own };
}

export function sshProblems(ssh: SshProps): string[] {
  return [
    ...loginProblems("ssh", ssh),
    ...secondsProblems("ssh.timeoutSeconds", ssh.timeoutSeconds),
    ...(ssh.jump ? jumpProblems(ssh.jump) : []),
  ];
}

function jumpProblems(jump: SshLoginProps): string[] {
  const host = jump.host ? [] : ["ssh.jump.host: a jump host needs an address"];
  return [...host, ...loginProblems("ssh.jump", jump)];
}

function loginProblems(path: string, login: SshLoginProps): string[] {
  return [
    ...(login.user === ""
      ? [`${path}.user: it is missing; set it here, or for all peers in the cluster's ssh`]
      : []),
    ...portProblems(`${path}.port`, login.port),
    ...fileProblems(`${path}.privateKeyFile`, login.privateKeyFile),
    ...(login.passphrase && !login.privateKey && !login.privateKeyFile
      ? [`${path}.passphrase: there is no privateKey or privateKeyFile that it could belong to`]
      : []),
    ...hostKeyProblems(`${path}.hostKey`, login.hostKey),
  ];
}

function hostKeyProblems(path: string, key: string | undefined): string[] {
  if (key === undefined || Token.isUnresolved(key)) return [];
  if (
    /^SHA256:[A-Za-z0-9+/]{43}=?$/.test(key) ||
    /(^|\s)(ssh|ecdsa)-[a-z0-9-]+ [A-Za-z0-9+/=]{16,}/.test(key)
  )
    return [];
  return [
    `${path}: ${JSON.stringify(key.slice(0, 40))} is neither an OpenSSH public key (ssh-ed25519 AAAA…) nor a fingerprint (SHA256:…)`,
  ];
}

/** Names of properties whose secrets would be readable in cdk.tf.json. */
export function literalSecrets(ssh: SshProps): string[] {
  const logins: Record<string, SshProps | undefined> = { ssh, "ssh.jump": ssh.jump };
  return Object.entries(logins).flatMap(([path, login]) =>
    (["privateKey", "passphrase", "password", "sudoPassword"] as const)
      .filter((name) => login?.[name] !== undefined && !Token.isUnresolved(login[name]))
      .map((name) => `${path}.${name}`),
  );
}
