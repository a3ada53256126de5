import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../../tools/exec";

/** Path of a program in a Debian package. The package is only unpacked, because installing it would start a server. */
export function debianProgram(pkg: string, program = pkg): string {
  const dir = join(ROOT, ".cache/tools", pkg);
  if (!existsSync(dir)) unpack(pkg, dir);
  return join(dir, "usr/bin", program);
}

function unpack(pkg: string, dir: string): void {
  const staging = `${dir}.${process.pid}`;
  try {
    mkdirSync(staging, { recursive: true });
    const o = { cwd: staging, stdio: "pipe", timeout: 120_000 } as const;
    execFileSync("apt-get", ["download", "-qq", "-o", "APT::Sandbox::User=root", pkg], o);
    const [archive] = readdirSync(staging);
    execFileSync("dpkg-deb", ["-x", archive!, staging], o);
    rmSync(join(staging, archive!));
    renameSync(staging, dir);
  } catch (error) {
    rmSync(staging, { recursive: true, force: true });
    // Another test may have been faster.
    if (!existsSync(dir)) throw new Error(`can't unpack Debian's package ${pkg}: ${String(error)}`);
  }
}
