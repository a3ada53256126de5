/** Responses of Milvus releases that are newer than the SDK's protocol definitions, decoded from their bytes. */
import definitions from "@zilliz/milvus2-sdk-node/dist/milvus/proto-json/milvus";
import { Field, type INamespace, Root } from "protobufjs";
import { collectionSchema, type CollectionEntry } from "../../../lib/backups/manifest";
import { versionProblem } from "../../../lib/backups/physical/tool";
import { createLike } from "../../../lib/backups/portable/create";
import { fitOf } from "../../../lib/backups/portable/fit";
import { methodOf } from "../../../lib/backups/portable/protocol";
import { describe as describeCollection } from "../../../lib/backups/portable/schema";
import { callsTo } from "./fake-server";

/** With field numbers of schema.proto in milvus-proto 9810b92. */
const newer = Root.fromJSON(definitions as INamespace);
newer.lookupType("StructArrayFieldSchema").add(new Field("nullable", 6, "bool"));
newer.lookupType("FieldSchema").add(new Field("element_nullable", 19, "bool"));

const NAME = { database: "default", name: "c" };
const ID = { name: "id", data_type: "Int64", is_primary_key: true };
const TAGS = { name: "tags", data_type: "Array", element_type: "Int64" };
const withFunction = (type: number): object => ({
  fields: [ID, { name: "hash", data_type: "BinaryVector", is_function_output: true }],
  functions: [{ name: "f", type, input_field_names: ["text"], output_field_names: ["hash"] }],
});

async function entryOf(schema: object): Promise<CollectionEntry> {
  const response = newer.lookupType("DescribeCollectionResponse");
  const bytes = response.encode(response.fromObject({ status: {}, schema, shards_num: 1 })).finish();
  const calls = callsTo({
    DescribeCollection: () => methodOf("DescribeCollection")[2](Buffer.from(bytes)),
    ShowPartitions: () => ({ partition_names: ["_default"] }),
    DescribeIndex: () => ({ index_descriptions: [] }),
  });
  const now = { tso: "1", at: "2026-12-01T10:00:00.000Z" };
  const rest = { replicas: 0, read: { from: now, to: now }, rows: 0, files: [] };
  return collectionSchema.parse({ ...(await describeCollection(calls, NAME)), ...rest });
}

test("a MinHash function gets a valid manifest, and is restored into Milvus 3.0, but not 2.6", async () => {
  const entry = await entryOf(withFunction(4));
  const CreateCollection = jest.fn((_: { schema: Uint8Array }) => ({}));
  await createLike(callsTo({ CreateCollection }), entry, NAME);
  const sent = newer.lookupType("CollectionSchema").decode(CreateCollection.mock.calls[0]![0].schema);
  expect(sent).toMatchObject({ functions: [{ name: "f", type: 4 }] });
  expect(fitOf(entry, "3.0.5").refusals).toEqual([]);
  expect(fitOf(entry, "2.6.27").refusals).toEqual([expect.stringContaining("function f needs Milvus 3.0")]);
});

test.each([
  ["hash (output of a function of type 5)", withFunction(5)],
  ["tags (nullable elements)", { fields: [ID, { ...TAGS, element_nullable: true }] }],
  [
    "clips (nullable array of structs)",
    { fields: [ID], struct_array_fields: [{ name: "clips", nullable: true, fields: [TAGS] }] },
  ],
])("a backup rejects what it couldn't restore: %s", async (field, schema) => {
  await expect(entryOf(schema)).rejects.toThrow(`can't back up these fields of default/c: ${field}.`);
});

test("milvus-backup doesn't restore into an older Milvus whose version has the prefix pkg/", () => {
  expect(versionProblem("2.6.27", "pkg/v2.5.5")).toContain("only restores into the same or a newer version");
});
