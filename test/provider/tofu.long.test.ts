/** OpenTofu plans and applies a stack like Terraform does. */
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { App } from "cdktf";
import { run, tryRun } from "../../lab/run";
import { openTofu } from "../../lab/tofu";
import type { MilvusClusterProps } from "../../constructs";
import { build } from "../../tools/build";
import { FakeCluster } from "./support/fake-cluster";
import { searchStack } from "./support/search-stack";
import { TERRAFORM_ENV } from "./support/workspace";

jest.setTimeout(30 * 60_000); // OpenTofu may have to be compiled first

const WAIT_TIMEOUT_MS = 180_000;

let tofu: string;
let fake: FakeCluster;
let folder: string;

beforeAll(async () => {
  await build();
  tofu = await openTofu();
  fake = await FakeCluster.start();
  fake.madeElsewhere({ by: "init" });
  folder = mkdtempSync(join(tmpdir(), "tofu-test-"));
});
afterAll(async () => {
  await fake?.stop();
  rmSync(folder, { recursive: true, force: true });
});

const stack = (): string => join(folder, "stacks/search");

function synth(props: Partial<MilvusClusterProps>): void {
  const app = new App({ outdir: folder });
  searchStack(app, fake, props).addOverride("terraform.backend", { local: { path: "terraform.tfstate" } });
  app.synth();
}

interface ResourceChange {
  readonly address: string;
  readonly change: { readonly actions: readonly string[]; readonly after: unknown };
}

/** The planned action for each resource, and its planned values. */
async function planned(program: string, cwd: string): Promise<unknown[]> {
  const options = { cwd, env: TERRAFORM_ENV, timeoutMs: WAIT_TIMEOUT_MS };
  await run(program, ["init", "-input=false"], options);
  await run(program, ["plan", "-input=false", "-out=plan"], options);
  const plan = await run(program, ["show", "-json", "plan"], options);
  const { resource_changes: changes } = JSON.parse(plan) as { resource_changes: ResourceChange[] };
  return changes.map(({ address, change: { actions, after } }) => ({ address, actions, after }));
}

async function apply(): Promise<string> {
  const args = ["apply", "-input=false", "-no-color", "-auto-approve"];
  return run(tofu, args, { cwd: stack(), env: TERRAFORM_ENV, timeoutMs: WAIT_TIMEOUT_MS });
}

test("OpenTofu plans the same as Terraform, applies it, and then plans no change", async () => {
  synth({ importFrom: { tokenFile: fake.tokenFile } });
  const copy = join(folder, "for-terraform");
  cpSync(stack(), copy, { recursive: true });
  const byTofu = await planned(tofu, stack());
  expect(byTofu).toHaveLength(5);
  expect(byTofu).toEqual(await planned("terraform", copy));
  expect(await apply()).toContain("5 imported, 0 added, 0 changed, 0 destroyed");

  synth({ config: { "proxy.maxTaskNum": 4096 } });
  expect(await apply()).toContain("0 added, 1 changed, 0 destroyed");
  expect(fake.jobs).toHaveLength(1);
  const again = ["plan", "-input=false", "-detailed-exitcode"];
  expect(
    (await tryRun(tofu, again, { cwd: stack(), env: TERRAFORM_ENV, timeoutMs: WAIT_TIMEOUT_MS })).code,
  ).toBe(0);
});
