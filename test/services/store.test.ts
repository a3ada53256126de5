/** The daemons' store, with a real etcd of three members over TLS, and many kinds of faults. */
import { createHash } from "node:crypto";
import { Etcd3 } from "etcd3";
import type { Job } from "../../lib/api/wire";
import type { EtcdAdapter } from "../../lib/etcd/adapter";
import { keys } from "../../lib/daemon/store/keys";
import type { KeyedValue } from "../../lib/etcd/interface";
import { ownHealth } from "../../lib/daemon/status/own-health";
import { ClusterRecords } from "../../lib/daemon/store/cluster-records";
import { NoQuorum, NotLeader } from "../../lib/daemon/store/records";
import { EtcdCluster } from "../support/etcd-cluster";
import { eventually } from "../support/eventually";
import { daemon, KEYS } from "../unit/daemon/records/support";

jest.setTimeout(5 * 60_000);

const KEY = "/milvus-onprem/test/leader";
const SILENT = { info: () => undefined, warn: () => undefined, error: () => undefined } as never;

let etcd: EtcdCluster;
let clusters = 0;
const running: { stop: () => Promise<void> | void }[] = [];

beforeAll(async () => {
  etcd = await EtcdCluster.start();
});

afterEach(async () => {
  for (const { stop } of running.splice(0).reverse()) await stop();
});

afterAll(() => etcd?.stop());

test("a write succeeds only in the leader's own term, and only if nobody has changed the key since it was read", async () => {
  const store = open();
  const lease = await store.grantLease(30);
  const term = (await store.acquire(KEY, "peer-1", lease))!;
  const fence = { leader: KEY, term, expected: "0" };
  expect(await store.acquire(KEY, "peer-2", await store.grantLease(30))).toBeUndefined();
  expect(await store.putFenced("/spec", "1", { ...fence, term: String(Number(term) - 1) })).toBe(false);
  expect(await store.putFenced("/spec", "1", fence)).toBe(true);
  expect(await store.putFenced("/spec", "2", fence)).toBe(false);
  const { modRevision } = (await store.get("/spec"))!;
  expect(await store.putFenced("/spec", "2", { ...fence, expected: modRevision })).toBe(true);
  await store.revokeLease(lease);
  const seen = (await store.get("/spec"))!.modRevision;
  expect(await store.putFenced("/spec", "3", { ...fence, expected: seen })).toBe(false);
  expect((await store.get("/spec"))!.value).toBe("2");
});

test("several keys change together or not at all, with and without a leader", async () => {
  const store = open();
  const both = (expected: string) => [
    { key: "/both/a", value: "a", expected },
    { key: "/both/b", value: "b" },
  ];
  const revision = await store.commit(both("0"));
  expect(revision).toBeDefined();
  expect(await store.commit(both("0"))).toBeUndefined();
  const gone = { key: "/both/a", value: undefined, expected: revision! };
  expect(await store.commit([gone, { key: "/both/b", value: "c" }])).toBeDefined();
  const { entries } = await store.range("/both/");
  expect(entries.map(({ key, value }) => [key, value])).toEqual([["/both/b", "c"]]);
});

test("a watch reports everything after a revision until it is closed, and says if the history was deleted", async () => {
  const store = open();
  const { revision } = await store.range("/watched/");
  for (const value of ["1", "2"]) await store.commit([{ key: "/watched/a", value }]);
  await store.commit([
    { key: "/watched/a", value: undefined },
    { key: "/watched/b", value: "3" },
  ]);
  const seen = new Map<string, string>();
  const onChange = (changed: readonly KeyedValue[], deleted: readonly string[]): void => {
    for (const { key, value } of changed) seen.set(key, value);
    for (const key of deleted) seen.set(key, "gone");
  };
  const watch = await store.watch("/watched/", revision, { onChange, onLost: () => undefined });
  await store.commit([{ key: "/watched/c", value: "4" }]);
  await eventually("the last change is seen", 10_000, async () => seen.has("/watched/c"));
  watch.close();
  await store.commit([{ key: "/watched/d", value: "5" }]);
  expect(Object.fromEntries(seen)).toEqual({ "/watched/a": "gone", "/watched/b": "3", "/watched/c": "4" });

  const lost: string[] = [];
  await raw((member) => member.kv.compact({ revision: String(Number(revision) + 2), physical: true }), 1);
  const old = { onChange, onLost: (reason: string) => void lost.push(reason) };
  const opening = store.watch("/watched/", "0", old).catch((error: Error) => void lost.push(error.message));
  await eventually("the loss is told", 10_000, async () => lost.length > 0);
  await opening;
  expect(lost[0]).toMatch(/compacted/);
});

