import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { PulsarData } from "../../../lib/pulsar/data";
import { pulsarHost } from "../../../lib/cluster/queue";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { changed, committed, events, formed, jobOf, unfinished } from "./converge-support";
import type { Peers } from "./peers-support";
import { temporaryDir } from "../../unit/daemon/support";

jest.setTimeout(60_000);

const dir = temporaryDir();
let peers: Peers;
let from: ClusterSpec;
let to: ClusterSpec;
/** Pulsar is on peer-2, and moves to peer-3. */
beforeEach(async () => {
  peers = await formed(dir.path());
  from = peers.spec;
  to = changed(peers, { queue: { ...from.queue, host: "peer-3" } as ClusterSpec["queue"] });
  await wrote("peer-2", "written before");
});
afterEach(async () => {
  jest.restoreAllMocks();
  await peers.stop();
});

const rootOf = (name: string): string => peers.of(name).config.identity.dataRoot;
const LOG = "standalone/bookkeeper/0.log";

async function wrote(name: string, content: string): Promise<void> {
  await mkdir(join(rootOf(name), "pulsar/standalone/bookkeeper"), { recursive: true });
  await writeFile(join(rootOf(name), "pulsar", LOG), content);
}

/** Pulsar's directories on each peer, with the content of their log. */
async function held(): Promise<string[]> {
  const found = peers.all.map(async ({ name }) => {
    const dirs = (await readdir(rootOf(name))).filter((d) => d.startsWith("pulsar"));
    const read = dirs.map(async (d) => `${name} ${d}: ${await readFile(join(rootOf(name), d, LOG), "utf8")}`);
    return Promise.all(read);
  });
  return (await Promise.all(found)).flat().sort();
}

const running = (): string[] =>
  peers.all.flatMap(({ name, host }) =>
    host.docker.containers.some((c) => c.service === "pulsar") ? [name] : [],
  );

test("refuses to move Pulsar if its data is on a disk of its own", async () => {
  const { look } = PulsarData.prototype;
  jest.spyOn(PulsarData.prototype, "look").mockImplementation(async function (this: PulsarData) {
    return { ...(await look.call(this)), isMount: this.path.startsWith(rootOf("peer-2")) };
  });
  await expect(jobOf(peers, { from, to }).run(peers.elect("peer-1"))).rejects.toThrow(
    "a disk is mounted at Pulsar's data directory on peer-2: data on its own disk can't be moved",
  );
  expect(
    events(peers)
      .flat()
      .filter((e) => e.startsWith("remove")),
  ).toEqual([]);
  expect(unfinished(peers)).toBeUndefined();
});

const MOVED = ["peer-2 pulsar.moved: written before", "peer-3 pulsar: written before"];

test("moves Pulsar's data, and starts Pulsar there once nginx has freed its port", async () => {
  await jobOf(peers, { from, to }).run(peers.elect("peer-1"));
  expect(await held()).toEqual(MOVED);
  expect(running()).toEqual(["peer-3"]);
  const [first, second, third] = events(peers).map((all) => all.filter((e) => !/^(pull|mkdir) /.test(e)));
  expect(first).toEqual(["SIGHUP nginx"]);
  expect(second).toEqual(["remove pulsar", "SIGHUP nginx", "recreate coord"]);
  expect(third).toEqual(["SIGHUP nginx", "recreate pulsar", "remove coord"]);
  expect([pulsarHost(committed(peers).spec), unfinished(peers)]).toEqual(["peer-3", undefined]);
});

test("a new leader doesn't copy the data again if the move is done", async () => {
  const job = jobOf(peers, { from, to });
  await job.run(peers.elect("peer-1"), { until: "move pulsar" });
  job.done.delete("move pulsar");
  await wrote("peer-3", "written since");
  await job.run(peers.elect("peer-2"));
  expect(await held()).toEqual(["peer-2 pulsar.moved: written before", "peer-3 pulsar: written since"]);
  expect(running()).toEqual(["peer-3"]);
});

