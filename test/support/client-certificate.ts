import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { CertifiedKey } from "../../lib/pki";

const DOCS = join(__dirname, "../../docs/guides/hardening.md");

/** A certificate for a client of Milvus, made as in docs/guides/hardening.md. */
export function clientCertificate(ca: CertifiedKey, commonName: string): CertifiedKey {
  const commands = /```bash\n(openssl req[^`]+)```/.exec(readFileSync(DOCS, "utf8"))![1]!;
  const cwd = mkdtempSync(join(tmpdir(), "milvus-client-"));
  const read = (name: string): string => readFileSync(join(cwd, name), "utf8");
  try {
    writeFileSync(join(cwd, "ca.crt"), ca.certPem);
    writeFileSync(join(cwd, "ca.key"), ca.keyPem, { mode: 0o600 });
    const script = commands.replace("/CN=app-search", `/CN=${commonName}`);
    execFileSync("bash", ["-euc", script], { cwd, stdio: "pipe" });
    return { certPem: read("app.crt"), keyPem: read("app.key") };
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
