import type { ObjectChange } from "../api/objects";
import { listRoles, listUsers, operateUserRole } from "../backups/portable/access";
import { MilvusRefusal } from "../backups/portable/errors";
import type { Declared } from "../cluster/schema/objects";
import { Conflict } from "../util/errors";
import { effectiveRoles, hasAccessCache, untilCached } from "./access-cache";
import type { Driver, Session } from "./driver";

const base64 = (text: string): string => Buffer.from(text).toString("base64");

export const user: Driver<"user"> = {
  read: async ({ calls }, { name }) => (await listUsers(calls)).find((found) => found.name === name),

  async create({ calls }, { to: { name }, password }) {
    if (password === undefined)
      throw new Conflict("it doesn't exist, and its password isn't known; plan again");
    await calls.ask(`create user ${name}`, "CreateCredential", {
      username: name,
      password: base64(password),
    });
  },

  async update(s, live, change) {
    const { roles: wanted = [] } = change.to;
    const known = await listRoles(s.calls);
    const missing = wanted.find((role) => !known.includes(role));
    if (missing !== undefined)
      throw new Conflict(`there is no role ${missing}; declare it, or correct the name`);
    await setPassword(s, live, change);
    await setRoles(s, live.name, wanted, change.password);
  },

  async drop(s, { name }, password) {
    // Newer versions remove the roles with the user.
    if (!hasAccessCache(s)) await setRoles(s, name, []);
    const logsIn =
      password !== undefined &&
      (await s.accepts(name, password)) &&
      !(await s.accepts(name, `not ${password}`));
    await s.calls.ask(`drop user ${name}`, "DeleteCredential", { username: name });
    if (logsIn) await untilCached(s, `drop user ${name}`, async () => !(await s.accepts(name, password)));
  },
};

/** With the password, it waits until the new roles are in effect. */
async function setRoles(
  s: Session,
  name: string,
  wanted: readonly string[],
  password?: string,
): Promise<void> {
  const { roles = [] } = (await user.read(s, { name }, [])) ?? {};
  const effective = async (among: readonly string[]): Promise<readonly string[]> =>
    password === undefined ? among : effectiveRoles(s, name, password, among);
  const present = await effective(roles);
  for (const role of new Set(wanted))
    if (!present.includes(role)) await operateUserRole(s.calls, "AddUserToRole", name, role);
  await untilCached(
    s,
    `grant roles to ${name}`,
    async () => (await effective(wanted)).length === wanted.length,
  );
  for (const role of roles)
    if (!wanted.includes(role)) await operateUserRole(s.calls, "RemoveUserFromRole", name, role);
}

/** Even root needs the current password to change it. Without that, the user is created again. */
async function setPassword(
  s: Session,
  { roles = [] }: Declared<"user">,
  change: ObjectChange<"user">,
): Promise<void> {
  const { to, password, oldPassword = password } = change;
  if (password === undefined || (oldPassword === password && (await s.accepts(to.name, password)))) return;
  const request = { username: to.name, oldPassword: base64(oldPassword!), newPassword: base64(password) };
  try {
    await s.calls.ask(`change the password of ${to.name}`, "UpdateCredential", request);
  } catch (error) {
    if (!(error instanceof MilvusRefusal && /old password/i.test(error.message))) throw error;
    await user.drop(s, to);
    await user.create(s, change);
    // The drop has reached the proxy when the old roles are gone. That never shows if `public` may list all grants.
    const isDropped = async (): Promise<boolean> =>
      (await effectiveRoles(s, to.name, password, roles)).length === 0;
    if (hasAccessCache(s)) await untilCached(s, `drop user ${to.name}`, isDropped).catch(() => undefined);
  }
}
