import { OBJECTS } from "../../../lib/cluster/schema/objects";
import { objectSteps } from "../../../lib/plan/objects";

const fields = {
  id: { type: "VarChar", maxLength: 9, primaryKey: true },
  v: { type: "FloatVector", dimension: 4 },
};
const indexes = { v: { type: "HNSW", metric: "L2", params: { M: 8 } } };
const docs = (more: object = {}) =>
  OBJECTS.collection.parse({
    name: "docs",
    fields,
    indexes,
    replicas: 1,
    shards: 1,
    ttlSeconds: 60,
    consistencyLevel: "Bounded",
    ...more,
  });

test.each<[string, object, string]>([
  [
    "a longer VarChar",
    { fields: { ...fields, id: { ...fields.id, maxLength: 20 } } },
    "replace online online",
  ],
  [
    "a new nullable field",
    { fields: { ...fields, n: { type: "Int8", nullable: true } } },
    "replace replace online",
  ],
  ["a new required field", { fields: { ...fields, n: { type: "Int8" } } }, "replace replace replace"],
  ["a dynamic field", { dynamicField: true }, "replace replace online"],
  ["the consistency level", { consistencyLevel: "Strong" }, "replace online online"],
  ["more shards", { shards: 2 }, "replace replace replace"],
  ["another database", { database: "other" }, "replace replace replace"],
  ["more replicas", { replicas: 2 }, "downtime online online"],
  ["a new index", { indexes: { ...indexes, id: { type: "Trie" } } }, "online online online"],
  ["mmap", { properties: { "mmap.enabled": true } }, "downtime downtime downtime"],
  ["a shorter TTL", { ttlSeconds: 30 }, "expiry expiry expiry"],
  ["no TTL", { ttlSeconds: undefined }, "online online online"],
  ["another spelling", { shards: undefined, indexes: { v: { ...indexes.v, params: { M: "8" } } } }, ""],
])("%s, in Milvus 2.3, 2.5 and 2.6", (_, change, expected) => {
  const steps = ["v2.3.5", "v2.5.20", "v2.6.27"].flatMap((version) =>
    objectSteps("collection", docs(), docs(change), version),
  );
  expect(steps.map(({ effect = "online" }) => effect).join(" ")).toBe(expected);
});
