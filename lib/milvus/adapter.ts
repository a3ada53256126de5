import {
  ConsistencyLevelEnum,
  DataType,
  type MilvusClient,
  type ResStatus,
  RRFRanker,
} from "@zilliz/milvus2-sdk-node";
import type { Loaded } from "../plan/crowded";
import { check, closeMilvus, isRefusal, openMilvus } from "./client";
import type { Collection, Milvus, MilvusSession, Row, SessionOptions } from "./interface";
import { loaded, recovering, replicasOf } from "./replicas";

const CALL_MS = 10_000;
const ID = "id";
const BUCKET = "bucket";
/** Names of the vector fields; a collection has the first, or both. */
const VECTORS = ["vector", "vector2"] as const;
/** Property of a collection. Source: Milvus' documentation, "Set Collection TTL". */
const TTL = "collection.ttl.seconds";

/** Milvus through its SDK. */
export class MilvusAdapter implements Milvus {
  async accepts(address: string, password: string): Promise<boolean> {
    try {
      // Some versions let anybody connect, and check the password only after that.
      await asRoot(address, password, (client) => client.listUsers());
      return true;
    } catch (error) {
      if (isRefusal(error)) return false;
      throw error;
    }
  }

  changeRootPassword(address: string, from: string, to: string): Promise<void> {
    return asRoot(address, from, (client) =>
      client.updatePassword({ username: "root", oldPassword: from, newPassword: to, timeout: CALL_MS }),
    );
  }

  async session(
    address: string,
    password: string,
    { database = "default", callMs }: SessionOptions = {},
  ): Promise<MilvusSession> {
    const client = await openMilvus(address, password, { connectMs: callMs });
    await client.useDatabase({ db_name: database });
    return new SdkSession(client, database, callMs);
  }
}

async function asRoot(
  address: string,
  password: string,
  call: (client: MilvusClient) => Promise<Reply>,
): Promise<void> {
  const client = await openMilvus(address, password);
  try {
    await must(call(client));
  } finally {
    await closeMilvus(client);
  }
}

class SdkSession implements MilvusSession {
  constructor(
    private readonly client: MilvusClient,
    private readonly database: string,
    private readonly callMs = CALL_MS,
  ) {}

  async queryNodes(): Promise<number> {
    const request = { metric_type: "system_info" } as const;
    const { response } = await this.client.getMetric({ request, timeout: this.callMs });
    const nodes = (response as { nodes_info?: { infos?: { type?: string } }[] }).nodes_info ?? [];
    return nodes.filter((n) => n.infos?.type === "querynode").length;
  }

  async databases(): Promise<string[]> {
    const reply = await this.client.listDatabases({ timeout: this.callMs });
    check(reply.status);
    return reply.db_names;
  }

  async createDatabase(name: string): Promise<void> {
    await must(this.client.createDatabase({ db_name: name, timeout: this.callMs }));
  }

  async createCollection({ name, dimension, vectorFields, shards, ttlSeconds }: Collection): Promise<void> {
    const fields = [
      { name: ID, data_type: DataType.Int64, is_primary_key: true, autoID: false },
      { name: BUCKET, data_type: DataType.Int64 },
      ...VECTORS.slice(0, vectorFields).map((field) => ({
        name: field,
        data_type: DataType.FloatVector,
        dim: dimension,
      })),
    ];
    await must(
      this.client.createCollection({
        collection_name: name,
        fields,
        shards_num: shards ?? 1,
        properties: ttlSeconds === undefined ? undefined : { [TTL]: ttlSeconds },
        timeout: this.callMs,
      }),
    );
  }

  async insert(name: string, rows: readonly Row[]): Promise<number> {
    const data = rows.map(({ id, bucket, vectors }) => ({
      [ID]: id,
      [BUCKET]: bucket,
      ...Object.fromEntries(vectors.map((vector, i) => [VECTORS[i]!, [...vector]])),
    }));
    const reply = await this.client.insert({ collection_name: name, data, timeout: this.callMs });
    check(reply.status);
    return Number(reply.insert_cnt);
  }

  async createIndex({ name, vectorFields }: Collection): Promise<void> {
    const extra_params = { index_type: "FLAT", metric_type: "L2", params: "{}" };
    for (const field_name of VECTORS.slice(0, vectorFields)) {
      await must(
        this.client.createIndex({ collection_name: name, field_name, extra_params, timeout: this.callMs }),
      );
    }
  }

  async load(name: string, replicas: number): Promise<void> {
    await must(
      this.client.loadCollectionAsync({
        collection_name: name,
        replica_number: replicas,
        timeout: this.callMs,
      }),
    );
  }

  async loadProgress(name: string): Promise<number> {
    const reply = await this.client.getLoadingProgress({ collection_name: name, timeout: this.callMs });
    check(reply.status);
    return Number(reply.progress);
  }

  replicas(name: string): Promise<number | undefined> {
    return replicasOf(this.client, this.database, name, this.callMs);
  }

  async release(name: string): Promise<void> {
    await must(this.client.releaseCollection({ collection_name: name, timeout: this.callMs }));
  }

  async search(
    name: string,
    vectors: readonly (readonly number[])[],
    limit: number,
    bucket?: number,
  ): Promise<number[][]> {
    const reply = await this.client.search({
      collection_name: name,
      anns_field: VECTORS[0],
      data: vectors.map((vector) => [...vector]),
      limit,
      filter: bucket === undefined ? undefined : `${BUCKET} == ${bucket}`,
      consistency_level: ConsistencyLevelEnum.Strong,
      timeout: this.callMs,
    });
    check(reply.status);
    // For one vector, the SDK returns one list; for several, a list of lists.
    const hits = (vectors.length === 1 ? [reply.results] : reply.results) as { id: string }[][];
    return hits.map((nearest) => nearest.map((hit) => Number(hit.id)));
  }

  async hybridSearch(
    name: string,
    vectors: readonly (readonly number[])[],
    limit: number,
  ): Promise<number[]> {
    const reply = await this.client.hybridSearch({
      collection_name: name,
      data: vectors.map((vector, i) => ({ anns_field: VECTORS[i]!, data: [...vector], params: {} })),
      rerank: RRFRanker(),
      limit,
      consistency_level: ConsistencyLevelEnum.Strong,
      timeout: this.callMs,
    });
    check(reply.status);
    return (reply.results as { id: string }[]).map((hit) => Number(hit.id));
  }

  async query(name: string, ids: readonly number[]): Promise<number[]> {
    const reply = await this.client.query({
      collection_name: name,
      filter: `${ID} in [${ids.join(",")}]`,
      output_fields: [ID],
      consistency_level: ConsistencyLevelEnum.Strong,
      timeout: this.callMs,
    });
    check(reply.status);
    return reply.data.map((row) => Number(row[ID]));
  }

  async collections(): Promise<string[]> {
    const reply = await this.client.showCollections({ timeout: this.callMs });
    check(reply.status);
    return reply.data.map((c) => c.name);
  }

  loaded(): Promise<Loaded[]> {
    return loaded(this.client, this.callMs);
  }

  recovering(): Promise<string[]> {
    return recovering(this.client, this.callMs);
  }

  async drop(name: string): Promise<void> {
    await must(this.client.dropCollection({ collection_name: name, timeout: this.callMs }));
  }

  close(): Promise<void> {
    return closeMilvus(this.client);
  }
}

/** Some calls return only a status, others an object that contains it. */
type Reply = ResStatus | { readonly status: ResStatus };

async function must(call: Promise<Reply>): Promise<void> {
  const reply = await call;
  check("status" in reply ? reply.status : reply);
}
