import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { run } from "../../lab/run";
import { build } from "../../tools/build";
import { ROOT } from "../../tools/exec";

/** Each step takes seconds, or longer if the machine is busy. */
const WAIT_TIMEOUT_MS = 170_000;

/** The packed package (`npm pack`). */
export interface Packed {
  readonly tarball: string;
  /** Paths of the files in it. */
  readonly files: readonly string[];
}

export async function pack(): Promise<Packed> {
  await build();
  const folder = mkdtempSync(join(tmpdir(), "packed-"));
  const args = ["pack", "--ignore-scripts", "--json", "--pack-destination", folder];
  const [packed] = JSON.parse(await run("npm", args, { cwd: ROOT, timeoutMs: WAIT_TIMEOUT_MS })) as {
    filename: string;
    files: { path: string }[];
  }[];
  return { tarball: join(folder, packed!.filename), files: packed!.files.map(({ path }) => path) };
}

/** A new folder with only the package and the given dependencies installed. Its path has spaces. */
export async function consumer({ tarball }: Packed, packages: readonly string[]): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "a program of mine "));
  const modules = join(folder, "node_modules");
  const own = join(modules, "cdktf-milvus-onprem");
  mkdirSync(own, { recursive: true });
  await run("tar", ["xzf", tarball, "-C", own, "--strip-components=1"]);
  for (const name of packages) {
    mkdirSync(dirname(join(modules, name)), { recursive: true });
    symlinkSync(join(ROOT, "node_modules", name), join(modules, name));
  }
  return folder;
}

/** A program with two clusters that prints the Terraform of each. Its ES module syntax is also valid TypeScript. */
export const PROGRAM = `
import { App, TerraformStack, Testing } from "cdktf";
import { MilvusCluster, MilvusVersion, MinioWidePool, Peer, PulsarSingleton, SmokeTest } from "cdktf-milvus-onprem";

const app = new App();
const stacks = ["blue", "green"].map((id) => {
  const stack = new TerraformStack(app, id);
  const cluster = new MilvusCluster(stack, "vectors", { version: MilvusVersion.of("v2.3.5") });
  const ssh = { user: "ops", privateKeyFile: "/keys/id" };
  const peers = ["10.0.0.11", "10.0.0.12", "10.0.0.13"].map(
    (address, i) => new Peer(cluster, "peer-" + (i + 1), { address, ssh }),
  );
  new MinioWidePool(cluster, "storage", { peers, drivesPerPeer: 4 });
  new PulsarSingleton(cluster, "pulsar", { host: peers[1] });
  new SmokeTest(cluster, "smoke");
  return stack;
});
console.log(JSON.stringify(stacks.map((stack) => JSON.parse(Testing.synth(stack)))));
app.synth();
`;

/** The complete program from a page of the documentation. */
export function programIn(page: string): string {
  const text = readFileSync(join(ROOT, page), "utf8");
  const programs = [...text.matchAll(/^```ts\n(.*?)^```/gms)].map(([, program]) => program!);
  return programs.find((program) => program.includes("app.synth()"))!;
}

/** The same program for CDK Terrain. */
export const forCdktn = (program: string): string =>
  program.replace('"cdktf"', '"cdktn"').replace('"cdktf-milvus-onprem"', '"cdktf-milvus-onprem/cdktn"');

/** The same program as a CommonJS module. */
export const commonJs = (program: string): string =>
  program.replace(/^import (\{.*\}) from (".*");$/gm, "const $1 = require($2);");

/** Runs a program in a folder, and returns its output. */
export function execute(folder: string, file: string, program: string): Promise<string> {
  writeFileSync(join(folder, file), program);
  return run(process.execPath, [file], { cwd: folder, timeoutMs: WAIT_TIMEOUT_MS });
}
