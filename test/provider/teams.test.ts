/** How Terraform finds the provider in teams' workflows, with the packed package. */
import { appendFileSync, chmodSync, cpSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../../lab/run";
import { consumer, execute, pack, type Packed } from "../support/consumer";
import { TERRAFORM_ENV } from "./support/workspace";

jest.setTimeout(300_000);

const PROGRAM = `
import { App, TerraformStack } from "cdktf";
import { MilvusCredentials } from "cdktf-milvus-onprem";
const app = new App();
new MilvusCredentials(new TerraformStack(app, "search"), "credentials", { clusterName: "vectors" });
app.synth();
`;
const STACK = "cdktf.out/stacks/search";
const DIST = "node_modules/cdktf-milvus-onprem/dist";

let packed: Packed;
const folders: string[] = [];
beforeAll(async () => {
  packed = await pack();
});
afterAll(() => folders.forEach((folder) => rmSync(folder, { recursive: true, force: true })));

function temporary(): string {
  folders.push(mkdtempSync(join(tmpdir(), "teams-")));
  return folders.at(-1)!;
}

const synth = (folder: string): Promise<string> => execute(folder, "main.mjs", PROGRAM);

async function project(): Promise<string> {
  const folder = await consumer(packed, ["cdktf", "constructs", "croner", "zod"]);
  folders.push(folder);
  await synth(folder);
  return folder;
}

/** Replaces the project's package by another build of the same version. */
async function rebuild(folder: string): Promise<void> {
  const cwd = join(folder, DIST);
  const files = ["terraform-provider-milvus", "milvus-onprem.gz"];
  appendFileSync(join(cwd, files[0]!), "\n// another build\n");
  await run("python3", ["-m", "zipfile", "-c", "terraform-provider-milvus.zip", ...files], { cwd });
  await synth(folder);
}

const terraform = (cwd: string, line: string, env = {}): Promise<string> =>
  run("terraform", [...line.split(" "), "-no-color"], { cwd, env: { ...TERRAFORM_ENV, ...env } });

test("-chdir works for init, without a warning, and leaves git nothing new but the program's output", async () => {
  const folder = await project();
  expect(await terraform(folder, `-chdir=${STACK} init -lockfile=readonly`)).not.toContain("Warning");
  expect(await terraform(folder, `-chdir=${STACK} init`)).not.toContain("Warning");
  expect(await terraform(folder, `-chdir=${STACK} plan`)).toContain("1 to add");
  await run("git", ["init", "--quiet"], { cwd: folder });
  expect(await run("git", ["status", "--short"], { cwd: folder })).not.toContain("terraform.d");
});

test("projects that share a plugin cache survive another build, and the deletion of the first", async () => {
  const cache = { TF_PLUGIN_CACHE_DIR: temporary() };
  const [first, second, other] = await Promise.all([project(), project(), project()]);
  await rebuild(other);
  for (const folder of [first, second, other]) await terraform(join(folder, STACK), "init", cache);
  rmSync(first, { recursive: true });
  for (const folder of [second, other])
    expect(await terraform(join(folder, STACK), "plan", cache)).toContain("1 to add");
});

test("another build replaces the provider, and keeps the state", async () => {
  const folder = await project();
  const stack = join(folder, STACK);
  const installed = async (): Promise<string | undefined> =>
    /Installed \S+ v(\S+)/.exec(await terraform(stack, "init"))?.[1];
  const before = await installed();
  await terraform(stack, "apply -auto-approve");
  await rebuild(folder);
  expect([before, await installed()]).toEqual([expect.any(String), expect.not.stringContaining(before!)]);
  expect(await terraform(stack, "init -upgrade")).not.toContain(before);
  expect(await terraform(stack, "plan")).toContain("No changes");
});

test("an artifact of the stack's folder works elsewhere, without its file modes", async () => {
  const moved = temporary();
  const folder = await project();
  cpSync(join(folder, STACK), moved, { recursive: true });
  rmSync(join(folder, "cdktf.out"), { recursive: true });
  for (const entry of readdirSync(moved, { recursive: true, withFileTypes: true }))
    if (entry.isFile()) chmodSync(join(entry.parentPath, entry.name), 0o644);
  await terraform(moved, "init");
  expect(await terraform(moved, "plan")).toContain("1 to add");
});
