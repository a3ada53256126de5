import type { Blocked } from "../../../../lib/daemon/silence/barrier";
import {
  SilenceWatch,
  type SilenceOptions,
  type Standing,
} from "../../../../lib/daemon/silence/silence-watch";

const PEERS = [
  { name: "peer-2", address: "198.18.0.12" },
  { name: "peer-3", address: "198.18.0.13" },
];

/** Peer 1 of three, at a clock that the test moves. */
class Trial {
  nowMs = 0;
  /** Peers whose machine does not answer this one. */
  readonly deaf = new Set<string>();
  /** What other daemons say, by the peer that is asked; one that is missing does not answer. */
  readonly heardBy: Record<string, Record<string, number>> = { "peer-2": {}, "peer-3": {} };
  readonly blocked: Blocked[] = [];
  readonly ended: string[] = [];
  readonly said: string[] = [];
  readonly tried: Standing[] = [];
  hanging: string | undefined;
  etcdHasQuorum = true;
  nftWorks = true;
  readonly watch: SilenceWatch;

  constructor(o: Partial<SilenceOptions> = {}) {
    const say = (text: unknown): void => void this.said.push(String(text));
    this.watch = new SilenceWatch({
      peers: PEERS,
      now: () => this.nowMs,
      answers: async ({ name }, before) => {
        if (name === "peer-3") this.tried.push(before);
        return !this.deaf.has(name);
      },
      heardBy: async ({ name }) => this.heardBy[name] ?? Promise.reject(new Error("no answer")),
      resolve: ({ address }) => [address],
      block: async (blocked) => {
        if (!this.nftWorks) throw new Error("nft failed (exit code 1): Operation not permitted");
        this.blocked.push(blocked);
      },
      endSessions: async ({ name }) => {
        if (!this.etcdHasQuorum) throw new Error("no leader");
        this.ended.push(name);
      },
      hangingEtcd: () => this.hanging,
      log: { info: say, warn: say } as unknown as SilenceOptions["log"],
      ...o,
    });
  }

  async looks(n: number): Promise<void> {
    for (let i = 0; i < n; i += 1) {
      await this.watch.tick();
      this.nowMs += 500;
    }
  }
}

test("connections to a peer that nobody hears are reset, and its sessions are ended", async () => {
  const trial = new Trial();
  await trial.looks(1);
  trial.deaf.add("peer-3");
  await trial.looks(2);
  expect([trial.blocked, trial.ended]).toEqual([[], []]);
  await trial.looks(1);
  expect([trial.blocked, trial.ended]).toEqual([
    [{ peers: ["198.18.0.13"], ownEtcd: undefined }],
    ["peer-3"],
  ]);
  expect(trial.said).toEqual([
    "peer-3 (198.18.0.13) does not answer any peer: connections to it are reset until it does",
  ]);
});

test("all ports are tried when one does not answer; once the peer is silent, only the port that is never blocked", async () => {
  const trial = new Trial();
  trial.deaf.add("peer-3");
  await trial.looks(4);
  expect(trial.tried).toEqual(["heard", "missed", "missed", "silent"]);
});

test("a peer that another one has just heard is left alone: the fault is between the two", async () => {
  const trial = new Trial();
  trial.deaf.add("peer-3");
  trial.heardBy["peer-2"] = { "peer-3": 400 };
  await trial.looks(20);
  expect([trial.blocked, trial.ended, trial.said]).toEqual([[], [], []]);
  trial.heardBy["peer-2"] = { "peer-3": 1_900 };
  await trial.looks(1);
  expect(trial.ended).toEqual(["peer-3"]);
});

test("a daemon that does not answer can't speak for a peer", async () => {
  const trial = new Trial();
  delete trial.heardBy["peer-2"];
  trial.deaf.add("peer-3");
  await trial.looks(4);
  expect(trial.ended).toEqual(["peer-3"]);
});

test("a peer that is cut off itself ends no sessions, not even when it is back", async () => {
  const trial = new Trial();
  trial.deaf.add("peer-2").add("peer-3");
  await trial.looks(10);
  trial.deaf.delete("peer-2");
  trial.etcdHasQuorum = true;
  await trial.looks(1);
  expect([trial.blocked.length > 0, trial.ended]).toEqual([true, []]);
  trial.deaf.clear();
  await trial.looks(10);
  expect(trial.ended).toEqual([]);
});

