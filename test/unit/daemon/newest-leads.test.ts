import type { Job } from "../../../lib/api/wire";
import { Election } from "../../../lib/daemon/election/election";
import { NewestLeads } from "../../../lib/daemon/election/newest-leads";
import type { Snapshot } from "../../../lib/daemon/store/records";
import { soon } from "./jobs-support";
import { MemoryLog, MemoryStore, specOf } from "./support";
import { keyFeed } from "../../support/key-feed";

const { peers } = specOf("/data");
const [own, other] = peers;
let asked: string[];
beforeEach(() => void (asked = []));

function newest(
  version: string,
  leader: { peer: string; version: string },
  state?: Job["state"],
): NewestLeads {
  const jobs = new Map(
    state ? [["1", { value: { state } as Job, modRevision: "1" }]] : [],
  ) as Snapshot["jobs"];
  return new NewestLeads({
    self: own!.name,
    version,
    peers: () => peers,
    log: new MemoryLog().log,
    known: () => ({ leader: { peer: leader.peer, term: "7" }, jobs }),
    daemonOf: ({ name }) => ({
      version: async () => ({ version: leader.version, node: "" }),
      stepDown: async () => void asked.push(name),
    }),
  });
}

test.each([
  ["0.2.0", "0.1.0", ["peer-2"]],
  ["0.10.0", "0.9.1", ["peer-2"]],
  ["0.2.0", "0.2.0", []],
  ["0.2.0", "0.3.0", []],
])("a daemon of %s asks a leader of %s to step down: %j", async (version, older, expected) => {
  await newest(version, { peer: other!.name, version: older }).tick();
  expect(asked).toEqual(expected);
});

test("asks nobody while a job is running, or if the leader is not another member", async () => {
  await newest("0.2.0", { peer: other!.name, version: "0.1.0" }, "running").tick();
  await newest("0.2.0", { peer: "milvus", version: "0.1.0" }).tick();
  await newest("0.2.0", { peer: own!.name, version: "0.1.0" }).tick();
  expect(asked).toEqual([]);
  await newest("0.2.0", { peer: other!.name, version: "0.1.0" }, "succeeded").tick();
  expect(asked).toEqual([other!.name]);
});

test("during an upgrade, the first daemon of the new release soon leads, and stays the leader", async () => {
  const store = new MemoryStore();
  const versions: Record<string, string> = { "peer-1": "0.2.0", "peer-2": "0.1.0", "peer-3": "0.1.0" };
  const elections = new Map(
    peers.map(({ name }) => [
      name,
      new Election({
        store,
        subscribe: keyFeed(store, "/leader"),
        key: "/leader",
        candidate: name,
        ttlSeconds: 1,
      }),
    ]),
  );
  const leader = () => {
    const found = store.kv.get("/leader");
    return found && { peer: found.value, term: found.createRevision };
  };
  const upgraded = new NewestLeads({
    self: "peer-1",
    version: "0.2.0",
    peers: () => peers,
    log: new MemoryLog().log,
    tickMs: 5,
    known: () => ({ leader: leader(), jobs: new Map() }),
    daemonOf: ({ name }) => ({
      version: async () => ({ version: versions[name]!, node: "" }),
      stepDown: () => elections.get(name)!.stepDown(),
    }),
  });
  elections.get("peer-2")!.start();
  await soon("an old daemon leads", () => leader()?.peer === "peer-2");
  elections.get("peer-3")!.start();
  elections.get("peer-1")!.start();
  upgraded.start();
  await soon("the new one leads", () => elections.get("peer-1")!.term() !== undefined);
  await new Promise((resolve) => setTimeout(resolve, 50));
  expect(leader()?.peer).toBe("peer-1");
  await upgraded.stop();
  await Promise.all([...elections.values()].map((election) => election.stop()));
});
