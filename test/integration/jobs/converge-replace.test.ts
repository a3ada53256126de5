import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { etcdPeerUrl } from "../../../lib/render";
import { dataDir } from "../../../lib/cluster/disks";
import { peerOf } from "../../../lib/cluster/host";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { changed, committed, events, formed, jobOf, unfinished } from "./converge-support";
import type { Peers } from "./peers-support";
import { temporaryDir } from "../../unit/daemon/support";

jest.setTimeout(60_000);

const dir = temporaryDir();
let peers: Peers;
let from: ClusterSpec;
let to: ClusterSpec;
let url: string;
/** The VM of peer-4 is lost, and an empty one has its name and address. */
beforeEach(async () => {
  peers = await formed(dir.path(), { members: 4 });
  from = peers.spec;
  to = changed(peers, {
    peers: from.peers.map((p) => (p.name === "peer-4" ? { ...p, instance: "5eed" } : p)),
  });
  url = etcdPeerUrl(to, peerOf(to, "peer-4"));
  const { host } = peers.of("peer-4");
  host.docker.containers = [];
  host.docker.onRecreate = (service) => service === "etcd" && peers.membership.begun(url, "peer-4.5eed");
});
afterEach(() => peers.stop());

const members = (): string[] => peers.membership.known.map(({ name, id }) => `${name} ${id}`);
const OLD = "peer-4 4";

test("replaces a lost VM with a new one at the same address", async () => {
  expect(members()).toContain(OLD);
  await jobOf(peers, { from, to }).run(peers.elect("peer-1"));
  expect(members()).toEqual(["peer-1 1", "peer-2 2", "peer-3 3", "peer-4.5eed 9"]);
  expect(events(peers).slice(0, 3)).toEqual([[], [], []]);
  expect(peers.of("peer-4").host.events.filter((e) => e.startsWith("remove"))).toEqual([]);
  expect([committed(peers).spec.peers, unfinished(peers)]).toEqual([to.peers, undefined]);
});

test("a resumed change keeps the new etcd member", async () => {
  await jobOf(peers, { from, to }, "0mijk2x9a-111111").run(peers.elect("peer-1"), {
    until: "joinEtcd peer-4",
  });
  await mkdir(dataDirOf(), { recursive: true });
  await writeFile(join(dataDirOf(), "member"), "its own");
  await jobOf(peers, { from, to, unfinished: to }, "0mijk2x9b-222222").run(peers.elect("peer-2"));
  expect(members()).toEqual(["peer-1 1", "peer-2 2", "peer-3 3", "peer-4.5eed 9"]);
  expect(unfinished(peers)).toBeUndefined();
});

test("a resumed change keeps a new etcd member that hasn't started yet", async () => {
  await jobOf(peers, { from, to }, "0mijk2x9a-111111").run(peers.elect("peer-1"), {
    until: "leaveEtcd peer-4",
  });
  await peers.membership.addLearner(url);
  await jobOf(peers, { from, to, unfinished: to }, "0mijk2x9b-222222").run(peers.elect("peer-2"));
  expect(members()).toEqual(["peer-1 1", "peer-2 2", "peer-3 3", "peer-4.5eed 9"]);
});

test("refuses a VM with old etcd data before it removes the old member", async () => {
  await mkdir(dataDirOf(), { recursive: true });
  await writeFile(join(dataDirOf(), "member"), "old data");
  const job = jobOf(peers, { from, to }, "0mijk2x9a-111111");
  await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(
    /on peer-4 holds data of another member: delete it/,
  );
  expect(members()).toContain(OLD);
  await rm(dataDirOf(), { recursive: true });
  await jobOf(peers, { from, to, unfinished: to }, "0mijk2x9b-222222").run(peers.elect("peer-2"));
  expect(members()).toEqual(["peer-1 1", "peer-2 2", "peer-3 3", "peer-4.5eed 9"]);
});

test("can replace the new VM as well if it is lost, and removes all stale etcd members", async () => {
  await jobOf(peers, { from, to }, "0mijk2x9a-111111").run(peers.elect("peer-1"), {
    until: "joinEtcd peer-4",
  });
  const third = changed(peers, {
    peers: from.peers.map((p) => (p.name === "peer-4" ? { ...p, instance: "cafe" } : p)),
  });
  const { membership } = peers;
  const forgotten = { name: "peer-4", peerUrls: ["https://198.18.0.98:2380"], isLearner: false };
  const neverBegun = { name: "", peerUrls: ["https://198.18.0.99:2380"], isLearner: true };
  membership.known = [...membership.known, { id: "77", ...forgotten }, { id: "78", ...neverBegun }];
  const { host } = peers.of("peer-4");
  host.docker.containers = [];
  host.docker.onRecreate = (service) => service === "etcd" && membership.begun(url, "peer-4.cafe");
  await jobOf(peers, { from, to: third, unfinished: to }, "0mijk2x9b-222222").run(peers.elect("peer-2"));
  expect(members().map((member) => member.split(" ")[0])).toEqual([
    "peer-1",
    "peer-2",
    "peer-3",
    "peer-4.cafe",
  ]);
  expect([committed(peers).spec.peers, unfinished(peers)]).toEqual([third.peers, undefined]);
});

function dataDirOf(): string {
  return dataDir(to, "etcd");
}
