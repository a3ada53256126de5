import { Election } from "../../../lib/daemon/election/election";
import { Fence } from "../../../lib/daemon/election/fence";
import { StoreFull } from "../../../lib/etcd/interface";
import { NotLeader } from "../../../lib/daemon/store/records";
import { MemoryStore } from "./support";
import { keyFeed } from "../../support/key-feed";

describe("Fence", () => {
  test("ends TTL minus margin after the last acknowledged keep-alive was sent", () => {
    const fence = new Fence(10_000, 2_000);
    expect(fence.holds(0)).toBe(false);
    fence.acknowledged(1_000);
    expect(fence.holds(8_999)).toBe(true);
    expect(fence.holds(9_000)).toBe(false);
  });

  test("a late answer does not move the end back", () => {
    const fence = new Fence(10_000, 2_000);
    fence.acknowledged(5_000);
    fence.acknowledged(1_000);
    expect(fence.endsMs).toBe(13_000);
  });

  test("has a margin of a fifth of the TTL by default", () => {
    const fence = new Fence(10_000);
    fence.acknowledged(0);
    expect(fence.endsMs).toBe(8_000);
  });
});

describe("Election", () => {
  const KEY = "/leader";
  const running: Election[] = [];
  afterEach(async () => {
    await Promise.all(running.splice(0).map((e) => e.stop()));
  });

  function candidate(store: MemoryStore, name: string, clock?: () => number, ttlSeconds = 0.2) {
    const said: string[] = [];
    const onChange = (s: string) => void said.push(s);
    const election = new Election({
      store,
      subscribe: keyFeed(store, KEY),
      key: KEY,
      candidate: name,
      ttlSeconds,
      clock,
      onChange,
    });
    running.push(election);
    election.start();
    return { election, said };
  }

  async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
    while (!(await holds())) await new Promise((resolve) => setTimeout(resolve, 5));
  }

  test("one of two candidates leads, and its term is the key's create revision", async () => {
    const store = new MemoryStore();
    const [a, b] = [candidate(store, "peer-1"), candidate(store, "peer-2")];
    await until(() => a.election.term() !== undefined || b.election.term() !== undefined);
    const [leader] = [a, b].filter((c) => c.election.term() !== undefined);
    expect([a, b].filter((c) => c.election.term() !== undefined)).toHaveLength(1);
    expect(await a.election.leader()).toMatchObject({ term: leader!.election.term() });
    expect(leader!.said[0]).toMatch(/^peer-\d is the leader in term \d+$/);
  });

  test("a leader that stops resigns, and its successor has a higher term", async () => {
    const store = new MemoryStore();
    const a = candidate(store, "peer-1");
    await until(() => a.election.term() !== undefined);
    const first = Number(a.election.term());
    const b = candidate(store, "peer-2");
    await a.election.stop();
    await until(() => b.election.term() !== undefined);
    expect(Number(b.election.term())).toBeGreaterThan(first);
    expect(a.election.term()).toBeUndefined();
  });

  test("a leader that can't reach etcd stops leading by its own clock", async () => {
    const store = new MemoryStore();
    let now = 1_000;
    const a = candidate(store, "peer-1", () => now);
    await until(() => a.election.term() !== undefined);
    store.down = "no answer";
    now += 159;
    expect(a.election.term()).toBeDefined();
    now += 41;
    expect(a.election.term()).toBeUndefined();
    await until(() => a.said.some((s) => /no longer the leader/.test(s)));
  });

  test("a candidate takes part again once etcd is back", async () => {
    const store = new MemoryStore();
    store.down = "no answer";
    const a = candidate(store, "peer-1");
    await until(() => a.said.includes("cannot campaign: no answer"));
    store.down = undefined;
    await until(() => a.election.term() !== undefined);
    expect(a.said.filter((s) => s.startsWith("cannot campaign"))).toHaveLength(1);
  });

  test("while etcd isn't up yet, different errors of its members are logged only once", async () => {
    const store = new MemoryStore();
    let calls = 0;
    const refuse = () => Promise.reject(new Error(++calls % 2 ? "ECONNREFUSED" : "Deadline exceeded"));
    store.range = refuse;
    const a = candidate(store, "peer-1");
    await until(() => calls > 8);
    expect(a.said).toEqual([expect.stringMatching(/^cannot campaign: (ECONNREFUSED|Deadline exceeded)$/)]);
  });

  test("while etcd is at its quota, a leader stays and nobody can be elected, which is logged once", async () => {
    const store = new MemoryStore();
    const a = candidate(store, "peer-1", undefined, 60);
    await until(() => a.election.term() !== undefined);
    store.full = new StoreFull();
    const campaigns = jest.spyOn(store, "grantLease");
    const b = candidate(store, "peer-2");
    expect(a.election.term()).toBeDefined();
    await a.election.stop();
    await until(() => campaigns.mock.calls.length > 3);
    expect(b.said).toEqual([expect.stringMatching(/^cannot campaign: etcd's database is at its quota/)]);
    store.full = undefined;
    await until(() => b.election.term() !== undefined);
  });

  test("when a leader steps down, another candidate takes over at once", async () => {
    const store = new MemoryStore();
    const a = candidate(store, "peer-1", undefined, 60);
    await until(() => a.election.term() !== undefined);
    const b = candidate(store, "peer-2", undefined, 60);
    await until(() => store.watchCount === 2);
    const first = Number(a.election.term());
    const handedOver = a.election.stepDown();
    expect(a.election.term()).toBeUndefined();
    await handedOver;
    // With this TTL, candidates poll only every 30 s: the watch has to wake them.
    await until(() => b.election.term() !== undefined);
    expect(Number(b.election.term())).toBeGreaterThan(first);
    expect(await a.election.leader()).toEqual({ peer: "peer-2", term: b.election.term() });
  });

  test("a leader whose key was deleted no longer leads, even if its lease is valid", async () => {
    const store = new MemoryStore();
    const a = candidate(store, "peer-1");
    await until(() => a.election.term() !== undefined);
    const first = a.election.term();
    await store.commit([{ key: KEY, value: undefined }]);
    store.put(KEY, "peer-9");
    await until(() => a.election.term() === undefined);
    await store.commit([{ key: KEY, value: undefined }]);
    await until(() => a.election.term() !== undefined);
    expect(Number(a.election.term())).toBeGreaterThan(Number(first));
  });

  test("a leader that steps down leads again after half the TTL if nobody takes over", async () => {
    const store = new MemoryStore();
    const a = candidate(store, "peer-1");
    await until(() => a.election.term() !== undefined);
    const first = Number(a.election.term());
    await a.election.stepDown();
    await until(() => a.election.term() !== undefined);
    expect(Number(a.election.term())).toBeGreaterThan(first);
  });

  test("a follower cannot step down", async () => {
    const store = new MemoryStore();
    store.put(KEY, "peer-9");
    const a = candidate(store, "peer-1");
    await expect(a.election.stepDown()).rejects.toThrow(NotLeader);
  });

  test("a leader that was paused beyond its TTL no longer leads, and its late write is refused", async () => {
    const store = new MemoryStore();
    let now = 0;
    const a = candidate(store, "peer-1", () => now, 60);
    await until(() => a.election.term() !== undefined);
    const term = a.election.term()!;
    const late = () => store.commit([{ key: "/spec", value: "late" }], { leader: KEY, term });
    // While it is paused, its lease ends and another peer is elected. Then its clock moves on.
    for (const lease of [...store.leases]) store.expire(lease);
    const b = candidate(store, "peer-2");
    await until(() => b.election.term() !== undefined);
    now += 61_000;
    expect(a.election.term()).toBeUndefined();
    expect(await late()).toBeUndefined();
    expect(await store.get("/spec")).toBeUndefined();
  });

  test("a leader that was paused doesn't ask etcd for more time", async () => {
    let now = 0;
    const { election, said } = candidate(new MemoryStore(), "peer-1", () => now);
    await until(() => election.term() !== undefined);
    now += 1_000;
    await until(() => said.length > 1);
    expect(said[1]).toMatch(/^peer-1 is no longer the leader/);
  });

  test.each([3_600_000, -3_600_000])("a wall clock jump of %d ms doesn't affect the leader", async (jump) => {
    const store = new MemoryStore();
    const a = candidate(store, "peer-1", undefined, 3);
    await until(() => a.election.term() !== undefined);
    const term = a.election.term();
    const now = Date.now();
    const wall = jest.spyOn(Date, "now").mockReturnValue(now + jump);
    try {
      const renewals = jest.spyOn(store, "keepAlive");
      let lost = false;
      await until(() => {
        lost ||= a.election.term() !== term;
        return renewals.mock.calls.length > 1;
      });
      expect(lost).toBe(false);
      // It doesn't lead for longer because of the jump, either.
      store.down = "no answer";
      await until(() => a.election.term() === undefined);
    } finally {
      wall.mockRestore();
    }
  });

  test("a candidate that keeps losing its watch doesn't retry too often", async () => {
    const store = new MemoryStore();
    store.put(KEY, "peer-9");
    let watches = 0;
    const watch = store.watch.bind(store);
    store.watch = async (prefix, after, handlers) => {
      watches += 1;
      const opened = await watch(prefix, after, handlers);
      setImmediate(() => store.loseWatches("etcdserver: no leader"));
      return opened;
    };
    candidate(store, "peer-1", undefined, 5);
    await new Promise((resolve) => setTimeout(resolve, 1_200));
    expect(watches).toBeGreaterThan(1);
    expect(watches).toBeLessThan(10);
  });

  test("a leader whose lease has expired steps down and campaigns again", async () => {
    const store = new MemoryStore();
    const a = candidate(store, "peer-1");
    await until(() => a.election.term() !== undefined);
    const term = a.election.term();
    for (const lease of [...store.leases]) store.expire(lease);
    await until(() => a.election.term() !== undefined && a.election.term() !== term);
    expect(a.said).toContain(`peer-1 is no longer the leader (term ${term})`);
  });
});
