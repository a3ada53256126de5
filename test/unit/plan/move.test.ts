import { planChange } from "../../../lib/plan/change";
import { peers, spec } from "../cluster/fixture";
import { change, of, ON_ALL, titles, warned, work, type Overrides } from "./change-support";

const on = (host: string, more: Overrides = {}): Overrides => ({
  queue: { pulsarSingleton: { host } },
  ...more,
});
const refusals = (before: Overrides, after: Overrides): string[] =>
  planChange(spec(before), spec(after)).refusals.map(({ path, message }) => `${path}: ${message}`);
const MOVE = "move pulsar on peer-1,peer-2,peer-3";

test("Pulsar moves with all its data, and a coordinator moves to its old host", () => {
  const found = change(on("peer-2"), on("peer-3"));
  expect(work(found)).toEqual(["pull on peer-3", MOVE, "restart coord on peer-2", "stop peer-3 on peer-3"]);
  expect(found.steps.at(-3)!.services).toEqual(["coord"]);
  expect(titles(found)).toContain("start coord on peer-2 (it is new there)");
  expect(titles(found)).toContain(
    "move Pulsar from peer-2 to peer-3: stop it, copy its data, start it there, and point nginx to it on every peer",
  );
  expect(found.steps.find(({ kind }) => kind === "movePulsar")!.why).toEqual([
    "queue.pulsarSingleton.host: peer-2 → peer-3",
  ]);
});

test("the plan warns that writes stop, and says that nothing acknowledged is lost", () => {
  expect(warned(change(on("peer-2"), on("peer-3")))).toEqual([
    expect.stringMatching(
      /^warning : while "move Pulsar from peer-2 to peer-3: .*" runs, writes stop: no write is accepted, and reads that are not eventually consistent wait, while its data is copied .*; no acknowledged write is lost$/,
    ),
  ]);
});

test("new settings of Pulsar take effect with the move, other changes after it", () => {
  const queue = { pulsarSingleton: { host: "peer-3", heapMb: 1024 } };
  expect(work(change(on("peer-2"), { queue, loadBalancing: "spread", sessionTtlSeconds: 20 }))).toEqual([
    "pull on peer-3",
    MOVE,
    "restart coord on peer-1,peer-2",
    ...["indexnode", "querynode", "datanode", "proxy"].map((role) => `restart ${role} ${ON_ALL}`),
    "stop peer-3 on peer-3",
  ]);
});

test("a move that stopped halfway is undone by moving back", () => {
  const back = change(on("peer-2"), on("peer-2"), on("peer-3"));
  expect(work(back)).toEqual([MOVE, "restart coord on peer-3", "stop peer-2 on peer-2"]);
  expect(titles(back)).toContainEqual(expect.stringMatching(/^move Pulsar from peer-3 to peer-2: /));
  const forth = change(on("peer-2"), on("peer-3"), on("peer-3"));
  expect(titles(forth)).toContainEqual(expect.stringMatching(/^move Pulsar from peer-2 to peer-3: /));
});

describe("refuses to move Pulsar", () => {
  test("to a peer that joins in the same change, or from one that leaves in it", () => {
    const says = (from: string, to: string, why: string): string =>
      `queue.pulsarSingleton.host: cannot move Pulsar from ${from} to ${to} while peers join or leave: ${why}; restore the old value`;
    expect(refusals({ ...of(3), ...on("peer-2") }, { ...of(4), ...on("peer-4") })).toEqual([
      says("peer-2", "peer-4", "make two separate changes"),
    ]);
    expect(refusals({ ...of(4), ...on("peer-4") }, { ...of(3), ...on("peer-2") })).toEqual([
      says(
        "peer-4",
        "peer-2",
        "no other peer has its data, so move it first; if that VM is permanently lost with its disk, " +
          'set queue.pulsarSingleton.lostHost: "peer-4" to discard the data',
      ),
    ]);
  });

  test("from a VM that is replaced, because its data is gone with it", () => {
    const exchanged = peers(3).map((p) => (p.name === "peer-2" ? { ...p, address: "198.18.0.99" } : p));
    expect(refusals(on("peer-2"), on("peer-3", { peers: exchanged }))).toContainEqual(
      expect.stringContaining("cannot replace the VM of peer-2: no other peer has Pulsar's data"),
    );
  });

  test("if it has its own data directory", () => {
    const dataDirs = { pulsar: "/fast/pulsar" };
    expect(refusals(on("peer-2", { dataDirs }), on("peer-3", { dataDirs }))).toEqual([
      "queue.pulsarSingleton.host: cannot move Pulsar from peer-2 to peer-3: dataDirs.pulsar is prepared only on the current host; " +
        "moving it is not supported yet; restore the old value",
    ]);
  });
});
