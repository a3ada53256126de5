import { planChange } from "../../../lib/plan/change";
import type { ClusterSpecInput, StorageInput } from "../../../lib/cluster/spec";
import { names, peers, pool, spec } from "../cluster/fixture";
import { change, titles, UNFINISHED, warned, work, type Overrides } from "./change-support";

/** Pools of these peers, with this many drives per peer. */
const pools = (...of: [members: string[], drives?: number][]): StorageInput => ({
  pools: of.flatMap(([members, drives]) => pool(members, drives).pools!),
});
const [FIRST, SECOND, THIRD] = [names(1, 3), names(4, 5), names(6, 7)];
const ONE: Overrides = { peers: peers(5), storage: pools([FIRST]) };
const TWO: Overrides = { peers: peers(5), storage: pools([FIRST], [SECOND]) };
const THREE: Overrides = { peers: peers(7), storage: pools([FIRST], [SECOND], [THIRD]) };
const CLOSED = (of: string): string =>
  `warning storage.pools: MinIO stores nothing new in the pool of ${of} once it has started to empty it, even if you cancel that later`;

function refusals(after: Partial<ClusterSpecInput>, before: Partial<ClusterSpecInput>): string[] {
  const { steps, refusals: found } = planChange(spec(before), spec(after));
  expect(steps).toEqual([]);
  return found.map((p) => `${p.path}: ${p.message}`);
}

describe("removing a pool", () => {
  test("empties it first, restarts MinIO without it, and stops its nodes; its peers can stay", () => {
    const found = change(TWO, ONE);
    expect(work(found)).toEqual([
      "empty pool 2 on peer-4,peer-5",
      "restart minio on peer-1,peer-2,peer-3",
      "write on peer-1,peer-2,peer-3,peer-4,peer-5",
      "stop peer-4 on peer-4",
      "stop peer-5 on peer-5",
    ]);
    expect(titles(found)[1]).toBe("empty MinIO pool 2 (peer-4, peer-5): its objects move to the other pools");
    expect(titles(found)).toContain("stop minio on peer-4: MinIO runs without it");
    expect(warned(found)).toEqual([CLOSED("peer-4, peer-5")]);
  });

  test("can remove its peers, too, once MinIO runs without them", () => {
    const found = change(TWO, { peers: peers(3), storage: pools([FIRST]) });
    expect(work(found)).toEqual([
      "empty pool 2 on peer-4,peer-5",
      "restart minio on peer-1,peer-2,peer-3",
      "write on peer-1,peer-2,peer-3",
      "stop peer-4 on peer-4",
      "stop peer-5 on peer-5",
      "leaveEtcd peer-4 on peer-4",
      "leaveEtcd peer-5 on peer-5",
      "dismiss peer-4 on peer-4",
      "dismiss peer-5 on peer-5",
    ]);
  });

  test("comes before the pull and backup of an upgrade, because it can take hours", () => {
    expect(work(change(TWO, { ...ONE, version: "v2.3.6" })).slice(0, 3)).toEqual([
      "empty pool 2 on peer-4,peer-5",
      "pull on peer-1,peer-2,peer-3,peer-4,peer-5",
      "backup on peer-1,peer-2,peer-3,peer-4,peer-5",
    ]);
  });

  test("works for a pool in the middle, and for several pools one after the other", () => {
    expect(work(change(THREE, { peers: peers(7), storage: pools([FIRST], [THIRD]) }))[0]).toBe(
      "empty pool 2 on peer-4,peer-5",
    );
    const both = change(THREE, { peers: peers(7), storage: pools([FIRST]) });
    expect(work(both).slice(0, 3)).toEqual([
      "empty pool 2 on peer-4,peer-5",
      "empty pool 3 on peer-6,peer-7",
      "restart minio on peer-1,peer-2,peer-3",
    ]);
  });

  test("stops writes only while MinIO restarts, if Milvus' log is in the object store", () => {
    const log: Overrides = { version: "v2.6.11", queue: { embedded: "woodpecker" } };
    const { steps } = change({ ...TWO, ...log }, { ...ONE, ...log });
    expect(steps.filter(({ impact }) => impact.writes === "stop").map(({ name }) => name)).toEqual([
      "restart minio",
    ]);
  });

  test("can resume after it stopped halfway, or be undone, which cancels the emptying", () => {
    expect(work(change(TWO, ONE, ONE))).toEqual(work(change(TWO, ONE)));
    const back = change(TWO, TWO, ONE);
    expect(work(back)).toEqual([
      "restart minio on peer-1,peer-2,peer-3,peer-4,peer-5",
      "write on peer-1,peer-2,peer-3,peer-4,peer-5",
      "keep pool 2 on peer-4,peer-5",
    ]);
    expect(titles(back)).toContain(
      "keep MinIO pool 2 (peer-4, peer-5): its emptying is cancelled if it has started",
    );
    expect(warned(back)).toEqual([UNFINISHED]);
  });
});

