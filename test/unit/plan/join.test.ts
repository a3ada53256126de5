import { planChange } from "../../../lib/plan/change";
import { names, peers, pool, spec } from "../cluster/fixture";
import {
  ALL,
  change,
  CHECK,
  COMMIT,
  few,
  MILVUS,
  of,
  titles,
  UNFINISHED,
  VERIFY,
  warned,
  WARMER,
  work,
  type Overrides,
} from "./change-support";

const withPool = (...members: string[]): Overrides["storage"] => ({
  pools: [...pool(names(1, 3)).pools!, ...pool(members).pools!],
});
const IMAGES = "milvusdb/milvus:v2.3.5 and nginx:1.28.0";
const everyone = (count: number): string => names(1, count).join(", ");
const tried = (count: number): string =>
  `test inserts and searches through the load balancers of ${everyone(count)}`;

describe("one more peer", () => {
  test("pulls images, joins etcd, starts, and then gets traffic, without a restart elsewhere", () => {
    const found = change(of(3), of(4));
    expect(titles(found)).toEqual([
      CHECK,
      "send peer-4 (198.18.0.14) the cluster's settings and secrets",
      `pull quay.io/coreos/etcd:v3.5.36 and ${IMAGES} on peer-4, before anything stops`,
      "add peer-4 to etcd as a learner, and promote it once it has caught up: 3 members, quorum of 2 → 4 members, quorum of 3",
      `start etcd, ${MILVUS} on peer-4`,
      `write nginx.conf on ${ALL}, and reload nginx`,
      tried(4),
      COMMIT,
    ]);
    expect(warned(found)).toEqual([]);
  });

  test("first checks that it can write to the backup target, if there is one", () => {
    const backups = { target: { directory: "/mnt/backups" } };
    const [check, admit] = titles(change({ ...of(3), backups }, { ...of(4), backups }));
    expect([check, admit]).toEqual([
      CHECK,
      "send peer-4 (198.18.0.14) the cluster's settings and secrets, and write to /mnt/backups/vectors from there",
    ]);
  });

  test("beyond the fifth gets no etcd member", () => {
    expect(titles(change(of(5), of(6)))).toEqual([
      CHECK,
      "send peer-6 (198.18.0.16) the cluster's settings and secrets",
      `pull ${IMAGES} on peer-6, before anything stops`,
      `start ${MILVUS} on peer-6`,
      `write nginx.conf on ${everyone(5)}, and reload nginx`,
      tried(6),
      COMMIT,
    ]);
  });

  test("can come with a new setting, for which only the other peers restart", () => {
    expect(work(change(of(3), { ...of(4), ...WARMER }))).toEqual([
      "admit peer-4 on peer-4",
      "pull on peer-4",
      "joinEtcd peer-4 on peer-4",
      "restart querynode on peer-1,peer-2,peer-3",
      "start peer-4 on peer-4",
      "write on peer-1,peer-2,peer-3",
    ]);
  });
});

test("two new peers join etcd one after the other, and get traffic at the same time", () => {
  const found = change(of(3), of(5));
  expect(work(found)).toEqual([
    "admit peer-4 on peer-4",
    "admit peer-5 on peer-5",
    "pull on peer-4,peer-5",
    "joinEtcd peer-4 on peer-4",
    "joinEtcd peer-5 on peer-5",
    "start peer-4 on peer-4",
    "start peer-5 on peer-5",
    "write on peer-1,peer-2,peer-3",
  ]);
  expect(titles(found).filter((title) => title.includes(" to etcd"))).toEqual([
    expect.stringMatching(/^add peer-4 .*→ 4 members, quorum of 3$/),
    expect.stringMatching(/^add peer-5 .*→ 5 members, quorum of 3$/),
  ]);
});

describe("a join that stopped halfway", () => {
  test("can be undone: the new peer leaves as any other would", () => {
    const back = change(of(3), of(3), of(4));
    expect(titles(back)).toEqual([
      CHECK,
      `write nginx.conf on ${ALL}, and reload nginx`,
      `stop ${MILVUS} on peer-4: they are drained to other peers first`,
      "remove peer-4 from etcd: 4 members, quorum of 3 → 3 members, quorum of 2",
      "decommission peer-4: its containers are removed, its data stays on the VM",
      VERIFY,
      COMMIT,
    ]);
    expect(warned(back)).toEqual([UNFINISHED]);
  });

  test("resumes with the same steps", () => {
    expect(titles(change(of(3), of(4), of(4)))).toEqual(titles(change(of(3), of(4))));
  });

  test("of a second peer can be undone without an outage", () => {
    const back = change(few(1), few(1), few(2));
    expect(warned(back)).toEqual([UNFINISHED]);
  });
});

