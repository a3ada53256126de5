/** Collections that backups, restores or drills of 0.2.0 got wrong, on real Milvus 2.3.5 and Milvus Lite. */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { DataType, FunctionType } from "@zilliz/milvus2-sdk-node";
import { FolderTarget } from "../../lib/backups/folder";
import { scanRange } from "../../lib/backups/portable/scan";
import { restoreExport } from "../../lib/cli/backups/elsewhere";
import { inDirectory } from "../../lib/cli/backups/source";
import { Engine, ID, ok, RESTORE, rows, TEXT, VECTOR, type Row } from "../support/engine";
import { eventually } from "../support/eventually";
import { MilvusLite } from "../support/milvus-lite";
import { scanUntilShortPage } from "../support/paging-bug";
import { Random } from "../support/random";
import { StandaloneMilvus } from "../support/standalone-milvus";

jest.setTimeout(5 * 60_000);
jest.mock("../../lib/backups/portable/scan", () => {
  const actual = jest.requireActual<{ scanRange: typeof scanRange }>("../../lib/backups/portable/scan");
  return { ...actual, scanRange: jest.fn(actual.scanRange) };
});

// Tests with Milvus Lite are not concurrent: it opens collections without a lock.
let servers: [StandaloneMilvus, MilvusLite];
let milvus: Engine;
let lite: Engine;
beforeAll(async () => {
  servers = await Promise.all([StandaloneMilvus.shared(), MilvusLite.start()]);
  [milvus, lite] = [await Engine.on(servers[0]), await Engine.on(servers[1])];
});
afterAll(async () => {
  await Promise.all([milvus?.close(), lite?.close()]);
  await Promise.all(servers.map((server) => server.stop()));
});

describe("30,000 rows, of which a batch of 500 was inserted twice", () => {
  beforeAll(() => milvus.create("retried", [ID, VECTOR], [...rows(30_000), ...rows(500)]));

  test("fail the backup if the paging bug is put back", () =>
    jest.mocked(scanRange).withImplementation(scanUntilShortPage, async () => {
      await expect(milvus.backup("retried")).rejects.toThrow(
        /default\/retried .* is incomplete: at least \d+ rows were not read/,
      );
    }));

  test("are all restored", async () => {
    const manifest = await milvus.backup("retried");
    expect(manifest.data.collections).toMatchObject([{ rows: 30_000, sourceRows: 30_500 }]);
    await milvus.restore(manifest);
    expect(await milvus.count("retried")).toBe(30_000);
  });
});

test("arrays stay with their rows if a retried insert has put a key into a sealed and a growing segment", async () => {
  const collection_name = "shifted";
  const list = { name: "list", data_type: DataType.Array, element_type: DataType.Int32, max_capacity: 2 };
  const written = rows(200, (id) => ({ list: [id, -id - 1] }));
  await milvus.create(collection_name, [ID, VECTOR, list], written);
  await ok(milvus.client.flushSync({ collection_names: [collection_name] }));
  await ok(milvus.client.releaseCollection({ collection_name }));
  await ok(milvus.client.loadCollectionSync({ collection_name }));
  await milvus.insert(
    collection_name,
    written.filter((_, id) => id % 10 === 3 || (id > 40 && id < 70)),
  );
  // Milvus only shifts arrays if the sealed segment responds first, so there are many small pages.
  const manifest = await milvus.backup(collection_name, { queryLimit: 16 });
  await milvus.restore(manifest, { rename: { shifted: "unshifted" } });
  const restored = await milvus.query("unshifted", "id >= 0");
  expect(Object.fromEntries(restored.map(({ id, list }) => [id, list]))).toEqual(
    Object.fromEntries(written.map(({ id, list }) => [id, list])),
  );
});

