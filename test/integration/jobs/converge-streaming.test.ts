/** The upgrade to the first release series with streaming nodes. */
import { MILVUS_SESSIONS } from "../../../lib/milvus/sessions";
import { temporaryDir } from "../../unit/daemon/support";
import { changed, committed, formed, jobOf, running, wanted } from "./converge-support";
import type { Peers } from "./peers-support";

jest.setTimeout(60_000);

const dir = temporaryDir();
let peers: Peers;
afterEach(() => peers.stop());

test("the next apply continues it after the index nodes are gone", async () => {
  peers = await formed(dir.path(), { version: "v2.5.27" });
  const from = peers.spec;
  const milvus = "milvusdb/milvus:v2.6.27";
  const to = changed(peers, {
    version: "v2.6.27",
    images: { ...from.images, milvus },
    peers: from.peers.map((p) => ({ ...p, roles: p.roles.map((r) => (r === "index" ? "streaming" : r)) })),
  });
  for (const [i, { address }] of from.peers.entries())
    peers.store.put(`${MILVUS_SESSIONS}mixcoord-${i}`, JSON.stringify({ Address: `${address}:22125` }));
  const first = jobOf(peers, { from, to }, "0mijk2x9a-111111");
  const second = jobOf(peers, { from, to, unfinished: to }, "0mijk2x9b-222222");
  for (const job of [first, second]) job.done.add("backup"); // converge-backups tests it
  const { docker } = peers.of("peer-1").host;
  docker.unhealthyImages.add(milvus);
  await expect(first.run(peers.elect("peer-3"))).rejects.toThrow(/on peer-1: timed out/);
  expect(running(peers, "indexnode")).toEqual([undefined, undefined, undefined]);

  docker.unhealthyImages.clear();
  docker.containers = docker.containers.map((c) => ({ ...c, health: "healthy" }));
  await second.run(peers.elect("peer-2"));
  expect([committed(peers).spec.version, running(peers, "proxy")]).toEqual([to.version, wanted(to, "proxy")]);
});
