/** The worker's memory doesn't depend on the number of rows. */
import { insertLoop, load } from "../../bench/backup-rows";
import { RealWorker } from "../support/real-worker";

jest.setTimeout(15 * 60_000);

const MAX_MIB = 256;

describe("with an object store, TLS and encryption", () => {
  let worker: RealWorker;
  beforeAll(async () => (worker = await RealWorker.start({ encrypted: true })));
  afterAll(() => worker?.stop());

  async function peakMib(rows: number): Promise<{ backup: number; restore: number }> {
    const name = `rows_${rows}`;
    const client = await worker.milvus.open();
    client.timeout = 120_000;
    await insertLoop(client, name, rows);
    await load(client, name);
    await client.closeConnection();
    const manifest = await worker.backup(name);
    const backup = worker.peakMib;
    expect((await worker.restore(manifest, { load: false })).restored).toMatchObject([{ rows }]);
    return { backup, restore: worker.peakMib };
  }

  test(`a million rows of 128 dimensions need ${MAX_MIB} MiB, and at most 25 % more than 100,000`, async () => {
    const [few, many] = [await peakMib(100_000), await peakMib(1_000_000)];
    console.log(`peak RSS in MiB: ${JSON.stringify({ few, many })}`);
    for (const operation of ["backup", "restore"] as const)
      expect(many[operation]).toBeLessThanOrEqual(Math.min(MAX_MIB, 1.25 * few[operation]));
  });
});
