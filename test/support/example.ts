import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { run, tryRun, type RunOptions, type RunResult } from "../../lab/run";
import type { DataCentre } from "../../tools/data-centre";
import { bin, ROOT } from "../../tools/exec";
import { rolloutsIn } from "./changes";
import type { Outcome } from "./deployment";

/** More properties in the lab's inventory, for the examples that need them. */
export function addToInventory({ inventory }: DataCentre, more: object): void {
  const found = JSON.parse(readFileSync(inventory, "utf8")) as object;
  writeFileSync(inventory, JSON.stringify({ ...found, ...more }));
}

/** For a cluster that is destroyed with its data. */
export const ENDING = { deletionProtection: false, onDestroy: "delete_data" };

/** A copy of an example, like a user has it. Tests edit its program, and deploy it with the real cdktf. */
export class Example {
  private constructor(
    private readonly name: string,
    private readonly folder: string,
    private readonly env: Readonly<Record<string, string>>,
  ) {}

  /** In a folder of a lab with the environment `env`. `checkout` is the one that has the example. */
  static copy(name: string, lab: string, env: Readonly<Record<string, string>>, checkout = ROOT): Example {
    const root = join(ROOT, ".cache/test", lab);
    const folder = join(root, name);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    const files = ["inventory.ts", `${name}/main.ts`, `${name}/cdktf.json`];
    for (const file of files) copyFileSync(join(checkout, "examples", file), join(root, file));
    return new Example(name, folder, { ...env, CI: "1" });
  }

  /** From now on, the program uses the package of this checkout, like after `npm install` of its version. */
  install(checkout: string): void {
    linkPackage(dirname(this.folder), checkout);
  }

  /** Replaces a text in the program, which must be there. */
  edit(from: string | RegExp, to: string): void {
    const program = readFileSync(this.program, "utf8");
    const isThere = typeof from === "string" ? program.includes(from) : from.test(program);
    if (!isThere) throw new Error(`${this.program} does not say ${from}`);
    writeFileSync(this.program, program.replace(from, to));
  }

  /**
   * Titles of the planned steps. `cdktf diff` and `milvus-onprem review` must show the same ones. Terraform shows only the lines that
   * differ from the steps of the last change.
   */
  async shownSteps(): Promise<string[]> {
    const { code, output } = await this.cdktf("diff");
    if (code !== 0) throw new Error(`cdktf diff of ${this.name} failed:\n${output}`);
    const plan = await run("terraform", ["show", "-json", "plan"], this.within(this.stack));
    const titles = stepsOf(await run(join(ROOT, "dist/milvus-onprem"), ["review"], { input: plan }));
    const { before, after } = rolloutsIn(plan);
    expect(titles).toEqual(after);
    const hidden = titles.filter((title) => !before.includes(title) && !isShown(title, output));
    expect(hidden).toEqual([]);
    return titles;
  }

  deploy(...stacks: string[]): Promise<Outcome> {
    return this.cdktf("deploy", ...stacks, "--auto-approve");
  }

  destroy(...stacks: string[]): Promise<Outcome> {
    return this.cdktf("destroy", ...stacks, "--auto-approve");
  }

  /** The value of an output, even if it is sensitive. */
  async output(name: string): Promise<string> {
    return run("terraform", ["output", "-raw", name], this.within(this.stack));
  }

  /** Plans again. The exit code is 0 if there is no change. */
  async plan(): Promise<Outcome> {
    const args = ["plan", "-detailed-exitcode", "-no-color", "-input=false"];
    return outcome(await tryRun("terraform", args, this.within(this.stack)));
  }

  private get program(): string {
    return join(this.folder, "main.ts");
  }

  private get stack(): string {
    return join(this.folder, "cdktf.out/stacks", this.name);
  }

  private async cdktf(...args: string[]): Promise<Outcome> {
    return outcome(await tryRun(bin("cdktf"), args, this.within(this.folder)));
  }

  private within(cwd: string): RunOptions {
    return { cwd, env: this.env, timeoutMs: 12 * 60_000 };
  }
}

/** Lets the programs below `home` use the built package of a checkout. */
export function linkPackage(home: string, checkout: string): void {
  const modules = join(home, "node_modules");
  rmSync(modules, { recursive: true, force: true });
  mkdirSync(modules);
  symlinkSync(checkout, join(modules, "cdktf-milvus-onprem"));
  for (const name of [".bin", "cdktf", "constructs"])
    symlinkSync(join(checkout, "node_modules", name), join(modules, name));
  // Without these, the configuration of the checkout around this folder would apply.
  for (const file of ["package.json", "tsconfig.json"]) writeFileSync(join(home, file), "{}");
}

function outcome({ code, stdout, stderr }: RunResult): Outcome {
  return { code, output: stripVTControlCharacters(stdout + stderr) };
}

/** In a list, Terraform marks elements that are new or changed. */
function isShown(title: string, output: string): boolean {
  const element = JSON.stringify(title);
  return output.includes(`+ ${element}`) || output.includes(`-> ${element}`);
}

/** Steps in the table of a review, without Markdown's escape characters. */
function stepsOf(review: string): string[] {
  const titles = review.split("\n").flatMap((line) => /^\| \d+ \| (.*?) \| /.exec(line)?.[1] ?? []);
  return titles.map((title) => title.replaceAll("&lt;", "<").replace(/\\(?=[^\w\s])/g, ""));
}
