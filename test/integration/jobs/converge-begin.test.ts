import { mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { peerOf } from "../../../lib/cluster/host";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { MILVUS_CHECKPOINTS, atBeginning } from "../../../lib/milvus/checkpoints";
import { MILVUS_SESSIONS } from "../../../lib/milvus/sessions";
import { etcdPeerUrl } from "../../../lib/render";
import { temporaryDir } from "../../unit/daemon/support";
import { changed, events, formed, jobOf, unfinished } from "./converge-support";
import type { Peers } from "./peers-support";

jest.setTimeout(60_000);

const dir = temporaryDir();
const CHECKPOINT = Buffer.from("0a027630120908800210301800200020818080b0dd9cc406", "hex");
let peers: Peers;
let from: ClusterSpec;
let to: ClusterSpec;
/** Pulsar ran on peer-2. Its VM is lost, and an empty one has its name and address. */
beforeEach(async () => {
  peers = await formed(dir.path());
  from = peers.spec;
  to = changed(peers, {
    peers: from.peers.map((p) => (p.name === "peer-2" ? { ...p, instance: "5eed" } : p)),
    queue: { ...from.queue, host: "peer-3", lostHost: "peer-2" } as ClusterSpec["queue"],
  });
  const url = etcdPeerUrl(to, peerOf(to, "peer-2"));
  const { host } = peers.of("peer-2");
  host.docker.containers = [];
  host.docker.onRecreate = (service) => service === "etcd" && peers.membership.begun(url, "peer-2.5eed");
  for (const coordinator of ["rootcoord", "datacoord", "querycoord"])
    peers.store.kv.delete(`${MILVUS_SESSIONS}${coordinator}-1`);
  for (const channel of ["v0", "v1"])
    peers.store.put(`${MILVUS_CHECKPOINTS}${channel}`, CHECKPOINT.toString("latin1"));
});
afterEach(() => peers.stop());

const rootOf = (name: string): string => peers.of(name).config.identity.dataRoot;
async function holds(name: string, directory = "pulsar"): Promise<void> {
  await mkdir(join(rootOf(name), directory), { recursive: true });
  await writeFile(join(rootOf(name), directory, "0.log"), "old data");
}
const checkpoints = async (): Promise<Buffer[]> =>
  (await peers.store.bytes(MILVUS_CHECKPOINTS)).map(({ value }) => value);
const on = (peer: string): string[] => peers.of(peer).host.events;
const running = (): string[] =>
  peers.all.flatMap(({ name, host }) =>
    host.docker.containers.some((c) => c.service === "pulsar") ? [name] : [],
  );
const ROLES = ["coord", "proxy", "querynode", "datanode", "indexnode"];
/** The steps after that replace the VM, as for any other peer. */
const BEGUN = { until: "begin pulsar" };
const BACK = [atBeginning(CHECKPOINT), atBeginning(CHECKPOINT)];

test("stops all Milvus roles, resets their checkpoints, and starts them once Pulsar runs", async () => {
  const seen: string[] = [];
  peers.of("peer-3").host.docker.onRecreate = (service) => {
    if (service !== "pulsar") return;
    const left = [1, 3].flatMap((n) => peers.of(`peer-${n}`).host.docker.containers.map((c) => c.service));
    seen.push(...left.filter((s) => ROLES.includes(s)));
    seen.push(String(peers.store.kv.get(`${MILVUS_CHECKPOINTS}v0`)!.value === BACK[0]!.toString("latin1")));
  };
  await jobOf(peers, { from, to }).run(peers.elect("peer-1"), BEGUN);
  expect(seen).toEqual(["true"]);
  expect(
    on("peer-1")
      .filter((e) => e.startsWith("remove"))
      .sort(),
  ).toEqual(ROLES.map((r) => `remove ${r}`).sort());
  const third = on("peer-3").filter((e) => e.startsWith("recreate"));
  expect(third.slice(0, 2)).toEqual(["recreate pulsar", `recreate ${ROLES.join(" ")}`]);
  expect(running()).toEqual(["peer-3"]);
  expect(unfinished(peers)).toMatchObject({ spec: { peers: to.peers } });
});

test("a new leader can repeat the step without harm", async () => {
  const job = jobOf(peers, { from, to });
  await job.run(peers.elect("peer-1"), BEGUN);
  await holds("peer-3");
  job.done.delete("begin pulsar");
  await job.run(peers.elect("peer-3"), BEGUN);
  expect(await checkpoints()).toEqual(BACK);
  expect(await readdir(rootOf("peer-3"))).toContain("pulsar");
  expect(running()).toEqual(["peer-3"]);
});

test("a later attempt keeps the Pulsar that has already started", async () => {
  await jobOf(peers, { from, to }, "0mijk2x9a-111111").run(peers.elect("peer-1"), BEGUN);
  await holds("peer-3");
  await jobOf(peers, { from, to, unfinished: to }, "0mijk2x9b-222222").run(peers.elect("peer-1"), BEGUN);
  expect(running()).toEqual(["peer-3"]);
});

test("uses the complete copy of an earlier move whose source was lost", async () => {
  await holds("peer-3", "pulsar.arrived");
  const half = changed(peers, { queue: { ...from.queue, host: "peer-3" } as ClusterSpec["queue"] });
  await jobOf(peers, { from, to, unfinished: half }).run(peers.elect("peer-1"), BEGUN);
  expect((await readdir(rootOf("peer-3"))).filter((d) => d.startsWith("pulsar"))).toEqual(["pulsar"]);
});

describe("stops nothing and resets nothing if", () => {
  const untouched = async (): Promise<void> => {
    expect(await checkpoints()).toEqual([CHECKPOINT, CHECKPOINT]);
    const stopped = events(peers).flat();
    expect(stopped.filter((e) => /^(remove|recreate) /.test(e))).toEqual([]);
  };

  test("the host is not lost: it answers, and has Pulsar's data", async () => {
    await holds("peer-2");
    await expect(jobOf(peers, { from, to }).run(peers.elect("peer-1"))).rejects.toThrow(
      /^peer-2 \(127\.0\.0\.12\) is not lost: it responds, and has Pulsar's data\. Remove lostHost/,
    );
    await untouched();
  });

  test("Milvus roles still run on the lost host", async () => {
    const Address = `${peerOf(from, "peer-2").address}:22125`;
    peers.store.put(`${MILVUS_SESSIONS}datacoord-7`, JSON.stringify({ Address }));
    const run = jobOf(peers, { from, to }).run(peers.elect("peer-1"), { signal: AbortSignal.timeout(2_000) });
    await expect(run).rejects.toThrow();
    await untouched();
  });

  test("the new host already has Pulsar data", async () => {
    await holds("peer-3");
    await expect(jobOf(peers, { from, to }).run(peers.elect("peer-1"))).rejects.toThrow(
      "peer-3 already has Pulsar data: move it away, and try again",
    );
    await untouched();
  });

  test("this version of Milvus stores its checkpoints in another format", async () => {
    peers.store.put(`${MILVUS_CHECKPOINTS}v2`, "{}");
    const run = jobOf(peers, { from, to }).run(peers.elect("peer-1"));
    await expect(run).rejects.toThrow("Pulsar can't start empty with this Milvus version");
    const stopped = events(peers).flat();
    expect(stopped.filter((e) => /^(remove|recreate) /.test(e))).toEqual([]);
  });
});