test("inserts, retried inserts, upserts and deletes during a backup cause no alarm and no loss", async () => {
  const collection_name = "busy";
  const stable = rows(3_000, (i) => ({ id: i * 2 }));
  await milvus.create(collection_name, [ID, VECTOR], stable, { shards_num: 2 });
  const random = new Random(1);
  const some = (offset: number): Row[] => rows(5, () => ({ id: Number(random.pick(stable).id) + offset }));
  const writes = [
    () => milvus.client.insert({ collection_name, data: [...some(1), ...some(0)] } as never),
    () => milvus.client.upsert({ collection_name, data: some(1) } as never),
    () => milvus.client.deleteEntities({ collection_name, filter: `id in [${some(1).map(({ id }) => id)}]` }),
  ];
  let isDone = false;
  const backup = milvus.backup(collection_name, { queryLimit: 200 }).finally(() => (isDone = true));
  const writers = writes.map(async (write) => {
    let count = 0;
    for (; !isDone && count < 300; count++) await ok(write()).then(() => sleep(20));
    expect(count).toBeGreaterThan(5);
  });
  const [manifest] = await Promise.all([backup, ...writers]);
  await milvus.restore(manifest);
  expect(await milvus.count(collection_name, "id % 2 == 0")).toBe(stable.length);
});

describe("a backup", () => {
  test.concurrent("has the rows that duplicates push out of one segment's limit, while another fills the page", async () => {
    await milvus.create("hole", [ID, VECTOR], [...rows(10_000), ...rows(10_000)]);
    await ok(milvus.client.flushSync({ collection_names: ["hole"] }));
    await milvus.insert("hole", rows(20_000).slice(10_000));
    expect((await milvus.backup("hole")).data.collections).toMatchObject([
      { rows: 20_000, sourceRows: 30_000 },
    ]);
  });

  test.concurrent("keeps a leading U+FEFF in keys, texts and arrays, and the empty key", async () => {
    const tags = {
      ...TEXT,
      name: "tags",
      data_type: DataType.Array,
      element_type: DataType.VarChar,
      max_capacity: 2,
    };
    const data = ["", "a", "\ufeffa"].map((id) => ({
      id,
      v: [0, 1, 2, 3],
      text: "\ufeffx",
      tags: ["\ufeffy"],
    }));
    await milvus.create("marked", [{ ...TEXT, name: "id", is_primary_key: true }, VECTOR, TEXT, tags], data);
    await milvus.restore(await milvus.backup("marked"));
    expect(await milvus.query("marked", 'id >= ""')).toEqual(data);
  });

  test("warns about the key 2^63-1 if Milvus doesn't return it, and saves it otherwise", async () => {
    const data = rows(2, (i) => ({ id: ["1", "9223372036854775807"][i] }));
    for (const engine of [milvus, lite]) await engine.create("largest", [ID, VECTOR], data);
    const manifest = await milvus.backup("largest");
    const warning = expect.stringContaining("primary key 9223372036854775807 is not in the backup");
    expect(milvus.log).toContainEqual(warning);
    expect(manifest.data.collections).toMatchObject([{ rows: 1, sourceRows: 2 }]);
    expect((await milvus.restore(manifest, { dryRun: true })).warnings).toEqual([warning]);
    await lite.restore(await lite.backup("largest"));
    expect(await lite.query("largest", "id > 0")).toEqual(data);
  });

  test("has the rows of a Milvus Lite collection without an index", async () => {
    await ok(lite.client.createCollection({ collection_name: "bare", fields: [ID, VECTOR] }));
    await lite.insert("bare", rows(5));
    expect((await lite.backup("bare")).data.collections).toMatchObject([{ rows: 5, indexes: [] }]);
  });

  /** Backs up a collection, and runs `meanwhile` before its file is written. */
  function backupWhile(name: string, meanwhile: () => Promise<unknown>, signal = milvus.ctx.signal) {
    const target = new FolderTarget(milvus.dir);
    target.put = (...args) => meanwhile().then(() => milvus.ctx.target.put(...args));
    return milvus.backup(name, {}, { target, signal });
  }

  test.concurrent.each([
    ["loads", "LoadStateLoaded"],
    ["ignores", "LoadStateNotLoad"],
    ["cancels", "LoadStateNotLoad"],
  ])(
    "of a released collection, while the application %s it, ends with %s",
    async (collection_name, state) => {
      const { client } = milvus;
      await milvus.create(collection_name, [ID, VECTOR], rows(100));
      await ok(client.releaseCollection({ collection_name }));
      const stop = new AbortController();
      const meanwhile = async (): Promise<void> => {
        if (collection_name === "loads") await ok(client.loadCollectionSync({ collection_name }));
        if (collection_name === "cancels") stop.abort(new Error("cancelled"));
      };
      const backup = backupWhile(collection_name, meanwhile, stop.signal);
      if (collection_name === "cancels") await expect(backup).rejects.toThrow("cancelled");
      else expect((await backup).data.collections).toMatchObject([{ rows: 100, partitions: ["_default"] }]);
      expect((await client.getLoadState({ collection_name })).state).toBe(state);
      expect((await client.showPartitions({ collection_name })).partition_names).toEqual(["_default"]);
      if (collection_name === "loads") expect(await milvus.count(collection_name)).toBe(100);
    },
  );

  test.concurrent("leaves a collection with a partition key loaded, and says so", async () => {
    await milvus.create(
      "keyed",
      [ID, VECTOR, { ...TEXT, is_partition_key: true }],
      rows(9, () => ({ text: "t" })),
      { num_partitions: 2 },
    );
    await ok(milvus.client.releaseCollection({ collection_name: "keyed" }));
    await milvus.backup("keyed");
    expect(await milvus.count("keyed")).toBe(9);
    expect(milvus.log).toContainEqual(expect.stringContaining("default/keyed will stay loaded"));
  });

  test.concurrent("fails if the collection is replaced while it is read", async () => {
    await milvus.create("swapped", [ID, VECTOR], rows(500));
    const backup = backupWhile("swapped", async () => {
      await ok(milvus.client.dropCollection({ collection_name: "swapped" }));
      await milvus.create("swapped", [ID, VECTOR], []);
    });
    await expect(backup).rejects.toThrow("default/swapped was replaced by another collection");
  });
});

