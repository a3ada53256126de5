/** Runs `npm test`, `npm run test:lab` (--lab) and `npm run test:long` (--long). CONTRIBUTING.md has the options. CI reads the last line. */
import { spawnSync } from "node:child_process";
import { appendFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { parseArgs } from "node:util";
import { TOOLS } from "../lab/paths";
import { pullSelectedMilvus } from "../lab/selected-milvus";
import { Serial } from "../lib/util/serial";
import { ROOT, run } from "./exec";
import { stage } from "./stage";
import { History } from "./testing/history";
import { filesOf, isLong, jest } from "./testing/jest";
import { failed, PASSED, profileOf, type Result, type StageTime, summaryOf } from "./testing/results";
import { BUILD, LAB, QUICK, SETUP, type Stage } from "./testing/stages";

const FLAG = { type: "boolean", default: false } as const;
const { values, positionals: patterns } = parseArgs({
  allowPositionals: true,
  options: { lab: FLAG, long: FLAG, resume: FLAG, report: FLAG },
});
const { lab, long, resume, report } = values;
const stages = long ? [SETUP, ...QUICK, ...LAB] : lab ? [SETUP, ...LAB] : [BUILD, ...QUICK];
const history = long ? new History(join(ROOT, ".cache/test-history.json"), currentCommit()) : undefined;

function currentCommit(): string {
  const args = ["describe", "--always", "--dirty", "--exclude=*"];
  return spawnSync("git", args, { cwd: ROOT, encoding: "utf8" }).stdout?.trim() || "unknown";
}

function matchingFiles({ name, commands }: Stage): string[] {
  const all = commands ? [] : filesOf(name);
  return all.filter((file) => patterns.length === 0 || patterns.some((pattern) => file.includes(pattern)));
}

function chosenFiles(of: Stage): string[] {
  return matchingFiles(of).filter((file) => (history ? !resume || history.isPending(file) : !isLong(file)));
}

function isChosen(one: Stage): boolean {
  return one.commands ? one.isRequired || patterns.length === 0 : chosenFiles(one).length > 0;
}

async function runCommand(command: string): Promise<Result> {
  const code = await run("sh", ["-c", command]);
  return code === 0 ? PASSED : failed(`${command}: ended with ${code}; its output is above`);
}

async function runStage(one: Stage): Promise<Result[]> {
  if (one.commands) return Promise.all(one.commands.map(runCommand));
  const files = chosenFiles(one);
  if (!one.queueOf) return [await runFiles(one, files)];
  await one.cleanUp?.();
  const queues: Record<string, Serial> = {};
  // Long tests measure time and memory, so nothing runs beside them.
  const queueOf = (file: string): Serial => (queues[long ? "all" : one.queueOf!(file)] ??= new Serial());
  const results = await Promise.all(files.map((file) => queueOf(file).run(() => runFiles(one, [file]))));
  await one.cleanUp?.();
  return results;
}

async function runFiles({ name }: Stage, files: readonly string[]): Promise<Result> {
  const result = await jest(name, files, long);
  const passed = result.files.filter((one) => one.passed).map(({ file }) => file);
  for (const file of files) history?.record(file, passed.includes(file));
  return result;
}

async function runAll(): Promise<{ results: Result[]; times: StageTime[] }> {
  const results: Result[] = [];
  const times: StageTime[] = [];
  for (const one of stages.filter(isChosen)) {
    const began = Date.now();
    const found = await stage(one.name, () => runStage(one));
    results.push(...found);
    times.push({
      name: one.name,
      ms: Date.now() - began,
      budgetMs: long ? undefined : one.budgetSeconds * 1000,
    });
    if (one.isRequired && found.some((result) => result.failed > 0)) break;
    // Before the first test, because every lab test would fail without it.
    const milvus = one === SETUP && (await pullSelectedMilvus());
    if (milvus) console.log(`lab tests run ${milvus.source}, unless they need a specific version`);
  }
  return { results, times };
}

/** What this command hasn't covered. */
function coverage(): string[] {
  const files = stages.flatMap(matchingFiles);
  if (history) return ["Last passed at:", ...history.report(files)];
  if (!lab)
    return [
      "npm run test:lab adds integration tests, real programs and clusters; it needs root on Debian or Ubuntu.",
    ];
  return [
    "The Docker engine and the lab's registry keep running: npm run lab -- down --engine stops them.",
    `npm run test:long adds the skipped tests and ${files.filter(isLong).length} long files.`,
  ];
}

async function main(): Promise<number> {
  if ((resume || report) && !long) throw new Error("--resume and --report are options of npm run test:long");
  if (report) return (console.log(coverage().join("\n")), 0);
  const files = stages.flatMap(chosenFiles);
  const unmatched = patterns.find((pattern) => !files.some((file) => file.includes(pattern)));
  if (files.length === 0 && resume) throw new Error("no file is pending: run it without --resume");
  if (unmatched !== undefined && !resume)
    throw new Error(
      `this command runs no file with "${unmatched}" in its path; npm run test:long runs all files`,
    );
  history?.begin(files);
  process.env.PATH = [TOOLS, process.env.PATH].join(delimiter);
  const { results, times } = await runAll();
  const summary = summaryOf(results);
  if (process.env.TEST_TOTALS) appendFileSync(process.env.TEST_TOTALS, `${summary}\n`);
  console.log([...profileOf(results, times), ...coverage(), summary].join("\n"));
  return results.some((result) => result.failed > 0) ? 1 : 0;
}

process.exitCode = 1; // until all tests were counted
main().then(
  (code) => (process.exitCode = code),
  (error: Error) => console.error(error.message),
);
