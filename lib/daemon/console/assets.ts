/** The console's script and style sheet, compiled from lib/console. Bundles contain the result instead of this file: see tools/bundle.ts. */
import { join } from "node:path";
import { build, type Metafile } from "esbuild";

export interface Assets {
  readonly js: string;
  readonly css: string;
}

export async function compileConsole(): Promise<{ assets: Assets; metafile: Metafile }> {
  const { outputFiles, metafile } = await build({
    entryPoints: [join(__dirname, "../../console/main.tsx")],
    outdir: "console",
    bundle: true,
    minify: true,
    format: "esm",
    target: "es2022",
    metafile: true,
    write: false,
  });
  const text = (extension: string): string => outputFiles.find(({ path }) => path.endsWith(extension))!.text;
  return { assets: { js: text(".js"), css: text(".css") }, metafile };
}

export async function consoleAssets(): Promise<Assets> {
  return (await compileConsole()).assets;
}
