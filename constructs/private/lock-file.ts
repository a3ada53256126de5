import { satisfies } from "./version-constraint";

/** A provider that the stack requires. */
export interface RequiredProvider {
  /** As written in required_providers: "null", "hashicorp/null" or with a host name. */
  readonly source: string;
  /** Version constraint; absent means any. */
  readonly version?: string;
}

/** The lock of our own provider. */
export interface OwnLock {
  readonly source: string;
  readonly version: string;
  readonly constraint: string;
  /** With fewer than two, `terraform init` warns that the lock file is only for this platform. */
  readonly hashes: readonly string[];
}

/**
 * Content of `.terraform.lock.hcl` for a stack. It locks our own provider, and leaves the others to Terraform.
 *
 * `cdktf` (cli-core 0.21, cdktf-stack.js) runs `terraform providers lock` if a required provider is missing in the lock file. That command
 * would fail, because our provider has no registry. But cdktf also finds providers in a comment, which Terraform ignores. So the others are
 * listed in a comment, and `terraform init` locks them as usual.
 *
 * Existing locks of other providers stay, unless the program now requires another version: Terraform would refuse the old one.
 */
export function lockFile(existing: string, own: OwnLock, required: readonly RequiredProvider[]): string {
  const others = required.map(normalise).filter((p) => p.source !== own.source);
  const kept = blocks(existing).filter(
    (b) => b.source !== own.source && !others.some((o) => conflicts(b, o)),
  );
  const locks = [{ source: own.source, text: ownBlock(own) }, ...kept].sort((a, b) =>
    a.source < b.source ? -1 : 1,
  );
  return [HEADER, ...locks.map((b) => b.text), ...(others.length > 0 ? [comment(others)] : [])].join("\n");
}

const HEADER = "# Maintained by cdktf-milvus-onprem (its own provider) and by terraform init (all others).\n";

interface Block {
  readonly source: string;
  readonly version: string;
  readonly text: string;
}

/** Git on Windows checks the file out with CRLF. */
function blocks(lock: string): Block[] {
  const uncommented = `${lock.replace(/^\uFEFF|\r|\/\*[\s\S]*?\*\//g, "")}\n`;
  return [...uncommented.matchAll(/^provider "([^"]+)" \{\n[\s\S]*?^\}\n/gm)].map((m) => ({
    source: m[1] ?? "",
    version: /^\s*version\s*=\s*"([^"]*)"/m.exec(m[0])?.[1] ?? "",
    text: m[0],
  }));
}

function conflicts(lock: Block, required: RequiredProvider): boolean {
  return (
    lock.source === required.source &&
    required.version !== undefined &&
    !satisfies(lock.version, required.version)
  );
}

function ownBlock({ source, version, constraint, hashes }: OwnLock): string {
  const lines = [...hashes].sort().map((hash) => `    "${hash}",\n`);
  return `provider "${source}" {\n  version     = "${version}"\n  constraints = "${constraint}"\n  hashes = [\n${lines.join("")}  ]\n}\n`;
}

/** cdktf reads the required constraint as a version, and checks it against the one here. `>= 0` accepts anything. */
function comment(others: readonly RequiredProvider[]): string {
  const entries = others.map((p) => `provider "${p.source}" {\n  constraints = ">= 0"\n}\n`);
  return `/* For cdktf's eyes only: terraform init locks these.\n${entries.join("")}*/\n`;
}

/** Full source address. Source: https://developer.hashicorp.com/terraform/language/providers/requirements#source-addresses */
function normalise({ source, version }: RequiredProvider): RequiredProvider {
  const parts = source.split("/");
  const full = ["registry.terraform.io", "hashicorp"].slice(0, Math.max(3 - parts.length, 0)).concat(parts);
  return { source: full.join("/"), version };
}
