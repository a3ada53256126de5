import type { MilvusClient } from "@zilliz/milvus2-sdk-node";
import { loaded, recovering, replicasOf } from "../../../lib/milvus/replicas";

const OK = { error_code: "Success", reason: "" };
/** One replica: the leader and the nodes of each channel. */
type Replica = Readonly<Record<string, readonly [leader: string, ...nodes: string[]]>>;

interface Collection {
  readonly channels: readonly string[];
  readonly replicas: readonly Replica[];
  /** It was dropped after it was listed. */
  readonly gone?: boolean;
}

/** The calls of Milvus that these tests need. Collections are given by database and name. */
class FakeClient {
  /** Errors to answer with, by method. */
  readonly errors = new Map<string, unknown>();
  asked: { readonly timeout: number }[] = [];
  state = "LoadStateLoaded";
  hasIds = true;
  atOnce = 0;
  most = 0;

  constructor(private readonly databases: Readonly<Record<string, Readonly<Record<string, Collection>>>>) {}

  listDatabases(o: { timeout: number }): Promise<unknown> {
    return this.answer("listDatabases", o, { status: OK, db_names: Object.keys(this.databases) });
  }
  showCollections({ db_name, ...o }: { db_name: string; timeout: number }): Promise<unknown> {
    const data = Object.keys(this.databases[db_name]!).map((name) => ({
      name,
      id: this.hasIds ? `${db_name}/${name}` : undefined,
    }));
    return this.answer("showCollections", o, { status: OK, data });
  }
  describeCollection(o: { db_name: string; collection_name: string; timeout: number }): Promise<unknown> {
    const { channels, gone } = this.databases[o.db_name]![o.collection_name]!;
    const status = gone ? { error_code: "UnexpectedError", code: 100, reason: "can't find collection" } : OK;
    const collectionID = `${o.db_name}/${o.collection_name}`;
    return this.answer("describeCollection", o, {
      status,
      collectionID,
      virtual_channel_names: gone ? [] : channels,
    });
  }
  getLoadState(o: { timeout: number }): Promise<unknown> {
    return this.answer("getLoadState", o, { status: OK, state: this.state });
  }
  getReplicas({ collectionID, ...o }: { collectionID: string; timeout: number }): Promise<unknown> {
    const [db, name] = collectionID.split("/");
    const replicas = this.databases[db!]![name!]!.replicas.map((replica) => ({
      shard_replicas: Object.entries(replica).map(([dm_channel_name, [leaderID, ...node_ids]]) => ({
        dm_channel_name,
        leaderID,
        node_ids,
      })),
    }));
    return this.answer("getReplicas", o, { status: OK, replicas });
  }

  private async answer(method: string, o: { timeout: number }, reply: object): Promise<unknown> {
    this.asked.push(o);
    this.most = Math.max(this.most, (this.atOnce += 1));
    await new Promise(setImmediate);
    this.atOnce -= 1;
    const error = this.errors.get(method);
    if (error instanceof Error) throw error;
    return error ? { ...reply, status: error } : reply;
  }
}

const ask = (client: FakeClient): Promise<string[]> => recovering(client as unknown as MilvusClient, 1_000);
const whole: Collection = {
  channels: ["ch-0", "ch-1"],
  replicas: [{ "ch-0": ["7", "7", "8"], "ch-1": ["8", "8"] }],
};
const withReplicas = (...replicas: Replica[]): Collection => ({ ...whole, replicas });
const unimplemented = Object.assign(new Error("12 UNIMPLEMENTED"), { code: 12 });

test("lists loaded collections with their database and number of replicas", async () => {
  const three = withReplicas(...Array<Replica>(3).fill(whole.replicas[0]!));
  const client = new FakeClient({ default: { one: whole }, shop: { wide: three } });
  const told = () => loaded(client as unknown as MilvusClient, 1_000);
  expect(await told()).toEqual([
    { collection: "one", replicas: 1 },
    { collection: "shop/wide", replicas: 3 },
  ]);
  client.errors.set("getReplicas", unimplemented);
  expect((await told()).map(({ replicas }) => replicas)).toEqual([1, 1]);
});

