import { planChange } from "../../../lib/plan/change";
import { COMPOSE_FILE, renderPeer } from "../../../lib/render";
import { masked } from "../../../lib/cluster/secrets";
import type { ClusterSpec, ClusterSpecInput } from "../../../lib/cluster/spec";
import { names, peers, pool, spec } from "../cluster/fixture";

const before = spec();
const moved = (name: string, address: string): ClusterSpecInput["peers"] =>
  peers(3).map((peer) => (peer.name === name ? { name, address } : peer));

describe("a peer's new VM at another address", () => {
  const { steps, refusals } = planChange(before, spec({ peers: moved("peer-3", "198.18.0.99") }));
  const titles = steps.map(({ title }) => title);

  test("joins etcd after the dead member is removed", () => {
    expect(refusals).toEqual([]);
    expect(titles.slice(1, 2)).toEqual(["send peer-3 (198.18.0.99) the cluster's settings and secrets"]);
    expect(titles.filter((title) => /(from|to) etcd/.test(title))).toEqual([
      "remove peer-3 at 198.18.0.13 from etcd: 3 members, quorum of 2 → 2 members, quorum of 2",
      "add peer-3 to etcd as a learner, and promote it once it has caught up: 2 members, quorum of 2 → 3 members, quorum of 2",
    ]);
  });

  test("needs a restart of MinIO on all peers at once, so that they know its address", () => {
    const step = steps.find(({ service }) => service === "minio")!;
    expect(step.kind).toBe("restartTogether");
    expect(step.peers).toEqual(["peer-1", "peer-2", "peer-3"]);
    expect(step.title).toContain("(address of peer-3: 198.18.0.13 → 198.18.0.99)");
  });

  test("has its drives rebuilt before the change ends, so that the next VM can be replaced", () => {
    const kinds = steps.map(({ kind }) => kind);
    expect(kinds.slice(kinds.indexOf("start"))).toEqual(["start", "write", "heal", "verify", "commit"]);
    expect(titles).toContain("heal the new MinIO drives of peer-3");
  });

  test("restarts nothing else on other peers, and needs no step on the old VM", () => {
    expect(steps.filter(({ kind }) => kind === "restart")).toEqual([]);
    expect(steps.filter(({ kind }) => kind === "stop" || kind === "dismiss")).toEqual([]);
    expect(steps.find(({ kind }) => kind === "start")?.peers).toEqual(["peer-3"]);
  });
});

describe("a peer's new VM at the same address", () => {
  const replacedVm = (name: string): ClusterSpec => ({
    ...before,
    peers: before.peers.map((peer) => (peer.name === name ? { ...peer, instance: "5eed" } : peer)),
  });
  const { steps, refusals } = planChange(before, replacedVm("peer-3"));
  const titles = steps.map(({ title }) => title);

  test("joins etcd and the pool without a restart of MinIO on other peers", () => {
    expect(refusals).toEqual([]);
    expect(titles.filter((title) => /(from|to) etcd/.test(title))).toEqual([
      "remove peer-3 at 198.18.0.13 from etcd: 3 members, quorum of 2 → 2 members, quorum of 2",
      "add peer-3 to etcd as a learner, and promote it once it has caught up: 2 members, quorum of 2 → 3 members, quorum of 2",
    ]);
    expect(titles).toContain("heal the new MinIO drives of peer-3");
    expect(steps.filter(({ kind }) => kind.startsWith("restart"))).toEqual([]);
    expect(steps.filter(({ kind }) => kind === "stop" || kind === "dismiss")).toEqual([]);
  });

  test("gets a member name in etcd that the old VM didn't have", () => {
    const { content } = renderPeer(replacedVm("peer-3"), "peer-3", masked({})).find(
      (f) => f.name === COMPOSE_FILE,
    )!;
    expect(content).toContain("--name=peer-3.5eed");
  });

  test("is refused for Pulsar's host, because no other peer has its data", () => {
    const found = planChange(before, replacedVm("peer-2")).refusals;
    expect(found.map(({ message }) => message)).toEqual([
      expect.stringMatching(
        /^cannot replace the VM of peer-2: no other peer has Pulsar's data; .*\.lostHost: "peer-2"/,
      ),
    ]);
  });
});