describe("a restore", () => {
  test.concurrent("keeps an alias that is newer than the backup", async () => {
    await milvus.create("notes_v2", [ID, VECTOR], rows(3));
    const manifest = await milvus.backup("notes_v2");
    await ok(milvus.client.createAlias({ collection_name: "notes_v2", alias: "notes" }));
    await milvus.restore(manifest);
    expect(await milvus.count("notes")).toBe(3);
  });

  test("brings back a BM25 function", async () => {
    const fields = [
      ID,
      { ...TEXT, enable_analyzer: true },
      { name: "v", data_type: DataType.SparseFloatVector },
    ];
    const functions = [
      {
        name: "words",
        type: FunctionType.BM25,
        input_field_names: ["text"],
        output_field_names: ["v"],
        params: {},
      },
    ];
    const index = { index_type: "SPARSE_INVERTED_INDEX", metric_type: "BM25" };
    await lite.create(
      "birds",
      fields,
      ["red kite", "grey heron"].map((text, id) => ({ id, text })),
      { functions, index },
    );
    await lite.restore(await lite.backup("birds"));
    const { results } = await ok(
      lite.client.search({ collection_name: "birds", data: ["heron"], anns_field: "v", metric_type: "BM25" }),
    );
    expect(results).toMatchObject([{ id: "1" }]);
  });

  test("brings back geometry, timestamps and their defaults", async () => {
    const fields = [
      ID,
      VECTOR,
      { name: "place", data_type: DataType.Geometry, nullable: true },
      { name: "at", data_type: DataType.Timestamptz, default_value: "2020-02-03T04:05:06.789Z" },
    ];
    await lite.create(
      "events",
      fields,
      rows(2, (i) => ({ place: i ? null : "POINT (1.5 2)", at: "2026-01-02T05:04:05.123456+02:00" })),
    );
    await lite.restore(await lite.backup("events"));
    await lite.insert("events", rows(3).slice(2));
    expect(await lite.query("events", "id >= 0")).toMatchObject([
      { place: "POINT (1.5 2)", at: "2026-01-02T03:04:05.123456Z" },
      { place: null, at: "2026-01-02T03:04:05.123456Z" },
      { place: null, at: expect.stringMatching(/^2020-02-03T04:05:06.7890*Z$/) },
    ]);
  });

  test("keeps generated keys where the server takes them", async () => {
    await milvus.create(
      "auto",
      [{ ...ID, autoID: true }, VECTOR],
      rows(20).map(({ v }) => ({ v })),
    );
    const { warnings } = await lite.restore(await milvus.backup("auto"), {}, { target: milvus.ctx.target });
    expect(await lite.query("auto", "id >= 0")).toEqual(await milvus.query("auto", "id >= 0"));
    expect(warnings).toEqual([]);
  });

  test.each([1, 2, 3])("opens a backup of format %i, and says if it wasn't checked", async (format) => {
    const fixtures = join(__dirname, "../fixtures/backups");
    const [folder, name] = [join(fixtures, `format-${format}`), `films_${format}`];
    const rename = { films: name };
    const reports = [
      await milvus.restore(
        await inDirectory(folder).manifest(),
        { rename },
        { target: new FolderTarget(fixtures) },
      ),
      await restoreExport({ address: servers[1].address }, folder, { ...RESTORE, rename }),
    ];
    const unchecked = format < 3 ? [expect.stringContaining("completeness not checked")] : [];
    expect(reports.map(({ warnings }) => warnings)).toEqual([
      unchecked,
      [...unchecked, expect.stringContaining("this server has no users and roles")],
    ]);
    const written = rows(100, (id) => ({
      id: String(id),
      text: `\ufefffilm ${id}`,
      info: { year: 1900 + id },
    }));
    for (const engine of [milvus, lite])
      expect((await engine.query(name, "id >= 0")).sort((a, b) => Number(a.id) - Number(b.id))).toEqual(
        written,
      );
  });
});

