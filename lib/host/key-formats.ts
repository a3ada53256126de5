import { createPrivateKey } from "node:crypto";
import type { ParsedKey } from "ssh2";
import { openSshKey, wireStrings } from "./ssh-wire";

/** Reads a private key in OpenSSH, PEM (PKCS#1, SEC 1, PKCS#8) or PuTTY format. Errors don't quote it. */
export async function privateKeyIn(content: string, passphrase: string | undefined): Promise<ParsedKey> {
  const text = content.replace(/\r\n?/g, "\n").trim();
  if (text === "") throw new Error("it is empty");
  if (/^[~./][^\n]*$/.test(text)) throw new Error("it is a path, not a key; use privateKeyFile for a path");
  const { utils } = (await import("ssh2")).default;
  const parsed = utils.parseKey(await supported(text, passphrase), passphrase);
  const key: ParsedKey | Error | undefined = Array.isArray(parsed) ? parsed[0] : parsed;
  if (key !== undefined && !("type" in key)) throw key;
  if (!key?.isPrivateKey()) throw new Error("it is a public key");
  return key;
}

/** Converts the formats that ssh2 can't read. */
async function supported(text: string, passphrase: string | undefined): Promise<string> {
  if (text.startsWith("PuTTY-User-Key-File-"))
    return (await import("./putty-key.js")).fromPutty(text, passphrase);
  const pem = text.replace(/^[ \t]+|[ \t]+$/gm, "");
  return /^-----BEGIN (ENCRYPTED )?PRIVATE KEY-----$/m.test(pem) ? fromPkcs8(pem, passphrase) : pem;
}

function fromPkcs8(pem: string, passphrase: string | undefined): string {
  const isEncrypted = pem.includes("BEGIN ENCRYPTED");
  if (isEncrypted && !passphrase) throw new Error("it is encrypted, but no passphrase is given");
  let key;
  try {
    key = createPrivateKey({ key: pem, passphrase });
  } catch (cause) {
    throw new Error(isEncrypted ? "it can't be decrypted" : "it is corrupt", { cause });
  }
  const kind = key.asymmetricKeyType;
  if (kind === "rsa" || kind === "ec")
    return key.export({ format: "pem", type: kind === "rsa" ? "pkcs1" : "sec1" }).toString();
  if (kind !== "ed25519") throw new Error(`its type is ${kind}, but SSH needs Ed25519, ECDSA or RSA`);
  const { x, d } = key.export({ format: "jwk" });
  const [point, seed] = [Buffer.from(x!, "base64url"), Buffer.from(d!, "base64url")];
  return openSshKey(wireStrings("ssh-ed25519", point), ["ssh-ed25519", point, Buffer.concat([seed, point])]);
}
