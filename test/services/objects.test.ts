/** Each resource for objects in Milvus, in HCL, with the real Terraform and Milvus 2.3.5. The SDKs check the results. The tests build on each other. */
import { DataType, type MilvusClient, RbacObjects } from "@zilliz/milvus2-sdk-node";
import { markdown, type Review } from "../../lib/cli/review";
import { clientGrants } from "../../lib/cluster/objects/privileges";
import { check, connectMilvus } from "../../lib/milvus/client";
import { applyObject, dropObject, type MilvusEndpoint } from "../../lib/objects";
import { allowedCalls, READ, READ_WRITE } from "../support/application";
import { freePort } from "../support/free-port";
import { ObjectsPeer } from "../support/objects-peer";
import { PASSWORD, StandaloneMilvus } from "../support/standalone-milvus";

jest.setTimeout(5 * 60_000);

const VERSION = "v2.3.5";
const GIVEN = "a given password";
const grants = (collection: string, mayWrite: boolean): string =>
  JSON.stringify(clientGrants({ database: "search", collection }, mayWrite, VERSION));
const collection = (name: string, more: string): string => `
resource "milvus_collection" "${name}" {
  cluster  = var.cluster
  database = milvus_database.search.name
  name = "${name}"
  fields = {
    id = { type = "Int64", primary_key = true }
    title = { type = "VarChar", max_length = 200${name === "other" ? ", partition_key = true" : ""} }
    embedding = { type = "FloatVector", dimension = 4 }
  }
  ${more}
  deletion_protection = true
}`;
const DOCS = collection(
  "docs",
  'indexes = { embedding = { type = "HNSW", metric = "L2", params = { M = 8, efConstruction = 64 } } }\nttl_seconds = 86400',
);
const HCL = `
resource "milvus_database" "search" {
  cluster = var.cluster
  name = "search"
  deletion_protection = true
}
${DOCS}
${collection("other", 'indexes = { embedding = { type = "AUTOINDEX", metric = "L2" } }\nloaded = false\nshards = 2\npartitions = 2\ndynamic_field = true\nconsistency_level = "Session"')}
resource "milvus_alias" "current" {
  cluster = var.cluster
  database = "search"
  name = "current"
  collection = milvus_collection.docs.name
  triggers = [milvus_collection.docs.id]
}
resource "milvus_role" "writer" {
  cluster = var.cluster
  name = "writer"
  grants = ${grants("docs", true)}
}
resource "milvus_role" "reader" {
  cluster = var.cluster
  name = "reader"
  grants = ${grants("current", false)}
}
resource "milvus_user" "api" {
  cluster = var.cluster
  name = "api"
  roles = [milvus_role.writer.name]
  password_generation = 1
}
resource "milvus_user" "report" {
  cluster = var.cluster
  name = "report"
  roles = [milvus_role.reader.name]
  password = "${GIVEN}"
}
`;

let milvus: StandaloneMilvus;
let root: MilvusClient;
let peer: ObjectsPeer;
const passwords = new Set([GIVEN]);

beforeAll(async () => {
  // Not the shared server: after the backup tests, that one denies a granted Query through an alias or after a rename.
  milvus = await StandaloneMilvus.start();
  [root, peer] = await Promise.all([milvus.open(), new ObjectsPeer(milvus.address, PASSWORD).start(VERSION)]);
  await root.useDatabase({ db_name: "search" });
});
afterAll(async () => {
  await Promise.all([root?.closeConnection(), peer?.stop()]);
  await milvus?.stop();
});

const docs = { collection_name: "docs" };
const fields = [
  { name: "id", data_type: DataType.Int64, is_primary_key: true },
  { name: "v", data_type: DataType.FloatVector, dim: 2 },
];
const rules = ({ risks }: Review): string[] => risks.map(({ rule }) => rule);
const steps = ({ objects }: Review): string[] =>
  objects.flatMap((o) => o.steps.map((step) => `${o.name}: ${step}`));
const rows = async (collection_name = "docs"): Promise<number> =>
  (await root.query({ collection_name, filter: "id > 0", consistency_level: 0 })).data.length;
const indexes = async (): Promise<string> =>
  JSON.stringify((await root.describeIndex(docs)).index_descriptions);
const collections = async (): Promise<string[]> =>
  (await root.listCollections()).data.map(({ name }) => name).sort();
