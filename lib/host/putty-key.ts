/** PuTTY's key files of versions 2 and 3. Source: the PuTTY manual, appendix C, "PPK file format". */
import { createDecipheriv, createHash, createHmac } from "node:crypto";
import { argon2d, argon2i, argon2id } from "@noble/hashes/argon2";
import { openSshKey, splitWire, uint32, wireStrings } from "./ssh-wire";

interface Keys {
  readonly cipher: Buffer;
  readonly iv: Buffer;
  readonly mac: Buffer;
}

/** Converts a key to OpenSSH's format. */
export function fromPutty(text: string, passphrase: string | undefined): string {
  const [, version, type = ""] = /^PuTTY-User-Key-File-([23]): (\S+)/.exec(text) ?? [];
  if (version === undefined) throw new Error("only versions 2 and 3 of PuTTY's format are supported");
  const encryption = header(text, "Encryption");
  const isEncrypted = encryption !== "none";
  if (isEncrypted && !passphrase) throw new Error("it is encrypted, but no passphrase is given");
  const secret = isEncrypted ? passphrase! : "";
  const keys = version === "2" ? sha1Keys(secret) : argon2Keys(text, secret);
  const [publicBlob, stored] = [blob(text, "Public"), blob(text, "Private")];
  const privateBlob = isEncrypted
    ? createDecipheriv("aes-256-cbc", keys.cipher, keys.iv).setAutoPadding(false).update(stored)
    : stored;
  const mac = createHmac(version === "2" ? "sha1" : "sha256", keys.mac)
    .update(wireStrings(type, encryption, header(text, "Comment"), publicBlob, privateBlob))
    .digest("hex");
  if (mac !== header(text, "Private-MAC").trim())
    throw new Error(isEncrypted ? "it can't be decrypted" : "it is corrupt");
  return openSshKey(publicBlob, [type, ...keyFields(type, publicBlob, privateBlob)]);
}

function header(text: string, name: string): string {
  const value = new RegExp(`^${name}: ?(.*)$`, "m").exec(text)?.[1];
  if (value === undefined) throw new Error(`it is corrupt: it has no line "${name}"`);
  return value;
}

function blob(text: string, name: "Public" | "Private"): Buffer {
  const count = Number(header(text, `${name}-Lines`));
  const lines = text.slice(text.indexOf(`\n${name}-Lines:`) + 1).split("\n");
  return Buffer.from(lines.slice(1, count + 1).join(""), "base64");
}

function sha1Keys(passphrase: string): Keys {
  const sha1 = (prefix: Buffer | string): Buffer =>
    createHash("sha1").update(prefix).update(passphrase).digest();
  const cipher = Buffer.concat([sha1(uint32(0)), sha1(uint32(1))]).subarray(0, 32);
  return { cipher, iv: Buffer.alloc(16), mac: sha1("putty-private-key-file-mac-key") };
}

function argon2Keys(text: string, passphrase: string): Keys {
  const bytes = passphrase === "" ? Buffer.alloc(0) : Buffer.from(argon2(text, passphrase));
  return { cipher: bytes.subarray(0, 32), iv: bytes.subarray(32, 48), mac: bytes.subarray(48) };
}

function argon2(text: string, passphrase: string): Uint8Array {
  const name = header(text, "Key-Derivation");
  const derive = { Argon2d: argon2d, Argon2i: argon2i, Argon2id: argon2id }[name];
  if (!derive) throw new Error(`its key derivation ${name} is not supported`);
  const cost = (of: string): number => Number(header(text, `Argon2-${of}`));
  const salt = Buffer.from(header(text, "Argon2-Salt"), "hex");
  return derive(passphrase, salt, {
    m: cost("Memory"),
    t: cost("Passes"),
    p: cost("Parallelism"),
    dkLen: 80,
  });
}

/** In OpenSSH's order. */
function keyFields(type: string, publicBlob: Buffer, privateBlob: Buffer): Buffer[] {
  if (type.startsWith("ecdsa-")) return [...splitWire(publicBlob, 3).slice(1), ...splitWire(privateBlob, 1)];
  if (type === "ssh-ed25519") {
    const [point, seed] = [splitWire(publicBlob, 2)[1]!, splitWire(privateBlob, 1)[0]!];
    // Earlier releases of PuTTY leave out zeros at the end.
    return [point, Buffer.concat([Buffer.concat([seed], 32), point])];
  }
  if (type !== "ssh-rsa") throw new Error(`its type is ${type}, but SSH needs Ed25519, ECDSA or RSA`);
  const [[, e, n], [d, p, q, iqmp]] = [splitWire(publicBlob, 3), splitWire(privateBlob, 4)];
  return [n!, e!, d!, iqmp!, p!, q!];
}
