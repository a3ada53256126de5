/** The real worker process: its memory with uneven rows, its limit, and what crosses the process boundary. */
import { readFileSync } from "node:fs";
import { once } from "../../lib/backups/target";
import { Damaged } from "../../lib/backups/portable/verify";
import { WorkerCrashed } from "../../lib/util/errors";
import { Engine, ID, ok, rows, TEXT, VECTOR } from "../support/engine";
import { RealWorker } from "../support/real-worker";

jest.setTimeout(5 * 60_000);

const MAX_MIB = 256;
const EMPTY_ROWS = 1_000;

let worker: RealWorker;
let app: Engine;
beforeAll(async () => {
  worker = await RealWorker.start({ shared: true, encrypted: true });
  app = await Engine.on(worker.milvus);
  app.client.timeout = 60_000;
  await app.create("small", [ID, VECTOR], rows(100));
});
afterAll(async () => {
  await app?.close();
  await worker?.stop();
});

test.each([
  [12_500, 8_000],
  [4_000, 30_000],
])(
  `empty rows, then %i rows of %i bytes, are backed up and restored with ${MAX_MIB} MiB`,
  async (count, bytes) => {
    const name = `uneven_${bytes}`;
    const textOf = (id: number): string => (id < EMPTY_ROWS ? "" : "".padEnd(bytes, `${id} `));
    const total = EMPTY_ROWS + count;
    await app.create(
      name,
      [ID, VECTOR, TEXT],
      rows(total, (id) => ({ text: textOf(id) })),
    );

    const manifest = await worker.backup(name);
    expect(manifest.data.collections).toMatchObject([{ rows: total, sourceRows: total }]);
    expect(worker.peakMib).toBeLessThanOrEqual(MAX_MIB);
    await worker.restore(manifest);
    expect(worker.peakMib).toBeLessThanOrEqual(MAX_MIB);

    expect(await app.count(`${name}_restored`)).toBe(total);
    const sample = await app.query(`${name}_restored`, "id % 100 == 99");
    expect(sample).toHaveLength(total / 100);
    expect(sample.filter(({ id, text }) => text !== textOf(Number(id)))).toEqual([]);
    for (const collection_name of [name, `${name}_restored`])
      await ok(app.client.dropCollection({ collection_name }));
  },
);

test.each([
  ["heap", 32],
  ["resident size", 100],
])("a worker above the limit of its %s crashes alone, with the reason", async (_, memoryMib) => {
  await expect(worker.backup("small", { memoryMib })).rejects.toEqual(
    new WorkerCrashed(`the backup worker ran out of memory (limit ${memoryMib} MiB)`),
  );
});

test("no secret is in a worker's command line or environment", async () => {
  const visible: string[] = [];
  const log = (): void => {
    for (const pid of readFileSync(`/proc/self/task/${process.pid}/children`, "utf8").trim().split(" "))
      visible.push(["cmdline", "environ"].map((file) => readFileSync(`/proc/${pid}/${file}`)).join());
  };
  await worker.backup("small", { log });
  expect(visible.join()).toContain("--worker");
  for (const secret of Object.values(worker.secrets.external!)) expect(visible.join()).not.toContain(secret);
});

test("a cancelled drill drops its scratch database", async () => {
  const drill = { manifest: await worker.backup("small"), prefix: "small", mark: "0123456789_1" };
  const stop = new AbortController();
  const progress = (): void => stop.abort(new Error("cancelled"));
  await expect(worker.run("drill", drill, { signal: stop.signal, progress })).rejects.toThrow("cancelled");
  expect((await app.client.listDatabases()).db_names).toEqual(["default"]);
});

test("a damaged file and a wrong password are errors, not crashes, and are not retried", async () => {
  const manifest = await worker.backup("small");
  const { path } = manifest.data.collections[0]!.files[0]!;
  await worker.target.put(`small/${path}`, once("x"), new AbortController().signal);
  await expect(worker.restore(manifest)).rejects.toBeInstanceOf(Damaged);
  const secrets = { ...worker.secrets, milvusRootPassword: "wrong" };
  await expect(worker.backup("small", { secrets })).rejects.toThrow("UNAUTHENTICATED");
}, 60_000);
