import { join } from "node:path";
import { readdirSync } from "node:fs";
import { build } from "esbuild";
import { ROOT } from "../../../tools/exec";
import { History } from "../../../tools/testing/history";
import { filesOf } from "../../../tools/testing/jest";
import { failed, PASSED, profileOf, summaryOf } from "../../../tools/testing/results";
import { LAB, QUICK } from "../../../tools/testing/stages";
import { temporaryDir } from "../daemon/support";

const dir = temporaryDir();
const at = (commit: string): History => new History(join(dir.path(), "history.json"), commit);

test("every test file belongs to a stage", () => {
  const all = readdirSync(join(ROOT, "test"), { recursive: true, encoding: "utf8" }).filter((f) =>
    /\.test\./.test(f),
  );
  const staged = [...QUICK, ...LAB].flatMap(({ name, commands }) => (commands ? [] : filesOf(name)));
  expect(staged.sort()).toEqual(all.map((file) => `test/${file}`).sort());
});

test("an interrupted long run resumes with the files that have failed or not run, also after another run", () => {
  at("c1").begin(["a", "b", "c"]);
  at("c1").record("a", true);
  at("c1").record("b", false);
  at("c2").begin(["b"]);
  expect(["a", "b", "c", "d"].filter((file) => at("c2").isPending(file))).toEqual(["b", "c"]);
});

test("the history keeps the commit of the last pass beside a later failure", () => {
  at("c1").record("a", true);
  at("c1").record("b", false);
  at("c2").record("a", false);
  at("c2").record("b", true);
  const lines = at("c3").report(["a", "b", "c"]);
  expect(lines.map((line) => line.trim().replace(/ +/, " "))).toEqual([
    "c1 a (failed at c2)",
    "c2 b",
    "never c",
  ]);
});

test("the profile has the ten slowest files, and marks a stage that is over budget", () => {
  const files = Array.from({ length: 12 }, (_, i) => ({ file: `f${i}`, ms: i * 1000, passed: true }));
  const stages = [50_000, 61_000].map((ms) => ({ name: "unit", ms, budgetMs: 60_000 }));
  const lines = profileOf([{ ...PASSED, files }], stages);
  expect([lines[1], ...lines.slice(10)]).toEqual([
    "  00:11  f11",
    "  00:02  f2",
    "Stages:",
    "  00:50 of 01:00  unit",
    "  01:01 of 01:00  unit  OVER BUDGET",
  ]);
});

test("the summary ends with the line that CI reads", () => {
  expect(summaryOf([PASSED, failed("lint"), { ...PASSED, skipped: 3 }])).toBe(
    "FAILED lint\n2 passed, 1 failed, 3 skipped",
  );
});

test("the lab's images can be built before any npm package is installed", async () => {
  const entryPoints = [join(ROOT, "lab/prebuild.ts")];
  const { metafile } = await build({
    entryPoints,
    bundle: true,
    platform: "node",
    write: false,
    metafile: true,
  });
  expect(Object.keys(metafile.inputs).filter((file) => file.includes("node_modules"))).toEqual([]);
});
