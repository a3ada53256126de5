import type { AccessEntry } from "../manifest";
import type { MilvusCalls } from "./calls";
import { MilvusRefusal } from "./errors";
import type { CollectionName } from "./names";

/** Milvus creates them itself; their grants can still be changed. */
const BUILT_IN_ROLES = ["admin", "public"];
/** All databases, or all objects of a kind. */
const ANY = "*";

/** Milvus lists these among the privilege groups, but they can't be created or changed (2.5, pkg/util/paramtable/rbac_param.go). */
const BUILT_IN_GROUP = /^(Cluster|Database|Collection)(ReadOnly|ReadWrite|Admin)$/;

type PrivilegeGroup = NonNullable<AccessEntry["privilegeGroups"]>[number];
export type RoleGrant = AccessEntry["roles"][number]["grants"][number];

/** Whether the server has users at all: Milvus Lite hasn't. */
export async function knowsAccess(calls: MilvusCalls): Promise<boolean> {
  return (await calls.askIfKnown("list users", "ListCredUsers", {})) !== undefined;
}

/** Users with their roles, and roles with their grants; undefined if the server has none. */
export async function describeAccess(
  calls: MilvusCalls,
  databases: readonly string[],
): Promise<AccessEntry | undefined> {
  if (!(await knowsAccess(calls))) return undefined;
  const names = await listRoles(calls);
  return {
    privilegeGroups: await listGroups(calls),
    users: await listUsers(calls),
    roles: await Promise.all(
      names.map(async (name) => ({ name, grants: await grantsOf(calls, name, databases) })),
    ),
  };
}