test("a snapshot has the whole database, with the checksum that etcdutl expects", async () => {
  const store = open();
  const parts: Buffer[] = [];
  for await (const part of await store.snapshot(new AbortController().signal)) parts.push(part);
  const all = Buffer.concat(parts);
  const sum = createHash("sha256").update(all.subarray(0, -32)).digest();
  expect(sum.equals(all.subarray(-32))).toBe(true);
});

test("the caches of all peers get what the leader writes; a leader without its term can't write", async () => {
  const leader = await leading();
  const follower = follow(open(), leader.id);
  await leader.records.commit([{ key: leader.keys.job("1"), value: job("1"), expected: "0" }]);
  expect(leader.records.cached!.jobs.has("1")).toBe(true);
  await eventually("the follower sees it", 10_000, async () => follower.cached!.jobs.has("1"));
  expect(follower.cached!.leader).toEqual({ peer: "peer-1", term: leader.term });
  await leader.store.revokeLease(leader.lease);
  await expect(leader.records.commit([{ key: leader.keys.job("2"), value: job("2") }])).rejects.toThrow(
    NotLeader,
  );
});

test("a peer that can't reach one member uses another one, and misses nothing", async () => {
  const leader = await leading();
  const { links, members } = await linked();
  const follower = follow(open(members), leader.id);
  await eventually("the cache is filled", 10_000, async () => follower.cached !== undefined);
  links[0]!.cut();
  await leader.records.commit([{ key: leader.keys.job("1"), value: job("1") }]);
  await eventually("the change is seen", 30_000, async () => follower.cached!.jobs.has("1"));
  expect((await follower.read()).jobs.has("1")).toBe(true);
  expect(follower.trouble).toBeUndefined();
});

test("a peer that can't reach etcd reports that without an address, and recovers automatically", async () => {
  const leader = await leading();
  const { links, members } = await linked();
  const follower = follow(open(members), leader.id);
  await eventually("the cache is filled", 10_000, async () => follower.cached !== undefined);
  for (const link of links) link.cut();
  const health = () => ownHealth("member", "done", follower.trouble);
  await eventually("it is degraded", 30_000, async () => health().status === "degraded");
  expect(health().reason).toMatch(/^etcd has not responded for \d+ s: /);
  expect(health().reason).not.toMatch(/127\.0\.0\.1|:\d{2,}/);
  await leader.records.commit([{ key: leader.keys.job("1"), value: job("1") }]);
  for (const link of links) link.fix();
  await eventually("it is well again", 30_000, async () => health().status === "ok");
  await eventually("it has what it missed", 30_000, async () => follower.cached!.jobs.has("1"));
});

test("without two of three members, reads and writes soon fail for lack of a quorum, and everything recovers", async () => {
  const leader = await leading();
  await leader.records.commit([{ key: leader.keys.job("1"), value: job("1") }]);
  await etcd.kill("peer-2");
  await etcd.kill("peer-3");
  const began = performance.now();
  await expect(leader.records.read()).rejects.toThrow(NoQuorum);
  const write = leader.records.commit([{ key: leader.keys.job("2"), value: job("2") }]);
  await expect(write).rejects.toThrow(/^no quorum: /);
  // Two calls of at most 5 s each. Only a call that hangs takes longer.
  expect(performance.now() - began).toBeLessThan(15_000);
  expect(leader.records.cached!.jobs.has("1")).toBe(true);
  await eventually("it is told", 20_000, async () => leader.records.trouble !== undefined);
  etcd.startMember("peer-2");
  etcd.startMember("peer-3");
  await etcd.whole();
  await eventually("all is well", 30_000, async () => leader.records.trouble === undefined);
  const { term } = await succeed(leader);
  leader.term = term;
  await leader.records.commit([{ key: leader.keys.job("3"), value: job("3") }]);
  await eventually("the cache follows", 30_000, async () => leader.records.cached!.jobs.has("3"));
});

