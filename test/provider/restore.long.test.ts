/** A cluster that is formed from a backup: its plan, and what happens if something goes wrong. */
import type { BackupSummary } from "../../lib/api/wire";
import { FakeCluster } from "./support/fake-cluster";
import { milvusWorkspace } from "./support/milvus";
import { unboxed, type Workspace } from "./support/workspace";

jest.setTimeout(180_000);

const OUTSIDE = {
  backups: '{ target = { s3 = { endpoint = "https://s3.example", bucket = "backups" } } }',
  backup_access_key: '"key"',
  backup_secret_key: '"backup-secret-81f2"',
};
const FROM = { ...OUTSIDE, restore_from: '{ backup = "latest" }' };
const backup = (name: string, state: BackupSummary["state"] = "complete"): BackupSummary => ({
  name,
  state,
  bytes: 1,
});

let fake: FakeCluster;
let workspace: Workspace;

async function begin(more: Record<string, string>, backups: BackupSummary[]): Promise<void> {
  fake = await FakeCluster.start();
  fake.backups = backups;
  workspace = await milvusWorkspace(fake.hcl(more));
}
afterEach(async () => {
  workspace.remove();
  await fake.stop();
});

const restored = (): unknown[] => fake.restorations.map(({ params }) => params);

test("restores the backup after forming, as the plan says; then the plan is empty, with and without restore_from", async () => {
  await begin(FROM, [backup("half", "unfinished"), backup("new"), backup("old")]);
  const planned = await workspace.plan();
  expect(planned.output).toContain(
    '+ "restore the newest backup of backups/vectors at s3.example:443: all its collections',
  );
  expect((await workspace.apply()).output).toContain("1 added");
  expect(restored()).toEqual([{ name: "new", keepExisting: true }]);
  expect((await workspace.plan()).output).toContain("No changes");
  workspace.configure(fake.hcl(OUTSIDE));
  expect((await workspace.apply()).code).toBe(0);
  expect((await workspace.plan()).output).toContain("No changes");
  expect(restored()).toHaveLength(1);
});

test("the next apply continues a stopped restoration with the same backup, even if there is a newer one", async () => {
  await begin(FROM, [backup("old")]);
  fake.restoreFailures.push("default/books: Milvus does not answer");
  const failed = await workspace.apply();
  expect(failed.code).toBe(1);
  expect(unboxed(failed.output)).toContain("The restoration was stopped (job restore-1)");
  expect(unboxed(failed.output)).toContain("default/books: Milvus does not answer");
  fake.backups = [backup("new"), backup("old")];
  expect((await workspace.apply()).output).toContain("1 added");
  const one = { name: "old", keepExisting: true };
  expect(restored()).toEqual([one, one]);
  expect((await workspace.plan()).output).toContain("No changes");
});

test("a partial restoration by hand doesn't count, and neither does one of another backup", async () => {
  await begin({ ...FROM, restore_from: '{ backup = "bad" }' }, [backup("good"), backup("bad")]);
  fake.restoreFailures.push("data/default/books/000001.parquet is not what was written");
  expect((await workspace.apply()).code).toBe(1);
  const tried = { name: "good", keepExisting: true };
  for (const params of [
    { ...tried, dryRun: true },
    { ...tried, collections: ["a"] },
    { ...tried, load: false },
  ])
    fake.restorations.push({ ...fake.restorations[0]!, params, state: "succeeded" });
  workspace.configure(fake.hcl({ ...FROM, restore_from: '{ backup = "good" }' }));
  expect((await workspace.apply()).output).toContain("1 added");
  expect(restored()).toHaveLength(5);
  expect(restored().at(-1)).toEqual(tried);
});

test("restores an unencrypted backup only if the program allows it", async () => {
  await begin({ ...FROM, restore_from: '{ backup = "old", allow_unencrypted = true }' }, [backup("old")]);
  expect((await workspace.apply()).output).toContain("1 added");
  expect(fake.peers.map(({ lastForm }) => lastForm?.allowUnencrypted)).toEqual([true, true, true]);
  expect(restored()).toEqual([{ name: "old", keepExisting: true, allowUnencrypted: true }]);
});

test("the name can come from another resource", async () => {
  await begin(OUTSIDE, [backup("march")]);
  workspace.configure(`${fake.hcl({ ...OUTSIDE, restore_from: "{ backup = terraform_data.name.output }" })}
    resource "terraform_data" "name" {
      input = "march"
    }`);
  expect((await workspace.apply()).output).toContain("2 added");
  expect(restored()).toEqual([{ name: "march", keepExisting: true }]);
  expect((await workspace.plan()).output).toContain("No changes");
});

test("reports a missing backup once for all peers, before anything is formed, and the user can correct it", async () => {
  await begin({ ...FROM, restore_from: '{ backup = "march" }' }, [backup("april")]);
  fake.formRefusal = 'the target has no finished backup "march", and nothing was started; it has: april';
  const { code, output } = await workspace.apply();
  expect(code).toBe(1);
  expect(unboxed(output).match(/it has: april/g)).toHaveLength(1);
  expect(unboxed(output)).toMatch(/peer-1, peer-2, peer-3 did not accept the cluster's spec/);
  expect(fake.peers.map(({ lastForm, state }) => [lastForm?.restoreFrom, state])).toEqual(
    Array(3).fill(["march", "unjoined"]),
  );
  fake.formRefusal = undefined;
  workspace.configure(fake.hcl({ ...FROM, restore_from: '{ backup = "april" }' }));
  expect((await workspace.apply()).output).toContain("1 added");
  expect(restored()).toEqual([{ name: "april", keepExisting: true }]);
});

test("lists the other backups if this one was deleted meanwhile", async () => {
  await begin({ ...FROM, restore_from: '{ backup = "march" }' }, [backup("april"), backup("bad", "damaged")]);
  const { code, output } = await workspace.apply();
  expect(code).toBe(1);
  expect(unboxed(output)).toMatch(/has no finished backup "march"\.\s+It has: april\./);
  expect(restored()).toEqual([]);
});

test.each([
  [
    "a restoration without an external target",
    { restore_from: '{ backup = "latest" }' },
    /which is empty when the cluster is formed/,
  ],
  [
    "an invalid name of a backup",
    { ...OUTSIDE, restore_from: '{ backup = "../x" }' },
    /"\.\.\/x" is not the name of a backup/,
  ],
])("the plan refuses %s", async (_, more, message) => {
  await begin(more, []);
  const { code, output } = await workspace.plan();
  expect(code).toBe(1);
  expect(unboxed(output).replace(/\s+/g, " ")).toMatch(message);
});
