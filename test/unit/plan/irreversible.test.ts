import { names, peers, pool } from "../cluster/fixture";
import { change, of, WARMER, type Overrides } from "./change-support";

/** Steps that can't be undone by putting the old values back, with what doesn't come back. */
function lasting(before: Overrides, after: Overrides): [step: string, what: string][] {
  return change(before, after).steps.flatMap(({ name, irreversible }) =>
    irreversible === undefined ? [] : [[name, irreversible]],
  );
}

const twoPools: Overrides = {
  peers: peers(5),
  storage: { pools: [...pool(names(1, 3)).pools!, ...pool(names(4, 5)).pools!] },
};

test.each<[what: string, before: Overrides, after: Overrides]>([
  ["a setting", {}, WARMER],
  ["another patch of Milvus", { version: "v2.3.4" }, { version: "v2.3.5" }],
  ["one more peer", of(3), of(4)],
  ["one more pool", { ...twoPools, storage: pool(names(1, 3)) }, twoPools],
])("%s is undone by putting the old value back", (_, before, after) => {
  expect(lasting(before, after)).toEqual([]);
});

test("an etcd member that left can come back only as a new one", () => {
  expect(lasting(of(4), of(3))).toEqual([
    ["leaveEtcd peer-4", expect.stringMatching(/^the member at [\d.]+: it can join as a new one/)],
  ]);
});

test("old secrets don't come back", () => {
  expect(lasting({}, { secretsGeneration: 2 })).toEqual([
    ["revoke", expect.stringMatching(/^the old secrets/)],
  ]);
});

test("a pool that was being emptied gets no new objects any more", () => {
  const [step] = lasting(twoPools, { ...twoPools, storage: pool(names(1, 3)) });
  expect(step).toEqual([
    "empty pool 2",
    expect.stringMatching(/nothing new in a pool whose emptying has begun/),
  ]);
});

test("data that only the lost Pulsar had doesn't come back", () => {
  const on = (host: string, lostHost?: string): Overrides => ({
    queue: { pulsarSingleton: { host, lostHost } },
  });
  const exchanged = peers(3).map((p) => (p.name === "peer-2" ? { ...p, address: "198.18.0.99" } : p));
  const [begin] = lasting(on("peer-2"), { ...on("peer-3", "peer-2"), peers: exchanged });
  expect(begin).toEqual(["begin pulsar", "acknowledged writes that were only in Pulsar on peer-2"]);
});