test("a damaged job record is skipped and reported once, and everything else works", async () => {
  const leader = await leading();
  const told: string[] = [];
  const follower = follow(open(), leader.id, told);
  await eventually("the cache is filled", 10_000, async () => follower.cached !== undefined);
  await leader.store.commit([{ key: leader.keys.job("bad"), value: '{"id": 7' }]);
  await leader.records.commit([{ key: leader.keys.job("good"), value: job("good") }]);
  await eventually("the good one is seen", 10_000, async () => follower.cached!.jobs.has("good"));
  expect([...follower.cached!.jobs.keys()]).toEqual(["good"]);
  expect(told.filter((t) => t.includes(leader.keys.job("bad")))).toHaveLength(1);
});

test("daemons don't act on what Milvus writes into an etcd without users, or on an old record that it restores", async () => {
  const milvus = open();
  const { signed, forged } = daemon(open());
  const lease = await signed.grantLease(600);
  const term = (await signed.acquire(KEYS.leader, "peer-1", lease))!;
  const records = new ClusterRecords({ store: signed, keys: KEYS, term: () => term, log: SILENT });
  running.push({ stop: () => records.stop() });
  records.start();
  await eventually("the cache is filled", 20_000, async () => records.cached !== undefined);
  const raw = async (key: string): Promise<string> => (await milvus.get(key))!.value;
  const token = (generation: number): object => ({ generation, sha256: String(generation).repeat(64) });
  const old: string[] = [];
  for (const generation of [1, 2, 3]) {
    await records.commit([{ key: KEYS.token, value: token(generation) }]);
    old.push(await raw(KEYS.token));
  }
  await records.commit([{ key: KEYS.job("1"), value: job("1"), expected: "0" }]);
  const real = await raw(KEYS.job("1"));
  expect([records.cached!.token!.value, [...records.cached!.jobs.keys()]]).toEqual([token(3), ["1"]]);

  const write = async (key: string, value: string | undefined): Promise<void> => {
    const revision = Number(await milvus.commit([{ key, value }]));
    await eventually("it is seen", 10_000, async () => Number(records.cached!.revision) >= revision);
  };
  for (const value of [...old, JSON.stringify(token(9))]) {
    await write(KEYS.token, value);
    expect([records.cached!.token, (await records.read()).token]).toEqual([undefined, undefined]);
  }
  await write(KEYS.job("1"), undefined);
  for (const id of ["1", "2"]) await write(KEYS.job(id), real);
  await write(KEYS.job("1"), real);
  expect((await records.read()).jobs.size).toBe(0);
  expect(new Set(forged)).toEqual(new Set([KEYS.token, KEYS.job("1"), KEYS.job("2")]));
  await records.commit([{ key: KEYS.token, value: token(4), expected: "0" }]);
  expect(records.cached!.token!.value).toEqual(token(4));
});

/** 1 MiB each, together more than the quota. */
const FILLERS = 64;

test("when etcd has reached its quota, writes fail with a solution, reads work, and the solution works, too", async () => {
  const leader = await leading();
  const store = open();
  const filler = "x".repeat(1 << 20);
  const fill = async (): Promise<void> => {
    for (let i = 0; i < FILLERS; i += 1) await store.commit([{ key: `/filler/${i}`, value: filler }]);
  };
  await expect(fill()).rejects.toThrow(/at its quota \(alarm NOSPACE\).*docs\/reference\/store\.md/);
  const write = () => leader.records.commit([{ key: leader.keys.job("1"), value: job("1") }]);
  await expect(write()).rejects.toThrow(/at its quota/);
  expect((await leader.records.read()).leader).toEqual({ peer: "peer-1", term: leader.term });
  expect(await store.keepAlive(leader.lease)).toBe(true);
  const statuses = await Promise.all(etcd.members.map((m) => store.memberStatus(m.url)));
  expect(statuses.map((s) => s.alarms)).toEqual([["NOSPACE"], ["NOSPACE"], ["NOSPACE"]]);
  expect(Math.max(...statuses.map((s) => s.dbSizeBytes))).toBeGreaterThan(14 << 20);

  // Without their values, because 14 MiB would take longer than the deadline of a call.
  for (let i = 0; i < FILLERS; i += 1) await store.commit([{ key: `/filler/${i}`, value: undefined }]);
  const { revision } = await store.range("/filler/");
  await raw((member) => member.kv.compact({ revision, physical: true }), 1);
  await raw((member) => member.maintenance.defragment());
  await raw(disarm, 1);
  await eventually("writes go on", 30_000, async () => (await write()) !== "");
});

