import { randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { until, within } from "../util/wait";
import type { Milvus, MilvusSession } from "./interface";
import { reasonOf } from "./probe";
import { randomVector } from "./test-data";

const DIMENSION = 16;
/** A slower call counts as failed. */
const CALL_TIMEOUT_MS = 2_000;
const PAUSE_MS = 250;
const LOAD_TIMEOUT_MS = 120_000;
const IDS_PER_QUERY = 1_000;

/** Consecutive ids of acknowledged rows. */
export interface IdRange {
  readonly first: number;
  count: number;
}

export interface WorkloadOptions {
  readonly milvus: Milvus;
  /** Of load balancers. Each gets one reader and one writer. */
  readonly addresses: readonly string[];
  readonly password: string;
  readonly collection: string;
}

interface Client {
  readonly operation: "read" | "write";
  readonly address: string;
  /** Start and end of its last successful call. */
  success: { readonly startMs: number; readonly endMs: number };
  downtimeMs: number;
  error?: string;
}

/** Clients that insert rows and read them with strong consistency until `stop`, and measure their downtime. Times are `performance.now()`. */
export class Workload {
  readonly acknowledged: IdRange[] = [];
  private readonly clients: Client[] = [];
  private readonly loops: Promise<void>[] = [];
  private isStopped = false;

  constructor(private readonly options: WorkloadOptions) {
    for (const address of options.addresses) {
      const ids = { first: randomInt(2 ** 47), count: 0 };
      this.acknowledged.push(ids);
      this.loops.push(
        this.run("write", address, (session) => write(session, options.collection, ids)),
        this.run("read", address, (session) => read(session, options.collection, ids)),
      );
    }
  }

  /** Describes a client without a successful call that began after a time, if there is one. */
  failingSince(sinceMs: number): string | undefined {
    const client = this.clients.find(({ success }) => success.startMs < sinceMs);
    return client && `can't ${client.operation} through ${client.address}: ${client.error ?? "no response"}`;
  }

  /** Waits until a new call of every client has succeeded. */
  untilServing(deadlineMs: number, signal?: AbortSignal): Promise<void> {
    const nowMs = performance.now();
    return until(async () => this.failingSince(nowMs), { what: "reads and writes", deadlineMs, signal });
  }

  resetDowntime(): void {
    for (const client of this.clients) client.downtimeMs = 0;
  }

  /** The longest time between two successful calls of one client, including an outage that hasn't ended. */
  downtimeMs(operation: Client["operation"]): number {
    const clients = this.clients.filter((client) => client.operation === operation);
    return Math.round(Math.max(...clients.map(downtimeOf)));
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.all(this.loops);
  }

  /** Like an application, it reconnects after a failure. */
  private async run(
    operation: Client["operation"],
    address: string,
    call: (session: MilvusSession) => Promise<void>,
  ): Promise<void> {
    const success = { startMs: -Infinity, endMs: performance.now() };
    const client: Client = { operation, address, success, downtimeMs: 0 };
    this.clients.push(client);
    while (!this.isStopped) {
      const session = this.options.milvus.session(address, this.options.password, {
        callMs: CALL_TIMEOUT_MS,
      });
      // Connecting costs CPU time, which the daemon needs during an outage.
      const keepUntilMs = performance.now() + CALL_TIMEOUT_MS;
      do {
        await measure(client, session.then(call));
        await sleep(PAUSE_MS);
      } while (!this.isStopped && (client.error === undefined || performance.now() < keepUntilMs));
      // Not awaited, because the SDK waits for calls that hang.
      session.then((s) => s.close()).catch(() => undefined);
    }
  }
}

function downtimeOf({ downtimeMs, success }: Client): number {
  return Math.max(downtimeMs, performance.now() - success.endMs);
}

async function measure(client: Client, call: Promise<void>): Promise<void> {
  const startMs = performance.now();
  client.error = await within(CALL_TIMEOUT_MS, "Milvus", call).then(() => undefined, reasonOf);
  if (client.error !== undefined) return;
  client.downtimeMs = downtimeOf(client);
  client.success = { startMs, endMs: performance.now() };
}

/** Repeats an id until it is acknowledged. The response to an earlier attempt may come late. */
async function write(session: MilvusSession, collection: string, ids: IdRange): Promise<void> {
  const { first, count } = ids;
  const row = { id: first + count, bucket: 0, vectors: [randomVector(DIMENSION)] };
  if ((await session.insert(collection, [row])) !== 1) throw new Error("the row was not accepted");
  ids.count = Math.max(ids.count, count + 1);
}

async function read(session: MilvusSession, collection: string, { first, count }: IdRange): Promise<void> {
  const found = await session.query(collection, [first + count - 1]);
  if (count > 0 && found.length === 0) throw new Error("the last acknowledged row was not found");
}

/** Creates and loads an empty collection for a workload. It replaces one of the same name. */
export async function createCollection(s: MilvusSession, name: string, replicas: number): Promise<void> {
  const collection = { name, dimension: DIMENSION, vectorFields: 1 } as const;
  await dropCollection(s, name);
  await s.createCollection(collection);
  await s.createIndex(collection);
  await s.load(name, replicas);
  const loading = async (): Promise<string | undefined> =>
    (await s.loadProgress(name)) < 100 ? "it is still loading" : undefined;
  await until(loading, { what: `collection ${name}`, deadlineMs: LOAD_TIMEOUT_MS });
}

export async function dropCollection(s: MilvusSession, name: string): Promise<void> {
  if ((await s.collections()).includes(name)) await s.drop(name);
}

/** Counts the rows that a strongly consistent query doesn't find. */
export async function missingRows(s: MilvusSession, name: string, rows: readonly IdRange[]): Promise<number> {
  const ids = rows.flatMap(({ first, count }) => Array.from({ length: count }, (_, i) => first + i));
  let missing = 0;
  for (let at = 0; at < ids.length; at += IDS_PER_QUERY)
    missing += await countAbsent(s, name, ids.slice(at, at + IDS_PER_QUERY));
  return missing;
}

/**
 * A retried insert may be stored twice. Milvus 2.3.5 then cuts a row off the result, because it limits a growing segment's matches to its
 * number of distinct keys (internal/core/src/segcore/InsertRecord.h, find_first). So only an empty result proves that rows are absent.
 */
async function countAbsent(s: MilvusSession, name: string, ids: readonly number[]): Promise<number> {
  const found = new Set(await s.query(name, ids));
  const rest = ids.filter((id) => !found.has(id));
  return rest.length === 0 || rest.length === ids.length ? rest.length : countAbsent(s, name, rest);
}
