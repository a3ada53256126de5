import { DataType, ErrorCode, MilvusClient, ConsistencyLevelEnum } from "@zilliz/milvus2-sdk-node";
import { CHANNEL_OPTIONS } from "../../lib/milvus/client";

const DIM = 16;
const CALL_MS = 3_000;
const PAUSE_MS = 100;

/** Results of one loop of calls through one load balancer. Times are in milliseconds since 1970. */
export interface Trace {
  endpoint: string;
  /** "read" is strongly consistent, "eventual" is eventually consistent. */
  kind: "write" | "delete" | "read" | "eventual";
  calls: number;
  /** End of the last successful call, and the longest time between two of them. */
  lastAt: number;
  longestGapMs: number;
  failures: { at: number; endedAt: number; reason: string }[];
}

export interface ProbeOptions {
  endpoints: string[];
  username: string;
  password: string;
  collection: string;
  /** Replicas of the data. With one query node more than replicas, a failover is quick. */
  replicas: number;
  /** Whether to make eventually consistent reads, too. */
  eventual?: boolean;
  /** Whether to delete half of the rows again. */
  deletes?: boolean;
  /** Pause between two calls of a loop. @default 100 */
  pauseMs?: number;
  /** Slower calls count as failed. @default 3000 */
  callMs?: number;
}

const vector = (id: number): number[] => Array.from({ length: DIM }, (_, i) => Math.sin(id * (i + 1)));

/**
 * A client that never stops. Through each of the load balancers, it inserts rows with its own ids, reads them with strong consistency, and
 * records all failed calls. It repairs nothing. At the end, it checks all acknowledged rows by id.
 */
export class Probe {
  private readonly acknowledged = new Set<number>();
  private readonly deleted = new Set<number>();
  private readonly deletable: number[] = [];
  private readonly traces: Trace[] = [];
  private readonly loops: Promise<void>[] = [];
  private stopping = false;
  private nextId = 1;
  /** Ids of rows that `stop` has found although they were deleted. */
  returned: number[] = [];

  private constructor(private readonly options: ProbeOptions) {}

  static async start(o: ProbeOptions): Promise<Probe> {
    const probe = new Probe(o);
    await probe.prepare();
    for (const endpoint of o.endpoints) {
      probe.loop(endpoint, "write", (client) => probe.write(client));
      probe.loop(endpoint, "read", (client) => probe.read(client, ConsistencyLevelEnum.Strong));
      if (o.deletes) probe.loop(endpoint, "delete", (client) => probe.delete(client));
      if (o.eventual)
        probe.loop(endpoint, "eventual", (client) => probe.read(client, ConsistencyLevelEnum.Eventually));
    }
    return probe;
  }

  /** Resolves when each loop (of a kind, if given) has had `n` more successful calls in a row. */
  async settled(n: number, deadlineMs: number, kind?: Trace["kind"]): Promise<void> {
    const until = Date.now() + deadlineMs;
    const from = this.traces
      .filter((t) => kind === undefined || t.kind === kind)
      .map((t) => ({ t, calls: t.calls, failures: t.failures.length }));
    for (;;) {
      const pending = from.filter((f) => {
        if (f.t.failures.length > f.failures)
          Object.assign(f, { calls: f.t.calls, failures: f.t.failures.length });
        return f.t.calls < f.calls + n;
      });
      if (pending.length === 0) return;
      if (Date.now() > until)
        throw new Error(`still failing after ${deadlineMs} ms: ${pending.map(describe).join("; ")}`);
      await new Promise((r) => setTimeout(r, PAUSE_MS));
    }
  }

  /** Milliseconds from `since` until the end of the last failed call of a kind. */
  outageMs(kind: Trace["kind"], since: number): number {
    const ends = this.traces.filter((t) => t.kind === kind).flatMap((t) => t.failures.map((f) => f.endedAt));
    return Math.max(0, ...ends.map((end) => end - since));
  }

  /** Longest time without a successful call, through any load balancer. */
  longestGapMs(kind: Trace["kind"]): number {
    // A gap that has not ended counts, too.
    const gapOf = ({ longestGapMs, lastAt }: Trace): number => Math.max(longestGapMs, Date.now() - lastAt);
    return Math.max(...this.traces.filter((t) => t.kind === kind).map(gapOf));
  }

