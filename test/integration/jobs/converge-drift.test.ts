import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { NOTHING, type Drift } from "../../../lib/plan/drift";
import { recreations, committed, events, formed, jobOf, sicken, unfinished } from "./converge-support";
import type { Peers } from "./peers-support";
import { temporaryDir } from "../../unit/daemon/support";

jest.setTimeout(60_000);

const dir = temporaryDir();
let peers: Peers;
beforeEach(async () => {
  peers = await formed(dir.path());
});
afterEach(() => peers.stop());

const edited = (name: string): Drift => ({ peer: "peer-2", kind: "file", name, expected: "x", found: "y" });
const other = (name: string): Drift => ({
  peer: "peer-2",
  kind: "container",
  name,
  expected: "x",
  found: "y",
});
const file = (name: string): string => join(peers.of("peer-2").host.dir, "rendered", name);

function fix(...drift: Drift[]) {
  const job = jobOf(peers, { from: peers.spec, to: peers.spec, drift });
  return job.run(peers.elect("peer-1")).then(() => job);
}

test("restores an edited file, and recreates only the containers that use it there", async () => {
  const before = await readFile(file("milvus.yaml"), "utf8");
  await writeFile(file("milvus.yaml"), "log: {}\n");
  const job = await fix(edited("milvus.yaml"));
  expect(await readFile(file("milvus.yaml"), "utf8")).toBe(before);
  expect(recreations(job)).toEqual(
    ["indexnode", "querynode", "datanode", "proxy"].map((s) => `peer-2: ${s}`),
  );
});

test("reloads nginx after restoring its file, and recreates nothing", async () => {
  await writeFile(file("nginx.conf"), "events {}\n");
  await fix(edited("nginx.conf"));
  expect(events(peers)).toEqual([[], ["SIGHUP nginx"], []]);
});

test("removes only the coordinator that an older release left on Pulsar's host", async () => {
  const [left] = peers.of("peer-1").host.docker.containers.filter(({ service }) => service === "coord");
  peers.of("peer-2").host.docker.containers.push(left!);
  await fix({ ...other("coord"), expected: NOTHING });
  expect(events(peers)).toEqual([[], ["remove coord"], []]);
});

test("recreates every container that was reported, even if it looks right", async () => {
  expect(recreations(await fix(other("datanode")))).toEqual(["peer-2: datanode"]);
});

test("fixes an unhealthy container, but not while another one is unhealthy", async () => {
  sicken(peers, "peer-2", "datanode");
  await expect(fix(other("nginx"))).rejects.toThrow("the cluster is not healthy: datanode on peer-2");
  expect(recreations(await fix(other("datanode")))).toEqual(["peer-2: datanode"]);
});

test("keeps the current spec", async () => {
  await fix(other("nginx"));
  expect([committed(peers).generation, unfinished(peers)]).toEqual([1, undefined]);
});
