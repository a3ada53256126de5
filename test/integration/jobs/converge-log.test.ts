/** The switch from Pulsar to Woodpecker. */
import { setTimeout as sleep } from "node:timers/promises";
import type { ChangeParams } from "../../../lib/api/wire";
import { MILVUS_SESSIONS } from "../../../lib/milvus/sessions";
import { eventually } from "../../support/eventually";
import { temporaryDir } from "../../unit/daemon/support";
import { changed, committed, formed, jobOf } from "./converge-support";
import type { Peers, TestJob } from "./peers-support";

jest.setTimeout(60_000);

const SWITCH = "POST /management/wal/alter";
const [PULSAR, WOODPECKER] = [2, 4];
const dir = temporaryDir();
let peers: Peers;
let job: TestJob<ChangeParams>;

beforeEach(async () => {
  peers = await formed(dir.path(), { version: "v2.6.22" });
  for (const [i, { address }] of peers.spec.peers.entries()) {
    const session = JSON.stringify({ Address: `${address}:22125` });
    peers.store.put(`${MILVUS_SESSIONS}mixcoord-${i}`, session);
  }
  record("pulsar", PULSAR, PULSAR);
  job = jobOf(peers, { from: peers.spec, to: changed(peers, { queue: { kind: "woodpecker" } }) });
  job.done.add("backup"); // converge-backups tests it
});
afterEach(() => peers.stop());

/** Stores what Milvus does: its log, and a WALCheckpoint {message_id: {id: "m", WAL_name}, time_tick: 1} for each channel. */
function record(log: string, ...channels: number[]): void {
  peers.store.put("by-dev/config/mqtype", log);
  for (const [i, wal] of channels.entries()) {
    const checkpoint = String.fromCharCode(0x0a, 5, 0x0a, 1, 0x6d, 0x10, wal, 0x10, 1);
    peers.store.put(`by-dev/meta/streamingnode-meta/wal/dml_${i}/consume-checkpoint`, checkpoint);
  }
}

const requests = (): string[] => peers.of("peer-1").host.sentTo.filter((line) => line === SWITCH);
const restarts = (): string[][] =>
  peers.all.map(({ host }) => host.events.filter((event) => /^(remove|recreate) /.test(event)));

test("waits for every channel, and then restarts all streaming nodes before anything else", async () => {
  const ended = job.run(peers.elect("peer-1"));
  await eventually("the request", 10_000, async () => requests().length > 0);
  record("woodpecker", WOODPECKER, PULSAR);
  await sleep(2_500);
  expect(restarts()).toEqual([[], [], []]);
  record("woodpecker", WOODPECKER, WOODPECKER);
  await ended;
  for (const events of restarts()) {
    expect(events.slice(0, 3)).toEqual(["remove streamingnode", "recreate streamingnode", "recreate coord"]);
    expect(events.filter((event) => event.endsWith("streamingnode"))).toHaveLength(2);
  }
  expect(peers.of("peer-1").host.docker.graces.get("streamingnode")).toBe(2);
  expect(committed(peers).spec.queue.kind).toBe("woodpecker");
});

test("the next leader waits for the channels, and doesn't repeat the request", async () => {
  record("woodpecker", PULSAR, PULSAR);
  const ended = job.run(peers.elect("peer-1"));
  await sleep(2_500);
  expect([requests(), restarts()]).toEqual([[], [[], [], []]]);
  record("woodpecker", WOODPECKER, WOODPECKER);
  await ended;
});

test("doesn't request a switch whose end it couldn't observe", async () => {
  jest.spyOn(peers.store, "bytes").mockResolvedValue([]);
  await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(/was not requested.*no checkpoint/);
  expect([requests(), restarts()]).toEqual([[], [[], [], []]]);
});

test("fails at once if Milvus rejects the switch", async () => {
  const url = "http://127.0.0.11:9091/management/wal/alter";
  peers.of("peer-1").host.answers.set(url, { status: 500, body: '{"msg": "not now"}' });
  await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(/rejected the switch .*500 .*not now/);
  expect(restarts()).toEqual([[], [], []]);
});
