import type { z } from "zod";
import { converge } from "./converge";
import { BadJob, type JobType } from "./type";
import { backupEtcd } from "./types/backup-etcd";
import { createBackup } from "./types/backups/create";
import { deleteBackup } from "./types/backups/delete";
import { drillBackup } from "./types/backups/drill";
import { restoreBackup } from "./types/backups/restore";
import { verifyBackup } from "./types/backups/verify";
import { failoverTest } from "./types/failover-test";
import { maintenance } from "./types/maintenance";
import { reboot } from "./types/reboot";
import { rotateToken } from "./types/rotate-token";
import { smoke } from "./types/smoke";
import { startCluster, stopCluster } from "./types/start-stop";

/** Job types by name. */
export type JobTypes = ReadonlyMap<string, JobType>;

/** Throws if two types have the same name. */
export function jobTypes(types: readonly JobType[]): JobTypes {
  const byName = new Map(types.map((type) => [type.name, type]));
  if (byName.size !== types.length) throw new Error("two job types have the same name");
  return byName;
}

/** Hides the type of the parameters, so that different job types fit in one list. */
export function jobType<P>(type: JobType<P>): JobType {
  return type as unknown as JobType;
}

/** All job types of this release. */
export const JOB_TYPES: JobTypes = jobTypes([
  jobType(backupEtcd),
  jobType(converge),
  jobType(createBackup),
  jobType(deleteBackup),
  jobType(drillBackup),
  jobType(failoverTest),
  jobType(maintenance),
  jobType(reboot),
  jobType(restoreBackup),
  jobType(rotateToken),
  jobType(smoke),
  jobType(startCluster),
  jobType(stopCluster),
  jobType(verifyBackup),
]);

export function typeNamed(types: JobTypes, name: string): JobType {
  const type = types.get(name);
  if (type) return type;
  throw new BadJob(
    `/type: there is no job type "${name}"; there are: ${[...types.keys()].sort().join(", ")}`,
  );
}

/** Returns the params with their defaults. The error has the JSON pointer of each wrong member, but never its value. */
export function parseParams(type: JobType, params: Record<string, unknown>): Record<string, unknown> {
  const found = type.params.safeParse(params);
  if (found.success) return found.data as Record<string, unknown>;
  throw new BadJob(found.error.issues.map((issue) => `${pointer(issue.path)}: ${issue.message}`).join("; "));
}

/** RFC 6901. */
function pointer(path: z.core.$ZodIssue["path"]): string {
  const escaped = path.map((member) => String(member).replaceAll("~", "~0").replaceAll("/", "~1"));
  return ["/params", ...escaped].join("/");
}
