import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import type { Review } from "../../../../lib/cli/review";
import { readPlan } from "../../../../lib/cli/review/plan-json";
import { RULES } from "../../../../lib/cli/review/risks";
import { type Run, Terminal } from "../terminal";
import { changeIn, plan, type PlanFile, PLANS, upgradeOf } from "./support";

jest.setTimeout(60_000);

const terminal = new Terminal();
afterAll(() => terminal.close());

const real = (name: string): string => join(PLANS, `${name}.json`);

function review(made: PlanFile, ...options: string[]): Promise<Run> {
  return terminal.run("review", terminal.write("plan.json", JSON.stringify(made)), ...options);
}

async function modelOf(made: PlanFile): Promise<Review> {
  return JSON.parse((await review(made, "-o", "json")).stdout) as Review;
}

async function rulesOf(made: PlanFile): Promise<string[]> {
  return (await modelOf(made)).risks.map(({ rule }) => rule);
}

const NAMES = readdirSync(PLANS).map((file) => file.replace(/\.json$/, ""));

test.each(NAMES)("%s: no format shows secrets, sensitive values or SSH logins", async (name) => {
  const formats = ["markdown", "github", "sarif"].map((format) => ["--format", format]);
  for (const options of [...formats, ["-o", "json"]]) {
    const { stdout, code } = await terminal.run("review", real(name), ...options);
    expect(code).toBe(0);
    expect(stdout).not.toMatch(/made-up|madeup|bWFkZSB1cA|198\.18\.77\.12|id_ed25519|level: warn/);
  }
});

test("a resource's key can't break the table of a comment", async () => {
  const made = plan("create");
  for (const change of made.resource_changes) change.address += '["a|b`c"]';
  const { stdout } = await review(made);
  const rows = stdout.split("\n").filter((line) => /^\| .*milvus_peer/.test(line));
  expect(rows).toHaveLength(3);
  for (const row of rows) {
    expect(row).toContain('\\["a\\|b\\`c"\\]</code>');
    expect(row.split(/(?<!\\)\|/)).toHaveLength(6);
  }
});

describe("--fail-on", () => {
  test.each([
    ["upgrade", "risk", 0],
    ["upgrade", "change", 3],
    ["pulsar", "risk", 3],
    ["pulsar", "never", 0],
    ["nothing-to-do", "change", 0],
    ["others-only", "change", 0],
    ["refused", "risk", 3],
    ["refused", "change", 3],
  ])("%s, %s: exit code %i", async (name, on, expected) => {
    expect((await terminal.run("review", real(name), "--fail-on", on)).code).toBe(expected);
  });
});

describe("reading a plan", () => {
  test("works from standard input", async () => {
    const text = JSON.stringify(plan("upgrade"));
    for (const file of [undefined, "-"])
      expect((await readPlan(file, Readable.from([text.slice(0, 99), text.slice(99)]))).ours).toHaveLength(5);
  });
  test("fails at once if standard input is a terminal", async () => {
    const stdin = Object.assign(Readable.from([]), { isTTY: true });
    await expect(readPlan(undefined, stdin)).rejects.toThrow("no plan: name a file, or pipe one in");
  });
  test.each([
    ["", /plan\.json is empty\. Create it with: terraform plan -out/],
    ["{", /plan\.json is not JSON: /],
    ["PK\u0003\u0004", /plan\.json is a plan file, not its JSON\. Create it with: terraform plan -out/],
    ['{"@level":"info"}\n{"@level":"info"}\n', /holds the messages of terraform plan -json, not the plan/],
    ["[]", /plan\.json is not a Terraform plan: /],
    ['{"a": 1}', /plan\.json is not a Terraform plan: format_version: /],
    ['{"format_version": "2.0"}', /is a plan of format 2\.0; this program reads format 1/],
    ['{"format_version": "1.0", "values": {}}', /is a state, not a plan/],
    [
      '{"format_version": "1.2", "resource_changes": [{"mode": "managed"}]}',
      /resource_changes\[0\] has an unexpected format/,
    ],
  ])("refuses %j", async (text, message) => {
    const { code, stdout, stderr } = await terminal.run("review", terminal.write("plan.json", text));
    expect([code, stdout]).toEqual([1, ""]);
    expect(stderr).toMatch(message);
  });
  test("refuses a missing file, and --output together with --format", async () => {
    expect((await terminal.run("review", "/nowhere")).stderr).toContain("cannot read the plan: ENOENT");
    const both = await terminal.run("review", real("upgrade"), "-o", "json", "--format", "sarif");
    expect(both.code).toBe(2);
  });
  test("accepts a plan without resources", async () => {
    const { stdout } = await review({ format_version: "1.2" } as PlanFile);
    expect(stdout).toBe(
      "There is no Milvus cluster and no peer of one in this plan. <!-- milvus-onprem review -->\n",
    );
  });
});

