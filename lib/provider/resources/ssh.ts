import type { LoginOptions, SshOptions } from "../../host";
import { checkPort } from "../../cluster/validators";
import { bool, number, object, string, type Attributes, type Model } from "../framework";
import { secondsProblem } from "./checks";

const login = {
  host: string({
    optional: true,
    description: "Address of the SSH server. Required in jump. Default: the peer's address.",
  }),
  port: number({ optional: true, validate: checkPort, description: "Port of the SSH server. Default: 22." }),
  user: string({ required: true, description: "User to log in as." }),
  private_key: string({
    optional: true,
    sensitive: true,
    description: "Private key itself, in OpenSSH, PEM (PKCS#1, PKCS#8) or PuTTY format. Default: none.",
  }),
  private_key_file: string({
    optional: true,
    description:
      "File with the private key on the machine that runs Terraform: an absolute path, or one that starts with `~/`. Default: none.",
  }),
  passphrase: string({
    optional: true,
    sensitive: true,
    description: "Passphrase of an encrypted private key. Default: none.",
  }),
  agent: bool({
    optional: true,
    description:
      "Use the SSH agent of the machine that runs Terraform. Default: true if there is an agent and no other way is given.",
  }),
  password: string({ optional: true, sensitive: true, description: "Password. Default: none." }),
  host_key: string({
    optional: true,
    description:
      "Host key that the server must present: an OpenSSH line (`ssh-ed25519 AAAA…`) or a fingerprint (`SHA256:…`). Default: the key of the first connection, which is recorded in the state.",
  }),
} satisfies Attributes;

const ssh = {
  ...login,
  sudo: bool({
    optional: true,
    description: "Run commands with sudo. Default: true unless the user is root.",
  }),
  sudo_password: string({
    optional: true,
    sensitive: true,
    description:
      "The user's password for sudo. It is only sent over standard input. Default: none, sudo must not prompt for one.",
  }),
  timeout_seconds: number({
    optional: true,
    validate: secondsProblem,
    description: "Seconds to retry an unreachable VM: it may still be booting. Default: 120.",
  }),
  jump: object(login, {
    optional: true,
    description:
      "Jump host to connect through, with its own host, port, user, key and so on. Default: a direct connection.",
  }),
} satisfies Attributes;

export type SshModel = Model<typeof ssh>;

const unset = Object.fromEntries(Object.keys(ssh).map((name) => [name, null]));
/** For a VM that the program doesn't have. */
export const NO_LOGIN = { ...unset, user: "" } as SshModel;

/** The `ssh` attribute of a peer. */
export const sshAttribute = object(ssh, {
  required: true,
  description: "Login to the VM, where commands run as root.",
});

export interface ReachOptions {
  /** Address of the SSH server if there is no `ssh.host`. */
  address: string;
  /** Host key that was recorded earlier; `ssh.host_key` takes precedence. */
  recordedHostKey?: string | null;
  /** The same of the jump host; `ssh.jump.host_key` takes precedence. */
  recordedJumpHostKey?: string | null;
  /** Seconds to keep trying. @default - `ssh.timeout_seconds` */
  timeoutSeconds?: number;
}

export function sshOptions(model: SshModel, o: ReachOptions): SshOptions {
  return {
    ...loginOptions(model, o.address, o.recordedHostKey),
    sudo: model.sudo ?? undefined,
    sudoPassword: model.sudo_password ?? undefined,
    timeoutSeconds: o.timeoutSeconds ?? model.timeout_seconds ?? undefined,
    jump: model.jump ? loginOptions(model.jump, "", o.recordedJumpHostKey) : undefined,
  };
}

function loginOptions(
  model: Model<typeof login>,
  address: string,
  recordedHostKey: string | null | undefined,
): LoginOptions {
  return {
    host: model.host ?? address,
    port: model.port ?? undefined,
    user: model.user,
    privateKey: model.private_key ?? undefined,
    privateKeyFile: model.private_key_file ?? undefined,
    passphrase: model.passphrase ?? undefined,
    agent: model.agent ?? undefined,
    password: model.password ?? undefined,
    hostKey: model.host_key ?? recordedHostKey ?? undefined,
  };
}
