import type { ObjectChange } from "../api/objects";
import { listRoles, listUsers, operateUserRole } from "../backups/portable/access";
import { MilvusRefusal } from "../backups/portable/errors";
import { Conflict } from "../util/errors";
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

  async update(s, { name }, change) {
    const { roles: wanted = [] } = change.to;
    const known = await listRoles(s.calls);
    const missing = wanted.find((role) => !known.includes(role));
    if (missing !== undefined)
      throw new Conflict(`there is no role ${missing}; declare it, or correct the name`);
    await setPassword(s, change);
    await setRoles(s, name, wanted);
  },

  async drop(s, { name }) {
    await setRoles(s, name, []);
    await s.calls.ask(`drop user ${name}`, "DeleteCredential", { username: name });
  },
};

async function setRoles(s: Session, name: string, wanted: readonly string[]): Promise<void> {
  const { roles = [] } = (await user.read(s, { name }, [])) ?? {};
  for (const role of new Set(wanted))
    if (!roles.includes(role)) await operateUserRole(s.calls, "AddUserToRole", name, role);
  for (const role of roles)
    if (!wanted.includes(role)) await operateUserRole(s.calls, "RemoveUserFromRole", name, role);
}

/** Even root needs the current password to change it. Without that, the user is created again. */
async function setPassword(s: Session, change: ObjectChange<"user">): Promise<void> {
  const { to, password, oldPassword = password } = change;
  if (password === undefined || (oldPassword === password && (await s.accepts(to.name, password)))) return;
  const request = { username: to.name, oldPassword: base64(oldPassword!), newPassword: base64(password) };
  try {
    await s.calls.ask(`change the password of ${to.name}`, "UpdateCredential", request);
  } catch (error) {
    if (!(error instanceof MilvusRefusal && /old password/i.test(error.message))) throw error;
    await user.drop(s, to);
    await user.create(s, change);
  }
}
