import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import type { AnyAuthMethod, ParsedKey } from "ssh2";
import { readText } from "../util/user-text";
import { messageOf } from "../util/wait";
import { agentWithCertificates, certificateIn, describeCertificate, withCertificate } from "./certificate";
import { HostError } from "./errors";
import { privateKeyIn } from "./key-formats";
import { loginName, type LoginOptions } from "./options";

/** One way to log in, and how an error names it. */
export interface Credential {
  readonly label: string;
  readonly method: AnyAuthMethod;
}

/** Every way to log in that the options give, in the order they are tried. Throws a HostError for a bad key, before any connection. */
export async function credentialsOf(o: LoginOptions): Promise<Credential[]> {
  const found = [...(await keyCredential(o)), ...(await agentCredential(o)), ...passwordCredentials(o)];
  if (found.length > 0) return found;
  throw new HostError("options", loginName(o), {
    what: "cannot log in",
    why: "no way to log in is given",
    fix: "Give privateKey, privateKeyFile, agent or password",
  });
}

async function keyCredential(o: LoginOptions): Promise<Credential[]> {
  if (!o.privateKey && !o.privateKeyFile) return [];
  const content = o.privateKey || (await readKeyFile(o, o.privateKeyFile!));
  const origin = o.privateKey ? "given as text" : `${o.privateKeyFile}`;
  const key = await parseKey(o, content, origin);
  const label = `key ${key.type} ${origin}`;
  const method = { type: "publickey", username: o.user, key } as const;
  // Like OpenSSH, use the certificate next to the key.
  const file = `${origin}-cert.pub`;
  if (o.privateKey || !existsSync(expanded(file))) return [{ label, method }];
  try {
    const certificate = certificateIn(await readText(expanded(file)));
    const certified = { ...method, key: withCertificate(key, certificate) };
    return [
      { label, method },
      { label: `certificate ${file} (${describeCertificate(certificate)})`, method: certified },
    ];
  } catch (error) {
    return [{ label: `${label} (without ${file}: ${messageOf(error)})`, method }];
  }
}

const expanded = (file: string): string => (file.startsWith("~/") ? join(homedir(), file.slice(2)) : file);

async function readKeyFile(o: LoginOptions, file: string): Promise<string> {
  try {
    return await readText(expanded(file));
  } catch (error) {
    const explanation = {
      what: "cannot read the private key",
      why: messageOf(error),
      fix: "Point privateKeyFile at a readable private key on the machine that runs this",
    };
    throw new HostError("options", loginName(o), explanation, { cause: error });
  }
}

/** How an error says that a key is encrypted. */
export const GIVE_PASSPHRASE = "Give the key's passphrase (ssh.passphrase, or --passphrase-file)";

async function parseKey(o: LoginOptions, content: string, origin: string): Promise<ParsedKey> {
  const key = await privateKeyIn(content, o.passphrase).catch((error: Error) => error);
  if ("type" in key) return key;
  const encrypted = /passphrase|decrypt|integrity/i.test(key.message);
  throw new HostError("options", loginName(o), {
    what: "cannot use the private key",
    why: `${origin}: ${encrypted && o.passphrase ? "the passphrase does not open it" : key.message}`,
    fix: encrypted ? GIVE_PASSPHRASE : "Give a private key in OpenSSH, PEM or PuTTY format",
  });
}

async function agentCredential(o: LoginOptions): Promise<Credential[]> {
  const socket = process.env.SSH_AUTH_SOCK;
  const other = o.privateKey ?? o.privateKeyFile ?? o.password;
  if (!(o.agent ?? (other === undefined && Boolean(socket)))) return [];
  if (socket) {
    const agent = await agentWithCertificates(socket);
    return [{ label: "SSH agent", method: { type: "agent", username: o.user, agent } }];
  }
  throw new HostError("options", loginName(o), {
    what: "cannot query the SSH agent",
    why: "$SSH_AUTH_SOCK is not set",
    fix: "Start an agent (eval $(ssh-agent); ssh-add), or give a private key",
  });
}

/** Many servers ask for a password only through keyboard-interactive, so both are offered. */
function passwordCredentials(o: LoginOptions): Credential[] {
  const { password, user: username } = o;
  if (!password) return [];
  return [
    { label: "password", method: { type: "password", username, password } },
    {
      label: "keyboard-interactive",
      method: {
        type: "keyboard-interactive",
        username,
        prompt: (_name, _instructions, _lang, prompts, finish) => finish(prompts.map(() => password)),
      },
    },
  ];
}