const aliasTarget = async (): Promise<string> =>
  (await root.describeCollection({ collection_name: "current" })).schema.name;
const forget = (): Promise<string> => peer.terraform(0, "state", "rm", ...Object.keys(NAMES));

const NAMES = {
  "milvus_database.search": "search",
  "milvus_collection.docs": "search/docs",
  "milvus_collection.other": "search/other",
  "milvus_alias.current": "search/current",
  "milvus_role.writer": "writer",
  "milvus_role.reader": "reader",
  "milvus_user.api": "api",
  "milvus_user.report": "report",
};

async function passwordOf(user: string): Promise<string> {
  const password = (await peer.workspace.attributes(`milvus_user.${user}`)).password as string;
  passwords.add(password);
  return password;
}

async function allowed(user: string, collection: string, password?: string): Promise<string[]> {
  return allowedCalls({
    endpoint: milvus.address,
    database: "search",
    collection,
    user,
    password: password ?? (await passwordOf(user)),
  });
}

test("one apply creates everything as declared", async () => {
  peer.configure(HCL);
  const { plan, review } = await peer.apply();
  expect(plan).toContain(
    '"create collection search/docs", + "create the index on embedding: HNSW, L2, M=8, efConstruction=64", + "load it"',
  );
  expect(markdown(review)).toContain("8 objects created; no risk found");
  expect(await root.describeCollection({ collection_name: "other" })).toMatchObject({
    shards_num: 2,
    num_partitions: "2",
    consistency_level: "Session",
    schema: {
      enable_dynamic_field: true,
      fields: [{ name: "id" }, { name: "embedding" }, { name: "title", is_partition_key: true }],
    },
  });
  expect((await root.describeCollection(docs)).properties).toEqual([
    { key: "collection.ttl.seconds", value: "86400" },
  ]);
});

test("pymilvus may do what is granted, and nothing else", async () => {
  expect(await allowed("api", "docs")).toEqual(READ_WRITE);
  expect(await allowed("api", "other")).toEqual([]);
  expect(await allowed("report", "current")).toEqual(READ);
});

test.each([
  ["another dimension", "dimension = 4", "dimension = 8", /protected.*dimension from 4 to 8.*with 3 rows/],
  [
    "another resource name",
    /(milvus_collection(?:" "|\.))docs/g,
    "$1renamed",
    /protected.*would drop it, with 3 rows/,
  ],
  ["removing everything", HCL, "", /protected against deletion/],
  ["another database name", 'name = "search"', 'name = "find"', /database search is protected/],
  ["a shorter TTL", "86400", "60", /Error: Rows of collection search\/docs expire.*3 rows/],
  [
    "a feature of a newer Milvus",
    "max_length = 200",
    "max_length = 200, nullable = true",
    /needs Milvus 2.5/,
  ],
])("the plan rejects %s", async (_, from, to, error) => {
  const undo = peer.edit(from, to);
  expect(await peer.terraform(1, "plan").finally(undo)).toMatch(error);
});

test("-replace and taint don't drop a protected collection", async () => {
  expect(await peer.terraform(1, "plan", "-replace=milvus_collection.docs")).toContain(
    "would replace it, with 3 rows",
  );
  await peer.terraform(0, "taint", "milvus_collection.docs");
  expect(await peer.terraform(1, "apply", "-auto-approve")).toContain("protected against deletion");
  await peer.terraform(0, "untaint", "milvus_collection.docs");
  expect(await rows()).toBe(3);
});

test("an index that Milvus rejects leaves the collection searchable, and a failed creation leaves nothing", async () => {
  const undo = peer.edit(
    DOCS,
    DOCS.replace("M = 8", "M = 99999") +
      collection("bad", 'indexes = { embedding = { type = "HNSW", metric = "JACCARD" } }'),
  );
  const output = await peer.terraform(1, "apply", "-auto-approve").finally(undo);
  expect(output).toContain("nothing was changed, because a trial on an empty collection failed");
  expect(output).toContain("Could not create collection search/bad");
  expect([await rows(), await collections()]).toEqual([3, ["docs", "other"]]);
});

