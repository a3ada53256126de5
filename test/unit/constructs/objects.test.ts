import { TerraformStack, TerraformVariable, Testing } from "cdktf";
import { Construct } from "constructs";
import { Collection, type CollectionOptions, Database, type MilvusCluster } from "../../../constructs";
import { newStack, only, synth, threePeers } from "./support";

const DOCS = {
  fields: { docId: { type: "Int64", primaryKey: true }, v: { type: "FloatVector", dimension: 4 } },
  indexes: { v: { type: "HNSW", metric: "L2", params: { efConstruction: 64 } } },
} satisfies CollectionOptions;

test("a grant goes to the user's own role, and users' names keep their spelling", () => {
  const { stack, cluster } = threePeers();
  cluster
    .addDatabase("search")
    .addCollection("docs", DOCS)
    .grantRead(cluster.addUser("api", { roles: ["admin"] }));
  expect(only(stack, "milvus_collection")).toEqual({
    cluster: "${milvus_cluster.vectors.access}",
    milvus_version: "v2.3.5",
    database: "search",
    name: "docs",
    fields: { docId: { type: "Int64", primary_key: true }, v: DOCS.fields.v },
    indexes: DOCS.indexes,
    triggers: ["${milvus_database.vectors-search.id}"],
  });
  expect(only(stack, "milvus_role").grants).toEqual([
    { database: "search", collection: "*", privileges: ["DescribeCollection"] },
    { database: "search", collection: "docs", privileges: ["Query", "Search"] },
  ]);
  expect(only(stack, "milvus_user")).toMatchObject({
    roles: ["admin", "api_grants"],
    triggers: ["${milvus_role.vectors-api_grants.id}"],
  });
});

test("renaming or moving a construct changes nothing while its name stays", () => {
  const [before, after] = [threePeers(), threePeers()];
  before.cluster.addDatabase("search").addCollection("docs", DOCS);
  const database = new Database(new Construct(after.stack, "team"), "db", {
    cluster: after.cluster,
    name: "search",
  });
  new Collection(after.stack, "renamed", { ...DOCS, database, name: "docs" });
  expect(synth(after.stack)).toEqual(synth(before.stack));
});

test("another program needs only the cluster's name, version and access", () => {
  const stack = newStack();
  const variable = (id: string): TerraformVariable => new TerraformVariable(stack, id, {});
  const cluster = { clusterName: "1st", milvusVersion: "2.6.27", access: variable("access").stringValue };
  const database = new Database(stack, "search", { cluster, importFrom: "ops@vm?token_file=/t" });
  database.addCollection("docs", { ...DOCS, ttlSeconds: variable("ttl").numberValue, formerName: "old" });
  expect(JSON.parse(Testing.synth(stack, true))).toMatchObject({
    import: [{ id: "search:ops@vm?token_file=/t", to: "milvus_database._1st-search" }],
    moved: [{ from: "milvus_collection._1st-search-old", to: "milvus_collection._1st-search-docs" }],
    resource: {
      milvus_collection: { "_1st-search-docs": { cluster: "${var.access}", ttl_seconds: "${var.ttl}" } },
    },
  });
});

test("another stack gets the access through a sensitive output, and a grant back closes no cycle", () => {
  const { stack, cluster } = threePeers();
  const team = new TerraformStack(stack.node.scope!, "team");
  new Collection(team, "docs", { ...DOCS, database: cluster.addDatabase("search") }).grantRead(
    cluster.addUser("api"),
  );
  for (const each of [stack, team]) each.prepareStack();
  const remote = expect.stringContaining("data.terraform_remote_state.");
  expect(only(team, "milvus_collection")).toMatchObject({ cluster: remote, triggers: [remote] });
  expect(Object.values(synth(stack).output!)).toContainEqual({
    value: "${milvus_cluster.vectors.access}",
    sensitive: true,
  });
  expect(stack.dependencies).toEqual([]);
});

const withDocs = (more: object) => (c: MilvusCluster) =>
  c.addDatabase("search").addCollection("docs", { ...DOCS, ...more });
const withField = (x: object) => withDocs({ fields: { ...DOCS.fields, x } });
const withGrant = (privilege: string) => (c: MilvusCluster) =>
  c.addRole("r", { grants: [{ database: "search", collection: "docs", privileges: [privilege] }] });

test.each<[string, (cluster: MilvusCluster) => unknown]>([
  [
    "field x (SparseFloatVector) needs Milvus 2.4 or newer, and this is v2.3.5",
    withField({ type: "SparseFloatVector" }),
  ],
  ["nullable field x needs Milvus 2.5", withField({ type: "Int8", nullable: true })],
  ["fields.x: maxLength is required", withField({ type: "VarChar" })],
  [
    'fields.x.maxLenght: unknown property; did you mean "maxLength"?',
    withField({ type: "VarChar", maxLenght: 5 }),
  ],
  ['fields.x.type: "String" is not one of', withField({ type: "String" })],
  ["exactly one must be the primary key", withField({ type: "Int64", primaryKey: true })],
  ["without an index on v", withDocs({ indexes: {} })],
  ["set ttlSeconds instead", withDocs({ properties: { "collection.ttl.seconds": 1 } })],
  [
    "function f needs Milvus 2.5",
    withDocs({ functions: { f: { type: "BM25", inputs: ["docId"], outputs: ["v"] } } }),
  ],
  ['"my-db" is not a valid name', (c) => c.addDatabase("my-db")],
  ['"milvus_onprem_probe" is reserved', (c) => c.addDatabase("milvus_onprem_probe")],
  ['"root" is built into Milvus', (c) => c.addUser("root")],
  ["password: must be 6 to 72", (c) => c.addUser("api", { password: "short" })],
  ["already declares user api", (c) => [c.addUser("api"), c.addUser("other", { name: "api" })]],
  ['there is no privilege "Serch"', withGrant("Serch")],
  ["DropCollection can't be limited to collection docs", withGrant("DropCollection")],
  ["privilege CollectionReadOnly needs Milvus 2.5", withGrant("CollectionReadOnly")],
])("synth rejects: %s", (message, declare) => {
  const { stack, cluster } = threePeers();
  expect(() => (declare(cluster), Testing.synth(stack, true))).toThrow(message);
});
