import { readFile } from "node:fs/promises";
import { gzipSync } from "node:zlib";

/** RapiDoc, which displays the OpenAPI document, compressed. It is embedded in bundles, see tools/bundle.ts. */
export function docsScript(): Promise<Buffer> {
  return readFile(require.resolve("rapidoc")).then(gzipSync);
}
