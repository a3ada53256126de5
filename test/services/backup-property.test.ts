/**
 * Random schemas and write histories survive a backup and a restore. The test keeps its own record of what it wrote, and reads the restored
 * rows with Milvus' SDK, by their serial numbers. `SEED=7` repeats one seed.
 */
import { Engine, ok, type Row } from "../support/engine";
import { long } from "../support/long";
import { MilvusLite } from "../support/milvus-lite";
import { RandomCollection } from "../support/random-collection";
import { StandaloneMilvus } from "../support/standalone-milvus";

jest.setTimeout(5 * 60_000);

const SEEDS = process.env.SEED
  ? [Number(process.env.SEED)]
  : Array.from({ length: long ? 200 : 10 }, (_, i) => i + 1);

type Written = Map<string, { readonly partition: string; readonly row: Row }>;

async function writeHistory(
  { client }: Engine,
  collection_name: string,
  c: RandomCollection,
): Promise<Written> {
  const written: Written = new Map();
  const usedKeys = new Map<string, string>();
  for (let steps = 4 + c.below(12); steps > 0; steps--) {
    const partition = c.pick(c.partitions);
    const into = { collection_name, ...(c.hasPartitionKey ? {} : { partition_name: partition }) };
    const write = async (method: "insert" | "upsert", data: Row[]): Promise<void> => {
      if (data.length > 0) await ok(client[method]({ ...into, data: structuredClone(data) } as never));
      for (const row of data) {
        // An upsert of Milvus Lite keeps the dynamic fields that the new row lacks.
        const kept = c.isLite ? written.get(row.pk as string)?.row : undefined;
        written.set(row.pk as string, { partition, row: { ...kept, ...row } });
        usedKeys.set(row.pk as string, partition);
      }
    };
    const share = c.pick([0.05, 0.3, 1]);
    const some = [...written.values()]
      .filter((w) => w.partition === partition && c.chance(share))
      .map(({ row }) => row);
    const bytes = c.pick([0, 0, 0, 20, 2_000, 60_000]);
    const action =
      written.size === 0
        ? "insert"
        : c.pick(["insert", "insert", "repeat", "repeat", "upsert", "delete", "flush"]);
    if (action === "insert") {
      // A deleted key may return, but only to its own partition: keys are not unique across partitions.
      const keys = [...new Set(c.list(1 + c.below(100), () => c.key()))].filter(
        (key) => !written.has(key) && (usedKeys.get(key) ?? partition) === partition,
      );
      await write(
        "insert",
        keys.map((key) => c.row(key, bytes)),
      );
    }
    if (action === "repeat") for (let times = 1 + c.below(3); times > 0; times--) await write("insert", some);
    if (action === "upsert")
      await write(
        "upsert",
        some.slice(0, 60).map(({ pk }) => c.row(pk as string, bytes)),
      );
    if (action === "flush") await ok(client.flushSync({ collection_names: [collection_name] }));
    // Milvus can't parse the lowest integer in a list, and Milvus Lite no \u escape.
    const deletable = some
      .map(({ pk }) => pk as string)
      .filter((key) => !/^"-\d+808"$|\\u0001/.test(JSON.stringify(key)));
    if (action === "delete" && deletable.length > 0) {
      const list = c.hasTextKeys ? JSON.stringify(deletable) : `[${deletable.join()}]`;
      await ok(client.deleteEntities({ ...into, filter: `pk in ${list}` }));
      for (const key of deletable) written.delete(key);
    }
  }
  return written;
}

const bySerial = (rows: Row[]): Row[] => rows.sort((a, b) => Number(a.n) - Number(b.n));

const SERVERS = {
  "Milvus 2.3.5": () => (long ? StandaloneMilvus.start() : StandaloneMilvus.shared()),
  "Milvus Lite": () => MilvusLite.start(),
};
/** Milvus 2.3.5 gets slower with each collection that it has dropped, so each batch of a long run has a new server. */
const BATCH = 20;
const batches = Object.entries(SERVERS).flatMap(([name, start]) =>
  SEEDS.flatMap((first, i) =>
    i % BATCH === 0 ? { name, start, first, seeds: SEEDS.slice(i, i + BATCH) } : [],
  ),
);

describe.each(batches)("$name from seed $first", ({ name: kind, start, seeds }) => {
  let server: StandaloneMilvus | MilvusLite;
  let engine: Engine;
  beforeAll(async () => {
    server = await start();
    engine = await Engine.on(server);
    engine.client.timeout = 60_000;
  });
  afterAll(async () => {
    await engine?.close();
    await server?.stop();
  });

  // Milvus Lite opens collections without a lock, so it can only serve one application at a time.
  const each = (kind === "Milvus Lite" ? test : test.concurrent).each(seeds);
  each("restores every value that was written (seed %i)", async (seed) => {
    const c = new RandomCollection(seed, server instanceof MilvusLite);
    const [name, copy] = [`seed_${seed}`, `copy_${seed}`];
    await engine.create(name, c.fields, [], c.options);
    for (const partition_name of c.partitions.slice(1))
      await ok(engine.client.createPartition({ collection_name: name, partition_name }));
    const written = await writeHistory(engine, name, c);

    const manifest = await engine.backup(name, { queryLimit: c.pick([3, 7, 16, 50, 16_384]) });
    await engine.restore(manifest, { rename: { [name]: copy } });

    for (const partition of c.partitions) {
      const found = await engine.query(
        copy,
        "n >= 0",
        c.hasPartitionKey ? {} : { partition_names: [partition] },
      );
      const expected = [...written.values()].filter((w) => w.partition === partition).map(({ row }) => row);
      expect(bySerial(found).map(({ n }) => n)).toEqual(bySerial(expected).map(({ n }) => n));
      found.forEach(({ $meta, ...row }, i) => expect({ ...row, ...($meta as Row) }).toEqual(expected[i]));
    }
    expect([await engine.count(copy), manifest.data.collections[0]!.rows]).toEqual([
      written.size,
      written.size,
    ]);
    for (const collection_name of [name, copy]) await ok(engine.client.dropCollection({ collection_name }));
  });
});
