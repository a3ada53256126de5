/** Follows the README and docs/getting-started/first-cluster.md word for word, on the lab's VMs and in an empty folder. Milvus 2.6 is the lab's stand-in. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { Lab } from "../../lab";
import { run } from "../../lab/run";
import { dataCentre, type DataCentre } from "../../tools/data-centre";
import { publishBases } from "../support/base-images";
import { hasMicromamba, nodeRelease } from "../support/node-release";
import { type Page, pageOn } from "../support/page";
import { onPeer, statusOf } from "../support/peers";

jest.setTimeout(40 * 60_000);

const NAME = "first-cluster";
const withMicromamba = hasMicromamba() ? describe : describe.skip;

let centre: DataCentre;
let page: Page;
let folder: string;
let PATH: string;

/** For the tests of one `describe`: fresh VMs, an empty folder, and a page with their addresses. */
function reading(file: string, node: number, npm: number, changes: Record<string, string> = {}): void {
  beforeAll(async () => {
    await Lab.remove(NAME); // from an interrupted run
    centre = await dataCentre({ name: NAME, milvus: ["2.6.27"] });
    await publishBases();
    PATH = [await nodeRelease(node, npm), process.env.PATH].join(delimiter);
    page = pageOn(centre.lab, file, changes);
    folder = mkdtempSync(join(tmpdir(), "milvus-onprem-"));
    expect(await type("node -v; npm -v", "")).toMatch(new RegExp(`^v${node}\\..*\n${npm}\\.`));
  });

  afterAll(async () => {
    rmSync(folder, { recursive: true, force: true });
    await centre?.lab.down();
  });
}

async function type(command: string, below = "search", env = {}): Promise<string> {
  const output = await run("bash", ["-ec", `PATH='${PATH}':$PATH\n${command}`], {
    cwd: join(folder, below),
    timeoutMs: 20 * 60_000,
    env: { ...centre.env, CI: "1", ...env },
  });
  return stripVTControlCharacters(output);
}

withMicromamba.each([
  [24, 12],
  [20, 10],
])("the README, with Node %i and npm %i,", (node, npm) => {
  reading("README.md", node, npm);

  test("leads to a healthy cluster on Debian 12 and 13", async () => {
    await type(page.block("npm init -y"), "");
    writeFileSync(join(folder, "main.ts"), page.block("new MilvusCluster"));
    const applied = await type(`{ ${page.block("terraform apply")}} <<< yes`, "");
    expect(applied).toContain("Apply complete! Resources: 6 added");
    const { lab } = centre;
    expect((await statusOf(lab, lab.vm(1))).health).toBe("ok");
    const releases = await Promise.all(
      [1, 2, 3].map((n) => onPeer(lab, n, "cut -d. -f1 /etc/debian_version")),
    );
    expect(releases).toEqual(["12", "12", "13"]);
  });
});

/** The output of terraform and cdktf has different indentation. */
const flush = (text: string): string => text.replace(/^ +/gm, "");

/** The changes that the page describes for CDK Terrain. */
const FOR_CDKTN = {
  "cdktf cdktf-cli": "cdktn cdktn-cli",
  'from "cdktf"': 'from "cdktn"',
  'from "cdktf-milvus-onprem"': 'from "cdktf-milvus-onprem/cdktn"',
  "npx cdktf": "npx cdktn",
};

withMicromamba.each([
  ["cdktf", 22, 12, {}],
  ["cdktn", 24, 11, FOR_CDKTN],
])("docs/getting-started/first-cluster.md, with %s, Node %i and npm %i,", (cdk, node, npm, changes) => {
  reading("docs/getting-started/first-cluster.md", node, npm, changes);

  test("leads to a plan and a deployment", async () => {
    await type(page.block("npm init -y"), "");
    writeFileSync(join(folder, "search/main.ts"), page.block("new MilvusCluster"));
    writeFileSync(join(folder, "search/cdktf.json"), page.block('"language": "typescript"'));
    const plan = await type(`npx ${cdk} diff`);
    for (const piece of page.shownBelow(`npx ${cdk} diff`)) expect(flush(plan)).toContain(flush(piece));
    const deployed = await type(`npx ${cdk} deploy --auto-approve`);
    for (const piece of page.shownBelow(`npx ${cdk} deploy`)) expect(flush(deployed)).toContain(flush(piece));
  });

  test("leads to a search with pymilvus, as the declared user", async () => {
    const program = page
      .block("new MilvusCluster")
      .replace("app.synth()", `${page.block("addDatabase")}app.synth()`);
    writeFileSync(join(folder, "search/main.ts"), program);
    expect(await type(`npx ${cdk} deploy --auto-approve`)).toContain("4 added, 0 changed, 0 destroyed");
    const [, command] = /^\$ export MILVUS_PASSWORD=\$\((.*)\)$/m.exec(page.block("output -raw password"))!;
    const MILVUS_PASSWORD = await type(command!);
    writeFileSync(join(folder, "search/search.py"), page.block("from pymilvus import"));
    await type(page.block("python3 -m venv").replace(/^\$ /gm, ""));
    const found = await type("venv/bin/python search.py", "search", { MILVUS_PASSWORD });
    expect([found.trim()]).toEqual(page.shownBelow("venv/bin/python search.py"));
  });
});
