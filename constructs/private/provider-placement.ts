import { createHash } from "node:crypto";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, resolve } from "node:path";
import { lockFile, type RequiredProvider } from "./lock-file";
import { builtProgram, packageVersion, PROVIDER_CONSTRAINT, PROVIDER_SOURCE } from "./package";

/** The provider is a script that runs on all of these. Terraform looks for a package of its own platform. */
const PLATFORMS = ["linux_amd64", "linux_arm64", "darwin_amd64", "darwin_arm64"] as const;

/** The content of the provider's archive. The provider builds the daemon's image from the second file. */
export const ARCHIVED = ["terraform-provider-milvus", "milvus-onprem.gz"] as const;

/** https://developer.hashicorp.com/terraform/cli/config/config-file#implied-local-mirror-directories */
const MIRROR = join("terraform.d/plugins", PROVIDER_SOURCE);

/**
 * Copies the provider to where Terraform finds it without a registry, and adds it to the lock file.
 *
 * Projects share a plugin cache, which has one entry per version. So the version includes a hash of the content. The provider is an archive,
 * which Terraform unpacks: for a directory, it would link the cache to this project.
 */
export function placeProvider(
  outdir: string,
  stackPath: string,
  required: readonly RequiredProvider[],
): void {
  const stackDirectory = join(outdir, stackPath);
  const archive = readFileSync(builtProgram("terraform-provider-milvus.zip"));
  const archiveHash = createHash("sha256").update(archive).digest("hex");
  const version = `${packageVersion}+${archiveHash.slice(0, 12)}`;
  fillMirror(join(stackDirectory, MIRROR), version, archive);
  if (dirname(resolve(outdir)) === process.cwd()) fillProjectMirror(version, archive);

  const files = ARCHIVED.map((path) => ({ path, content: readFileSync(builtProgram(path)) }));
  const hashes = [dirhash(files), `zh:${archiveHash}`];
  const lock = join(stackDirectory, ".terraform.lock.hcl");
  const existing = existsSync(lock) ? readFileSync(lock, "utf8") : "";
  const own = { source: PROVIDER_SOURCE, version, constraint: PROVIDER_CONSTRAINT, hashes };
  writeFileSync(lock, lockFile(existing, own, required));
}

/** Removes other builds, which `terraform init -upgrade` could choose. */
function fillMirror(mirror: string, version: string, archive: Buffer): void {
  const names = PLATFORMS.map((platform) => `terraform-provider-milvus_${version}_${platform}.zip`);
  for (const name of names) writeProgram(join(mirror, name), archive);
  for (const name of readdirSync(mirror))
    if (/\+[0-9a-f]{12}_\w+\.zip$/.test(name) && !names.includes(name)) rmSync(join(mirror, name));
}

/** With `-chdir`, Terraform looks for the mirror in the directory where it was started. Nothing else needs this copy. */
function fillProjectMirror(version: string, archive: Buffer): void {
  try {
    fillMirror(MIRROR, version, archive);
    writeFileSync(join(MIRROR, ".gitignore"), "/.gitignore\n/*+*.zip\n");
  } catch (error) {
    const isReadOnly = ["EACCES", "EPERM", "EROFS"].includes((error as NodeJS.ErrnoException).code ?? "");
    if (!isReadOnly) throw error;
  }
}

/** Writes an executable file in one step, unless it has the same content already. */
export function writeProgram(path: string, content: Buffer): void {
  if (existsSync(path) && readFileSync(path).equals(content)) return chmodSync(path, 0o755);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.new`, content);
  chmodSync(`${path}.new`, 0o755);
  renameSync(`${path}.new`, path);
}

interface HashedFile {
  /** In the directory, with forward slashes. */
  readonly path: string;
  readonly content: Buffer;
}

/**
 * The `h1:` hash of a provider's directory in Terraform's lock file: SHA-256 over sorted lines "sha256hex  path\n"
 * (golang.org/x/mod/sumdb/dirhash, Hash1).
 */
export function dirhash(files: readonly HashedFile[]): string {
  const lines = [...files]
    .sort((a, b) => Buffer.compare(Buffer.from(a.path), Buffer.from(b.path)))
    .map((f) => `${createHash("sha256").update(f.content).digest("hex")}  ${f.path}\n`);
  return `h1:${createHash("sha256").update(lines.join("")).digest("base64")}`;
}
