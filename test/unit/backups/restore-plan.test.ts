/** The plan of a restore says what it will and won't do, before anything changes. */
import {
  type CollectionEntry,
  type FieldEntry,
  manifestSchema,
  type PortableBackup,
} from "../../../lib/backups/manifest";
import { choose, parseName } from "../../../lib/backups/portable/names";
import { planRestore } from "../../../lib/backups/portable/restore";
import type { PortableRestore } from "../../../lib/backups/portable/destinations";
import { callsTo, field } from "./fake-server";

const ID = field("id", "Int64", { primaryKey: true });
const V = field("v", "FloatVector", { params: { dim: "4" } });
const MOMENT = { tso: "1", at: "2026-01-01T00:00:00.000Z" };

const entry = (name: string, o: Partial<CollectionEntry> = {}): CollectionEntry => ({
  database: "default",
  name,
  description: "",
  shards: 1,
  consistencyLevel: "Bounded",
  dynamicFields: false,
  fields: [ID, V],
  functions: [],
  indexes: [],
  partitions: ["_default"],
  properties: {},
  aliases: [],
  replicas: 1,
  read: { from: MOMENT, to: MOMENT },
  rows: 0,
  sourceRows: 0,
  files: [],
  ...o,
});

function manifestOf(
  collections: CollectionEntry[],
  access?: PortableBackup["data"]["access"],
): PortableBackup {
  const databases = [...new Set(["default", ...collections.map((c) => c.database)])];
  return {
    format: 1,
    name: "b",
    job: "j",
    createdAt: MOMENT.at,
    cluster: { name: "c", id: "i", milvus: "v2.3.5", generation: 1 },
    data: {
      engine: "portable",
      server: "v2.3.5",
      read: { from: MOMENT, to: MOMENT },
      collections,
      access,
      databases: databases.map((name) => ({ name, properties: {} })),
    },
  };
}

/** The plan for a server that has these collections and aliases in its database "default". */
function plan(
  manifest: PortableBackup,
  o: Partial<PortableRestore> & {
    here?: string[];
    aliases?: string[];
    version?: string;
  } = {},
) {
  const { here = [], aliases = [], version = "v2.3.5", ...options } = o;
  const calls = callsTo({
    ListCredUsers: () => ({ usernames: ["root"] }),
    ListDatabases: () => ({ db_names: ["default"] }),
    ShowCollections: () => ({ collection_names: here }),
    HasCollection: ({ collection_name }: { collection_name: string }) => ({
      value: [...here, ...aliases].includes(collection_name),
    }),
  } as never);
  const all: PortableRestore = {
    manifest,
    prefix: "b",
    dropExisting: false,
    load: true,
    dryRun: true,
    done: [],
    onCollection: async () => undefined,
    ...options,
  };
  return planRestore(calls, all, version);
}

test("restores collections under their own names, and creates their databases first", async () => {
  const { report, databases } = await plan(
    manifestOf([entry("a"), entry("b", { database: "shop", rows: 7 })]),
  );
  expect(databases.map(({ name }) => name)).toEqual(["shop"]);
  expect(report).toEqual({
    steps: [
      "create database shop",
      "restore default/a: 0 rows (0.0 MiB), then loaded",
      "restore shop/b: 7 rows (0.0 MiB), then loaded",
    ],
    warnings: [],
    refusals: [],
  });
});

test("refuses a collection that exists, unless it is replaced, renamed or already restored", async () => {
  const manifest = manifestOf([entry("a")]);
  const here = ["a"];
  expect((await plan(manifest, { here })).report.refusals).toEqual([
    "default/a exists: restore under another name (rename), or replace it (drop existing)",
  ]);
  const replaced = await plan(manifest, { here, dropExisting: true });
  expect(replaced.report.refusals).toEqual([]);
  expect(replaced.report.steps.join()).toContain("replacing the one that exists");
  expect((await plan(manifest, { here, rename: { a: "shop/a2" } })).report).toMatchObject({
    refusals: [],
    steps: ["create database shop", "restore default/a as shop/a2: 0 rows (0.0 MiB), then loaded"],
  });
  expect((await plan(manifest, { here, done: ["default/a"] })).report.refusals).toEqual([]);
});

test("keeps existing collections when it continues an earlier restore", async () => {
  const manifest = manifestOf([entry("a"), entry("b")]);
  const { report, collections } = await plan(manifest, { here: ["a"], keepExisting: true });
  expect(report.steps).toEqual([
    "leave default/a as it is: it exists",
    "restore default/b: 0 rows (0.0 MiB), then loaded",
  ]);
  expect([report.refusals, collections.map(({ to }) => to.name)]).toEqual([[], ["b"]]);
});

