/** Login to an SSH server. Of the ways that you give, the key is tried first, then the agent, then the password. */
export interface SshLoginProps {
  /** User to log in as. */
  readonly user: string;

  /**
   * Address of the SSH server. Required for a jump host.
   * @default - the peer's `address`
   */
  readonly host?: string;

  /**
   * Port of the SSH server.
   * @default 22
   */
  readonly port?: number;

  /**
   * File with the private key on the machine that runs Terraform: an absolute path, or one that starts with `~/`.
   * @default - none
   */
  readonly privateKeyFile?: string;

  /**
   * The private key itself, in OpenSSH, PEM (PKCS#1, PKCS#8) or PuTTY format. Pass a sensitive `TerraformVariable` or another resource's output: a literal would
   * be written to cdk.tf.json.
   * @default - none
   */
  readonly privateKey?: string;

  /**
   * Passphrase of an encrypted private key. Not as a literal: see `privateKey`.
   * @default - none
   */
  readonly passphrase?: string;

  /**
   * Use the SSH agent of the machine that runs Terraform.
   * @default - true if there is an agent and no other way is given
   */
  readonly agent?: boolean;

  /**
   * Password. Not as a literal: see `privateKey`.
   * @default - none
   */
  readonly password?: string;

  /**
   * Host key that the server must present: an OpenSSH line (`ssh-ed25519 AAAA…`) or a fingerprint (`SHA256:…`).
   * @default - the key of the first connection, which is recorded in Terraform's state
   */
  readonly hostKey?: string;
}

/** Login to a VM, where commands run as root. */
export interface SshProps extends SshLoginProps {
  /**
   * Run commands with `sudo`.
   * @default - true unless the user is root
   */
  readonly sudo?: boolean;

  /**
   * The user's password for `sudo`. It is only sent over standard input. Not as a literal: see `privateKey`.
   * @default - none: `sudo` must not prompt for a password
   */
  readonly sudoPassword?: string;

  /**
   * Jump host to connect through.
   * @default - a direct connection
   */
  readonly jump?: SshLoginProps;

  /**
   * Seconds to retry an unreachable VM: it may still be booting.
   * @default 120
   */
  readonly timeoutSeconds?: number;
}
