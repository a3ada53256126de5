/** The rows for the backup benchmark, and its baselines: bare loops of the same queries and inserts, with the same concurrency. */
import { DataType, promisify, type MilvusClient } from "@zilliz/milvus2-sdk-node";
import { rpc } from "../lib/backups/portable/rpc";
import { ok } from "../test/support/engine";

export const DIM = 128;
/** The page size that the engine chooses for such rows. */
export const PAGE = 1_000;
const READERS = 4;
const WRITERS = 2;
const CALL_MS = 60_000;

export type Call = (method: string, request: object) => Promise<object>;

/** As every call of Milvus' SDK is made. */
export function throughSdk(client: MilvusClient): Call {
  return (method, request) => ok(promisify(client.channelPool, method, request, CALL_MS));
}

/** As the engine reads rows: without the SDK's retry interceptor, and without decoding the vectors. */
export function throughGrpc(client: MilvusClient): Call {
  return (method, request) => ok(rpc(client, method, request, CALL_MS) as never);
}

/** Creates a collection, inserts the same page of random vectors again and again, and waits until the rows are flushed. */
export async function insertLoop(client: MilvusClient, collection_name: string, rows: number): Promise<void> {
  const fields = [
    { name: "id", data_type: DataType.Int64, is_primary_key: true, autoID: false },
    { name: "v", data_type: DataType.FloatVector, dim: DIM },
  ];
  await ok(client.createCollection({ collection_name, fields }));
  const data = Array.from({ length: PAGE * DIM }, () => Math.fround(Math.random()));
  await eachPage(rows, WRITERS, (from) => {
    const ids = Array.from({ length: PAGE }, (_, i) => String(from + i));
    const fields_data = [
      { type: "Int64", field_name: "id", scalars: { long_data: { data: ids } } },
      { type: "FloatVector", field_name: "v", vectors: { dim: DIM, float_vector: { data } } },
    ];
    return throughSdk(client)("Insert", { collection_name, num_rows: PAGE, fields_data });
  });
  await ok(client.flushSync({ collection_names: [collection_name] }));
}

export async function load(client: MilvusClient, collection_name: string): Promise<void> {
  await ok(client.createIndex({ collection_name, field_name: "v", index_type: "FLAT", metric_type: "L2" }));
  await ok(client.loadCollectionSync({ collection_name }));
}

/** Knows the keys beforehand, checks nothing, and discards the responses. */
export async function queryLoop(call: Call, collection_name: string, rows: number): Promise<void> {
  const { timestamp } = (await call("AllocTimestamp", {})) as { timestamp: string };
  await eachPage(rows, READERS, (from) =>
    call("Query", {
      collection_name,
      expr: `id > ${from - 1} && id <= ${from + PAGE - 1}`,
      output_fields: ["id", "v"],
      guarantee_timestamp: timestamp,
      consistency_level: "Customized",
      query_params: [{ key: "limit", value: String(PAGE) }],
    }),
  );
}

async function eachPage(rows: number, parallel: number, each: (from: number) => Promise<unknown>) {
  const pages = Array.from({ length: rows / PAGE }, (_, i) => i * PAGE).values();
  await Promise.all(
    Array.from({ length: parallel }, async () => {
      for (const from of pages) await each(from);
    }),
  );
}