  /** Starts to measure gaps again. */
  forget(): void {
    for (const trace of this.traces) trace.longestGapMs = 0;
  }

  /** Results for a log: "longest gap of reads 1200 ms, of writes 900 ms; 3 calls failed". */
  noticed(): string {
    const [reads, writes] = [this.longestGapMs("read"), this.longestGapMs("write")];
    const eventual = this.options.eventual ? `, of eventual reads ${this.longestGapMs("eventual")} ms` : "";
    return `longest gap of reads ${reads} ms, of writes ${writes} ms${eventual}; ${this.failures().length} calls failed`;
  }

  failures(): string[] {
    return this.traces.flatMap((t) => t.failures.map((f) => `${t.kind} via ${t.endpoint}: ${f.reason}`));
  }

  /** The most frequent errors since a time, for a log: "12 x read: no answer within N ms". */
  commonErrors(since: number): string {
    const counts = new Map<string, number>();
    for (const { kind, failures } of this.traces)
      for (const { reason } of failures.filter(({ endedAt }) => endedAt >= since)) {
        const error = `${kind}: ${reason.replace(/\d+/g, "N").slice(-120)}`;
        counts.set(error, (counts.get(error) ?? 0) + 1);
      }
    const common = [...counts].sort((a, b) => b[1] - a[1]).slice(0, 3);
    return common.map(([error, count]) => `${count} x ${error}`).join("\n");
  }

  get acknowledgedIds(): number {
    return this.acknowledged.size;
  }

  get lastId(): number {
    return this.nextId - 1;
  }

  get deletedIds(): number {
    return this.deleted.size;
  }

  /** Stops the loops. Returns acknowledged ids that a strongly consistent read doesn't find within `lateMs`: these writes were lost. */
  async stop(lateMs = 0): Promise<number[]> {
    this.stopping = true;
    await Promise.all(this.loops);
    const client = this.client(this.options.endpoints[0]!, 30_000);
    const until = Date.now() + lateMs;
    try {
      let lost = await this.lostNow(client);
      while (lost.length + this.returned.length > 0 && Date.now() < until) {
        await new Promise((r) => setTimeout(r, 1_000));
        lost = await this.lostNow(client);
      }
      await client.dropCollection({ collection_name: this.options.collection });
      return lost;
    } finally {
      await client.closeConnection();
    }
  }

  private get callMs(): number {
    return this.options.callMs ?? CALL_MS;
  }

  private client(endpoint: string, timeout = this.callMs): MilvusClient {
    const { username, password } = this.options;
    const client = new MilvusClient({
      address: endpoint,
      username,
      password,
      timeout,
      maxRetries: 1,
      logLevel: "error",
      channelOptions: CHANNEL_OPTIONS,
    });
    client.connectPromise.catch(() => undefined); // each call waits for the connection, and reports its error
    return client;
  }

  private async prepare(): Promise<void> {
    const client = this.client(this.options.endpoints[0]!, 60_000);
    const collection_name = this.options.collection;
    try {
      await must(
        client.createCollection({
          collection_name,
          fields: [
            { name: "id", data_type: DataType.Int64, is_primary_key: true },
            { name: "v", data_type: DataType.FloatVector, dim: DIM },
          ],
          // The SDK ignores this level in searches, because its number is 0. The collection's own level then applies.
          consistency_level: "Strong",
        }),
      );
      await must(
        client.createIndex({ collection_name, field_name: "v", index_type: "FLAT", metric_type: "L2" }),
      );
      await this.write(client);
      // Nodes can find rows in the object store even if they can't read the queue.
      await client.flushSync({ collection_names: [collection_name] });
      await must(client.loadCollectionSync({ collection_name, replica_number: this.options.replicas }));
    } finally {
      await client.closeConnection();
    }
  }

  private loop(endpoint: string, kind: Trace["kind"], call: (client: MilvusClient) => Promise<void>): void {
    const trace: Trace = { endpoint, kind, calls: 0, lastAt: Date.now(), longestGapMs: 0, failures: [] };
    this.traces.push(trace);
    this.loops.push(this.run(trace, call));
  }