describe("risks", () => {
  test("a cluster that is replaced, and whether its data is deleted", async () => {
    const made = plan("upgrade");
    const change = changeIn(made);
    change.actions = ["delete", "create"];
    expect(await rulesOf(made)).toEqual(["cluster-replaced"]);
    change.before!.on_destroy = "delete_data";
    const { risks } = await modelOf(made);
    expect(risks[0]).toMatchObject({
      rule: "data-deleted",
      level: "error",
      address: "milvus_cluster.vectors",
    });
    expect(risks[0]!.message).toContain("an empty one is created in its place");
  });
  test("a cluster that Terraform forgets", async () => {
    const made = plan("destroy");
    for (const { change } of made.resource_changes) change.actions = ["forget"];
    expect(await rulesOf(made)).toEqual(["cluster-forgotten"]);
    expect((await review(made)).stdout).not.toMatch(/mermaid|#### /);
  });
  test("destroying the credentials and peers of a cluster that stays", async () => {
    const made = plan("destroy");
    changeIn(made).actions = ["no-op"];
    expect((await rulesOf(made)).sort()).toEqual([
      "credentials-lost",
      "peer-destroyed",
      "peer-destroyed",
      "peer-destroyed",
    ]);
  });
  test("a planned change that a formed cluster refuses", async () => {
    const made = plan("upgrade");
    changeIn(made).after!.data_root = "/srv/milvus";
    const { risks } = await modelOf(made);
    expect(risks.find(({ rule }) => rule === "change-refused")?.message).toMatch(
      /cannot change dataRoot of a formed cluster from ".*" to "\/srv\/milvus"/,
    );
  });
  test("a planned step that stops writes, even if this program computes other steps", async () => {
    const made = plan("upgrade");
    const restart = "restart pulsar on peer-2 (image: a → b)";
    changeIn(made).after!.rollout = [restart, "polish the brass"];
    const { risks, clusters } = await modelOf(made);
    expect(risks.map(({ rule }) => rule)).toEqual(["unfinished-change", "service-stops"]);
    expect(risks[1]!.message).toContain(`writes stop while this runs: ${restart}`);
    expect(clusters[0]!.steps.rows[1]).toEqual({ title: "polish the brass", peers: [] });
    expect((await review(made)).stdout).toContain("| polish the brass | ? | ? | not known to this release |");
  });
});

test.each(["create", "upgrade"])(
  "%s: with unknown peers, a review says that steps and files are not known yet",
  async (name) => {
    const made = plan(name);
    const change = changeIn(made);
    for (const open of ["peers", "rendered", "rollout", "resilience", "links"]) {
      delete change.after![open];
      change.after_unknown[open] = true;
    }
    expect(await rulesOf(made)).toEqual(["known-later"]);
    const { stdout } = await review(made);
    expect(stdout).toContain("The steps are only known during the apply.");
    expect(stdout).not.toContain("mermaid");
    expect(stdout).toContain(
      "They contain values that are only known during the apply, so they can't be shown.",
    );
  },
);

test("a review covers several clusters, also in modules", async () => {
  const made = plan("upgrade");
  const again = plan("pulsar").resource_changes.map((c) => ({
    ...c,
    address: `module.eu["a"].${c.address}`,
  }));
  made.resource_changes.push(...again);
  const { stdout } = await review(made);
  expect(stdout).toContain("## Milvus: 2 clusters changed; 1 risk");
  expect(stdout).toContain('> - `module.eu["a"].milvus_cluster.vectors`: Writes stop while');
  expect(stdout).toContain(
    "### `milvus_cluster.vectors`: cluster vectors is changed, Milvus v2.3.4 → v2.3.5",
  );
  expect(stdout).toContain('### `module.eu["a"].milvus_cluster.vectors`: cluster vectors is changed');
});

test("a review shows changes in what the layout survives", async () => {
  const made = plan("upgrade");
  changeIn(made).before!.resilience = ["etcd: 1 member, survives the loss of 0"];
  const { stdout } = await review(made);
  expect(stdout).toContain(
    "#### What the layout survives\n\n```diff\n- etcd: 1 member, survives the loss of 0\n+ etcd: 3 members",
  );
});

test("text from a plan can't break the review's Markdown", async () => {
  const made = plan("upgrade");
  const change = changeIn(made);
  change.after!.rollout = ["a | b <script> *c*\nd"];
  (change.after!.rendered as Record<string, string[]>)["peer-1/milvus.yaml"] = ["# on peer-1", "```"];
  const { stdout } = await review(made);
  expect(stdout).toContain("| 1 | a \\| b &lt;script> \\*c\\* d |");
  expect(stdout).toContain("\n````diff\n");
});

test("a review of fifty peers fits into a comment, and its picture stays small", async () => {
  const { stdout } = await review(upgradeOf(50));
  expect(stdout.length).toBeLessThan(65_536);
  expect(stdout).toContain("| 4 | restart coord on peer-1, peer-3 … peer-50 (49 peers), one at a time");
  const picture = /```mermaid\n([\s\S]*?)\n```/.exec(stdout)![1]!.split("\n");
  expect(picture.length).toBeLessThan(20);
  expect(picture.join("\n")).toContain("peer-5 … peer-47 (43 peers)");
});

test("SARIF has a result for each risk, with its rule and resource", async () => {
  const { stdout } = await terminal.run("review", real("replaced-peer"), "--format", "sarif");
  const { version, runs } = JSON.parse(stdout) as {
    version: string;
    runs: { tool: { driver: { rules: { id: string }[] } }; results: Record<string, unknown>[] }[];
  };
  expect(version).toBe("2.1.0");
  const [result, ...others] = runs[0]!.results;
  expect(others).toEqual([]);
  expect(result).toMatchObject({
    ruleId: "peer-replaced",
    level: "error",
    locations: [
      {
        physicalLocation: { artifactLocation: { uri: "replaced-peer.json" }, region: { startLine: 1 } },
        logicalLocations: [{ fullyQualifiedName: "milvus_peer.peer[2]", kind: "resource" }],
      },
    ],
  });
  expect(runs[0]!.tool.driver.rules[Number(result!.ruleIndex)]!.id).toBe("peer-replaced");
});

test("recreating the milvus_peer of a VM that stays is not a risk", async () => {
  const made = plan("replaced-peer");
  const change = changeIn(made, "milvus_peer.peer[2]");
  change.after = { ...change.after, id: "vectors-1/peer-3" };
  expect(await rulesOf(plan("replaced-peer"))).toContain("peer-replaced");
  expect(await rulesOf(made)).not.toContain("peer-replaced");
});

test("docs/guides/reviewing-a-plan.md has a row for each risk, with its level", () => {
  const docs = readFileSync(join(__dirname, "../../../../docs/guides/reviewing-a-plan.md"), "utf8");
  const rows = [...docs.matchAll(/^\| `([a-z-]+)` +\| (error|warning) +\|/gm)].map(([, id, level]) => [
    id,
    level,
  ]);
  expect(rows).toEqual(Object.entries(RULES).map(([id, { level }]) => [id, level]));
});
