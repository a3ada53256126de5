import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { names, peers, pool } from "../cluster/fixture";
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
  work,
  type Overrides,
} from "./change-support";

const ROLES = { reads: "stall", writes: "stall" };

describe("a peer that leaves", () => {
  test("gets no more traffic, stops, leaves etcd, and is then removed", () => {
    const found = change(of(4), of(3));
    expect(titles(found)).toEqual([
      CHECK,
      `write nginx.conf on ${ALL}, and reload nginx`,
      `stop ${MILVUS} on peer-4: they are drained to other peers first`,
      "remove peer-4 from etcd: 4 members, quorum of 3 → 3 members, quorum of 2",
      "decommission peer-4: its containers are removed, its data stays on the VM",
      VERIFY,
      COMMIT,
    ]);
    expect(found.steps[2]!.impact).toMatchObject(ROLES);
    expect(warned(found)).toEqual([]);
  });

  test("from a cluster of five has a warning that etcd survives less", () => {
    expect(warned(change(of(5), of(4)))).toEqual([
      "warning peers: etcd will survive the loss of 1 peer, and survived that of 2",
    ]);
  });

  test("beyond the fifth has no etcd member to remove", () => {
    expect(work(change(of(6), of(5)))).toEqual([
      `write on ${names(1, 5).join()}`,
      "stop peer-6 on peer-6",
      "dismiss peer-6 on peer-6",
    ]);
  });

  test("while another one joins stays in etcd until the new one is a member", () => {
    const fifth = { name: "peer-5", address: "198.18.0.15" };
    const found = change(of(4), { ...of(3), peers: [...peers(3)!, fifth] });
    expect(work(found)).toEqual([
      "admit peer-5 on peer-5",
      "pull on peer-5",
      "joinEtcd peer-5 on peer-5",
      "start peer-5 on peer-5",
      "write on peer-1,peer-2,peer-3",
      "stop peer-4 on peer-4",
      "leaveEtcd peer-4 on peer-4",
      "dismiss peer-4 on peer-4",
    ]);
    expect(titles(found).filter((title) => / members, /.test(title))).toEqual([
      expect.stringMatching(/5 members, quorum of 3$/),
      expect.stringMatching(/4 members, quorum of 3$/),
    ]);
  });

  test("of the last two takes etcd's quorum down to one", () => {
    expect(titles(change(few(2), few(1)))).toContain(
      "remove peer-2 from etcd: 2 members, quorum of 2 → 1 member, quorum of 1",
    );
  });
});

describe("the second of seven peers", () => {
  const storage = pool(["peer-1", "peer-3", "peer-4"]);
  const queue: ClusterSpecInput["queue"] = { pulsarSingleton: { host: "peer-1" } };
  const seven: Overrides = { peers: peers(7), storage, queue };
  const six: Overrides = { ...seven, peers: peers(7).filter(({ name }) => name !== "peer-2") };
  const others = "peer-1,peer-3,peer-4,peer-5,peer-6,peer-7";

  test("can leave after the sixth has pulled etcd's image and joined etcd", () => {
    const found = change(seven, six);
    expect(work(found)).toEqual([
      "pull on peer-6",
      "joinEtcd peer-6 on peer-6",
      "restart etcd on peer-6",
      `write on ${others}`,
      "stop peer-2 on peer-2",
      "leaveEtcd peer-2 on peer-2",
      "dismiss peer-2 on peer-2",
    ]);
    expect(titles(found)[1]).toMatch(/^pull \S*etcd\S* on peer-6, before anything stops$/);
    expect(titles(found)[2]).toMatch(/→ 6 members, quorum of 4$/);
    expect(titles(found)[6]).toBe("remove peer-2 from etcd: 6 members, quorum of 4 → 5 members, quorum of 3");
  });

  test("joins again when that is undone, and the sixth leaves etcd", () => {
    const back = change(seven, seven, six);
    expect(work(back)).toEqual([
      "admit peer-2 on peer-2",
      "pull on peer-2",
      "joinEtcd peer-2 on peer-2",
      "start peer-2 on peer-2",
      `write on ${others}`,
      "leaveEtcd peer-6 on peer-6",
    ]);
    expect(titles(back).filter((title) => / members, /.test(title))).toEqual([
      expect.stringMatching(/6 members, quorum of 4$/),
      "remove peer-6 from etcd: 6 members, quorum of 4 → 5 members, quorum of 3",
    ]);
  });
});

test("a removal that stopped halfway can be undone: the peer joins again", () => {
  const back = change(of(4), of(4), of(3));
  expect(work(back)).toEqual([
    "admit peer-4 on peer-4",
    "pull on peer-4",
    "joinEtcd peer-4 on peer-4",
    "start peer-4 on peer-4",
    "write on peer-1,peer-2,peer-3",
  ]);
  expect(titles(back)[3]).toMatch(/→ 4 members, quorum of 3$/);
  expect(warned(back)).toEqual([UNFINISHED]);
});