test("a new leader uses the complete copy that the old one had not put in place yet", async () => {
  const [source, target] = ["peer-2", "peer-3"].map((name) => new PulsarData(rootOf(name)));
  const { bytes } = await source!.look();
  await target!.receive(await source!.read(), bytes, new AbortController().signal);
  await source!.release();
  await jobOf(peers, { from, to }).run(peers.elect("peer-1"));
  expect(await held()).toEqual(MOVED);
  expect(running()).toEqual(["peer-3"]);
});

test("a rollback keeps what was written on the new host", async () => {
  await jobOf(peers, { from, to }, "0mijk2x9a-111111").run(peers.elect("peer-1"), { until: "move pulsar" });
  await wrote("peer-3", "written since");
  const back = { from, to: from, unfinished: to };
  await jobOf(peers, back, "0mijk2x9b-222222").run(peers.elect("peer-1"));
  expect(await held()).toEqual(["peer-2 pulsar: written since", "peer-3 pulsar.moved: written since"]);
  expect(running()).toEqual(["peer-2"]);
  expect(unfinished(peers)).toBeUndefined();
});

test("restarts Pulsar on its old host if the copy fails; the next attempt moves it", async () => {
  const late = jest.spyOn(PulsarData.prototype, "receive").mockRejectedValue(new Error("the line is cut"));
  const job = jobOf(peers, { from, to }, "0mijk2x9a-111111");
  await expect(job.run(peers.elect("peer-1"))).rejects.toThrow("peer-3: the line is cut");
  expect(job.lines).toContain("warn: Pulsar runs on peer-2 again");
  expect([running(), await held()]).toEqual([["peer-2"], ["peer-2 pulsar: written before"]]);
  late.mockRestore();
  await jobOf(peers, { from, to, unfinished: to }, "0mijk2x9b-222222").run(peers.elect("peer-1"));
  expect([running(), await held()]).toEqual([["peer-3"], MOVED]);
});

test("refuses an incomplete copy", async () => {
  const { look } = PulsarData.prototype;
  jest.spyOn(PulsarData.prototype, "look").mockImplementation(async function (this: PulsarData) {
    const found = await look.call(this);
    return { ...found, bytes: found.bytes + 7 };
  });
  await expect(jobOf(peers, { from, to }).run(peers.elect("peer-1"))).rejects.toThrow(
    "received 14 of 21 bytes of Pulsar's data",
  );
  expect([running(), await held()]).toEqual([["peer-2"], ["peer-2 pulsar: written before"]]);
});

describe("stops nothing if", () => {
  const untouched = async (): Promise<void> => {
    expect(running()).toEqual(["peer-2"]);
    expect([
      events(peers)
        .flat()
        .filter((e) => !e.startsWith("pull ")),
      unfinished(peers),
    ]).toEqual([[], undefined]);
  };

  test("the new host has too little space", async () => {
    jest.spyOn(PulsarData.prototype, "look").mockImplementation(async function (this: PulsarData) {
      const inPlace = this.path.startsWith(rootOf("peer-2"));
      return { inPlace, arrived: false, bytes: inPlace ? 2_000 : 0, freeBytes: 1_000, isMount: false };
    });
    await expect(jobOf(peers, { from, to }).run(peers.elect("peer-1"))).rejects.toThrow(
      "Pulsar holds 2000 bytes on peer-2, and peer-3 has 1000 left",
    );
    await untouched();
  });

  test("both hosts have data", async () => {
    await wrote("peer-3", "old data");
    await expect(jobOf(peers, { from, to }).run(peers.elect("peer-1"))).rejects.toThrow(
      "peer-2 and peer-3 both have Pulsar data: move away what you don't need, and try again",
    );
    await untouched();
  });

  test("the old host doesn't answer", async () => {
    await peers.of("peer-2").down();
    await expect(jobOf(peers, { from, to }).run(peers.elect("peer-1"))).rejects.toThrow(
      /peer-2: its daemon cannot/,
    );
    await untouched();
  });
});
