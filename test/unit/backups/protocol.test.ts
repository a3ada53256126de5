/**
 * What Milvus 2.5 and 2.6 have, but neither Milvus 2.3.5 nor Milvus Lite, tested against Milvus' protocol definitions. Milvus' SDK writes the
 * original, and a restore must send the same schema and columns.
 */
import { DataType } from "@zilliz/milvus2-sdk-node";
import { backupData } from "../../../lib/backups/portable/backup";
import { Engine, FIRST_RUN, ID, manifestOf, ok, rows, TEXT, VECTOR, type Row } from "../../support/engine";
import { keysOf, ProtocolStub } from "./protocol-stub";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

async function start(...args: Parameters<typeof ProtocolStub.start>): Promise<[ProtocolStub, Engine]> {
  const stub = await ProtocolStub.start(...args);
  closing.push(() => stub.stop());
  const engine = await Engine.on(stub);
  closing.push(() => engine.close());
  return [stub, engine];
}

/** Creates the collection "c" with an index on each of these fields, and loads it. */
async function create({ client }: Engine, fields: object[], data: Row[], indexed = ["v"], load = {}) {
  const collection_name = "c";
  await ok(client.createCollection({ collection_name, fields } as never));
  for (const field_name of indexed)
    await ok(client.createIndex({ collection_name, field_name, index_type: "AUTOINDEX", metric_type: "L2" }));
  await ok(client.loadCollectionAsync({ collection_name, ...load }));
  await ok(client.insert({ collection_name, data } as never));
}

const COPY = { rename: { c: "copy" } };
const halves = (id: number): number[] => [id, -1.5, 0.25, 3];
const STRUCT = {
  name: "clips",
  data_type: DataType.Array,
  element_type: DataType.Struct,
  max_capacity: 4,
  fields: [
    { ...TEXT, name: "caption" },
    { name: "frame", data_type: DataType.Int64 },
    { ...VECTOR, name: "embedding" },
  ],
};
const clip = (frame: number): Row => ({ caption: `\ufeff${frame}`, frame, embedding: halves(frame) });

/** Restores a collection with the field "f", and expects the same schema and indexes. Returns both columns of "f". */
async function roundTrip(field: Row, value: (id: number) => unknown, indexed: string[]) {
  const [stub, engine] = await start("v2.6.27");
  const data = rows(3, (id) => ({ f: value(id) }));
  await create(engine, [ID, VECTOR, { ...field, name: "f" }], data, ["v", ...indexed]);
  const { warnings } = await engine.restore(await engine.backup("c"), COPY);

  const [original, copy] = [stub.collections.get("c")!, stub.collections.get("copy")!];
  expect(copy.columns.map(({ field_name }) => field_name)).toEqual(["id", "v", "f"]);
  expect({ ...copy.schema, name: "c" }).toEqual(original.schema);
  expect([copy.indexes, warnings]).toEqual([original.indexes, []]);
  return { original: original.columns[2]!, copy: copy.columns[2]! };
}

test.each<[string, Row, (id: number) => unknown, string[]]>([
  ["float vectors", VECTOR, halves, ["f"]],
  ["float16 vectors", { ...VECTOR, data_type: DataType.Float16Vector }, halves, ["f"]],
  ["bfloat16 vectors", { ...VECTOR, data_type: DataType.BFloat16Vector }, halves, ["f"]],
  ["int8 vectors", { ...VECTOR, data_type: DataType.Int8Vector }, (id) => [id, -128, 127, 0], ["f"]],
  ["geometry", { data_type: DataType.Geometry }, (id) => `LINESTRING (${id} 1.5, 2 3)`, []],
  ["timestamps", { data_type: DataType.Timestamptz }, (id) => `2026-01-0${id + 1}T03:04:05.123456Z`, []],
  ["a default", { data_type: DataType.Int32, default_value: 7 }, (id) => id + 1, []],
])("a restore sends what the SDK sent: %s", async (_, field, value, indexed) => {
  const { original, copy } = await roundTrip(field, value, indexed);
  expect(copy).toEqual(original);
});

test("a restore sends what the SDK sent: arrays of structs", async () => {
  const { original, copy } = await roundTrip(STRUCT, (id) => [10, 20, 30].slice(id).map(clip), [
    "f[embedding]",
  ]);
  const [caption, frame, embedding] = original.struct_arrays!.fields;
  // The Node.js SDK calls the column an Array, and gives the dimension only further down. The protocol has a type and a member for both.
  const fields = [caption, frame, { ...embedding, vectors: { ...embedding!.vectors, dim: "4" } }];
  expect(copy).toEqual({ ...original, type: "ArrayOfStruct", struct_arrays: { fields } });
});