export async function listUsers(calls: MilvusCalls): Promise<AccessEntry["users"]> {
  type Reply = { results: { user: { name: string }; roles: { name: string }[] }[] };
  const { results } = await calls.ask<Reply>("list users", "SelectUser", { include_role_info: true });
  return results
    .map((u) => ({ name: u.user.name, roles: u.roles.map((r) => r.name).sort() }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

export async function listRoles(calls: MilvusCalls): Promise<string[]> {
  const { results } = await calls.ask<{ results: { role: { name: string } }[] }>(
    "list roles",
    "SelectRole",
    {},
  );
  return results.map(({ role }) => role.name).sort();
}

/** The custom privilege groups; undefined if this Milvus has no privilege groups. */
export async function listGroups(calls: MilvusCalls): Promise<PrivilegeGroup[] | undefined> {
  type Reply = { privilege_groups: { group_name: string; privileges: { name: string }[] }[] };
  const reply = await calls.askIfKnown<Reply>("list privilege groups", "ListPrivilegeGroups", {});
  return reply?.privilege_groups
    .filter(({ group_name }) => !BUILT_IN_GROUP.test(group_name))
    .map(({ group_name, privileges }) => ({
      name: group_name,
      privileges: privileges.map(({ name }) => name).sort(),
    }));
}

/** OperatePrivilege rejects groups, and would widen a global privilege from one collection to all. */
export function needsV2(
  { object, objectName, privilege }: RoleGrant,
  groups: readonly PrivilegeGroup[] = [],
): boolean {
  const isGroup = BUILT_IN_GROUP.test(privilege) || groups.some(({ name }) => name === privilege);
  return isGroup || (object === "Global" && objectName !== ANY);
}

/** Grants that a restore into this Milvus leaves out. */
export async function accessWarnings(
  calls: MilvusCalls,
  { roles, privilegeGroups }: AccessEntry,
): Promise<string[]> {
  const newer = roles.flatMap(({ name, grants }) =>
    grants
      .filter((grant) => needsV2(grant, privilegeGroups))
      .map(({ privilege }) => `${privilege} to role ${name}`),
  );
  if (newer.length === 0 || (await listGroups(calls))) return [];
  return [`this Milvus has no privilege groups, so these grants are left out: ${newer.join(", ")}`];
}

export async function grantsOf(
  calls: MilvusCalls,
  role: string,
  databases: readonly string[],
): Promise<RoleGrant[]> {
  type Grant = {
    object: { name: string };
    object_name: string;
    grantor: { privilege: { name: string } };
    db_name: string;
  };
  const found = new Map<string, RoleGrant>();
  for (const db_name of [...databases, ANY]) {
    const what = `list the grants of role ${role}`;
    const request = { entity: { role: { name: role }, db_name } };
    const { entities } = await calls.ask<{ entities: Grant[] }>(what, "SelectGrant", request);
    for (const e of entities) {
      const grant = {
        database: e.db_name,
        object: e.object.name,
        objectName: e.object_name,
        privilege: e.grantor.privilege.name,
      };
      found.set(JSON.stringify(grant), grant);
    }
  }
  return [...found.keys()].sort().map((key) => found.get(key)!);
}

/** Creates roles and grants, and gives users that exist here their roles. It can't create users: Milvus doesn't reveal their passwords. */
export async function restoreAccess(
  calls: MilvusCalls,
  access: AccessEntry,
  nameHere: (c: CollectionName) => CollectionName,
): Promise<void> {
  const existing = await listGroups(calls);
  const groups = [...(existing ?? []), ...(access.privilegeGroups ?? [])];
  if (existing) for (const group of access.privilegeGroups ?? []) await restoreGroup(calls, group, existing);
  for (const { name, grants } of access.roles) {
    if (!BUILT_IN_ROLES.includes(name)) await createRole(calls, name);
    for (const grant of grants) {
      const v2 = needsV2(grant, groups);
      if (existing || !v2) await operateGrant(calls, "Grant", name, renamed(grant, nameHere), v2);
    }
  }
  const { usernames } = await calls.ask<{ usernames: string[] }>("list users", "ListCredUsers", {});
  for (const user of access.users.filter(({ name }) => usernames.includes(name))) {
    for (const role of user.roles) await operateUserRole(calls, "AddUserToRole", user.name, role);
  }
}

export async function operateUserRole(
  calls: MilvusCalls,
  type: "AddUserToRole" | "RemoveUserFromRole",
  username: string,
  role_name: string,
): Promise<void> {
  const what = type === "AddUserToRole" ? `grant role ${role_name} to` : `revoke role ${role_name} from`;
  await calls.ask(`${what} user ${username}`, "OperateUserRole", { username, role_name, type });
}

/** Adds to a group that exists, as a restore does for roles. */
async function restoreGroup(
  calls: MilvusCalls,
  group: PrivilegeGroup,
  existing: readonly PrivilegeGroup[],
): Promise<void> {
  const { name: group_name } = group;
  const what = `create privilege group ${group_name}`;
  if (!existing.some(({ name }) => name === group_name))
    await calls.ask(what, "CreatePrivilegeGroup", { group_name });
  const privileges = group.privileges.map((name) => ({ name }));
  if (privileges.length > 0)
    await calls.ask(what, "OperatePrivilegeGroup", { group_name, privileges, type: "AddPrivilegesToGroup" });
}

export async function createRole(calls: MilvusCalls, role: string): Promise<void> {
  try {
    await calls.ask(`create role ${role}`, "CreateRole", { entity: { name: role } });
  } catch (error) {
    if (!(error instanceof MilvusRefusal) || !/exist/i.test(error.message)) throw error;
  }
}

function renamed(grant: RoleGrant, nameHere: (c: CollectionName) => CollectionName): RoleGrant {
  if (grant.object === "User" || grant.objectName === ANY) return grant;
  const { database, name } = nameHere({ database: grant.database, name: grant.objectName });
  return { ...grant, database, objectName: name };
}

export async function operateGrant(
  calls: MilvusCalls,
  type: "Grant" | "Revoke",
  role: string,
  { database, object, objectName, privilege }: RoleGrant,
  v2: boolean,
): Promise<void> {
  const grant = { role: { name: role }, db_name: database, grantor: { privilege: { name: privilege } } };
  const what = `${type.toLowerCase()} ${privilege} on ${object} ${objectName} for role ${role}`;
  const entity = { ...grant, object: { name: object }, object_name: objectName };
  if (v2) await calls.ask(what, "OperatePrivilegeV2", { ...grant, collection_name: objectName, type });
  else await calls.ask(what, "OperatePrivilege", { entity, type });
}
