/**
 * `npm run build` writes dist/: the library for each CDK (CommonJS and declarations), the provider, the command line and daemon, and the
 * licences of the packages in them. Does nothing if no source has changed since the last build.
 */
import { createHash } from "node:crypto";
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { BuildOptions, Metafile } from "esbuild";
import { zipSync } from "fflate";
import { ARCHIVED } from "../constructs/private/provider-placement";
import { compileConsole } from "../lib/daemon/console/assets";
import { PACKED_PROGRAM, PROGRAM } from "../lib/host/own-program";
import { name, version } from "../package.json";
import { bundle, PROVIDER } from "./bundle";
import { copyForCdktn } from "./cdktn";
import { SPEC, specDeclarations } from "./declarations";
import { must, ROOT, TSC } from "./exec";
import { licences } from "./licences";

const DIST = join(ROOT, "dist");
const STAMP = join(DIST, ".built-from");
const SOURCES = [
  "constructs",
  "lib",
  "tools",
  "package-lock.json",
  "tsconfig.json",
  "tsconfig.build.json",
  "package.json",
];

function digest(): string {
  const hash = createHash("sha256");
  const add = (path: string): void => {
    const full = join(ROOT, path);
    if (!existsSync(full)) return;
    if (!/\.\w+$/.test(path)) {
      for (const name of readdirSync(full).sort()) add(join(path, name));
      return;
    }
    hash.update(path).update(readFileSync(full));
  };
  SOURCES.forEach(add);
  return hash.digest("hex");
}

async function executable(entry: string, name: string, options?: BuildOptions): Promise<Metafile> {
  const file = join(DIST, name);
  const metafile = await bundle(join(ROOT, entry), file, options);
  chmodSync(file, 0o755);
  return metafile;
}

async function library(): Promise<void> {
  await must(TSC, ["-p", "tsconfig.build.json"]);
  // tsc also copies package.json, but its dependencies and paths would be wrong there.
  writeFileSync(join(DIST, "package.json"), JSON.stringify({ name, version }));
  writeFileSync(join(DIST, `${SPEC}.d.ts`), specDeclarations());
  copyForCdktn(join(DIST, "constructs"), join(DIST, "cdktn"));
}

/** Reproducible, because its hash is part of the provider's version. */
function providerArchive(): Uint8Array {
  const executableOnUnix = { os: 3, attrs: 0o100755 * 2 ** 16, mtime: new Date(2000, 0, 1) };
  const files = ARCHIVED.map((file) => [file, readFileSync(join(DIST, file))] as const);
  return zipSync(Object.fromEntries(files), executableOnUnix);
}

/** Returns false if dist/ was up to date. */
export async function build(): Promise<boolean> {
  const from = digest();
  if (existsSync(STAMP) && readFileSync(STAMP, "utf8") === from) return false;
  rmSync(DIST, { recursive: true, force: true });
  mkdirSync(DIST, { recursive: true });
  const [provider, cli, { metafile: page }] = await Promise.all([
    executable("lib/provider/main.ts", "terraform-provider-milvus", PROVIDER),
    executable("lib/cli/main.ts", PROGRAM),
    compileConsole(),
    library(),
  ]);
  // For the folder of each provider. It is compressed here, because its hash is in lock files, and compressors differ.
  writeFileSync(join(DIST, PACKED_PROGRAM), gzipSync(readFileSync(join(DIST, PROGRAM)), { level: 9 }));
  writeFileSync(join(DIST, "terraform-provider-milvus.zip"), providerArchive());
  writeFileSync(join(DIST, "THIRD-PARTY-LICENSES.txt"), licences([provider, cli, page]));
  writeFileSync(STAMP, from);
  return true;
}

if (require.main === module) {
  void build().then(
    (built) => console.log(built ? "built dist/" : "dist/ is up to date"),
    (error: Error) => {
      console.error(error.message);
      process.exitCode = 1;
    },
  );
}
