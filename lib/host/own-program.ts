import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";

/** The program that the daemon's image is built from, and its compressed copy next to the provider. */
export const PROGRAM = "milvus-onprem";
export const PACKED_PROGRAM = `${PROGRAM}.gz`;

/**
 * The CLI and daemon of this release, compressed. The file is next to the running bundle, or is that bundle. Throws in a checkout that
 * hasn't been built.
 */
export function ownProgram(folder: string = __dirname): Buffer {
  const [packed, plain] = [join(folder, PACKED_PROGRAM), join(folder, PROGRAM)];
  if (existsSync(packed)) return readFileSync(packed);
  if (existsSync(plain)) return gzipSync(readFileSync(plain), { level: 1 });
  throw new Error(
    `${plain} is missing: install cdktf-milvus-onprem again, or run \`npm run build\` in a checkout`,
  );
}

/** Identifies a build of the program by its content, since several builds can have the same version. */
export function buildOf(packed: Buffer): string {
  return createHash("sha256").update(gunzipSync(packed)).digest("hex");
}
