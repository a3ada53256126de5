import type { Lab } from "../../lab";
import { onPeer, statusOf } from "./peers";

/**
 * Objects that lack a shard on a drive, according to a dry run of MinIO's heal. It doesn't use the leader's node, where mc would attach to
 * the leader's heal and see only a part of the objects.
 */
export async function incompleteObjects(lab: Lab): Promise<number> {
  const { leader } = await statusOf(lab, lab.vm(1));
  const lines = (
    await mc(lab, "mc admin heal --dry-run --recursive --json lab", leader?.peer === "peer-1" ? 2 : 1)
  )
    .split("\n")
    .filter((l) => l.startsWith("{"));
  expect(lines.length).toBeGreaterThan(1);
  return lines.filter((l) => /"before":\{[^}]*"(missing|corrupted)":[1-9]/.test(l)).length;
}

/** Runs mc in the MinIO container, with credentials from MinIO's own environment file. */
export function mc(lab: Lab, command: string, node = 1): Promise<string> {
  const inside = `export MC_CONFIG_DIR=/tmp/.mc; set -a; . "$MINIO_CONFIG_ENV_FILE"; export MC_HOST_lab="https://$MINIO_ROOT_USER:$MINIO_ROOT_PASSWORD@${lab.vm(node).address}:9000"; ${command} --insecure`;
  return onPeer(lab, 1, `docker exec -i milvus-minio bash -s <<'EOS'\n${inside}\nEOS`);
}
