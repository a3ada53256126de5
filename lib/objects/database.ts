import { databaseProperties } from "../backups/portable/schema";
import { collectionsOf, listDatabases } from "../backups/portable/names";
import { fewOf } from "../plan/text";
import { Conflict } from "../util/errors";
import { type Driver, managed, propertyRequest } from "./driver";

export const database: Driver<"database"> = {
  async read({ calls }, { name }, declared) {
    if (!(await listDatabases(calls)).includes(name)) return undefined;
    return {
      name,
      properties: managed(
        await databaseProperties(calls, name),
        declared.map((d) => d.properties),
      ),
    };
  },

  create: ({ calls }, { to: { name } }) =>
    calls.ask(`create database ${name}`, "CreateDatabase", { db_name: name }),

  async update({ calls }, { name }, { to }, steps) {
    for (const { title, key } of steps)
      await calls.ask(title, "AlterDatabase", {
        db_name: name,
        ...propertyRequest(key!, to.properties?.[key!]),
      });
  },

  async drop({ calls }, { name }) {
    const left = (await collectionsOf(calls, name)).map((c) => c.name);
    if (left.length > 0) throw new Conflict(`it still has collections (${fewOf(left)}); drop them first`);
    await calls.ask(`drop database ${name}`, "DropDatabase", { db_name: name });
  },
};