describe("parity, which by default is that of the first pool", () => {
  const other = pools([SECOND]);

  test("must not change when that pool is removed: the refusal says what to set", () => {
    expect(
      refusals(
        { peers: peers(5), storage: pools([SECOND, 2]) },
        {
          peers: peers(5),
          storage: { ...pools([FIRST, 1], [SECOND, 2]), parity: undefined },
        },
      ),
    ).toEqual([
      "storage.parity: without its first pool, MinIO's parity would change from 1 to 2, because by default it is that of the first pool: " +
        "set storage.parity to 1 in the same change",
    ]);
  });

  test("can be set to its current value, in the same change or alone", () => {
    const before: Overrides = { peers: peers(5), storage: pools([FIRST, 1], [SECOND, 2]) };
    const after: Overrides = { peers: peers(5), storage: { ...pools([SECOND, 2]), parity: 1 } };
    expect(work(change(before, after))[0]).toBe("empty pool 1 on peer-1,peer-2,peer-3");
    const set = change(before, { ...before, storage: { ...before.storage!, parity: 1 } });
    expect([work(set), titles(set)]).toEqual([[], ["record the new spec"]]);
  });

  test("stays the same if both pools have the same", () => {
    const found = change(TWO, { peers: peers(5), storage: other });
    expect(work(found).slice(0, 2)).toEqual([
      "empty pool 1 on peer-1,peer-2,peer-3",
      "restart minio on peer-4,peer-5",
    ]);
  });
});

describe("refuses", () => {
  const back = "restore the old value";

  test("to remove a pool and add another one in one change", () => {
    const message = `storage.pools: cannot remove the pool of peer-4, peer-5 and add another one in one change: add the new pool first, and remove the old one in a change after that; ${back}`;
    expect(
      refusals({ peers: peers(7), storage: pools([FIRST], [THIRD]) }, { ...TWO, peers: peers(7) }),
    ).toEqual([message]);
  });

  test("to change the order of pools", () => {
    const swapped = refusals({ peers: peers(5), storage: pools([SECOND], [FIRST]) }, TWO);
    expect(swapped.map((line) => line.split(":")[0])).toEqual([
      "storage.pools[0].peers",
      "storage.pools[1].peers",
    ]);
  });

  test("to remove some peers of a pool", () => {
    const [line] = refusals({ peers: peers(4), storage: pools([FIRST], [["peer-4"], 8]) }, TWO);
    expect(line).toMatch(/^storage\.pools\[1\]\.drivesPerPeer|^storage\.pools\[1\]\.peers/);
  });

  test("to replace a VM at the same time, because emptying a pool needs every drive", () => {
    const moved = peers(5).map((p) => (p.name === "peer-3" ? { ...p, address: "198.18.0.99" } : p));
    expect(refusals({ ...ONE, peers: moved }, TWO)).toEqual([
      `storage.pools: cannot remove the pool of peer-4, peer-5 and replace the VM of peer-3 in one change: emptying a pool needs every drive; replace the VM first; ${back}`,
    ]);
  });

  test("a change that makes MinIO divide the drives of another pool into other sets", () => {
    const named = [
      ...peers(6),
      { name: "north", address: "198.18.0.41" },
      { name: "south", address: "198.18.0.42" },
    ];
    const [wide, odd]: [string[], string[]] = [names(1, 6), ["north", "south"]];
    const one = { peers: named, storage: pools([wide, 3]) };
    const two = { peers: named, storage: pools([wide, 3], [odd, 4]) };
    const sets = (after: number, before: number): string =>
      `storage.pools: cannot change the pools this way: MinIO would divide the drives of ${wide.join(", ")} into sets of ${after} instead of ${before}, because the host names of all pools count up only before or only after the change; ${back}`;
    expect(refusals(two, one)).toContain(sets(9, 6));
    expect(refusals(one, two)).toContain(sets(6, 9));
  });
});

test("the plan shows only the difference of a long command", () => {
  const title = (before: Overrides, after: Overrides): string =>
    titles(change(before, after)).find((line) => line.startsWith("restart minio"))!;
  expect(title(ONE, TWO)).toMatch(/ \(command: nothing → https:\/\/peer-\{4\.\.\.5\}:9000\/\S+, and/);
  expect(title(TWO, ONE)).toMatch(/ \(command: https:\/\/peer-\{4\.\.\.5\}:9000\/\S+ → nothing, and/);
});