  /** Like an application: uses one client until a call fails, and then a new one. */
  private async run(trace: Trace, call: (client: MilvusClient) => Promise<void>): Promise<void> {
    let client = this.client(trace.endpoint);
    while (!this.stopping) {
      const at = Date.now();
      try {
        await bounded(call(client), this.callMs);
        trace.calls += 1;
        trace.longestGapMs = Math.max(trace.longestGapMs, Date.now() - trace.lastAt);
        trace.lastAt = Date.now();
      } catch (error) {
        const reason = reasonOf(error);
        trace.failures.push({ at, endedAt: Date.now(), reason });
        // Not awaited, because it waits for the server's answer to the failed call.
        void client.closeConnection().catch(() => undefined);
        client = this.client(trace.endpoint);
      }
      await new Promise((r) => setTimeout(r, this.options.pauseMs ?? PAUSE_MS));
    }
    await client.closeConnection().catch(() => undefined);
  }

  private async write(client: MilvusClient): Promise<void> {
    const id = this.nextId++;
    await must(client.insert({ collection_name: this.options.collection, data: [{ id, v: vector(id) }] }));
    this.acknowledged.add(id);
    if (this.options.deletes && id % 2 === 0) this.deletable.push(id);
  }

  /** Deletes the oldest even id, so rows of all ages stay. Until the response, it is unknown whether the row exists, so it isn't checked. */
  private async delete(client: MilvusClient): Promise<void> {
    const id = this.deletable.shift();
    if (id === undefined) return;
    this.acknowledged.delete(id);
    await must(client.delete({ collection_name: this.options.collection, filter: `id in [${id}]` }));
    this.deleted.add(id);
  }

  private async read(client: MilvusClient, consistency_level: ConsistencyLevelEnum): Promise<void> {
    const reply = await client.search({
      collection_name: this.options.collection,
      data: [vector(1)],
      limit: 1,
      // Milvus 2.3 fetches vectors with a second read, which is always strongly consistent.
      output_fields: ["id"],
      consistency_level,
    });
    if (reply.status.error_code !== ErrorCode.SUCCESS) throw new Error(reply.status.reason);
    const hits = reply.results.flat() as { id: string }[];
    if (hits.length === 0) throw new Error("search found nothing");
  }

  /** Acknowledged rows that are missing. Records deleted rows that still exist. */
  private async lostNow(client: MilvusClient): Promise<number[]> {
    const gone = new Set(await this.absent(client, [...this.deleted]));
    this.returned = [...this.deleted].filter((id) => !gone.has(id));
    return this.absent(client, [...this.acknowledged]);
  }

  private async absent(client: MilvusClient, ids: number[]): Promise<number[]> {
    const missing: number[] = [];
    for (let i = 0; i < ids.length; i += 500)
      missing.push(...(await this.absentOf(client, ids.slice(i, i + 500))));
    return missing;
  }

  private async absentOf(client: MilvusClient, ids: number[]): Promise<number[]> {
    const reply = await client.query({
      collection_name: this.options.collection,
      filter: `id in [${ids.join(",")}]`,
      output_fields: ["id"],
      consistency_level: ConsistencyLevelEnum.Strong,
    });
    if (reply.status.error_code !== ErrorCode.SUCCESS) throw new Error(reply.status.reason);
    const found = new Set(reply.data.map((row) => Number(row.id)));
    return ids.filter((id) => !found.has(id));
  }
}

/** The SDK sometimes rejects with a status instead of an error. */
function reasonOf(error: unknown): string {
  const { message, reason } = error as { message?: string; reason?: string };
  return message ?? reason ?? JSON.stringify(error);
}

const describe = ({ t }: { t: Trace }): string =>
  `${t.kind} via ${t.endpoint}: ${t.failures.at(-1)?.reason ?? "too few calls"}`;

/** The SDK's own timeout doesn't include connecting. */
function bounded<T>(work: Promise<T>, ms: number): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`no answer within ${ms} ms`)), ms);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

async function must(
  work: Promise<{ error_code?: unknown; reason?: string; status?: { error_code: unknown; reason: string } }>,
): Promise<void> {
  const reply = await work;
  const status = reply.status ?? reply;
  if (status.error_code !== ErrorCode.SUCCESS) throw new Error(String(status.reason));
}