test("changes are made in place, and the plan says when searches stop", async () => {
  const old = await passwordOf("api");
  peer.edit("M = 8", "M = 12");
  peer.edit("ttl_seconds = 86400", 'properties = { "collection.autocompaction.enabled" = false }');
  peer.edit('name = "docs"', 'name = "articles"');
  peer.edit("collection = milvus_collection.docs.name", "collection = milvus_collection.other.name");
  peer.edit(grants("docs", true), grants("articles", false));
  peer.edit("password_generation = 1", "password_generation = 2");
  peer.edit("roles = [milvus_role.reader.name]", "roles = [milvus_role.writer.name]");
  const { plan, review } = await peer.apply();
  expect(plan).toMatch(/0 to add, 5 to change, 0 to destroy.*Searches of collection search\/docs stop/);
  expect(new Set(rules(review))).toEqual(new Set(["service-stops", "access-lost"]));
  expect([await rows("articles"), await aliasTarget()]).toEqual([3, "other"]);
  expect(JSON.stringify(await root.describeIndex({ collection_name: "articles" }))).toMatch(/M\W+12/);
  expect([await allowed("api", "articles"), await allowed("report", "articles")]).toEqual([READ, READ]);
  await expect(allowed("api", "articles", old)).rejects.toThrow(/auth check failure/);
  peer.configure(HCL.replace("ttl_seconds = 86400", ""));
  await peer.apply();
});

test("drift is shown and undone, and what isn't declared is left alone", async () => {
  check(await root.createCollection({ collection_name: "manual", fields }));
  check(await root.releaseCollection(docs));
  check(await root.dropIndex({ ...docs, field_name: "embedding", index_name: "embedding" }));
  check(await root.createIndex({ ...docs, field_name: "embedding", index_type: "FLAT", metric_type: "L2" }));
  check(await root.createIndex({ ...docs, field_name: "title", index_name: "by_title", index_type: "Trie" }));
  check(await root.alterAlias({ alias: "current", collection_name: "manual" }));
  check(await root.dropCollection({ collection_name: "other" }));
  check(
    await root.grantPrivilege({
      roleName: "reader",
      object: RbacObjects.Collection,
      objectName: "*",
      privilegeName: "Delete",
      db_name: "search",
    }),
  );
  check(await root.addUserToRole({ username: "report", roleName: "admin" }));
  check(
    await root.updatePassword({ username: "report", oldPassword: GIVEN, newPassword: "changed manually" }),
  );
  const { plan, review } = await peer.apply();
  expect(plan).toContain("search/other was dropped or renamed in Milvus");
  expect(steps(review)).toEqual([
    "search/current: point it to docs",
    "search/docs: rebuild the index on embedding: HNSW, L2, M=8, efConstruction=64",
    "search/docs: load it",
    "search/other: create collection search/other",
    "search/other: create the index on embedding: AUTOINDEX, L2",
    "reader: revoke Delete on search/*",
    "report: revoke role admin",
    "report: reset its password, which was changed in Milvus",
  ]);
  expect(await allowed("report", "current")).toEqual(READ);
  expect([await collections(), await indexes()]).toEqual([
    ["docs", "manual", "other"],
    expect.stringContaining("by_title"),
  ]);
});

test("an unreachable Milvus deletes nothing from the state, and doesn't block a change of the cluster", async () => {
  peer.address = `127.0.0.1:${await freePort()}`;
  peer.access = { ...peer.access, peers: peer.access.peers.map((p) => ({ ...p, peer_id: "replaced" })) };
  peer.configure();
  const output = await peer
    .terraform(0, "apply", "-auto-approve")
    .finally(() => (peer.address = milvus.address));
  expect(output).toMatch(/Milvus is unreachable.*0 added, 8 changed, 0 destroyed/);
});

test("existing objects aren't taken over, but can be imported, which keeps an unknown password", async () => {
  const password = await passwordOf("api");
  await forget();
  expect(await peer.terraform(1, "apply", "-auto-approve")).toContain("The database search already exists");
  peer.edit("efConstruction = 64 } }", 'efConstruction = 64 } }, title = { type = "Trie" }');
  const undo = peer.edit(
    /$/,
    Object.entries(NAMES)
      .map(([to, name]) => peer.importBlock(to, name))
      .join(""),
  );
  const { plan, review } = await peer.apply().finally(undo);
  expect(plan).toContain("8 to import, 0 to add");
  expect(steps(review)).toEqual(["report: change its password"]);
  expect(await allowed("api", "other", password)).toEqual([]);
});