describe("a second pool", () => {
  test("on new peers restarts MinIO on all peers at once", () => {
    const found = change({}, { peers: peers(5), storage: withPool("peer-4", "peer-5") });
    expect(work(found)).toEqual([
      "admit peer-4 on peer-4",
      "admit peer-5 on peer-5",
      "pull on peer-4,peer-5",
      "joinEtcd peer-4 on peer-4",
      "joinEtcd peer-5 on peer-5",
      "restart minio on peer-1,peer-2,peer-3,peer-4,peer-5",
      "start peer-4 on peer-4",
      "start peer-5 on peer-5",
      "write on peer-1,peer-2,peer-3",
    ]);
    expect(found.steps.find(({ service }) => service === "minio")).toMatchObject({ kind: "restartTogether" });
    expect(warned(found)).toEqual([
      "warning peers: writes of stored objects will survive the loss of 0 peers, and survived that of 1",
    ]);
  });

  test("can be undone, with a warning that objects stored in it since then are lost", () => {
    const two: Overrides = { peers: peers(5), storage: withPool("peer-4", "peer-5") };
    const back = change({}, {}, two);
    expect(work(back)[0]).toBe("restart minio on peer-1,peer-2,peer-3");
    expect(warned(back)).toEqual([
      UNFINISHED,
      "warning storage.pools: the pool of peer-4, peer-5 is removed again: what was stored in it since the change began is lost",
    ]);
    expect(warned(change({}, two, two))).not.toContainEqual(expect.stringContaining("is lost"));
  });

  test("on existing peers has them pull MinIO's image first", () => {
    const found = change(of(5), { ...of(5), storage: withPool("peer-4", "peer-5") });
    expect(titles(found)[1]).toMatch(
      /^pull docker\.io\/pgsty\/silo:\S+ on peer-4, peer-5, before anything stops$/,
    );
    expect(work(found)).toContain("restart minio on peer-1,peer-2,peer-3,peer-4,peer-5");
  });

  test("on a single peer is refused, unless it is accepted or another pool has one peer, too", () => {
    const lone: Overrides["storage"] = {
      pools: [...pool(names(1, 3)).pools!, ...pool(["peer-4"], 8).pools!],
    };
    const { steps, refusals } = planChange(spec(), spec({ peers: peers(4), storage: lone }));
    expect([steps, refusals.map(({ path }) => path)]).toEqual([[], ["storage.pools[1]"]]);
    const [first, second] = lone.pools!;
    const accepted = { pools: [first!, { ...second!, acceptSingleHost: true }] };
    const found = change({}, { peers: peers(4), storage: accepted });
    expect(work(found)).toContain("restart minio on peer-1,peer-2,peer-3,peer-4");
    expect(warned(found)).toContain(
      "warning peers: writes of stored objects will survive the loss of 0 peers, and survived that of 1",
    );
    const both: Overrides["storage"] = { pools: [pool(["peer-1"]).pools![0]!, pool(["peer-2"]).pools![0]!] };
    expect(work(change(few(1), { ...few(2), storage: both }))).toContain("restart minio on peer-1,peer-2");
  });
});

describe("the roles of a peer", () => {
  const third = (...roles: ("coord" | "query" | "proxy")[]): Overrides => ({
    peers: peers(3).map((p) => (p.name === "peer-3" ? { ...p, roles } : p)),
  });

  test("that are removed stop once its proxy gets no more traffic", () => {
    const found = change({}, third("coord", "query"));
    expect(work(found)).toEqual(["write on peer-1,peer-2,peer-3", "stop peer-3 on peer-3"]);
    expect(found.steps.find(({ kind }) => kind === "stop")!.services!.toString()).toBe(
      "proxy,datanode,indexnode",
    );
  });

  test("that are added start in the order of an upgrade", () => {
    const found = change(third("query"), third("query", "coord", "proxy"));
    expect(work(found)).toEqual([
      "restart coord on peer-3",
      "restart proxy on peer-3",
      "write on peer-1,peer-2,peer-3",
      "stop peer-2 on peer-2",
    ]);
    expect(titles(found)[1]).toBe("start coord on peer-3 (it is new there)");
  });

  test("start again if the change that removes them is undone", () => {
    expect(work(change({}, {}, third("coord", "query")))).toEqual([
      "restart indexnode on peer-3",
      "restart datanode on peer-3",
      "restart proxy on peer-3",
      "write on peer-1,peer-2,peer-3",
    ]);
  });
});
