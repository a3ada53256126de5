import { spawnSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { run } from "../../lab/run";
import { ROOT } from "../../tools/exec";

const INSTALL_MS = 600_000;

export function hasMicromamba(): boolean {
  if (spawnSync("micromamba", ["--version"]).status === 0) return true;
  process.stdout.write("skipped: other releases of Node come from conda-forge, which needs micromamba\n");
  return false;
}

/** The folder with the programs of these major versions of Node and npm. The first call installs them. */
export async function nodeRelease(node: number, npm: number): Promise<string> {
  const prefix = join(ROOT, ".cache/tools", `node-${node}-npm-${npm}`);
  const [bin, complete] = [join(prefix, "bin"), join(prefix, "complete")];
  if (existsSync(complete)) return bin;
  const create = ["create", "--quiet", "--yes", "--override-channels", "--channel", "conda-forge"];
  await run("micromamba", [...create, "--prefix", prefix, `nodejs=${node}`], { timeoutMs: INSTALL_MS });
  const env = { PATH: [bin, process.env.PATH].join(delimiter) };
  const install = ["install", "--global", "--prefix", prefix, `npm@${npm}`];
  await run(join(bin, "npm"), install, { env, timeoutMs: INSTALL_MS });
  writeFileSync(complete, "");
  return bin;
}