test("reports no collection if every replica serves every channel", async () => {
  const client = new FakeClient({ default: { one: whole, two: whole } });
  expect(await ask(client)).toEqual([]);
  expect(client.asked.every(({ timeout }) => timeout === 1_000)).toBe(true);
});

test.each<[string, Replica]>([
  ["a channel that nobody serves", { "ch-0": ["7", "7"] }],
  ["a channel without a leader", { "ch-0": ["7", "7"], "ch-1": ["-1", "8"] }],
  ["a leader that is not known yet", { "ch-0": ["7", "7"], "ch-1": ["0", "8"] }],
  ["a leader without nodes", { "ch-0": ["7", "7"], "ch-1": ["8"] }],
])("reports a collection if one of its two replicas has %s", async (_title, replica) => {
  const lacking = withReplicas(whole.replicas[0]!, replica);
  expect(await ask(new FakeClient({ default: { whole, lacking } }))).toEqual(["lacking"]);
});

test("names the database of a collection that isn't in the default one", async () => {
  const lacking = withReplicas({});
  const client = new FakeClient({ default: { whole }, tenants: { whole, lacking } });
  expect(await ask(client)).toEqual(["tenants/lacking"]);
});

test("ignores the collection of the probe", async () => {
  const client = new FakeClient({ default: {}, milvus_onprem_probe: { probe: withReplicas({}) } });
  expect(await ask(client)).toEqual([]);
  expect(await loaded(client as unknown as MilvusClient, 1_000)).toEqual([]);
});

test.each([
  ["LoadStateLoaded", 2],
  ["LoadStateLoading", 2],
  ["LoadStateNotLoad", 0],
])("a collection in state %s has %i replicas", async (state, replicas) => {
  const two = { ...whole, replicas: [whole.replicas[0]!, whole.replicas[0]!] };
  const client = new FakeClient({ shop: { two } });
  client.state = state;
  const count = () => replicasOf(client as unknown as MilvusClient, "shop", "two", 1_000);
  expect(await count()).toBe(replicas);
  client.errors.set("getReplicas", unimplemented);
  expect(await count()).toBe(replicas === 0 ? 0 : undefined);
});

test("assumes one replica if collections have no ids, as in Milvus Lite", async () => {
  const client = new FakeClient({ default: { one: withReplicas({}) } });
  client.hasIds = false;
  expect(await ask(client)).toEqual([]);
  expect(await loaded(client as unknown as MilvusClient, 1_000)).toEqual([
    { collection: "one", replicas: 1 },
  ]);
});

test("ignores a collection that was dropped after it was listed", async () => {
  expect(await ask(new FakeClient({ default: { gone: { ...withReplicas({}), gone: true } } }))).toEqual([]);
});

test("finds collections on a server that doesn't support databases", async () => {
  const client = new FakeClient({ default: { lacking: withReplicas({}) } });
  client.errors.set("listDatabases", unimplemented);
  expect(await ask(client)).toEqual(["lacking"]);
});

test("reports nothing if the server doesn't support replicas", async () => {
  const client = new FakeClient({ default: { lacking: withReplicas({}) } });
  client.errors.set("getReplicas", unimplemented);
  expect(await ask(client)).toEqual([]);
});

test.each<[string, unknown, string]>([
  ["listDatabases", new Error("14 UNAVAILABLE"), "14 UNAVAILABLE"],
  [
    "showCollections",
    { error_code: "UnexpectedError", reason: "service is not ready" },
    "service is not ready",
  ],
  ["getReplicas", { error_code: "MetaFailed", reason: "" }, "error MetaFailed"],
  [
    "describeCollection",
    { error_code: "NotReadyServe", code: 1, reason: "service not ready" },
    "service not ready",
  ],
  ["showCollections", { error_code: "Success", code: 65535, reason: "" }, "error 65535"],
])("throws if %s fails", async (method, error, message) => {
  const client = new FakeClient({ default: { whole } });
  client.errors.set(method, error);
  await expect(ask(client)).rejects.toThrow(message);
});

test("asks for at most 32 collections at once", async () => {
  const many = Object.fromEntries(
    Array.from({ length: 50 }, (_, i) => [`c${i}`, i === 40 ? withReplicas({}) : whole]),
  );
  const client = new FakeClient({ default: many });
  expect(await ask(client)).toEqual(["c40"]);
  expect(client.most).toBe(32);
});
