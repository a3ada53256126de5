/**
 * Backups and restores by the real worker process, between Milvus and a MinIO, compared with bare loops of the same calls:
 * `npx tsx bench/backup.ts [rows…]`.
 */
import type { MilvusClient } from "@zilliz/milvus2-sdk-node";
import { RealWorker } from "../test/support/real-worker";
import { DIM, insertLoop, load, PAGE, queryLoop, throughGrpc, throughSdk } from "./backup-rows";
import { report } from "./report";

const given = process.argv.slice(2).map((rows) => Math.ceil(Number(rows) / PAGE) * PAGE);
const SIZES = given.length > 0 ? given : [100_000, 1_000_000];

async function timed<T>(work: () => Promise<T>): Promise<[number, T]> {
  const start = performance.now();
  const result = await work();
  return [performance.now() - start, result];
}

async function measure(worker: RealWorker, client: MilvusClient, rows: number): Promise<void> {
  const name = `rows_${rows}`;
  const [inserts] = await timed(() => insertLoop(client, name, rows));
  await load(client, name);
  const [queries] = await timed(() => queryLoop(throughSdk(client), name, rows));
  const [rawQueries] = await timed(() => queryLoop(throughGrpc(client), name, rows));

  const [backup, manifest] = await timed(() => worker.backup(name));
  const { rows: saved, sourceRows } = manifest.data.collections[0]!;
  if (saved !== rows || sourceRows !== rows) throw new Error(`saved ${saved} of ${sourceRows} rows`);
  const what = `back up and check ${rows} x ${DIM}d`;
  report(what, backup, "query loop of the SDK", queries, `peak RSS ${worker.peakMib} MiB`);
  report(what, backup, "query loop that decodes no vector", rawQueries);

  const [restore] = await timed(() => worker.restore(manifest, { load: false }));
  const note = `peak RSS ${worker.peakMib} MiB`;
  report(`restore ${rows} x ${DIM}d`, restore, "insert loop of the SDK", inserts, note);
  for (const collection_name of [name, `${name}_restored`]) await client.dropCollection({ collection_name });
}

async function main(): Promise<void> {
  const worker = await RealWorker.start();
  try {
    const client = await worker.milvus.open();
    client.timeout = 120_000;
    for (const rows of SIZES) await measure(worker, client, rows);
    await client.closeConnection();
  } finally {
    await worker.stop();
  }
}

void main().catch((error: Error) => {
  console.error(error);
  process.exitCode = 1;
});
