/** What happens to VMs when their milvus_peers change. */
import { readFileSync } from "node:fs";
import { PEER_KEY, UNRECORDED_FILE } from "../../lib/cluster/paths";
import type { FakeVm } from "./support/fake-vm";
import { FakeVms } from "./support/fake-vms";
import { milvusWorkspace } from "./support/milvus";
import { terraformOf, type Program } from "./support/peers-program";
import { errorsOf, unboxed, type Workspace } from "./support/workspace";

jest.setTimeout(600_000);

let fake: FakeVms;
let workspace: Workspace;

/** All tests use one cluster, and build on each other in order. */
beforeAll(async () => {
  fake = await FakeVms.start(4);
  workspace = await milvusWorkspace("");
  program({});
  expect(unboxed((await workspace.apply()).output)).toContain("Apply complete! Resources: 5 added");
});
afterAll(async () => {
  workspace.remove();
  await fake.stop();
});

const program = (o: Program): void => workspace.write("main.tf.json", terraformOf(fake, o));
/** Ids of the peers in the program, after all of them were renamed. */
const IDS = ["a", "b", "c"];

/** Evidence that VMs were not changed: their keys, their containers, and the changes of the cluster. */
const untouched = (vms: readonly number[] = [1, 2, 3]): object => ({
  keys: vms.map((n) => readFileSync(fake.vm(n).at(PEER_KEY), "utf8")),
  services: vms.map((n) => fake.vm(n).services),
  states: vms.map((n) => fake.stateOf(fake.vm(n))),
  jobs: [...fake.jobs],
});

async function expectSettled(): Promise<void> {
  const { code, output } = await workspace.plan();
  expect(output).toContain("No changes");
  expect(code).toBe(0);
}

async function addressOf(resource: RegExp): Promise<string> {
  const { output } = await workspace.terraform(["state", "list"]);
  return output.split("\n").find((line) => resource.test(line))!;
}
const THIRD = /vectors_(c|peer-3)_/;
const CLUSTER = /milvus_cluster/;

test("another id of a peer in the program changes nothing", async () => {
  program({ ids: ["peer-1", "peer-2", "db-3"] });
  const { output } = await workspace.apply();
  expect(output).toContain("has moved to");
  expect(output).toContain("0 added, 0 changed, 0 destroyed");
});

describe("a VM that stays the same is neither prepared again nor cleaned", () => {
  const lose = async (part: RegExp): Promise<unknown> =>
    workspace.terraform(["state", "rm", await addressOf(part)]);

  test.each<[string, () => Promise<unknown>, () => Promise<string[]>]>([
    [
      "if peers get other ids without moved blocks",
      async () => program({ ids: IDS, moves: false }),
      async () => [],
    ],
    ["when its milvus_peer is lost from the state", () => lose(THIRD), async () => []],
    ["by -replace", async () => undefined, async () => [`-replace=${await addressOf(THIRD)}`]],
    ["when the milvus_cluster is lost from the state", () => lose(CLUSTER), async () => []],
  ])("%s", async (_, before, options) => {
    const found = untouched();
    await before();
    expect(errorsOf(await workspace.terraform(["apply", "-auto-approve", ...(await options())]))).toBe("");
    expect(untouched()).toEqual(found);
    await expectSettled();
  });
});

test("refuses to swap the VMs of two peers, also if -target excludes the cluster", async () => {
  const before = untouched();
  program({ ids: IDS, vms: [4, 1, 2] });
  const { output: all } = await workspace.terraform(["state", "list"]);
  const targets = all.split("\n").filter((line) => line.startsWith("milvus_peer"));
  for (const target of [[], ...targets.map((address) => [`-target=${address}`])]) {
    const { code, output } = await workspace.plan(...target);
    expect(code).toBe(1);
    expect(unboxed(output)).toMatch(
      /Cannot change address of peer-\d .* a VM can't go from one peer to another/,
    );
  }
  expect(untouched()).toEqual(before);
});

test.each([
  ["a member", 3, 4],
  ["forming the cluster", 4, 3],
  ["joining the cluster", 3, 4],
])(
  "a VM that is %s and replaced with -target keeps running until it has left the cluster",
  async (is, from, to) => {
    const vm = fake.vm(from);
    if (is !== "a member") fake.interrupt(vm, is === "forming the cluster" ? "forming" : "joining");
    const before = untouched([1, 2, from]);
    program({ ids: IDS, vms: [1, 2, to] });
    const target = `-target=${await addressOf(THIRD)}`;
    const partly = await workspace.terraform(["apply", "-auto-approve", target]);
    expect(unboxed(partly.output)).toContain("peer-3 was left as it is: it is still a member of its cluster");
    expect(untouched([1, 2, from])).toEqual(before);
    fake.resume(vm);
    expect(errorsOf(await workspace.apply())).toBe("");
    expect(fake.jobs.at(-1)!.join("\n")).toContain(`remove peer-3 at ${vm.address} from etcd`);
    await expectSettled();
  },
);

/** A change was interrupted in which a VM joins as another peer-3. */
function joins(vm: FakeVm): void {
  const { generation, spec } = fake.inForce!;
  const wanted = { ...spec, peers: [...spec.peers, { ...spec.peers[2]!, address: vm.address }] };
  fake.inForce = { generation, spec, unfinished: { job: "1", spec: wanted } };
  fake.interrupt(vm, "joining");
  vm.write("services/etcd");
}

test("destroying a cluster leaves nothing on its VMs, with or without their daemons", async () => {
  program({ ids: IDS, vms: [1, 2, 4], cluster: { deletionProtection: false } });
  expect(errorsOf(await workspace.apply())).toBe("");
  fake.vm(2).remove("containers/milvus-onprem");
  joins(fake.vm(3));
  fake.vm(1).write("nft-table");
  expect((await workspace.terraform(["destroy", "-auto-approve"])).output).toContain("5 destroyed");
  expect(fake.vm(1).has("nft-table")).toBe(false);
  expect(fake.vm(3).services).toEqual([]);
  for (const n of [1, 2, 4]) {
    expect(fake.vm(n).services).toEqual([]);
    expect(fake.vm(n).has("etc/milvus-onprem")).toBe(false);
    expect(fake.vm(n).runsDaemon).toBe(false);
  }
});

test("if forming has failed, destroying the milvus_peers cleans their VMs", async () => {
  program({ vms: [1, 2, 4], cluster: { deletionProtection: false } });
  expect(errorsOf(await workspace.apply())).toBe("");
  // As if terraform was killed before it recorded the cluster.
  await workspace.terraform(["state", "rm", await addressOf(CLUSTER)]);
  for (const n of [1, 2, 4]) fake.vm(n).write(UNRECORDED_FILE);
  fake.interrupt(fake.vm(4), "forming");
  expect((await workspace.terraform(["destroy", "-auto-approve"])).output).toContain("4 destroyed");
  for (const n of [1, 2, 4]) expect([fake.vm(n).services, fake.vm(n).runsDaemon]).toEqual([[], false]);
});
