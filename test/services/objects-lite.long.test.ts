/** Features that Milvus 2.3 lacks, with the real Terraform and Milvus Lite. The tests build on each other. */
import type { MilvusClient } from "@zilliz/milvus2-sdk-node";
import { check } from "../../lib/milvus/client";
import { MilvusLite } from "../support/milvus-lite";
import { ObjectsPeer } from "../support/objects-peer";

jest.setTimeout(6 * 60_000);

const HCL = `
resource "milvus_database" "search" {
  cluster = var.cluster
  name = "search"
  properties = { "database.max.collections" = 10 }
  deletion_protection = false
}
resource "milvus_collection" "docs" {
  cluster = var.cluster
  database = milvus_database.search.name
  name = "docs"
  fields = {
    id = { type = "Int64", primary_key = true, auto_id = true }
    bodyText = { type = "VarChar", max_length = 500, enable_analyzer = true, analyzer_params = jsonencode({ tokenizer = "standard" }) }
    tags = { type = "Array", element_type = "Int32", max_capacity = 4, nullable = true }
    weight = { type = "Float", default_value = 0.1 }
    hidden = { type = "Bool", default_value = false }
    dense = { type = "FloatVector", dimension = 2 }
    sparse = { type = "SparseFloatVector" }
  }
  functions = { words = { type = "BM25", inputs = ["bodyText"], outputs = ["sparse"] } }
  indexes = {
    dense = { type = "HNSW", metric = "COSINE", params = { M = 8 } }
    sparse = { type = "SPARSE_INVERTED_INDEX", metric = "BM25" }
  }
  properties = { owner = "search team" }
  deletion_protection = false
}
resource "milvus_alias" "current" {
  cluster = var.cluster
  database = "search"
  name = "current"
  collection = milvus_collection.docs.name
}
`;

let lite: MilvusLite;
let client: MilvusClient;
let peer: ObjectsPeer;

beforeAll(async () => {
  lite = await MilvusLite.start();
  [client, peer] = await Promise.all([lite.open(), new ObjectsPeer(lite.address, "").start("v2.6.27")]);
  await client.useDatabase({ db_name: "search" });
});
afterAll(async () => {
  await Promise.all([client?.closeConnection(), peer?.stop()]);
  await lite?.stop();
});

async function search(): Promise<unknown> {
  const request = {
    anns_field: "sparse",
    metric_type: "BM25",
    data: ["quorum"],
    output_fields: ["bodyText", "hidden"],
  };
  const { status, results } = await client.search({ ...request, collection_name: "current" });
  check(status);
  return results;
}
const FOUND = [{ bodyText: "etcd needs a quorum", hidden: false }];
const limit = async (): Promise<unknown> =>
  (await client.describeDatabase({ db_name: "search" })).properties[0]?.value;

test("BM25, two vector fields, defaults and nullable fields work", async () => {
  peer.configure(HCL);
  await peer.apply();
  const data = ["etcd needs a quorum", "MinIO stores objects"].map((bodyText) => ({
    bodyText,
    dense: [1, 2],
  }));
  check((await client.insert({ collection_name: "docs", data })).status);
  expect(await search()).toMatchObject(FOUND);
});

test("properties and an index change in place", async () => {
  peer.edit("= 10", "= 20");
  peer.edit('properties = { owner = "search team" }', "");
  peer.edit("M = 8", "M = 16");
  expect((await peer.apply()).plan).toContain("0 to add, 2 to change, 0 to destroy");
  expect([await limit(), (await client.describeCollection({ collection_name: "docs" })).properties]).toEqual([
    "20",
    [],
  ]);
  expect(await search()).toMatchObject(FOUND);
});

test("drift of a database is undone", async () => {
  check(
    await client.alterDatabaseProperties({
      db_name: "search",
      properties: { "database.max.collections": 5 },
    }),
  );
  expect((await peer.apply()).plan).toContain("set property database.max.collections to 20");
  expect(await limit()).toBe("20");
});

test("an import finds nothing to change", async () => {
  await peer.terraform(0, "state", "rm", "milvus_collection.docs");
  const undo = peer.edit(/$/, peer.importBlock("milvus_collection.docs", "search/docs"));
  expect((await peer.apply().finally(undo)).review.objects.flatMap(({ steps }) => steps)).toEqual([]);
});

test("a change that the server accepts but ignores is a failure", async () => {
  const undo = peer.edit('name = "docs"', 'name = "docs"\nconsistency_level = "Session"');
  expect(await peer.terraform(1, "apply", "-auto-approve").finally(undo)).toContain(
    "had no effect: change consistencyLevel from Strong to Session",
  );
});

test("destroy drops everything", async () => {
  await peer.terraform(0, "destroy", "-auto-approve");
  expect((await client.listDatabases()).db_names).toEqual(["default"]);
});