test("in a restored cluster, they are adopted, unless that would lose rows", async () => {
  await forget();
  // A restore creates no users.
  check(await root.deleteUser({ username: "report" }));
  peer.access = { ...peer.access, isRestored: true };
  const undo = peer.edit("dimension = 4", "dimension = 8");
  expect(await peer.terraform(1, "apply", "-auto-approve").finally(undo)).toContain("dimension from 4 to 8");
  await peer.apply();
  expect([await rows(), await allowed("report", "current")]).toEqual([3, READ]);
});

test("without protection, a replacement shows its reason and rows, and keeps the alias", async () => {
  peer.edit(/deletion_protection = true/g, "deletion_protection = false");
  expect(rules((await peer.apply()).review)).toEqual(Array(3).fill("protection-off"));
  peer.edit("max_length = 200", "max_length = 300");
  const { plan, review } = await peer.apply();
  expect(plan).toMatch(/must be replaced.*maxLength from 200 to 300.*with 3 rows/);
  expect(review.risks).toMatchObject([
    { rule: "rows-deleted", message: expect.stringMatching(/3 rows.*maxLength/) },
  ]);
  expect([await rows(), await aliasTarget(), await allowed("api", "docs")]).toEqual([0, "docs", READ_WRITE]);
});

test("removing an unprotected collection shows its current rows, not those of the last apply", async () => {
  const array = 'tags = { type = "Array", element_type = "VarChar", max_length = 20, max_capacity = 4 }';
  const tagged = collection("tagged", 'indexes = { embedding = { type = "FLAT", metric = "L2" } }');
  const undo = peer.edit(
    /$/,
    tagged.replace(/title = .*/, array).replace("protection = true", "protection = false"),
  );
  await peer.apply().finally(undo);
  const data = [1, 2].map((id) => ({ id, tags: ["a"], embedding: [1, 2, 3, 4] }));
  check((await root.insert({ collection_name: "tagged", data })).status);
  const { plan, review } = await peer.apply();
  expect(plan).toMatch(/search\/tagged is dropped.*It has 2 rows/);
  expect(review.risks).toMatchObject([{ message: "collection search/tagged is destroyed, with 2 rows" }]);
});

test("a user that is created again has its roles at once, and keeps them", async () => {
  // Each dropped collection stays in the coordinator's queue, where it delays and reorders updates of the proxy's cache.
  for (let i = 0; i < 4; i++) {
    check(await root.createCollection({ collection_name: `dropped${i}`, fields }));
    check(await root.dropCollection({ collection_name: `dropped${i}` }));
  }
  const at: MilvusEndpoint = {
    version: VERSION,
    open: (login) => (login ? connectMilvus({ address: milvus.address, ...login }) : milvus.open()),
  };
  const to = { name: "again", roles: ["reader"] };
  for (const round of [1, 2, 3, 4, 5, 6]) {
    const password = `password ${round}`;
    await applyObject(at, "user", { to, allow: [], password });
    expect(await allowed(to.name, "current", password)).toEqual(READ);
    if (round % 3 === 0) await dropObject(at, "user", { ...to, password });
  }
  check(await root.createUser({ username: to.name, password: GIVEN }));
  expect((await root.describeUser({ username: to.name })).results[0]!.roles).toEqual([]);
  check(await root.deleteUser({ username: to.name }));
});

test("destroy drops everything, but no database with an undeclared collection", async () => {
  expect(await peer.terraform(1, "destroy", "-auto-approve")).toContain("it still has collections (manual)");
  check(await root.dropCollection({ collection_name: "manual" }));
  await peer.terraform(0, "destroy", "-auto-approve");
  await root.useDatabase({ db_name: "default" });
  expect([(await root.listDatabases()).db_names, (await root.listUsers()).usernames]).toEqual([
    ["default"],
    ["root"],
  ]);
  expect((await root.listRoles()).results.map(({ role }) => role.name).sort()).toEqual(["admin", "public"]);
});

test("Terraform has printed no password and no token", () => {
  expect(passwords.size).toBeGreaterThan(2);
  expect([...passwords, peer.access.token].filter((secret) => peer.printed.includes(secret))).toEqual([]);
});
