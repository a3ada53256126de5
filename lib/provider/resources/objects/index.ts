import { KINDS } from "../../../cluster/schema/objects";
import type { Resource } from "../../framework";
import { createObject, deleteObject, updateObject } from "./apply";
import { planObject, validateObject } from "./plan";
import { importObject, planDrop, readObject } from "./read";
import { type ObjectModel, objectSchema } from "./schema";

/** milvus_database, milvus_collection, milvus_alias, milvus_role and milvus_user. */
export const objectResources = KINDS.map((kind): Resource => ({
  type: `milvus_${kind}`,
  schema: objectSchema(kind),
  validate: (config, diagnostics) => validateObject(kind, config, diagnostics),
  plan: (c) => planObject(kind, c),
  planDelete: (c) => planDrop(kind, c.state as ObjectModel, c),
  import: (id, c) => importObject(kind, id, c),
  read: (c) => readObject(kind, c.state as ObjectModel, c),
  create: (c) => createObject(kind, c.planned as ObjectModel, c),
  update: (c) => updateObject(kind, c.prior as ObjectModel, c.planned as ObjectModel, c),
  delete: (c) => deleteObject(kind, c.state as ObjectModel, c),
}));
