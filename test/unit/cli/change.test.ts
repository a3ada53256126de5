import type { JoinTerms, SpecReply } from "../../../lib/api/wire";
import { openAdmission } from "../../../lib/cli/vm/admission-client";
import { comingPlace, takePlace, type ComingPlace, type PlaceOptions } from "../../../lib/cli/vm/place";
import { planChange } from "../../../lib/plan/change";
import { withoutPeer, withPeer, withPulsarOn, withVersion } from "../../../lib/cluster/edit";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { specOf } from "../daemon/support";
import { FakeCluster, FakeDaemon } from "./fake-daemon";
import { Terminal } from "./terminal";

const three = specOf("/data");
const VM4 = { name: "vm4", address: "198.18.0.14", instance: "abc" };
const four = withPeer(three, VM4).spec!;
const ASKED = "GET /spec?linearizable=true";

let cluster: FakeCluster;
let daemon: FakeDaemon;
let terminal: Terminal;
beforeEach(async () => {
  cluster = await FakeCluster.create();
  daemon = await FakeDaemon.start(cluster);
  terminal = new Terminal();
  await terminal.learn(cluster, daemon.endpoint);
});
afterEach(async () => {
  await daemon.stop();
  terminal.close();
});

const inForce = (spec: ClusterSpec): void => {
  const reply: SpecReply = { generation: 1, digest: "d", spec };
  daemon.instead[ASKED] = [[200, reply]];
};
const submitted = (): unknown[] => daemon.asked("POST /jobs").map(({ body }) => body.params);

describe.each<[string, string, ClusterSpec, ClusterSpec]>([
  ["upgrade", "v2.3.4", three, withVersion(three, "v2.3.4").spec!],
  ["remove-node", "vm4", four, withoutPeer(four, "vm4").spec!],
  ["internal-ports", "closed", three, { ...three, security: { ...three.security, internalPorts: "closed" } }],
  ["migrate-pulsar", "peer-3", three, withPulsarOn(three, "peer-3").spec!],
])("%s %s", (command, given, from, to) => {
  const steps = planChange(from, to).steps.map(({ title }, i) => `${i + 1}. ${title}`);
  beforeEach(() => inForce(from));

  test("submits the change whose steps --dry-run shows", async () => {
    const shown = await terminal.run(command, given, "--dry-run");
    expect([shown.code, shown.stdout.trimEnd().split("\n")]).toEqual([0, steps]);
    expect(submitted()).toEqual([]);
    inForce(from);
    const { code, stdout } = await terminal.run(command, given, "--yes");
    expect([code, stdout]).toEqual([0, expect.stringContaining("converge succeeded")]);
    expect(submitted()).toEqual([{ from, to }]);
  });

  test("shows the steps, but changes nothing without a confirmation", async () => {
    const { code, stderr } = await terminal.run(command, given);
    expect([code, stderr]).toEqual([2, expect.stringContaining("use --yes")]);
    for (const step of steps) expect(stderr).toContain(step);
    expect(submitted()).toEqual([]);
  });
});

test.each<[string[], number, RegExp]>([
  [["upgrade", "v2.7.1"], 1, /"v2\.7\.1" is not a Milvus version/],
  [["remove-node", "peer-9"], 2, /no peer "peer-9"; did you mean "peer-1"\?; its peers are peer-1, peer-2/],
  [["remove-node", "peer-2"], 1, /peer-2 runs Pulsar: move that first/],
  [["remove-node", "peer-3"], 1, /whose hosts are immutable[\s\S]*--replace peer-3/],
  [["migrate-pulsar", "peer-9"], 1, /"peer-9" is not a peer/],
])("%j is refused, with the reason", async (argv, exit, why) => {
  inForce(three);
  const { code, stderr } = await terminal.run(...argv, "--yes");
  expect([code, stderr]).toEqual([exit, expect.stringMatching(why)]);
  expect(submitted()).toEqual([]);
});

test("upgrade follows a job that already makes the same change, and submits no other", async () => {
  inForce(three);
  await terminal.run("upgrade", "v2.3.4", "--yes");
  const job = { ...cluster.jobs.get("job-1"), state: "running" };
  inForce(three);
  daemon.instead["GET /jobs?type=converge&state=running"] = [[200, { jobs: [job] }]];
  const { code, stdout } = await terminal.run("upgrade", "v2.3.4", "--yes");
  expect([code, stdout]).toEqual([0, expect.stringContaining("job job-1")]);
  expect(submitted()).toHaveLength(1);
});

test("upgrade does nothing if the cluster already runs that version", async () => {
  inForce(three);
  const { code, stdout } = await terminal.run("upgrade", three.version);
  expect([code, stdout]).toEqual([0, "the cluster already runs that version\n"]);
});

describe("a VM that joins a formed cluster", () => {
  const terms: JoinTerms = {
    clusterId: "c1",
    clusterName: "vectors",
    daemonVersion: "1",
    daemonPort: 1,
    dataRoot: "/data",
    mountPoints: [],
    dataDirs: [],
    requiredPorts: [],
    expected: 4,
    formed: true,
    peers: [...three.peers],
  };
  const asked = (): unknown[] => daemon.asked("POST /join/place").map(({ body }) => body);
  const coming = async (name: string, o: PlaceOptions = {}): Promise<ComingPlace> => {
    inForce(three);
    const admission = await openAdmission(daemon.endpoint, cluster.token);
    return comingPlace(admission, terms, { self: { ...VM4, name }, o });
  };

  test("is added by a change of the cluster", async () => {
    const place = await coming("vm4");
    expect(place.change).toMatchObject({ from: three, to: four });
    const { state } = await takePlace(place, "json");
    expect([state, asked()]).toEqual(["succeeded", [expect.objectContaining(VM4)]]);
  });

  test("follows the job that is already adding it", async () => {
    await takePlace(await coming("vm4"), "json");
    const job = { ...cluster.jobs.get("job-1"), params: { from: three, to: four }, state: "running" };
    daemon.instead["GET /jobs?type=converge&state=running"] = [[200, { jobs: [job] }]];
    const place = await coming("vm4");
    expect(place.job).toMatchObject({ id: "job-1" });
    expect((await takePlace(place, "json")).id).toBe("job-1");
    expect(asked()).toHaveLength(1);
  });

  test("can replace a lost VM, and needs --pulsar-host if that VM ran Pulsar", async () => {
    const { change } = await coming("peer-3", { replace: "peer-3" });
    expect(change.to.peers.map(({ address }) => address)).toEqual([
      "198.18.0.11",
      "198.18.0.12",
      "198.18.0.14",
    ]);
    await expect(coming("peer-2", { replace: "peer-2" })).rejects.toThrow(/peer-2 ran Pulsar.*--pulsar-host/);
    const { change: both } = await coming("peer-2", { replace: "peer-2", pulsarHost: "peer-1" });
    expect(both.to.queue).toMatchObject({ host: "peer-1", lostHost: "peer-2" });
  });

  test("can't use the name of a peer, or replace a peer that doesn't exist", async () => {
    await expect(coming("peer-3")).rejects.toThrow(
      /belongs to the peer at 198\.18\.0\.13.*--replace peer-3/s,
    );
    await expect(coming("vm9", { replace: "vm9" })).rejects.toThrow(/has no peer "vm9"/);
  });
});
