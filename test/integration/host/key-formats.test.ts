/** Keys as the real ssh-keygen, OpenSSL and puttygen write them. Each must log in. */
import { execFileSync } from "node:child_process";
import { createPrivateKey, generateKeyPairSync } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Host } from "../../../lib/host";
import { ED25519, startServer } from "../../unit/host/ssh-server";
import { failure } from "../../unit/host/support";

const PASSPHRASE = "sesame öffne";
const dir = mkdtempSync(join(tmpdir(), "keys-"));
const file = join(dir, "key");
afterAll(() => rmSync(dir, { recursive: true }));

async function logIn(content: string | Buffer, publicKey: string, passphrase?: string): Promise<void> {
  writeFileSync(file, content);
  const server = await startServer({ keys: [publicKey] });
  try {
    const login = { host: "127.0.0.1", port: server.port, user: "root", privateKeyFile: file, passphrase };
    (await Host.connect({ ...login, timeoutSeconds: 20 })).close();
    expect(server.logins).toBe(1);
  } finally {
    await server.stop();
  }
}

async function mustNeedPassphrase(content: string, publicKey: string): Promise<void> {
  await logIn(content, publicKey, PASSPHRASE);
  expect((await failure(logIn(content, publicKey))).fix).toContain("passphrase");
  expect((await failure(logIn(content, publicKey, "wrong"))).why).toContain(
    "the passphrase does not open it",
  );
}

test.each([
  ["Ed25519", generateKeyPairSync("ed25519")],
  ["RSA", generateKeyPairSync("rsa", { modulusLength: 2048 })],
  ["ECDSA", generateKeyPairSync("ec", { namedCurve: "P-256" })],
])("PKCS#8 with %s", async (kind, { privateKey, publicKey }) => {
  const pkcs8 = { format: "pem", type: "pkcs8" } as const;
  const plain = privateKey.export(pkcs8).toString();
  writeFileSync(file, publicKey.export({ format: "pem", type: "spki" }));
  // Older versions of ssh-keygen can't import Ed25519.
  const point = Buffer.from(createPrivateKey(plain).export({ format: "jwk" }).x ?? "", "base64url");
  const line =
    kind === "Ed25519"
      ? `ssh-ed25519 ${Buffer.concat([Buffer.from("\0\0\0\x0bssh-ed25519\0\0\0\x20"), point]).toString("base64")}`
      : execFileSync("ssh-keygen", ["-i", "-m", "PKCS8", "-f", file]).toString();
  await logIn(plain, line);
  await mustNeedPassphrase(
    privateKey.export({ ...pkcs8, cipher: "aes-256-cbc", passphrase: PASSPHRASE }).toString(),
    line,
  );
});

test.each(["ed25519", "rsa", "ecdsa"].flatMap((type) => [2, 3].map((v) => [type, v])))(
  "PuTTY with %s, version %d",
  async (type, version) => {
    const puttygen = (passphrase: string): [key: string, line: string] => {
      const secret = join(dir, "passphrase");
      writeFileSync(secret, passphrase);
      const format = [
        "--ppk-param",
        `version=${version},memory=64,passes=2`,
        "--random-device",
        "/dev/urandom",
      ];
      execFileSync("puttygen", ["-q", "-t", `${type}`, "-o", file, "--new-passphrase", secret, ...format]);
      return [
        readFileSync(file, "utf8").replaceAll("\n", "\r\n"),
        execFileSync("puttygen", ["-L", file]).toString(),
      ];
    };
    await logIn(...puttygen(""));
    await mustNeedPassphrase(...puttygen(PASSPHRASE));
  },
);

test.each<[string, (key: string) => string | Buffer]>([
  ["trailing spaces", (key) => key.replaceAll("\n", "  \n")],
  ["indentation, as from YAML", (key) => key.replace(/^/gm, "    ")],
  ["UTF-16 and CRLF", (key) => Buffer.from(`\uFEFF${key.replaceAll("\n", "\r\n")}`, "utf16le")],
])("a key with %s", (_, saved) => logIn(saved(ED25519.private), ED25519.public));

test.each([
  ["", "it is empty"],
  [ED25519.public, "it is a public key"],
  ["~/.ssh/id_ed25519", "it is a path, not a key"],
])("names the cause if the file has no private key (%#)", async (content, why) => {
  expect((await failure(logIn(content, ED25519.public))).why).toContain(why);
});
