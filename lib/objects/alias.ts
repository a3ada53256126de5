import { collectionsOf, exists, listDatabases } from "../backups/portable/names";
import type { Declared } from "../cluster/schema/objects";
import { lineNumber } from "../cluster/version";
import type { Driver, Session } from "./driver";

export const alias: Driver<"alias"> = {
  async read({ calls, version }, { database = "default", name }) {
    if (!(await listDatabases(calls)).includes(database)) return undefined;
    const isCollection = (await collectionsOf(calls, database)).some((c) => c.name === name);
    if (isCollection || !(await exists(calls, { database, name }))) return undefined;
    // Milvus 2.3 has no DescribeAlias.
    const method = lineNumber(version) >= 204 ? "DescribeAlias" : "DescribeCollection";
    const request = { db_name: database, alias: name, collection_name: name };
    type Reply = { collection?: string; schema: { name: string } };
    const reply = await calls.ask<Reply>(`describe alias ${name}`, method, request);
    return { database, name, collection: reply.collection ?? reply.schema.name };
  },
  create: (s, { to }) => call(s, "CreateAlias", to),
  update: async (s, live, { to }) => live.collection === to.collection || call(s, "AlterAlias", to),
  drop: (s, live) => call(s, "DropAlias", live),
};

function call(
  { calls }: Session,
  method: string,
  { database, name, collection }: Declared<"alias">,
): Promise<object> {
  return calls.ask(`${method} ${name}`, method, {
    db_name: database,
    alias: name,
    collection_name: collection,
  });
}
