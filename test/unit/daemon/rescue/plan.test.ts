import type { PeerEvidence } from "../../../../lib/api/rescue";
import { effectiveOptions, movesLog, planOf, sourceOf } from "../../../../lib/daemon/rescue/plan";

const member = (n: number, change: Partial<PeerEvidence> = {}): PeerEvidence => ({
  peer: `peer-${n}`,
  etcd: "alone",
  clusterId: "1",
  interrupted: false,
  ...change,
});
const snapshot = (revision: number, day = "20260102") => ({
  file: `${day}T030405Z-job.db`,
  sha256: "ab",
  bytes: 1,
  revision,
});
const silent = (n: number) => ({
  peer: `peer-${n}`,
  error: `peer-${n}: its daemon cannot be reached: no connection`,
});
const found = (peers: PeerEvidence[], ...gone: number[]) => ({
  cluster: "blue",
  peers,
  silent: gone.map(silent),
});

describe("the source", () => {
  test("is the member with the highest revision", () => {
    const peers = [member(1, { revision: 7 }), member(2, { revision: 9, etcd: "down" }), member(3)];
    expect(sourceOf(peers)).toEqual({ kind: "member", peer: "peer-2", revision: 9 });
  });
  test("is a snapshot only if it is newer than the data of all members", () => {
    const at = (revision: number) => [
      member(1, { snapshot: snapshot(revision) }),
      member(2, { revision: 9 }),
    ];
    expect(sourceOf(at(9))).toMatchObject({ kind: "member", peer: "peer-2" });
    expect(sourceOf(at(10))).toMatchObject({ kind: "snapshot", peer: "peer-1", file: snapshot(10).file });
  });
  test("is the requested one, if it exists", () => {
    const peers = [member(1, { revision: 7, snapshot: snapshot(3) }), member(2, { revision: 9 })];
    expect(sourceOf(peers, "peer-1")).toMatchObject({ kind: "member", revision: 7 });
    expect(sourceOf(peers, snapshot(3).file)).toMatchObject({ kind: "snapshot", revision: 3 });
    expect(sourceOf(peers, "peer-3")).toBeUndefined();
  });
  test("is undefined if no data can be read", () => {
    expect(sourceOf([member(1, { problem: "damaged" })])).toBeUndefined();
  });
});

describe("refuses the rescue", () => {
  const serving = member(1, { etcd: "serving", revision: 9 });
  test.each([
    [
      "while etcd has a majority",
      found([serving, member(2, { etcd: "serving" })]),
      {},
      /^etcd has a majority \(peer-1, peer-2\), so there is nothing to rescue$/,
    ],
    [
      "and says how to add a peer that is not part of the majority",
      found([serving, member(2, { etcd: "down" })]),
      {},
      /; if etcd doesn't recover on peer-2, add it again with --rejoin$/,
    ],
    [
      "while two etcds have a majority",
      found([serving, member(2, { etcd: "serving", clusterId: "2", revision: 4 })]),
      { rejoin: true },
      /two etcds.*peer-1 at revision 9, peer-2 at revision 4.*docker stop milvus-etcd/,
    ],
    [
      "if all peers that should rejoin are part of etcd",
      found([serving]),
      { rejoin: true },
      /^all reachable peers are part of etcd \(peer-1\)$/,
    ],
    [
      "if there is no majority to rejoin",
      found([member(1, { revision: 9 })]),
      { rejoin: true },
      /leave out --rejoin$/,
    ],
    [
      "if no peer has data or a snapshot",
      found([member(1), member(2)]),
      {},
      /^no reachable peer of "blue" has readable etcd data or a snapshot/,
    ],
    [
      "if the requested source does not exist",
      found([member(1, { revision: 9 })]),
      { from: "peer-7" },
      /^"peer-7" is neither a peer with etcd data nor .*choose one of peer-1$/,
    ],
    [
      "if a silent peer is not named in `without`",
      found([member(1, { revision: 9 })], 2, 3),
      { without: ["peer-2"] },
      /^peer-2,peer-3 would be left out: peer-3: .*no connection.*--without peer-2,peer-3$/,
    ],
    [
      "if `without` names a peer that answers",
      found([member(1, { revision: 9 }), member(2)]),
      { without: ["peer-2"] },
      /^peer-2 is reachable, or is not a peer/,
    ],
  ] as const)("%s", (_, at, o, why) => {
    expect(planOf(at, { ...o, without: "without" in o ? [...o.without] : undefined }).refusal).toMatch(why);
  });
});

test("a rejoin uses the data of the majority, even if other data has a higher revision", () => {
  const other = member(2, { revision: 99, snapshot: snapshot(98) });
  const at = found([member(1, { etcd: "serving", revision: 9, snapshot: snapshot(97) }), other]);
  expect(planOf(at, { rejoin: true }).source).toEqual({ kind: "member", peer: "peer-1", revision: 9 });
  expect(planOf(at, { rejoin: true, from: "peer-2" }).refusal).toMatch(/leave out --from$/);
});