test("the leadership is only moved from the member that has it", async () => {
  const store = open();
  const urls = etcd.members.map(({ url }) => url);
  const leader = async (): Promise<string | undefined> => {
    const statuses = await Promise.all(urls.map((url) => store.memberStatus(url)));
    return urls[statuses.findIndex(({ isLeader }) => isLeader)];
  };
  const from = (await leader())!;
  const [to, third] = urls.filter((url) => url !== from) as [string, string];
  expect([await store.moveLeader(third, to), await leader()]).toEqual([false, from]);
  expect([await store.moveLeader(from, to), await leader()]).toEqual([true, to]);
});

test("etcd's leader hands over before it is removed, so there is always a leader", async () => {
  const store = open();
  const statusOf = ({ url }: { url: string }) => store.memberStatus(url);
  const before = await Promise.all(etcd.members.map(statusOf));
  const leads = etcd.members[before.findIndex(({ isLeader }) => isLeader)]!;
  const others = etcd.members.filter(({ url }) => url !== leads.url);
  const { id } = (await store.members()).find(({ name }) => name === leads.name)!;
  // Members must have been connected for some time after a restart.
  await eventually("etcd lets it go", 30_000, async () => store.remove(id).then(() => true));
  const after = await Promise.all(others.map(statusOf));
  expect(after.map(({ hasLeader }) => hasLeader)).toEqual([true, true]);
  expect(after.filter(({ isLeader }) => isLeader)).toHaveLength(1);
});

interface Leading {
  readonly id: string;
  readonly keys: ReturnType<typeof keys>;
  readonly store: EtcdAdapter;
  readonly records: ClusterRecords;
  lease: string;
  term: string;
}

/** Another cluster with a leader whose lease lasts longer than the test. */
async function leading(): Promise<Leading> {
  const id = `c${++clusters}`;
  const store = open();
  const leader: Leading = { id, keys: keys(id), store, records: undefined as never, lease: "", term: "" };
  const { term } = await succeed(leader);
  const started = Object.assign(leader, { term, records: follow(store, id, [], () => leader.term) });
  await eventually("the cache is filled", 20_000, async () => started.records.cached !== undefined);
  return started;
}

/** Becomes the leader again if the lease has expired. */
async function succeed(leader: Leading): Promise<{ term: string }> {
  if (leader.lease) await leader.store.revokeLease(leader.lease).catch(() => undefined);
  leader.lease = await leader.store.grantLease(600);
  const term = await leader.store.acquire(leader.keys.leader, "peer-1", leader.lease);
  if (term === undefined) throw new Error("somebody else leads");
  return { term };
}

function follow(store: EtcdAdapter, id: string, told: string[] = [], term?: () => string): ClusterRecords {
  const tell = (sentence: unknown): void => void told.push(String(sentence));
  const log = { info: tell, warn: tell, error: tell } as never;
  const records = new ClusterRecords({ store, keys: keys(id), term: () => term?.(), log });
  running.push({ stop: () => records.stop() });
  records.start();
  return records;
}

function open(members = etcd.members): EtcdAdapter {
  const store = etcd.store(members);
  running.push({ stop: () => store.close() });
  return store;
}

async function linked(): ReturnType<EtcdCluster["links"]> {
  const linked = await etcd.links();
  for (const link of linked.links) running.push({ stop: () => link.close() });
  return linked;
}

/** Runs etcdctl like an operator, on all members or on the first ones. */
async function raw(work: (member: Etcd3) => Promise<unknown>, members = etcd.members.length): Promise<void> {
  const { ca, cert, key } = etcd.tls;
  const credentials = {
    rootCertificate: Buffer.from(ca),
    certChain: Buffer.from(cert),
    privateKey: Buffer.from(key),
  };
  for (const { name, url } of etcd.members.slice(0, members)) {
    const member = new Etcd3({
      hosts: url,
      credentials,
      grpcOptions: { "grpc.ssl_target_name_override": name },
    });
    await work(member).finally(() => member.close());
  }
}

async function disarm({ maintenance }: Etcd3): Promise<void> {
  const { alarms } = await maintenance.alarm({ action: "Get" });
  for (const { memberID, alarm } of alarms) {
    await maintenance.alarm({ action: "Deactivate", memberID, alarm });
  }
}

function job(id: string): Job {
  const createdAt = "2026-01-01T00:00:00.000Z";
  return { id, type: "smoke", params: {}, state: "queued", steps: [], progress: 0, attempts: 0, createdAt };
}
