import { existsSync } from "node:fs";
import { join } from "node:path";
import { withLock } from "./lock";
import { ROOT } from "./paths";
import { stage } from "./progress";
import { run } from "./run";

const VERSION = "1.11.5";
const PROGRAM = join(ROOT, ".cache/tools", `tofu-${VERSION}`, "tofu");

/** Path of OpenTofu. The first call installs it. */
export async function openTofu(): Promise<string> {
  await withLock("tofu", async () => {
    if (existsSync(PROGRAM)) return;
    await stage(`OpenTofu ${VERSION} installed`, () =>
      run("bash", [join(ROOT, "lab/tofu.sh"), VERSION, PROGRAM], { timeoutMs: 30 * 60_000 }),
    );
  });
  return PROGRAM;
}
