import type { PeerEvidence, ReformOptions } from "../../../../lib/api/rescue";
import { reform, type ReformWork } from "../../../../lib/daemon/rescue/reform";
import type { StepRunner } from "../../../../lib/daemon/rescue/steps";

const run = "20260102T030405Z-rescue-00000000";
const COPY = { file: `${run}.db`, sha256: "ab", bytes: 1 };

/** Peers that do all steps except those in `failing`, and record what they were asked. */
class Peers {
  readonly asked: string[] = [];
  readonly params: Record<string, object> = {};
  readonly failing = new Set<string>();
  /** What each peer finds in its data once etcd has stopped. */
  readonly frozen: Record<string, { revision?: number; problem?: string }> = {};

  readonly step = (async (peer: string, step: string, params: object): Promise<object> => {
    this.params[step] = params;
    this.asked.push(`${step} ${peer}`);
    if (this.failing.has(`${step} ${peer}`)) throw new Error(`${peer}: no room`);
    const answers = { freeze: this.frozen[peer] ?? {}, copy: COPY, fetch: { fetched: true } };
    return (answers as Record<string, object>)[step] ?? {};
  }) as unknown as StepRunner;

  form(peers: PeerEvidence[], request: ReformOptions = {}, more: Partial<ReformWork> = {}) {
    return reform({ run, peers, request, step: this.step, say: () => undefined, ...more });
  }
}

const alone = (n: number): PeerEvidence => ({ peer: `peer-${n}`, etcd: "alone", revision: 1 });

test("chooses the source after etcd has stopped, and does each step on all peers before the next", async () => {
  const peers = new Peers();
  Object.assign(peers.frozen, { "peer-1": { revision: 5 }, "peer-2": { revision: 6 } });
  const { source, members } = await peers.form([alone(1), alone(2)]);
  expect([source.peer, members]).toEqual(["peer-2", ["peer-1", "peer-2"]]);
  expect(peers.asked).toEqual([
    "freeze peer-1",
    "freeze peer-2",
    "copy peer-2",
    "fetch peer-1",
    "prepare peer-1",
    "prepare peer-2",
    "swap peer-1",
    "swap peer-2",
    "start peer-1",
    "start peer-2",
  ]);
});

test.each(["freeze peer-2", "copy peer-1", "fetch peer-2", "prepare peer-2"])(
  "starts everything again with the old data if %s fails",
  async (failing) => {
    const peers = new Peers();
    peers.frozen["peer-1"] = { revision: 5 };
    peers.failing.add(failing);
    await expect(peers.form([alone(1), alone(2)])).rejects.toThrow(/no room/);
    expect(peers.asked.slice(-2)).toEqual(["thaw peer-1", "thaw peer-2"]);
    expect(peers.asked.filter((a) => a.startsWith("swap"))).toEqual([]);
  },
);

test("starts nothing after a failed swap, because old and new data would form two etcds", async () => {
  const peers = new Peers();
  peers.frozen["peer-1"] = { revision: 5 };
  peers.failing.add("swap peer-2");
  await expect(peers.form([alone(1), alone(2)])).rejects.toThrow(
    /swap failed: peer-2: no room; fix that and run/,
  );
  expect(peers.asked.filter((a) => /thaw|start/.test(a))).toEqual([]);
});

test("refuses a rejoin if data of the majority is unreadable, because it may be the newest", async () => {
  const peers = new Peers();
  Object.assign(peers.frozen, { "peer-1": { revision: 5 }, "peer-2": { problem: "damaged" } });
  const majority = [alone(1), alone(2)].map((p) => ({ ...p, etcd: "serving" }) as const);
  await expect(peers.form([...majority, alone(3)], { rejoin: true })).rejects.toThrow(/peer-2: damaged/);
  expect(peers.asked.filter((a) => a.startsWith("thaw"))).toHaveLength(3);
});

test("stops Milvus on peers without etcd, too, and starts it only after the log is moved", async () => {
  const peers = new Peers();
  peers.frozen["peer-1"] = { revision: 5 };
  const moved = { segments: 2, bytes: 9, folder: "f" };
  const moveLog = async () => (peers.asked.push("move"), moved);
  const result = await peers.form([alone(1), { peer: "peer-6", etcd: "none" }], {}, { moveLog });
  expect(result).toMatchObject({ members: ["peer-1"], movedLog: moved });
  expect(peers.asked).toEqual([
    ...["freeze peer-1", "freeze peer-6", "copy peer-1", "prepare peer-1", "swap peer-1", "swap peer-6"],
    ...["startEtcd peer-1", "startEtcd peer-6", "move", "start peer-1", "start peer-6"],
  ]);
});

test("doesn't start Milvus if the log can't be moved", async () => {
  const peers = new Peers();
  peers.frozen["peer-1"] = { revision: 5 };
  const moveLog = () => Promise.reject(new Error("timeout"));
  await expect(peers.form([alone(1)], {}, { moveLog })).rejects.toThrow(
    /Milvus stays stopped.*timeout.*run the command again/,
  );
  expect(peers.asked.at(-1)).toBe("startEtcd peer-1");
});

test.each([
  [900, undefined],
  [1_000_000_005, 2_000_000_000],
  [2_000_000_900, 3_000_000_000],
])("revisions never go back after a daemon has seen %i", async (seenRevision, bump) => {
  const peers = new Peers();
  peers.frozen["peer-1"] = { revision: 5 };
  await peers.form([alone(1)], {}, { seenRevision });
  expect(peers.params.prepare).toMatchObject({ bump });
});
