import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../lab/run";
import { ROOT } from "../../tools/exec";

/** Version 0.1.0, whose clusters have MinIO and etcd 3.5.21. */
export const FIRST_RELEASE = "3f7fc062a5f51cde55d2c74720b536e5a4955c23";

/** Version 0.2.0. */
export const SECOND_RELEASE = "8abd734548e86c4fc98940958de89ff7630bc811";

/** Whether the checkout has a commit. A shallow clone lacks older ones. */
export function hasCommit(commit: string): boolean {
  return spawnSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: ROOT }).status === 0;
}

/** Folder with this package at a commit, installed and built. The first call takes minutes. */
export async function release(commit: string): Promise<string> {
  const folder = join(ROOT, ".cache/releases", commit);
  if (existsSync(folder)) return folder;
  const fresh = `${folder}.new`;
  rmSync(fresh, { recursive: true, force: true }); // from an interrupted run
  mkdirSync(fresh, { recursive: true });
  const archive = join(fresh, "source.tar");
  await run("git", ["archive", "--output", archive, commit], { cwd: ROOT });
  const install = { cwd: fresh, timeoutMs: 20 * 60_000 };
  await run("tar", ["xf", archive], install);
  // "npm ci" fails if packages of other platforms are missing: see tools/install.js.
  await run("bash", ["-c", "npm ci --ignore-scripts || npm install --no-save --ignore-scripts"], install);
  await run("npm", ["run", "build"], install);
  renameSync(fresh, folder);
  return folder;
}
