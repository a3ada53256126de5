import { chmodSync, copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DOCKERFILE } from "../lib/host/dockerfile";
import { DAEMON_IMAGE } from "../lib/cluster/defaults";
import { buildAll, dockerBuild, imageOf } from "./build";
import { DAEMON_BASES } from "./images/catalogue";

/** Builds the daemon's image from the bundled program, like a VM does. Returns its name. */
export async function buildDaemonImage(bundlePath: string, image = DAEMON_IMAGE): Promise<string> {
  await buildAll(Object.values(DAEMON_BASES));
  const context = mkdtempSync(join(tmpdir(), "milvus-onprem-image-"));
  try {
    copyFileSync(bundlePath, join(context, "milvus-onprem"));
    chmodSync(join(context, "milvus-onprem"), 0o755);
    writeFileSync(join(context, "Dockerfile"), DOCKERFILE);
    const { NODE, DOCKER } = DAEMON_BASES;
    await dockerBuild(image, context, { NODE: imageOf(NODE), DOCKER: imageOf(DOCKER) });
  } finally {
    rmSync(context, { recursive: true });
  }
  return image;
}
