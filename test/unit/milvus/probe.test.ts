import { type Login, PROBE_DATABASE, Probe, probeCollection, reasonOf } from "../../../lib/milvus/probe";
import { FakeMilvus } from "../../../lib/milvus/fake";
import { peers, spec } from "../cluster/fixture";

const FULL_NAME = `${PROBE_DATABASE}/probe`;
const V2_6 = { version: "v2.6.22", queue: undefined };
const LOGIN: Login = { address: "198.18.0.11:19537", password: "pw" };
const WORKS = { findings: {} };
const MISSING = { unclear: "its collection was missing until now" };

const probeOf = (milvus: FakeMilvus, logins: readonly Login[] = [LOGIN]): Probe =>
  new Probe({
    milvus,
    logins: async () => logins,
    collection: () => probeCollection(spec()),
    operationMs: 100,
  });

/** A probe that has already succeeded. */
async function working(): Promise<{ milvus: FakeMilvus; probe: Probe }> {
  const milvus = new FakeMilvus();
  const probe = probeOf(milvus);
  await probe.run();
  expect(await probe.run()).toEqual(WORKS);
  return { milvus, probe };
}

test("creates a collection in its own database, then writes and reads there", async () => {
  const milvus = new FakeMilvus();
  const probe = probeOf(milvus);
  expect(await probe.run()).toEqual(MISSING);
  expect(await probe.run()).toEqual(WORKS);
  expect(await probe.run()).toEqual(WORKS);
  expect([...milvus.collections.keys()]).toEqual([FULL_NAME]);
  expect(milvus.collections.get(FULL_NAME)!.size).toBe(2);
  expect(milvus.inMemory.get(FULL_NAME)).toBe(1);
  expect(milvus.open).toBe(1);
});

test("uses the collection that another peer has created", async () => {
  const { milvus } = await working();
  expect(await probeOf(milvus).run()).toEqual(WORKS);
});

test("restores its collection if somebody drops or releases it, and reports no outage", async () => {
  const { milvus, probe } = await working();
  milvus.inMemory.delete(FULL_NAME);
  expect([await probe.run(), await probe.run()]).toEqual([MISSING, WORKS]);
  milvus.collections.delete(FULL_NAME);
  milvus.inMemory.delete(FULL_NAME);
  expect([await probe.run(), await probe.run()]).toEqual([MISSING, WORKS]);
});

test("reports no outage if a limit of Milvus prevents its collection", async () => {
  const milvus = new FakeMilvus();
  milvus.errors.set("create database", [new Error("database number (64) exceeds max configuration (64)")]);
  expect(await probeOf(milvus).run()).toEqual({
    unclear: `${FULL_NAME} can't be created: database number (64) exceeds max configuration (64)`,
  });
});

test("judges reads and writes separately", async () => {
  const { milvus, probe } = await working();
  milvus.hanging.add("insert");
  expect(await probe.run()).toEqual({ findings: { write: "no response in time" } });
  expect(await probe.run()).toEqual({ findings: { write: "no response in time" } });
  milvus.hanging.clear();
  milvus.hanging.add("query");
  expect(await probe.run()).toEqual({ findings: { read: "no response in time" } });
});

test("fails the read if it doesn't find a row that was written", async () => {
  const { milvus, probe } = await working();
  milvus.losesRow = true;
  expect(await probe.run()).toEqual({ findings: { read: "a row that was written earlier is missing" } });
});

test("fails reads and writes in time if the load balancer is gone or hangs", async () => {
  const { milvus, probe } = await working();
  milvus.dead.add(LOGIN.address);
  milvus.errors.set("insert", [new Error("connection dropped")]);
  milvus.errors.set("query", [new Error("connection dropped")]);
  await probe.run();
  const refused = `connect ECONNREFUSED ${LOGIN.address}`;
  expect(await probe.run()).toEqual({ findings: { read: refused, write: refused } });
  milvus.session = () => new Promise(() => undefined);
  const late = "no response in time";
  expect(await probe.run()).toEqual({ findings: { read: late, write: late } });
});

test("closes a session that failed, and opens a new one", async () => {
  const { milvus, probe } = await working();
  milvus.errors.set("insert", [new Error("connection dropped")]);
  await probe.run();
  expect(await probe.run()).toEqual(WORKS);
  expect(milvus.open).toBe(1);
  probe.close();
  await new Promise(setImmediate);
  expect(milvus.open).toBe(0);
});