describe("a third VM, after the second one died while it joined", () => {
  const second = spec({ peers: moved("peer-3", "198.18.0.98") });
  const to = spec({ peers: moved("peer-3", "198.18.0.99") });

  test("joins with the same steps, after both others are removed from etcd", () => {
    const { steps, refusals } = planChange(before, to, second);
    expect(refusals).toEqual([]);
    expect(steps.map(({ name }) => name)).toEqual(planChange(before, to).steps.map(({ name }) => name));
    expect(steps.map(({ title }) => title).filter((title) => /(from|to) etcd/.test(title))).toEqual([
      "remove peer-3 at 198.18.0.13 and 198.18.0.98 from etcd: 3 members, quorum of 2 → 2 members, quorum of 2",
      "add peer-3 to etcd as a learner, and promote it once it has caught up: 2 members, quorum of 2 → 3 members, quorum of 2",
    ]);
  });

  test("can also replace the VM of a new peer", () => {
    const four = (address: string): ClusterSpec =>
      spec({ peers: [...peers(3), { name: "peer-4", address }], storage: pool(names(1, 3)) });
    const { steps, refusals } = planChange(before, four("198.18.0.99"), four("198.18.0.14"));
    expect(refusals).toEqual([]);
    expect(steps.map(({ title }) => title).filter((title) => /(from|to) etcd/.test(title))).toEqual([
      "remove peer-4 at 198.18.0.14 from etcd: 4 members, quorum of 3 → 3 members, quorum of 2",
      "add peer-4 to etcd as a learner, and promote it once it has caught up: 3 members, quorum of 2 → 4 members, quorum of 3",
    ]);
  });

  test("can't come with other changes", () => {
    const more = { ...to, loadBalancing: "spread" as const };
    expect(planChange(before, more, second).refusals).toHaveLength(1);
    expect(planChange(before, spec({ peers: moved("peer-1", "198.18.0.99") }), second).refusals).toHaveLength(
      1,
    );
  });
});

test("a new VM without drives has nothing to rebuild", () => {
  const four = (address: string): Partial<ClusterSpecInput> => ({
    peers: [...peers(3), { name: "peer-4", address }],
    storage: pool(names(1, 3)),
  });
  const { steps } = planChange(spec(four("198.18.0.14")), spec(four("198.18.0.99")));
  expect(steps.map(({ name }) => name)).toContain("joinEtcd peer-4");
  expect(steps.map(({ kind }) => kind)).not.toContain("heal");
});

test("a peer can't get the address of another one: etcd identifies members by their addresses", () => {
  const { refusals } = planChange(
    before,
    spec({ peers: moved("peer-3", "198.18.0.12").filter((p) => p.name !== "peer-2") }),
  );
  expect(refusals.map(({ path }) => path)).toContain("peers[1].address");
});

describe("refuses to replace VMs if data would be lost", () => {
  const paths = (from: Partial<ClusterSpecInput>, to: Partial<ClusterSpecInput>): string[] =>
    planChange(spec(from), spec(to)).refusals.map(({ path, message }) => `${path}: ${message}`);
  const both = peers(3).map((peer, i) => (i === 1 ? peer : { ...peer, address: `198.18.0.9${i}` }));

  test("two of three at once", () => {
    expect(paths({}, { peers: both })).toEqual([
      "peers: cannot replace the VMs of peer-1, peer-3 in one change: etcd survives the loss of 1 peer, and a new VM starts with empty disks. If their data is lost already, restore the cluster from a backup: see docs/guides/backup.md",
      "peers: cannot replace the VMs of peer-1, peer-3 in one change: the pool of peer-1, peer-2, peer-3 survives the loss of 1 peer, and a new VM starts with empty disks. If their data is lost already, restore the cluster from a backup: see docs/guides/backup.md",
    ]);
  });

  test("one that has its own pool", () => {
    const own = { storage: { pools: peers(3).map(({ name }) => ({ peers: [name], drivesPerPeer: 2 })) } };
    expect(paths(own, { ...own, peers: moved("peer-3", "198.18.0.99") })).toEqual([
      expect.stringContaining("the pool of peer-3 survives the loss of 0 peers"),
    ]);
  });

  test("Pulsar's host", () => {
    expect(paths({}, { peers: moved("peer-2", "198.18.0.99") })).toEqual([
      expect.stringMatching(
        /^peers\[1\]\.address: cannot replace the VM of peer-2: no other peer has Pulsar's data; .*\.lostHost: "peer-2"/,
      ),
    ]);
  });
});
