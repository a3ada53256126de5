import type { MilvusClient } from "@zilliz/milvus2-sdk-node";
import type { MilvusAccess } from "../../lib/backups/portable/context";
import { ok } from "./engine";

/** Drops all users, roles, collections and databases that a new server doesn't have. */
export async function wipe(milvus: MilvusAccess): Promise<void> {
  const client = await milvus.open();
  try {
    for (const username of (await ok(client.listUsers())).usernames)
      if (username !== "root") await ok(client.deleteUser({ username }));
    for (const { role } of (await ok(client.listRoles())).results)
      if (!["admin", "public"].includes(role.name)) await dropRole(client, role.name);
    for (const name of (await ok(client.listDatabases())).db_names) await dropDatabase(client, name);
  } finally {
    await client.closeConnection();
  }
}

async function dropRole(client: MilvusClient, roleName: string): Promise<void> {
  const { entities } = await ok(client.listGrants({ roleName, db_name: "*" }));
  for (const { object, object_name: objectName, grantor, db_name } of entities) {
    const grant = {
      roleName,
      object: object.name,
      objectName,
      privilegeName: grantor.privilege.name,
      db_name,
    };
    await ok(client.revokePrivilege(grant));
  }
  await ok(client.dropRole({ roleName }));
}

async function dropDatabase(client: MilvusClient, db_name: string): Promise<void> {
  await client.useDatabase({ db_name });
  for (const { name } of (await ok(client.showCollections())).data)
    await ok(client.dropCollection({ collection_name: name }));
  if (db_name !== "default") await ok(client.dropDatabase({ db_name }));
}