test("a peer that returns through one link first asks the others again before it ends sessions", async () => {
  const trial = new Trial();
  trial.deaf.add("peer-2").add("peer-3");
  await trial.looks(10);
  trial.deaf.delete("peer-2");
  trial.heardBy["peer-2"] = { "peer-3": 400 };
  await trial.looks(20);
  expect([trial.ended, trial.blocked.at(-1)?.peers]).toEqual([[], []]);
  trial.heardBy["peer-2"] = { "peer-3": 1_900 };
  await trial.looks(1);
  expect(trial.ended).toEqual(["peer-3"]);
});

test("a retry ends no sessions of a peer that another one hears by then", async () => {
  const trial = new Trial();
  trial.deaf.add("peer-3");
  trial.etcdHasQuorum = false;
  await trial.looks(8);
  trial.heardBy["peer-2"] = { "peer-3": 400 };
  await trial.looks(2);
  trial.etcdHasQuorum = true;
  await trial.looks(8);
  expect([trial.ended, trial.blocked.at(-1)?.peers]).toEqual([[], []]);
});

test("a peer whose address is unknown is neither blocked nor reported as heard", async () => {
  const trial = new Trial({ answers: async () => undefined });
  await trial.looks(20);
  expect([trial.blocked, trial.ended, trial.watch.ages, trial.watch.hearsMost()]).toEqual([[], [], {}, true]);
});

test("after a standstill of this VM, one missed answer has no consequences", async () => {
  const trial = new Trial();
  await trial.looks(1);
  trial.nowMs += 60_000;
  trial.deaf.add("peer-2").add("peer-3");
  await trial.looks(1);
  trial.deaf.clear();
  await trial.looks(5);
  expect(trial.blocked).toEqual([]);
});

test("connections are blocked until the peer's first answer", async () => {
  const trial = new Trial();
  trial.deaf.add("peer-3");
  await trial.looks(4 + 6);
  expect(trial.blocked.length).toBe(3);
  trial.deaf.clear();
  await trial.looks(3);
  expect(trial.blocked.length).toBe(4);
  expect(trial.blocked.at(-1)).toEqual({ peers: [], ownEtcd: undefined });
  expect(trial.said.at(-1)).toBe("peer-3 (198.18.0.13) answers again: connections to it are allowed");
});

test("sessions are ended once, as soon as etcd has a quorum again", async () => {
  const trial = new Trial();
  trial.deaf.add("peer-3");
  trial.etcdHasQuorum = false;
  await trial.looks(8);
  expect(trial.ended).toEqual([]);
  trial.etcdHasQuorum = true;
  await trial.looks(8);
  expect(trial.ended).toEqual(["peer-3"]);
});

test("connections to this peer's own member of etcd are blocked while it hangs", async () => {
  const trial = new Trial();
  await trial.looks(2);
  trial.hanging = "198.18.0.11";
  await trial.looks(1);
  trial.hanging = undefined;
  await trial.looks(2);
  expect(trial.blocked).toEqual([
    { peers: [], ownEtcd: "198.18.0.11" },
    { peers: [], ownEtcd: undefined },
  ]);
});

test("if connections can't be reset, the log says why, once, and sessions are ended all the same", async () => {
  const trial = new Trial();
  trial.nftWorks = false;
  trial.deaf.add("peer-3");
  await trial.looks(20);
  expect(trial.said.filter((line) => line.includes("nft"))).toEqual([
    "connections to a peer that does not answer cannot be reset: nft failed (exit code 1): Operation not permitted",
  ]);
  expect(trial.ended).toEqual(["peer-3"]);
});

test("a daemon that stops blocks nothing any more", async () => {
  const trial = new Trial();
  trial.deaf.add("peer-3");
  await trial.looks(4);
  await trial.watch.stop();
  expect(trial.blocked.at(-1)).toEqual({ peers: [], ownEtcd: undefined });
});
