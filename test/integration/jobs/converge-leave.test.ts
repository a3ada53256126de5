import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { NotLeader } from "../../../lib/daemon/store/records";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { recreations, changed, committed, events, formed, jobOf, unfinished } from "./converge-support";
import type { Peers, TestJob } from "./peers-support";
import type { ChangeParams } from "../../../lib/api/wire";
import { temporaryDir } from "../../unit/daemon/support";

jest.setTimeout(60_000);

const dir = temporaryDir();
let peers: Peers;
let from: ClusterSpec;
let to: ClusterSpec;
beforeEach(async () => {
  peers = await formed(dir.path(), { members: 4 });
  from = peers.spec;
  to = changed(peers, { peers: from.peers.slice(0, 3) });
});
afterEach(() => peers.stop());

const THREE = ["peer-1", "peer-2", "peer-3"];
const removed = ["coord", "proxy", "querynode", "datanode", "indexnode", "nginx"].map((s) => `remove ${s}`);
const members = (): string[] => peers.membership.known.map(({ name }) => name);
const warnings = ({ lines }: TestJob<ChangeParams>): string[] => lines.filter((l) => l.startsWith("warn"));

describe("a peer that leaves", () => {
  test("stops and leaves etcd, while the other peers only reload nginx", async () => {
    const job = jobOf(peers, { from, to });
    expect(await job.run(peers.elect("peer-1"))).toEqual({ generation: 2 });
    expect(events(peers)).toEqual([["SIGHUP nginx"], ["SIGHUP nginx"], ["SIGHUP nginx"], removed]);
    expect([members(), [...peers.membership.users], peers.left]).toEqual([THREE, THREE, ["peer-4"]]);
    expect([committed(peers).spec.peers, unfinished(peers)]).toEqual([to.peers, undefined]);
    expect([recreations(job), warnings(job)]).toEqual([[], []]);
  });

  test("leaves the load balancers before it stops, and its watchdog restarts nothing", async () => {
    const leader = peers.elect("peer-1");
    const job = jobOf(peers, { from, to });
    await job.run(leader, { until: "write" });
    const nginx = await readFile(join(peers.of("peer-1").host.dir, "rendered", "nginx.conf"), "utf8");
    expect(nginx).not.toContain("127.0.0.14");
    expect(peers.of("peer-4").host.events).toEqual([]);
    await job.run(leader, { until: "stop peer-4" });
    expect(peers.of("peer-4").holds.why("querynode")).toBe("it no longer belongs on this peer");
  });

  test("can't leave while a collection has more replicas than query nodes would remain", async () => {
    peers.milvus.replicas.set("films", 3);
    peers.milvus.replicas.set("shop/goods", 4);
    await expect(jobOf(peers, { from, to }).run(peers.elect("peer-1"))).rejects.toThrow(
      "collections could have 3 replica(s) at most afterwards, and these have more: shop/goods. Before this change, release each of them, and load it with 3 at most",
    );
    expect([members().length, events(peers)]).toEqual([4, [[], [], [], []]]);
  });

  test("keeps its access to etcd until the last step", async () => {
    const job = jobOf(peers, { from, to });
    await job.run(peers.elect("peer-1"), { until: "leaveEtcd peer-4" });
    expect([members(), peers.membership.users.has("peer-4")]).toEqual([THREE, true]);
    await job.run(peers.of("peer-1"), { until: "dismiss peer-4" });
    expect(peers.membership.users.has("peer-4")).toBe(false);
  });

  test("is removed with a warning if it is down", async () => {
    const job = jobOf(peers, { from, to });
    const leader = peers.elect("peer-1");
    await peers.of("peer-4").down();
    await job.run(leader);
    expect([members(), [...peers.membership.users]]).toEqual([THREE, THREE]);
    expect(warnings(job)).toEqual([
      expect.stringMatching(/^warn: peer-4 is removed anyway: peer-4: its daemon cannot be reached/),
      expect.stringMatching(/^warn: peer-4 is removed anyway: peer-4: its daemon cannot be reached/),
    ]);
    expect(committed(peers).spec.peers).toEqual(to.peers);
  });
});

test("a leader that is to leave hands over first, and the next one removes it", async () => {
  const job = jobOf(peers, { from, to });
  job.onHandOver = () => void peers.elect("peer-2");
  await expect(job.run(peers.elect("peer-4"))).rejects.toThrow(NotLeader);
  expect([peers.of("peer-4").host.events, members()]).toEqual([[], [...THREE, "peer-4"]]);
  expect(job.lines).toContain("info: peer-4 is the leader: another peer continues");
  await job.run(peers.of("peer-2"));
  expect([members(), peers.left, committed(peers).generation]).toEqual([THREE, ["peer-4"], 2]);
});

test("stops only the role that a peer loses, even if that peer leads", async () => {
  const fewer = from.peers.map((p) =>
    p.name === "peer-4" ? { ...p, roles: p.roles.filter((role) => role !== "index") } : p,
  );
  const job = jobOf(peers, { from, to: changed(peers, { peers: fewer }) });
  await job.run(peers.elect("peer-4"));
  expect(events(peers)).toEqual([[], [], [], ["remove indexnode"]]);
  expect([members(), peers.left, committed(peers).spec.peers]).toEqual([[...THREE, "peer-4"], [], fewer]);
});

describe("an interrupted removal", () => {
  const stopAfter = async (step: string): Promise<void> => {
    await jobOf(peers, { from, to }, "0mijk2x9a-111111").run(peers.elect("peer-1"), { until: step });
  };

  test("continues even if the peer has already left and is down", async () => {
    await stopAfter("dismiss peer-4");
    await peers.of("peer-4").down();
    await jobOf(peers, { from, to, unfinished: to }, "0mijk2x9b-222222").run(peers.elect("peer-2"));
    expect([members(), committed(peers).spec.peers, unfinished(peers)]).toEqual([THREE, to.peers, undefined]);
  });

  test("can be undone, without waiting for the peer before it runs again", async () => {
    await stopAfter("stop peer-4");
    const back = jobOf(peers, { from, to: from, unfinished: to }, "0mijk2x9b-222222");
    const tried: string[] = [];
    peers.milvus.onCall = (name, address) => name === "search" && tried.push(address);
    await back.run(peers.elect("peer-2"), { until: "joinEtcd peer-4" });
    expect(tried.filter((address) => address.startsWith("127.0.0.14"))).toEqual([]);
    await back.run(peers.of("peer-2"));
    expect(
      peers
        .of("peer-4")
        .host.docker.containers.map(({ service }) => service)
        .sort(),
    ).toEqual(["etcd", ...removed.map((event) => event.slice("remove ".length))].sort());
    expect([members(), committed(peers).spec.peers]).toEqual([[...THREE, "peer-4"], from.peers]);
    expect(peers.of("peer-4").holds.why("querynode")).toBeUndefined();
    expect(unfinished(peers)).toBeUndefined();
  });
});
