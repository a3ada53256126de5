import { join } from "node:path";
import { withLock } from "../lock";
import { CACHE, IMAGES } from "../paths";
import { stage } from "../progress";
import { run } from "../run";

/** Compiles the test program, and returns its path. Go's cache makes all calls but the first quick. */
export async function buildWoodpecker(): Promise<string> {
  const script = ["-ec", '. "$0" && go_compile "$1" . woodpecker.bin', join(IMAGES, "go.sh"), __dirname];
  await withLock("woodpecker", () =>
    stage("Woodpecker test program built", () => run("bash", script, { cwd: CACHE, timeoutMs: 30 * 60_000 })),
  );
  return join(CACHE, "woodpecker.bin");
}
