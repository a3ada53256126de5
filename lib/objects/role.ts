import {
  createRole,
  grantsOf,
  listGroups,
  listRoles,
  listUsers,
  needsV2,
  operateGrant,
  operateUserRole,
  type RoleGrant,
} from "../backups/portable/access";
import type { MilvusCalls } from "../backups/portable/calls";
import { listDatabases } from "../backups/portable/names";
import { mergedGrants, PRIVILEGES } from "../cluster/objects/privileges";
import type { Declared } from "../cluster/schema/objects";
import type { Driver } from "./driver";

type Role = Declared<"role">;

export const role: Driver<"role"> = {
  async read({ calls }, { name }, declared) {
    if (!(await listRoles(calls)).includes(name)) return undefined;
    const found = await liveGrants(calls, name, declared);
    const grants = found.map((g) => ({
      database: g.database,
      collection: g.objectName,
      privileges: [g.privilege],
    }));
    return { name, grants: mergedGrants(grants) };
  },
  create: ({ calls }, { to }) => createRole(calls, to.name),
  update: ({ calls }, live, { to }) => setGrants(calls, live, to),

  async drop({ calls }, live) {
    const { name } = live;
    await setGrants(calls, live, { name });
    for (const user of await listUsers(calls))
      if (user.roles.includes(name)) await operateUserRole(calls, "RemoveUserFromRole", user.name, name);
    await calls.ask(`drop role ${name}`, "DropRole", { role_name: name });
  },
};

/** Milvus lists grants by database, and a grant can name one that doesn't exist. */
async function liveGrants(calls: MilvusCalls, name: string, known: readonly Role[]): Promise<RoleGrant[]> {
  const named = known.flatMap(({ grants = [] }) => grants.map(({ database }) => database));
  return grantsOf(calls, name, [...new Set([...(await listDatabases(calls)), ...named])]);
}

/** Grants before it revokes, so that clients keep their access if a grant is replaced by a wider one. */
async function setGrants(calls: MilvusCalls, live: Role, { name, grants = [] }: Role): Promise<void> {
  const wanted = mergedGrants(grants).flatMap(({ database, collection: objectName, privileges }) =>
    privileges.map((privilege) => ({
      database,
      objectName,
      privilege,
      object: PRIVILEGES.get(privilege)!.object,
    })),
  );
  const [found, groups] = await Promise.all([liveGrants(calls, name, [live]), listGroups(calls)]);
  const key = (g: RoleGrant): string => [g.database, g.object, g.objectName, g.privilege].join("/");
  const without = (all: RoleGrant[], others: RoleGrant[]): RoleGrant[] =>
    all.filter((grant) => !others.some((other) => key(other) === key(grant)));
  for (const grant of without(wanted, found))
    await operateGrant(calls, "Grant", name, grant, needsV2(grant, groups));
  for (const grant of without(found, wanted))
    await operateGrant(calls, "Revoke", name, grant, needsV2(grant, groups));
}
