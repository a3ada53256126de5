/**
 * Milvus acknowledges a change of a user first, and updates the proxies' caches later, in any order (internal/rootcoord/step_executor.go).
 * So a user that is dropped and created again at once can lose its roles there permanently, although Milvus lists them.
 */
import { compareVersions } from "../cluster/compare-versions";
import { messageOf, until } from "../util/wait";
import type { Session } from "./driver";

/** The oldest version in which this was observed. */
export const hasAccessCache = ({ version }: Session): boolean => compareVersions(version, "2.3.5") >= 0;

/** Those of the roles that the proxy applies to a user: it lets everybody list the grants of their own roles. */
export async function effectiveRoles(
  s: Session,
  user: string,
  password: string,
  roles: readonly string[],
): Promise<readonly string[]> {
  if (!hasAccessCache(s) || roles.length === 0) return roles;
  return s.asUser(user, password, async (calls) => {
    const probes = roles.map((name) =>
      calls.ask(`list the grants of ${name}`, "SelectGrant", { entity: { role: { name } } }).then(
        () => [name],
        (error: unknown) => (/permission deny/.test(messageOf(error)) ? [] : Promise.reject(error)),
      ),
    );
    return (await Promise.all(probes)).flat();
  });
}

export function untilCached(
  { calls: { signal } }: Session,
  change: string,
  isDone: () => Promise<boolean>,
): Promise<void> {
  const probe = async (): Promise<string | undefined> =>
    (await isDone())
      ? undefined
      : "Milvus' proxy hasn't applied it. See the coordinator's log, and apply again";
  return until(probe, { what: change, deadlineMs: 120_000, signal });
}
