import { NO_HISTORY } from "../../../lib/daemon/supervisor/containers/history";
import type { ClusterSnapshot } from "../../../lib/daemon/supervisor/snapshot";
import { StaleLocks } from "../../../lib/daemon/supervisor/stale-locks";
import { Tasks } from "../../../lib/daemon/supervisor/tasks";
import { spec } from "../cluster/fixture";
import { QUIET } from "./support";

const WOODPECKER = spec({ version: "v2.6.22", queue: undefined });

/** The reports of peers that can't reach peer-3. */
const accusing = (...peers: string[]): ClusterSnapshot["reports"] =>
  new Map(
    peers.map((peer) => [
      peer,
      { links: [{ to: "peer-3", loss: 1, downMs: 2_000 }], failed: [], failovers: 0, alerts: [] },
    ]),
  );
const DEAD = { reports: accusing("peer-1", "peer-2") };
const RESTARTED = {
  containers: {
    components: [],
    restarts: new Map(),
    history: new Map([["minio", { ...NO_HISTORY, startedMs: 0 }]]),
  },
};

/** The requests of one supervisor, with ticks after 0, 5 and 60 s. */
async function requests(known: Partial<ClusterSnapshot>, out?: string): Promise<string[]> {
  const made: string[] = [];
  let nowMs = 0;
  const tasks = new Tasks(() => nowMs, console);
  const releaseLocks = async (_: unknown, via: string, owner: string, ageMs: number): Promise<number> =>
    made.push(`${owner} via ${via}, older than ${ageMs}`);
  const locks = new StaleLocks({ events: { record: () => undefined }, releaseLocks }, tasks);
  for (nowMs of [0, 5_000, 60_000]) {
    locks.tick({ ...QUIET, spec: WOODPECKER, ...known, nowMs }, out);
    await tasks.settled();
  }
  return made;
}

test("the first remaining peer releases the locks of one that is dead or out of service", async () => {
  const expected = ["peer-3 via peer-1, older than 0", "peer-3 via peer-1, older than 5000"];
  expect(await requests(DEAD)).toEqual(expected);
  expect(await requests({}, "peer-3")).toEqual(expected);
  expect(await requests({ ...DEAD, self: "peer-2" })).toEqual([]);
});

test("a peer releases the locks from before its MinIO restarted, through another node", async () => {
  expect(await requests(RESTARTED)).toEqual([
    "peer-1 via peer-2, older than 0",
    "peer-1 via peer-2, older than 5000",
  ]);
});

test.each<[string, Partial<ClusterSnapshot>]>([
  ["only a minority can't reach the peer", { reports: accusing("peer-1") }],
  ["automatic actions are off", { ...DEAD, ...RESTARTED, mayAct: false }],
  ["the queue isn't Woodpecker", { ...DEAD, ...RESTARTED, spec: spec() }],
])("no lock is released if %s", async (_, known) => {
  expect(await requests(known)).toEqual([]);
});
