/** The command line that sshd hands to the user's login shell, and how sudo gets its password. */
import { Readable } from "node:stream";
import type { RunOptions } from "./machine";

/** False: commands run as the user who has logged in. */
export type Sudo = false | { readonly password?: string };

/** Ends the lines for sudo on standard input. */
const MARKER = "milvus-onprem-input-follows";
/** With NOPASSWD or cached credentials, sudo leaves the password unread, and the script must not get it. */
const SKIP_PASSWORD = `while IFS= read -r l && [ "$l" != ${MARKER} ]; do :; done; `;

const SUDO_WITH_PASSWORD = "env LC_ALL=C sudo -S -p '' --";
export const SUDO_PROBE = `${SUDO_WITH_PASSWORD} env true`;

/** Runs a script in POSIX sh with the C locale. `sudo -n` fails instead of asking for a password, and leaves standard input alone. */
export function commandLine(script: string, sudo: Sudo): string {
  const hasPassword = sudo && sudo.password !== undefined;
  const decode = `${hasPassword ? SKIP_PASSWORD : ""}exec sh -c "$(printf %b "$1")"`;
  const sh = `env LC_ALL=C sh -c '${decode}' sh '${escaped(script)}'`;
  if (!sudo) return sh;
  return `${hasPassword ? SUDO_WITH_PASSWORD : "env LC_ALL=C sudo -n --"} ${sh}`;
}

/**
 * Escapes for `printf %b` what some login shell would change even in single quotes: tcsh rejects line breaks and expands `!`, and fish
 * halves backslashes. The rest stays readable in sudo's log.
 */
function escaped(script: string): string {
  return script.replace(/['\\!\n]/g, (c) =>
    c === "\n" ? "\\n" : `\\0${c.charCodeAt(0).toString(8).padStart(3, "0")}`,
  );
}

/** Standard input for a command of `commandLine`. */
export function withPassword(input: RunOptions["input"], sudo: Sudo): RunOptions["input"] {
  if (!sudo || sudo.password === undefined) return input;
  const lines = Buffer.from(`${sudo.password}\n${MARKER}\n`);
  if (!(input instanceof Readable)) return Buffer.concat([lines, Buffer.from(input ?? "")]);
  return Readable.from(following(lines, input));
}

async function* following(first: Buffer, rest: Readable): AsyncGenerator<unknown> {
  yield first;
  yield* rest;
}

/** What sudo says when it does not run a command at all. */
export const SUDO_REFUSALS =
  /^sudo: .*(password is required|incorrect password attempt|terminal is required|must have a tty|effective uid is not 0)|is not in the sudoers file|not allowed to execute|sudo: (command )?not found|: sudo: .*not found|^env: .?sudo.?: No such file/m;
