import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { build, type BuildOptions, type Metafile, type Plugin } from "esbuild";
import { Root } from "protobufjs";
import { docsScript } from "../lib/daemon/api/docs-script";
import { consoleAssets } from "../lib/daemon/console/assets";

/**
 * First lines of the provider's bundle. They work in both `sh` and Node, so that users get a clear message if Node is missing or too old.
 *
 * - The message goes to stdout, because Terraform shows the first line there if it isn't a handshake.
 * - `require` loads the file as CommonJS, even if a package.json above it has `"type": "module"`.
 * - For Node, the second line is a string and a comment.
 */
const PROVIDER_HEADER = [
  "#!/bin/sh",
  `":" //; command -v node >/dev/null 2>&1 || { echo "${nodeMissing("there is no node in PATH")}"; exit 1; }; exec node -e '${loader()}' "$0" "$@"`,
].join("\n");

function nodeMissing(why: string): string {
  return `This Terraform provider needs Node.js 20 or newer: ${why}. Install it (https://nodejs.org) on the machine that runs terraform.`;
}

/** Must work in the oldest Node, and have no single quotes or line breaks. */
function loader(): string {
  const message = nodeMissing('this is " + process.version + "');
  return [
    "if (parseInt(process.versions.node, 10) < 20) {",
    `console.log("${message}"); process.exit(1);`,
    "}",
    'require(require("path").resolve(process.argv[1]));',
  ].join(" ");
}

/** Options for a provider. Terraform starts it three times for one plan, so it should be small: with ES modules, esbuild leaves out unused code. */
export const PROVIDER: BuildOptions = {
  banner: { js: PROVIDER_HEADER },
  mainFields: ["module", "main"],
  keepNames: false,
};

/** Writes one CommonJS file that needs only Node 20, and nothing from node_modules. Returns the list of its sources. */
export async function bundle(entry: string, outfile: string, options: BuildOptions = {}): Promise<Metafile> {
  const { metafile } = await build({
    entryPoints: [entry],
    outfile,
    banner: { js: "#!/usr/bin/env node" },
    bundle: true,
    platform: "node",
    target: "node20",
    format: "cjs",
    minifySyntax: true,
    minifyWhitespace: true,
    keepNames: true,
    legalComments: "none",
    logLevel: "warning",
    plugins: [
      withoutNativeModules,
      withoutBulkWriter,
      withEmbeddedEtcdProto,
      withEmbeddedDocsScript,
      withCompiledConsole,
    ],
    ...options,
    metafile: true,
  });
  return metafile;
}

/** Leaves out the native modules of ssh2, because a bundle must run on any architecture. ssh2 also works without them. */
const withoutNativeModules: Plugin = {
  name: "without-native-modules",
  setup(esbuild) {
    esbuild.onResolve({ filter: /\.node$/ }, ({ path }) => ({ path, namespace: "native" }));
    esbuild.onLoad({ filter: /.*/, namespace: "native" }, ({ path }) => ({
      contents: `throw new Error(${JSON.stringify(`${path} is not part of the bundle`)});`,
    }));
  },
};

/** Leaves out the part of Milvus' SDK that writes import files. We don't use it, and it would be a sixth of the program. */
const withoutBulkWriter: Plugin = {
  name: "without-bulk-writer",
  setup(esbuild) {
    esbuild.onResolve({ filter: /^\.\/bulkwriter$/ }, ({ path }) => ({ path, namespace: "unused" }));
    esbuild.onLoad({ filter: /.*/, namespace: "unused" }, () => ({ contents: "" }));
  },
};

/** etcd3 reads the file rpc.proto when it starts. The bundle contains the parsed file instead. */
const withEmbeddedEtcdProto: Plugin = {
  name: "with-embedded-etcd-proto",
  setup(esbuild) {
    esbuild.onLoad({ filter: /[\\/]etcd3[\\/]lib[\\/]connection-pool\.js$/ }, async ({ path }) => {
      const source = await readFile(path, "utf8");
      const file = join(dirname(path), "..", "proto", "rpc.proto");
      const proto = new Root().loadSync(file, { keepCase: true }).toJSON();
      const call = "loadSync)(`${__dirname}/../proto/rpc.proto`,";
      if (!source.includes(call)) throw new Error(`${path} loads rpc.proto in a new way; change this plugin`);
      return { contents: source.replace(call, `fromJSON)(${JSON.stringify(proto)},`), loader: "js" };
    });
  },
};

/** The daemon serves a page that describes its API, so the bundle contains the page's script, compressed. */
const withEmbeddedDocsScript: Plugin = {
  name: "with-embedded-docs-script",
  setup(esbuild) {
    esbuild.onLoad({ filter: /rapidoc-min\.js$/ }, async () => ({
      contents: await docsScript(),
      loader: "base64",
    }));
    esbuild.onLoad({ filter: /[\\/]daemon[\\/]api[\\/]docs-script\.ts$/ }, ({ path }) => ({
      contents: `import script from "rapidoc";
        export const docsScript = async () => Buffer.from(script, "base64");`,
      loader: "js",
      resolveDir: dirname(path),
    }));
  },
};

const withCompiledConsole: Plugin = {
  name: "with-compiled-console",
  setup(esbuild) {
    esbuild.onLoad({ filter: /[\\/]daemon[\\/]console[\\/]assets\.ts$/ }, async () => ({
      contents: `export const consoleAssets = async () => (${JSON.stringify(await consoleAssets())});`,
      loader: "js",
    }));
  },
};