test("warns of lost writes, unreadable data and a possible second etcd", () => {
  const fromMember = planOf(found([member(1, { revision: 9 }), member(2, { problem: "no bolt" })], 3), {
    without: ["peer-3"],
  });
  expect(fromMember.refusal).toBeUndefined();
  expect(fromMember.warnings).toEqual([
    expect.stringMatching(
      /last writes before etcd lost its majority are lost if they had not reached peer-1$/,
    ),
    expect.stringMatching(/^Milvus is stopped/),
    "the data of peer-2 cannot be read: no bolt",
    expect.stringMatching(
      /^a majority of old members would form a second etcd\. Keep peer-3 switched off.*--rejoin$/,
    ),
  ]);
  const fromSnapshot = planOf(found([member(1, { snapshot: snapshot(3) })]), {});
  expect(fromSnapshot.warnings[0]).toMatch(
    /^everything that was written to etcd after 2026-01-02 03:04:05Z is lost/,
  );
  const rejoining = planOf(found([member(1, { etcd: "serving", revision: 9 }), member(2)]), { rejoin: true });
  expect(rejoining.refusal).toBeUndefined();
  expect(rejoining.warnings[0]).toMatch(/nothing is lost$/);
  const outOfReach = planOf(found([member(1, { etcd: "serving", revision: 9 }), member(2)], 3), {
    rejoin: true,
    without: ["peer-3"],
  });
  expect(outOfReach.warnings[0]).toMatch(/last writes/);
});

const log = { folder: "bucket/files/wp-moved" };

describe("a restore", () => {
  const { file } = snapshot(3);
  const restore = { restore: true, from: file };
  const healthy = found([member(1, { etcd: "serving", revision: 9, snapshot: snapshot(3) })]);

  test.each(["serving", "alone", "down"] as const)("uses the snapshot while etcd is %s", (etcd) => {
    const plan = planOf(
      found([member(1, { etcd, revision: 9 }), member(2, { snapshot: snapshot(3) })]),
      restore,
    );
    expect(plan.refusal).toBeUndefined();
    expect(plan.source).toEqual({ kind: "snapshot", peer: "peer-2", revision: 3, file });
  });

  test.each([
    [
      "a missing snapshot",
      healthy,
      "etcd.db",
      /no reachable peer has an intact snapshot "etcd.db".*-job\.db$/,
    ],
    ["the name of a peer", healthy, "peer-1", /no reachable peer has an intact snapshot "peer-1"/],
    ["an unreachable peer", { ...healthy, silent: [silent(2)] }, file, /--without peer-2$/],
    [
      "an unavailable object store",
      { ...healthy, log: { ...log, problem: "timeout" } },
      file,
      /timeout.*nothing was changed$/,
    ],
    [
      "an older daemon",
      found([...healthy.peers, member(2, { interrupted: undefined })]),
      file,
      /on peer-2 is older than 0.3.0/,
    ],
    [
      "peers that all have no etcd",
      found([member(6, { etcd: "none", snapshot: snapshot(3) })]),
      file,
      /^no peer that runs etcd/,
    ],
  ])("is rejected with %s", (_, at, from, reason) => {
    expect(planOf(at, { restore: true, from }).refusal).toMatch(reason);
  });

  test.each([
    ["Woodpecker", { log }, /log segments .* are lost; .*moved to bucket\/files\/wp-moved/],
    ["Woodpecker and IAM", { log: {} }, /can't move these segments, and Milvus may hang/],
    ["another queue", {}, /newer rows are lost unless the queue still has them/],
    ["a newer configuration", { specRevision: 4 }, /the cluster was changed after/],
  ])("says what is lost with %s", (_, more, warning) => {
    expect(planOf({ ...healthy, ...more }, restore).warnings).toContainEqual(expect.stringMatching(warning));
  });

  test("doesn't warn about the configuration if the snapshot has the current one", () => {
    expect(planOf({ ...healthy, specRevision: 3 }, restore).warnings.join()).not.toContain("was changed");
  });
});

test("Woodpecker's log is checked unless all peers rejoin", () => {
  const peers = [member(1, { etcd: "serving", revision: 9 }), member(2)];
  expect(movesLog({ ...found(peers), log }, { rejoin: true })).toBe(false);
  expect(movesLog({ ...found(peers, 3), log }, { rejoin: true })).toBe(true);
  expect(movesLog({ ...found([member(1, { revision: 9 })]), log }, {})).toBe(true);
  expect(movesLog({ ...found(peers), log: {} }, { restore: true })).toBe(false);
  expect(movesLog(found(peers), { restore: true })).toBe(false);
});

test("an interrupted rescue can be repeated although etcd has quorum again, and continues from that data", () => {
  const at = {
    ...found([member(1, { etcd: "serving", revision: 9, snapshot: snapshot(3), interrupted: true })]),
    log,
  };
  const requested = { from: snapshot(3).file };
  expect(planOf(at, requested)).toMatchObject({ refusal: undefined, source: { kind: "member" } });
  expect(movesLog(at, effectiveOptions(at, requested))).toBe(true);
});

test("a peer without etcd is no reason to rejoin", () => {
  const at = found([member(1, { etcd: "serving", revision: 9 }), member(6, { etcd: "none" })]);
  expect(planOf(at, { rejoin: true }).refusal).toMatch(/^all reachable peers are part of etcd/);
});
