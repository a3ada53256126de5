import { planChange } from "../../../lib/plan/change";
import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { peers, spec } from "../cluster/fixture";
import { change, of, warned, work, type Overrides } from "./change-support";

type Singleton = NonNullable<NonNullable<ClusterSpecInput["queue"]>["pulsarSingleton"]>;

const on = (host: string, more: Partial<Singleton> = {}): Overrides => ({
  queue: { pulsarSingleton: { host, ...more } },
});
/** peer-2 has a new VM at another address. */
const exchanged: Overrides = {
  peers: peers(3).map((p) => (p.name === "peer-2" ? { ...p, address: "198.18.0.99" } : p)),
};
const BEFORE = on("peer-2");
const GIVEN_UP: Overrides = { ...on("peer-3", { lostHost: "peer-2" }), ...exchanged };
const BEGIN = "begin pulsar on peer-1,peer-3";
const refusals = (before: Overrides, after: Overrides, unfinished?: Overrides): string[] =>
  planChange(spec(before), spec(after), unfinished && spec(unfinished)).refusals.map(
    ({ path, message }) => `${path}: ${message}`,
  );

test("Pulsar starts empty on its new host before any peer joins or leaves etcd", () => {
  const found = change(BEFORE, GIVEN_UP);
  const done = work(found);
  expect(done.slice(0, 3)).toEqual(["admit peer-2 on peer-2", expect.stringMatching(/^pull on /), BEGIN]);
  expect(done).toContain("leaveEtcd peer-2 on peer-2");
  expect(done.filter((line) => /^(move|restart) pulsar/.test(line))).toEqual([]);
  const begin = found.steps.find(({ kind }) => kind === "beginPulsar")!;
  expect(begin.title).toBe(
    "start Pulsar empty on peer-3, in place of the lost peer-2 (198.18.0.12): stop Milvus' roles, " +
      "set their positions to its beginning, start it there, and start them again",
  );
  expect(begin.why).toEqual([
    "queue.pulsarSingleton.host: peer-2 → peer-3",
    'queue.pulsarSingleton.lostHost: "peer-2"',
  ]);
});

test("the plan warns of lost data and of the downtime", () => {
  const said = warned(change(BEFORE, GIVEN_UP));
  expect(said).toContainEqual(
    "warning queue.pulsarSingleton.lostHost: what Pulsar held on peer-2 (198.18.0.12) is discarded: inserts, upserts and deletes " +
      "that were acknowledged and are not yet flushed to the object store are lost; rows that are flushed stay. " +
      "Do so only if that VM is permanently powered off",
  );
  expect(said).toContainEqual(
    expect.stringMatching(/^warning : while "start Pulsar empty .* reads and writes stop: /),
  );
});

test("a lost host without drives can leave the cluster in the same change", () => {
  const found = change({ ...of(4), ...on("peer-4") }, { ...of(3), ...on("peer-2", { lostHost: "peer-4" }) });
  expect(work(found)).toContain("begin pulsar on peer-1,peer-2,peer-3");
  expect(work(found)).toContain("dismiss peer-4 on peer-4");
  expect(work(found)).toContain("stop peer-2 on peer-2");
});

test("lostHost has no effect if Pulsar is on another peer, and can be removed later", () => {
  const after = { ...on("peer-3", { lostHost: "peer-2" }), ...exchanged };
  const later = { ...on("peer-1", { lostHost: "peer-2" }), ...exchanged };
  expect(change(after, after).steps).toEqual([]);
  expect(work(change(after, later))).toContain("move pulsar on peer-1,peer-2,peer-3");
  expect(warned(change(after, later)).join()).not.toContain("discarded");
  expect(work(change(after, { ...on("peer-3"), ...exchanged }))).toEqual([
    "restart coord on peer-2",
    "write on peer-3",
    "stop peer-3 on peer-3",
  ]);
});

test("a change that stopped halfway resumes with the same step", () => {
  expect(work(change(BEFORE, GIVEN_UP, GIVEN_UP))).toContain(BEGIN);
});

test("a move whose old host dies halfway can be finished with lostHost", () => {
  expect(work(change(BEFORE, GIVEN_UP, on("peer-3")))).toContain(BEGIN);
  expect(refusals(BEFORE, { ...GIVEN_UP, ...on("peer-1", { lostHost: "peer-2" }) }, on("peer-3"))).toEqual([
    expect.stringContaining("an earlier change stopped halfway"),
  ]);
});

test("new settings of Pulsar take effect in the same step, a new image needs a restart after it", () => {
  const images = { pulsar: "apachepulsar/pulsar:2.9.9" };
  expect(work(change(BEFORE, { ...GIVEN_UP, images }))).toContain("restart pulsar on peer-3");
  const queue = { pulsarSingleton: { host: "peer-3", lostHost: "peer-2", heapMb: 1024 } };
  expect(work(change(BEFORE, { ...GIVEN_UP, queue })).join()).not.toContain("restart pulsar");
});

describe("refuses to start Pulsar empty", () => {
  test("without lostHost, which the message names", () => {
    expect(refusals(BEFORE, { ...on("peer-3"), ...exchanged })).toEqual([
      "peers[1].address: cannot replace the VM of peer-2: no other peer has Pulsar's data; if the VM is permanently lost with its disk, " +
        'name another host in the same change, and set queue.pulsarSingleton.lostHost: "peer-2"; restore the old value',
      "queue.pulsarSingleton.host: cannot move Pulsar from peer-2 to peer-3 while peers join or leave: no other peer has its data, " +
        'so move it first; if that VM is permanently lost with its disk, set queue.pulsarSingleton.lostHost: "peer-2" to discard the data; ' +
        "restore the old value",
    ]);
  });

  test("while the lost VM is still a peer, because it could come back", () => {
    expect(refusals(BEFORE, on("peer-3", { lostHost: "peer-2" }))).toEqual([
      expect.stringMatching(
        /^queue\.pulsarSingleton\.lostHost: cannot give up peer-2 and keep its VM: it could come back/,
      ),
    ]);
  });

  test("on a peer that joins in the same change, or if Pulsar has its own data directory", () => {
    const four = { ...of(4), peers: [...exchanged.peers!, peers(4)[3]!] };
    expect(refusals(BEFORE, { ...four, ...on("peer-4", { lostHost: "peer-2" }) })).toEqual([
      expect.stringContaining(
        "cannot start Pulsar on peer-4: Milvus must serve again before other peers join",
      ),
    ]);
    const dataDirs = { pulsar: "/fast/pulsar" };
    expect(refusals({ ...BEFORE, dataDirs }, { ...GIVEN_UP, dataDirs })).toEqual([
      expect.stringContaining(
        "cannot start Pulsar on peer-3: dataDirs.pulsar is prepared only on the current host",
      ),
    ]);
  });
});
