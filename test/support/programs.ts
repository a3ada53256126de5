import { spawnSync } from "node:child_process";

/** `test` if all programs are on the PATH. Otherwise the tests count as skipped, and the reason is printed. */
export function withPrograms(...names: string[]): jest.It {
  const missing = names.filter((name) => spawnSync("sh", ["-c", `command -v ${name}`]).status !== 0);
  if (missing.length === 0) return test;
  process.stderr.write(`skipped: ${missing.join(", ")} is not installed; npm test installs it as root\n`);
  return test.skip;
}
