import { z } from "zod";
import { slice } from "../cluster/go-json";
import { hostOf, hostPort, peerOf } from "../cluster/host";
import type { MinioSpec } from "../cluster/pool";
import { ADMIN, type MinioClient } from "./client";

const TIMEOUT_MS = 3_000;
/** A younger lock may belong to a new process, whose start the daemon has seen late. */
const MIN_AGE_MS = 2_000;

/** madmin's LockEntries (minio/minio RELEASE.2025-09-07, cmd/admin-handlers.go). `elapsed` is in nanoseconds. */
const locks = slice(
  z.object({ resource: z.string(), type: z.string(), owner: z.string(), elapsed: z.number() }),
);

export interface LockOwner {
  readonly peer: string;
  /** Only locks that are older count. */
  readonly ageMs: number;
}

/** Releases a node's write locks on Woodpecker's objects, and returns their number. MinIO can only release those of its first pool. */
export async function releaseLogLocks(
  root: MinioClient,
  spec: MinioSpec,
  via: string,
  { peer, ageMs }: LockOwner,
): Promise<number> {
  const node = hostPort(hostOf(peerOf(spec, peer)), spec.ports.minio);
  const path = `${ADMIN}/top/locks?count=0&stale=true`;
  const all = await root.json(via, { method: "GET", path, timeoutMs: TIMEOUT_MS }, locks);
  const stale = all
    .filter(
      ({ owner, type, elapsed }) =>
        owner === node && type === "WRITE" && elapsed / 1e6 > Math.max(ageMs, MIN_AGE_MS),
    )
    .map(({ resource }) => resource)
    .filter((resource) => resource.startsWith(`${spec.storage.bucket}/files/wp/`));
  if (stale.length === 0) return 0;
  const unlock = `${ADMIN}/force-unlock?paths=${encodeURIComponent(stale.join(","))}`;
  await root.call(via, { method: "POST", path: unlock, timeoutMs: TIMEOUT_MS });
  return stale.length;
}