describe("generated keys", () => {
  async function restored(version: string) {
    const [stub, engine] = await start(version);
    const data = rows(3).map(({ v }) => ({ v }));
    await create(engine, [{ ...ID, autoID: true }, VECTOR], data);
    const { warnings } = await engine.restore(await engine.backup("c"), COPY);
    const copy = stub.collections.get("copy")!;
    expect([copy.schema.fields[0]!.autoID, [...copy.properties], keysOf(copy).length]).toEqual([true, [], 3]);
    return { warnings, before: keysOf(stub.collections.get("c")!), after: keysOf(copy) };
  }

  test("are kept by Milvus 2.6, which afterwards generates keys again", async () => {
    const { warnings, before, after } = await restored("v2.6.27");
    expect([warnings, after]).toEqual([[], before]);
  });

  test("are replaced, with a warning, by a Milvus 2.5 that rejects them", async () => {
    const { warnings, before, after } = await restored("v2.5.10");
    expect(warnings).toEqual([expect.stringContaining("default/c: its rows get new primary keys")]);
    expect(after).not.toEqual(before);
  });
});

describe("a collection that is loaded with load_fields", () => {
  async function loaded(version: string): Promise<[ProtocolStub, Engine]> {
    const [stub, engine] = await start(version);
    const data = rows(3, (id) => ({ text: `t${id}` }));
    await create(engine, [ID, VECTOR, TEXT], data, ["v"], { load_fields: ["id", "v"] });
    return [stub, engine];
  }

  test("is backed up with all fields from Milvus 2.6, and stays as it was loaded", async () => {
    const [stub, engine] = await loaded("v2.6.27");
    await engine.restore(await engine.backup("c"), COPY);
    expect(stub.collections.get("copy")!.columns).toEqual(stub.collections.get("c")!.columns);
    expect(stub.collections.get("c")!.loadFields).toEqual(["id", "v"]);
  });

  test("fails the backup of Milvus 2.5 at once, with what to do", async () => {
    const [, engine] = await loaded("v2.5.27");
    await expect(engine.backup("c")).rejects.toThrow(
      /field text is not loaded.*Load the collection with all/,
    );
  });
});

describe("privilege groups", () => {
  const group = (group_name: string, ...names: string[]) => ({
    group_name,
    privileges: names.map((name) => ({ name })),
  });
  const grant = (name: string, object: string, object_name: string) => ({
    db_name: "default",
    object: { name: object },
    object_name,
    grantor: { privilege: { name } },
  });
  const BUILT_IN = group("CollectionReadOnly", "Query");
  const ACCESS = { ListCredUsers: () => ({}), CreateRole: () => ({}), OperatePrivilege: () => ({}) };

  async function restoredInto(version: string, handlers: Record<string, () => object>) {
    const [, source] = await start("v2.6.27", {
      ...ACCESS,
      SelectUser: () => ({}),
      SelectRole: () => ({ results: [{ role: { name: "app" } }] }),
      ListPrivilegeGroups: () => ({ privilege_groups: [BUILT_IN, group("readers", "Query", "Search")] }),
      SelectGrant: () => ({
        entities: [
          grant("readers", "Global", "films"),
          grant("CollectionReadOnly", "Global", "*"),
          grant("Insert", "Collection", "films"),
        ],
      }),
    });
    const manifest = manifestOf("all", await backupData(source.ctx, { ...FIRST_RUN, prefix: "all" }));
    const [stub, engine] = await start(version, { ...ACCESS, ...handlers });
    const { warnings } = await engine.restore(manifest);
    return { warnings, changes: stub.requests.filter(([method]) => /^(Create|Operate)/.test(method)) };
  }

  test("are created before they are granted", async () => {
    const { warnings, changes } = await restoredInto("v2.6.27", {
      ListPrivilegeGroups: () => ({ privilege_groups: [BUILT_IN] }),
      CreatePrivilegeGroup: () => ({}),
      OperatePrivilegeGroup: () => ({}),
      OperatePrivilegeV2: () => ({}),
    });
    const v2 = (name: string, collection_name: string) => [
      "OperatePrivilegeV2",
      { role: { name: "app" }, grantor: { privilege: { name } }, db_name: "default", collection_name },
    ];
    expect(changes).toMatchObject([
      ["CreatePrivilegeGroup", { group_name: "readers" }],
      ["OperatePrivilegeGroup", { ...group("readers", "Query", "Search"), type: "AddPrivilegesToGroup" }],
      ["CreateRole", { entity: { name: "app" } }],
      ["OperatePrivilege", { entity: grant("Insert", "Collection", "films"), type: "Grant" }],
      v2("CollectionReadOnly", "*"),
      v2("readers", "films"),
    ]);
    expect(warnings).toEqual([]);
  });

  test("are left out of a Milvus without them, with a warning", async () => {
    const { warnings, changes } = await restoredInto("v2.3.5", {});
    expect(changes.map(([method]) => method)).toEqual(["CreateRole", "OperatePrivilege"]);
    expect(warnings).toEqual([expect.stringMatching(/left out: CollectionReadOnly to role app, readers to/)]);
  });
});
