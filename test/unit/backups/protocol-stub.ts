import { Server, ServerCredentials, type ServiceDefinition, type handleUnaryCall } from "@grpc/grpc-js";
import { fromJSON } from "@grpc/proto-loader";
import type { MilvusClient } from "@zilliz/milvus2-sdk-node";
import definitions from "@zilliz/milvus2-sdk-node/dist/milvus/proto-json/milvus";
import { type INamespace, Root } from "protobufjs";
import type { FieldData } from "../../../lib/backups/portable/types";
import { openMilvus, type ClientLimits } from "../../../lib/milvus/client";
import { respond, type Query } from "./segments";

const DECODING = { keepCase: true, longs: String, enums: String, defaults: true, oneofs: true };
const SERVICE = fromJSON(definitions as INamespace, DECODING)["milvus.proto.milvus.MilvusService"];
const SCHEMA = Root.fromJSON(definitions as INamespace).lookupType("milvus.proto.schema.CollectionSchema");

type Pairs = { key: string; value: string }[];
type Named = { collection_name: string };

export interface StubCollection {
  readonly id: number;
  readonly schema: { fields: { name: string; autoID: boolean; default_value: object | null }[] };
  readonly properties: Map<string, string>;
  readonly indexes: object[];
  /** Of its only insert. The primary key is `id`. */
  columns: FieldData[];
  /** Undefined while it is released; empty if all fields are loaded. */
  loadFields?: string[];
}

/**
 * A STUB for what no Milvus that the lab can run has. It is a real gRPC server with Milvus' protocol definitions, so requests and responses
 * are encoded as on the wire. Its validation follows Milvus' proxy (internal/proxy/util.go and validate_util.go).
 */
export class ProtocolStub {
  readonly collections = new Map<string, StubCollection>();
  /** All requests, decoded. */
  readonly requests: [method: string, request: Record<string, unknown>][] = [];
  address = "";
  private readonly server = new Server();

  private constructor(readonly version: string) {}

  /** `more`: handlers of other methods. */
  static async start(version: string, more: Record<string, (request: never) => object> = {}) {
    const stub = new ProtocolStub(version);
    const handlers = Object.entries({ ...stub.handlers(), ...more }).map(([method, handler]) => [
      method,
      stub.serve(method, handler),
    ]);
    stub.server.addService(SERVICE as ServiceDefinition, Object.fromEntries(handlers));
    const port = await new Promise((resolve, reject) =>
      stub.server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) =>
        error ? reject(error) : resolve(bound),
      ),
    );
    stub.address = `127.0.0.1:${port}`;
    return stub;
  }

  open(limits?: ClientLimits): Promise<MilvusClient> {
    return openMilvus(this.address, "", limits);
  }

  stop(): void {
    this.server.forceShutdown();
  }

  private serve(method: string, handler: (request: never) => object | void): handleUnaryCall<never, object> {
    return ({ request }, done) => {
      this.requests.push([method, request]);
      try {
        done(null, { status: {}, ...handler(request) });
      } catch (error) {
        const status = { error_code: "IllegalArgument", code: 1100, reason: (error as Error).message };
        done(null, { ...status, status });
      }
    };
  }

  private handlers(): Record<string, (request: never) => object | void> {
    const { collections } = this;
    const of = ({ collection_name }: Named): StubCollection => collections.get(collection_name)!;
    const load = (r: Named & { load_fields: string[] }): void => void (of(r).loadFields = r.load_fields);
    return {
      Connect: () => ({ identifier: "1" }),
      GetVersion: () => ({ version: this.version }),
      ListDatabases: () => ({ db_names: ["default"] }),
      ShowCollections: () => ({ collection_names: [...collections.keys()] }),
      HasCollection: (r: Named) => ({ value: collections.has(r.collection_name) }),
      CreateCollection: (r: Named & { schema: Buffer }) => {
        const schema = SCHEMA.toObject(SCHEMA.decode(r.schema), DECODING) as StubCollection["schema"];
        const id = this.requests.length;
        collections.set(r.collection_name, { id, schema, properties: new Map(), indexes: [], columns: [] });
      },
      DropCollection: (r: Named) => void collections.delete(r.collection_name),
      RenameCollection: ({ oldName, newName }: Record<string, string>) => {
        collections.set(newName!, collections.get(oldName!)!).delete(oldName!);
      },
      DescribeCollection: (r: Named) => {
        const { id, schema, properties } = of(r);
        const pairs = [...properties].map(([key, value]) => ({ key, value }));
        return { collectionID: id, schema, shards_num: 1, properties: pairs };
      },
      AlterCollection: (r: Named & { properties: Pairs; delete_keys: string[] }) => {
        for (const { key, value } of r.properties) of(r).properties.set(key, value);
        for (const key of r.delete_keys) of(r).properties.delete(key);
      },
      ShowPartitions: () => ({ partition_names: ["_default"] }),
      CreateIndex: (r: Named & { index_name: string; field_name: string; extra_params: Pairs }) => {
        of(r).indexes.push({ index_name: r.index_name, field_name: r.field_name, params: r.extra_params });
      },
      DescribeIndex: (r: Named) => ({ index_descriptions: of(r).indexes }),
      LoadCollection: load,
      GetLoadState: (r: Named) => ({ state: of(r).loadFields ? "LoadStateLoaded" : "LoadStateNotLoad" }),
      Flush: () => undefined,
      GetCollectionStatistics: (r: Named) => ({
        stats: [{ key: "row_count", value: String(keysOf(of(r)).length) }],
      }),
      Insert: (r: Named & { num_rows: number; fields_data: FieldData[] }) =>
        this.insert(of(r), r.num_rows, r.fields_data),
      Query: (r: Named & Query) => this.query(of(r), r),
    };
  }

  private insert(c: StubCollection, rows: number, columns: FieldData[]): void {
    for (const { name, autoID, default_value } of c.schema.fields) {
      const column = columns.find(({ field_name }) => field_name === name);
      if (default_value && column && column.valid_data!.length !== rows)
        throw new Error(`the length of valid_data of field(${name}) is wrong`);
      const takesKeys =
        this.version.startsWith("v2.6") && c.properties.get("allow_insert_auto_id") === "true";
      if (autoID && column && !takesKeys)
        throw new Error(`can not assign primary field data when auto id enabled ${name}`);
    }
    const data = Array.from({ length: rows }, (_, i) => String(1_000 * c.id + i));
    const generated = { type: "Int64", field_name: "id", scalars: { long_data: { data } } };
    c.columns = columns.some(({ field_name }) => field_name === "id") ? columns : [generated, ...columns];
  }

  private query(c: StubCollection, request: Query): object {
    const wanted = request.output_fields;
    if (wanted.length === 1) return respond([keysOf(c)], request);
    // From 2.6 on, load_fields is only a hint for the cache (milvus-io/milvus#42490).
    const isStrict = !this.version.startsWith("v2.6") && c.loadFields!.length > 0;
    const absent = isStrict && wanted.find((name) => !c.loadFields!.includes(name));
    if (absent) throw new Error(`field ${absent} is not loaded`);
    return { fields_data: c.columns.filter(({ field_name }) => wanted.includes(field_name)) };
  }
}

export function keysOf({ columns }: StubCollection): number[] {
  const key = columns.find(({ field_name }) => field_name === "id");
  return ((key?.scalars?.long_data as { data: string[] } | undefined)?.data ?? []).map(Number);
}