describe("a drill raises no false alarm", () => {
  const random = new Random(1);
  const scattered = rows(6_000, () => ({ v: Array.from({ length: 64 }, () => random.next() - 0.5) }));
  const wide = [ID, { ...VECTOR, dim: 64 }];
  const CASES: [string, object[], Row[], object | undefined][] = [
    ["key_name", [{ ...ID, name: "pk" }, VECTOR], rows(300).map(({ id, v }) => ({ pk: id, v })), undefined],
    ["equal_vectors", [ID, VECTOR], rows(300, (id) => (id < 30 ? { v: [1, 1, 1, 1] } : {})), undefined],
    [
      "hnsw",
      wide,
      scattered,
      { index_type: "HNSW", metric_type: "COSINE", params: { M: 4, efConstruction: 16 } },
    ],
    [
      "ivf_pq",
      wide,
      scattered,
      { index_type: "IVF_PQ", metric_type: "L2", params: { nlist: 16, m: 2, nbits: 2 } },
    ],
  ];
  beforeAll(() =>
    Promise.all(CASES.map(([name, fields, data, index]) => milvus.create(name, fields, data, { index }))),
  );

  /** Holds the drill's samples back until Milvus has loaded the index. Before that, a search is exact. */
  function onceIndexed(collectionName: string): FolderTarget {
    const [target, dbName] = [new FolderTarget(milvus.dir), "milvus_onprem_drill_0123456789_1"];
    const isIndexed = async (): Promise<boolean> => {
      const { infos } = await milvus.client.getQuerySegmentInfo({ dbName, collectionName });
      return infos.length > 0 && infos.every(({ indexID }) => Number(indexID) > 0);
    };
    const isApproximate = CASES.some(([name, , , index]) => name === collectionName && index);
    target.get = async function* (path) {
      if (isApproximate && milvus.log.some((line) => line.startsWith(`${dbName}/${collectionName}: `)))
        await eventually("the index is loaded", 90_000, isIndexed);
      yield* milvus.ctx.target.get(path, milvus.ctx.signal);
    };
    return target;
  }

  test.each(CASES.map(([name]) => name))("for %s", async (name) => {
    const { findings, searches } = await milvus.drill(await milvus.backup(name), {
      target: onceIndexed(name),
    });
    expect(findings).toEqual([]);
    expect(searches).toBeGreaterThanOrEqual(4);
  });
});