test("reports no outage if Milvus refuses the password, and tries the next one", async () => {
  const milvus = new FakeMilvus("new");
  const probe = probeOf(milvus, [LOGIN, { ...LOGIN, password: "new" }]);
  expect(await probe.run()).toEqual({ unclear: "Milvus rejects root's password" });
  expect([await probe.run(), await probe.run()]).toEqual([MISSING, WORKS]);
});

test("still reports failures of a server that doesn't count replicas", async () => {
  const { milvus, probe } = await working();
  milvus.countsReplicas = false;
  milvus.hanging.add("insert");
  expect(await probe.run()).toEqual({ findings: { write: "no response in time" } });
});

test.each([
  ["2.3", {}, 1, 1],
  ["2.5", { version: "v2.5.27" }, 1, 2],
  ["2.6", V2_6, 16, 2],
  ["2.6 with 4 channels", { ...V2_6, config: { "rootCoord.dmlChannelNum": 4 }, replicaNumber: 3 }, 4, 3],
  [
    "2.6 with 32 channels, of which Milvus allows 16",
    { ...V2_6, config: { "rootCoord.dmlChannelNum": 32 } },
    16,
    2,
  ],
  ["2.6 standalone", { ...V2_6, mode: "standalone" as const, peers: peers(1) }, 1, 1],
])("covers the channels and default replicas of %s", (_, layout, shards, replicas) => {
  expect(probeCollection(spec(layout))).toMatchObject({ shards, replicas });
});

test("replaces its collection when the cluster's layout changes, and still writes one row a probe", async () => {
  const milvus = new FakeMilvus();
  let current = spec();
  const probe = new Probe({
    milvus,
    logins: async () => [LOGIN],
    collection: () => probeCollection(current),
  });
  expect([await probe.run(), await probe.run()]).toEqual([MISSING, WORKS]);
  milvus.collections.set(`${PROBE_DATABASE}/foreign`, new Map());
  current = spec(V2_6);
  expect([await probe.run(), await probe.run(), await probe.run()]).toEqual([MISSING, WORKS, WORKS]);
  const name = `${PROBE_DATABASE}/probe_16x2`;
  expect([...milvus.collections.keys()]).toEqual([`${PROBE_DATABASE}/foreign`, name]);
  expect([milvus.inMemory.get(name), milvus.collections.get(name)!.size]).toEqual([2, 2]);
});

test("writes a failed row again, so that a broken shard fails every probe", async () => {
  const milvus = new FakeMilvus();
  const ids: number[] = [];
  const open = milvus.session.bind(milvus);
  milvus.session = async (...login) => {
    const session = await open(...login);
    return { ...session, insert: (name, rows) => (ids.push(rows[0]!.id), session.insert(name, rows)) };
  };
  const probe = probeOf(milvus);
  await probe.run();
  milvus.errors.set("insert", [new Error("channel is down"), new Error("channel is down")]);
  while (ids.length < 4) await probe.run();
  expect(ids.map((id) => id === ids[0])).toEqual([true, true, true, false]);
});

test("a reason has the cause, which follows Milvus' stack traces", () => {
  const trace =
    "stack trace: /src/pkg/tracer/stack_trace.go:51 github.com/milvus-io/milvus/pkg/v2/tracer.StackTrace\n" +
    "/src/internal/util/grpcclient/client.go:576 github.com/milvus-io/milvus/internal/util/grpcclient.(*ClientBase[...]).Call\n" +
    "/usr/local/go/src/runtime/asm_amd64.s:1700 runtime.goexit\n: ";
  const cause = "dial tcp 198.18.0.13:22223: connect: connection refused";
  expect(reasonOf(new Error(`failed to query: ${trace}shard 3: ${trace}${cause}`))).toBe(
    `failed to query: shard 3: ${cause}`,
  );
  expect(reasonOf(new Error(`${"failed to query: ".repeat(20)}${trace}${cause}`))).toMatch(
    new RegExp(`^….{${199 - cause.length}}${cause}$`),
  );
});

test("reasons are one short line", () => {
  expect(reasonOf(new Error(`disk quota exceeded\n${"stack ".repeat(99)}`))).toBe("disk quota exceeded");
  expect(reasonOf(Object.assign(new Error("4 DEADLINE_EXCEEDED"), { code: 4 }))).toBe("no response in time");
});