test("refuses a collection if an alias has its name", async () => {
  const { report } = await plan(manifestOf([entry("a")]), { aliases: ["a"], dropExisting: true });
  expect(report.refusals).toEqual(["default/a is an alias of another collection: drop the alias first"]);
});

test("ignores what an interrupted restore has left", async () => {
  const { report } = await plan(manifestOf([entry("a")]), { here: ["_restoring_a"] });
  expect(report.refusals).toEqual([]);
});

test("refuses to restore two collections under the same name", async () => {
  const manifest = manifestOf([entry("a"), entry("b")]);
  expect((await plan(manifest, { rename: { b: "a" } })).report.refusals).toEqual([
    "several collections would be named default/a: give them different names",
  ]);
});

test("refuses to rename what it doesn't restore, and to restore what isn't in the backup", async () => {
  const manifest = manifestOf([entry("a"), entry("b")]);
  await expect(plan(manifest, { collections: ["a"], rename: { b: "c" } })).rejects.toThrow(
    "default/b: can't be renamed without being restored",
  );
  await expect(plan(manifest, { collections: ["x"] })).rejects.toThrow(
    "there is no collection default/x; there is default/a, default/b",
  );
});

const needing: [string, Partial<CollectionEntry>, string][] = [
  [
    "bfloat16",
    { fields: [ID, field("v", "BFloat16Vector", { params: { dim: "4" } })] },
    "field v (BFloat16Vector) needs Milvus 2.4",
  ],
  [
    "sparse",
    { fields: [ID, field("v", "SparseFloatVector")] },
    "field v (SparseFloatVector) needs Milvus 2.4",
  ],
  ["int8", { fields: [ID, field("v", "Int8Vector")] }, "field v (Int8Vector) needs Milvus 2.6"],
  ["two vectors", { fields: [ID, V, { ...V, name: "w" }] }, "more than one vector field needs Milvus 2.4"],
  ["nullable", { fields: [ID, V, nullable()] }, "nullable field n needs Milvus 2.5"],
  [
    "default",
    { fields: [ID, V, field("d", "Int64", { default: "7" })] },
    "the default of field d needs Milvus 2.5",
  ],
  ["function", { functions: [bm25()] }, "function f needs Milvus 2.5"],
];

function nullable(): FieldEntry {
  return field("n", "Int64", { nullable: true });
}
function bm25(): CollectionEntry["functions"][number] {
  return { name: "f", description: "", type: "BM25", inputs: ["t"], outputs: ["s"], params: {} };
}

test.each(needing)("%s: refuses an older Milvus, and accepts a newer one", async (_name, o, what) => {
  const manifest = manifestOf([entry("a", o)]);
  expect((await plan(manifest)).report.refusals).toEqual([
    expect.stringContaining(`default/a: ${what} or newer, and this is v2.3.5`),
  ]);
  expect((await plan(manifest, { version: "v2.6.11" })).report.refusals).toEqual([]);
});

test("warns about everything that gets lost: indexes, generated keys, aliases and users", async () => {
  const index = { name: "i", field: "t", params: { index_type: "INVERTED" } };
  const fields = [{ ...ID, autoId: true }, V];
  const manifest = manifestOf([entry("a", { indexes: [index], fields, aliases: ["x"] })], {
    users: [
      { name: "root", roles: [] },
      { name: "bob", roles: ["r"] },
    ],
    roles: [{ name: "r", grants: [] }],
  });
  const { warnings, steps } = (await plan(manifest, { rename: { a: "b" } })).report;
  expect(warnings.join("\n")).toMatch(
    /index INVERTED on t needs .*no index\n.*new primary keys.*\n.*does not get the aliases x.*\n.*users cannot.* of bob /,
  );
  expect(steps.at(-1)).toBe("create roles and their grants: r");
  const part = (await plan(manifest, { collections: ["a"] })).report;
  expect(part.steps.join()).not.toContain("roles");
});

test.each(["", "a b", "a/b/c", "../x", "1a", "a/", "é"])("%j is not a valid name of a collection", (text) => {
  expect(() => parseName(text)).toThrow(/is not a valid name of a collection: use/);
});

test("names a database that doesn't exist", () => {
  const there = { databases: ["default"], collections: [{ database: "default", name: "a" }] };
  expect(() => choose(there, { databases: ["shop"] })).toThrow(
    "there is no database shop; there is default/a",
  );
});

test("refuses a manifest with files outside of the backup", () => {
  const file = (path: string) => ({ path, rows: 1, bytes: 1, sha256: "0".repeat(64) });
  const parsed = (path: string) =>
    manifestSchema.safeParse(manifestOf([entry("a", { files: [file(path)] })])).success;
  expect(parsed("data/default/a/000001.parquet")).toBe(true);
  for (const bad of ["../x", "data/../../x", "/etc/passwd", "data//x", "data/a/.."])
    expect(parsed(bad)).toBe(false);
});
