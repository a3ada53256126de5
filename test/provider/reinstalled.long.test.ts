/** VMs that were reinstalled: they are empty, and have other host keys. */
import { FakeVms } from "./support/fake-vms";
import { milvusWorkspace } from "./support/milvus";
import { terraformOf } from "./support/peers-program";
import { errorsOf, unboxed, type Workspace } from "./support/workspace";

jest.setTimeout(300_000);

let fake: FakeVms;
let workspace: Workspace;

/** The tests build on each other in order. */
beforeAll(async () => {
  fake = await FakeVms.start(3);
  workspace = await milvusWorkspace("");
  program();
  expect(errorsOf(await workspace.apply())).toBe("");
});
afterAll(async () => {
  workspace.remove();
  await fake.stop();
});

/** With the current host keys of the VMs. */
const program = (): void => workspace.write("main.tf.json", terraformOf(fake, { pinned: true }));

async function expectHealthy(): Promise<void> {
  expect(fake.all.map((vm) => fake.stateOf(vm))).toEqual(["member", "member", "member"]);
  expect(fake.all.flatMap((vm, i) => fake.lostOn(vm, `peer-${i + 1}`))).toEqual([]);
  expect((await workspace.plan()).output).toContain("No changes");
}

test("a reinstalled VM joins with one apply, once the program has its new host key", async () => {
  await fake.vm(2).reinstall();
  program();
  const applied = await workspace.apply();
  expect(errorsOf(applied)).toBe("");
  expect(unboxed(applied.output)).toMatch(/peer-2\S* must be replaced .* # forces replacement/);
  await expectHealthy();
});

test("another host key of a VM that is still a member replaces nothing", async () => {
  await fake.vm(3).changeHostKey();
  program();
  const jobs = fake.jobs.length;
  const { output } = await workspace.apply();
  expect(output).toContain("0 added, 2 changed, 0 destroyed");
  expect(fake.jobs).toHaveLength(jobs);
  await expectHealthy();
});

test("if all VMs were reinstalled, the plan fails, and says how to get the data back", async () => {
  await Promise.all(fake.all.map((vm) => vm.reinstall()));
  fake.inForce = undefined; // no VM knows the cluster any more
  program();
  const { code, output } = await workspace.plan();
  expect(code).toBe(1);
  expect(unboxed(output)).toContain("If their data is lost already, restore the cluster from a backup");
  const { output: all } = await workspace.terraform(["state", "list"]);
  await workspace.terraform(["state", "rm", /^milvus_cluster\S*/m.exec(all)![0]]);
  expect(errorsOf(await workspace.apply())).toBe("");
  await expectHealthy();
});
