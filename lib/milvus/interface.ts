import type { Loaded } from "../plan/crowded";

/** What the daemon needs of a Milvus proxy. `address` is host:port, with `https://` in front if the proxy uses TLS. */
export interface Milvus {
  /** Whether root may log in with this password. Throws when the proxy doesn't answer. */
  accepts(address: string, password: string): Promise<boolean>;
  changeRootPassword(address: string, from: string, to: string): Promise<void>;
  /** Opens a session as root, with which the daemon tests whether Milvus works. */
  session(address: string, password: string, o?: SessionOptions): Promise<MilvusSession>;
}

export interface SessionOptions {
  /** Database for all calls but `loaded` and `recovering`. It need not exist yet. @default "default" */
  readonly database?: string;
  /** Milliseconds for each call; connecting may take more than one. @default 10000, and 5000 to connect */
  readonly callMs?: number;
}

/** A row of a test collection. */
export interface Row {
  readonly id: number;
  /** For filters. */
  readonly bucket: number;
  /** One vector for each vector field. */
  readonly vectors: readonly (readonly number[])[];
}

export interface Collection {
  readonly name: string;
  readonly dimension: number;
  /** Two are for hybrid searches. */
  readonly vectorFields: 1 | 2;
  /** @default 1 */
  readonly shards?: number;
  /** Seconds after which Milvus removes a row. @default - never */
  readonly ttlSeconds?: number;
}

/** What tests of Milvus do with a collection. Every call has a deadline of its own. */
export interface MilvusSession {
  queryNodes(): Promise<number>;
  databases(): Promise<string[]>;
  createDatabase(name: string): Promise<void>;
  createCollection(collection: Collection): Promise<void>;
  /** Returns how many rows were accepted. */
  insert(name: string, rows: readonly Row[]): Promise<number>;
  /** On every vector field: an exact index by Euclidean distance. */
  createIndex(collection: Collection): Promise<void>;
  /** Returns at once; see loadProgress. */
  load(name: string, replicas: number): Promise<void>;
  /** Percent; the collection can be searched at 100. */
  loadProgress(name: string): Promise<number>;
  /** Replicas that a collection was loaded with: 0 if it isn't loaded, undefined if the server doesn't know. */
  replicas(name: string): Promise<number | undefined>;
  /** Removes it from memory. */
  release(name: string): Promise<void>;
  /** For each vector, the ids of its nearest neighbours in the first vector field, nearest first. With `bucket`, only rows of that bucket. */
  search(
    name: string,
    vectors: readonly (readonly number[])[],
    limit: number,
    bucket?: number,
  ): Promise<number[][]>;
  /** Ids of the rows that are nearest in both vector fields together, nearest first. */
  hybridSearch(name: string, vectors: readonly (readonly number[])[], limit: number): Promise<number[]>;
  /** Returns those of the ids that exist. */
  query(name: string, ids: readonly number[]): Promise<number[]>;
  collections(): Promise<string[]>;
  /** Users' loaded collections in all databases with an incomplete replica: no query node serves one of its shards right now. */
  recovering(): Promise<string[]>;
  /** Users' loaded collections in all databases. */
  loaded(): Promise<Loaded[]>;
  drop(name: string): Promise<void>;
  close(): Promise<void>;
}
