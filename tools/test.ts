/**
 * `npm test` checks the source, and runs unit tests and one real cluster. `--lab` runs the other tests, except for rare ones. `--long` runs
 * everything, with long series of faults. `--only unit,provider` runs only these projects. CI reads the last line.
 */
import { spawnSync } from "node:child_process";
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { Lab } from "../lab";
import { ensureRegistry } from "../lab/registry";
import { pullSelectedMilvus } from "../lab/selected-milvus";
import { pythonWithPymilvus } from "../test/support/pymilvus";
import { SHARED } from "../test/support/shared-lab";
import { bin, run, ROOT } from "./exec";
import { failuresIn, type JestReport } from "./failures";
import { stage } from "./stage";

interface Totals {
  passed: number;
  failed: number;
  skipped: number;
  /** What failed, and why. */
  failures: string[];
}

/** Test files of one project of Jest's. */
interface Part {
  readonly project: string;
  readonly options?: readonly string[];
  readonly before?: () => Promise<void>;
  /** Why its tests are only counted, as skipped. */
  readonly skipped?: string;
}

/** Five times as fast as the TypeScript version that builds and lints. */
const CHECKER = join(ROOT, "node_modules/typescript-newest/bin/tsc");
const REPORTS = join(ROOT, ".cache/test-reports");
/** These tests run several daemons with TLS, and take half the time of all unit tests. */
const JOBS = "test/unit/jobs";
/** The lab test in `npm test`: a cluster is formed, used, loses a VM, and is destroyed. */
const CLUSTER = "test/cluster/10-bootstrap";
/** These share one cluster, in this order. */
const SHARING = [
  "test/cluster/20-backups",
  "test/lab/change",
  "test/cluster/61-repair",
  "test/cluster/50-silence",
  "test/cluster/30-virtual-ip",
  "test/cluster/60-partial",
  "test/cluster/40-observability",
  "test/cluster/62-oversized",
  "test/cluster/63-control",
  "test/cluster/64-root-password",
  "test/cluster/65-failover-test",
  "test/cluster/66-drives",
  "test/cluster/70-firewall",
  // Must be last: for a minute after it, daemons answer 429 instead of 401.
  "test/cluster/80-access",
];
/** Only `--long` runs these: each takes minutes, and seldom fails unless the code that it tests has changed. */
const RARE = [
  "test/provider/cluster-changes",
  "test/provider/import",
  "test/provider/reinstalled",
  "test/provider/repair",
  "test/provider/restore",
  "test/provider/review",
  "test/provider/tofu",
  "test/services/backup-faults",
  "test/services/objects-lite",
  "test/services/portable-backup",
  "test/services/rescue",
  "test/faults/apply",
  "test/cluster/62-oversized",
  "test/cluster/63-control",
  "test/cluster/64-root-password",
  "test/cluster/65-failover-test",
  "test/lab/change",
  "test/lab/election",
  "test/lab/no-registry",
  "test/cluster/61-repair",
  "test/lab/scale",
  "test/lab/takeover",
  "test/lab/upgrade",
  "test/cluster/66-drives",
  "test/lab/first-cluster",
  "test/lab/full-disk",
];

const FAST: readonly Part[] = [
  { project: "unit", options: [`--testPathIgnorePatterns=${JOBS}`] },
  { project: "lab", options: [CLUSTER] },
];

function restParts(long: boolean): readonly Part[] {
  const rare = long ? [] : RARE;
  const others = [`--testPathIgnorePatterns=${[CLUSTER, ...SHARING, ...rare].join("|")}`];
  const sharing = SHARING.filter((file) => !rare.includes(file));
  return [
    { project: "unit", options: [JOBS] },
    { project: "provider", options: others },
    { project: "services", options: others },
    ...sharing.map((file): Part => ({ project: file.split("/")[1]!, options: [file] })),
    { project: "lab", options: others, before: () => Lab.remove(SHARED) },
    { project: "faults", options: others },
    ...[...new Set(rare.map((file) => file.split("/")[1]!))].map((project): Part => ({
      project,
      options: rare.filter((file) => file.startsWith(`test/${project}/`)),
      skipped: "npm run test:long runs them",
    })),
  ];
}

/** These tests run real programs, one file at a time. */
const SERIAL = new Set(["services", "lab", "faults"]);

const flag = (name: string): string | undefined => {
  const at = process.argv.indexOf(`--${name}`);
  return at < 0 ? undefined : process.argv[at + 1];
};

const failed = (why: string): Totals => ({ passed: 0, failed: 1, skipped: 0, failures: [`FAILED ${why}`] });

/** Runs a check, and counts it as one test. */
async function check(title: string, command: string, args: string[]): Promise<Totals> {
  const code = await stage(title, () => run(command, args));
  if (code === 0) return { passed: 1, failed: 0, skipped: 0, failures: [] };
  return failed(`${title}: ended with ${code}; its output is above`);
}

async function jestProject({ project, options: own = [], skipped }: Part, long: boolean): Promise<Totals> {
  const report = join(REPORTS, `${project}.json`);
  rmSync(report, { force: true });
  // A process that a failed test has left running must not block the end of the run.
  // Paths must come first: after "--selectProjects", Jest would read them as names of projects.
  const options = [...own, "--selectProjects", project, "--json", `--outputFile=${report}`, "--forceExit"];
  if (skipped) {
    console.log(`skipped ${own.join(", ")}: ${skipped}`);
    options.push("--testNamePattern=(?!)");
  }
  await stage(`${project} tests`, () =>
    // The other projects often wait, so they can use more workers than there are cores.
    run(
      bin("jest"),
      [...options, SERIAL.has(project) ? "--runInBand" : `--maxWorkers=${cpus().length + 1}`],
      {
        env: long ? { MILVUS_ONPREM_LONG: "1" } : {},
      },
    ),
  );
  if (!existsSync(report)) return failed(`${project} tests: Jest ended without a report`);
  const json = JSON.parse(readFileSync(report, "utf8")) as JestReport;
  return {
    passed: json.numPassedTests,
    failed: json.numFailedTests + json.numRuntimeErrorTestSuites,
    skipped: json.numPendingTests,
    failures: failuresIn(json),
  };
}

/** Builds images and downloads packages while the first tests run. On a new machine, that takes minutes. */
async function equipLab(): Promise<void> {
  const work = (): Promise<unknown> => Promise.all([ensureRegistry(["2.3.5"]), pythonWithPymilvus()]);
  // If this fails, the tests that need them try again, and report the problem.
  await stage("images and pymilvus for the lab", work).catch(() => undefined);
}

/** Why this machine can't run the lab. */
function whyNoLab(): string | undefined {
  if (process.getuid?.() !== 0) return "the lab needs root";
  return spawnSync("docker", ["info"], { timeout: 30_000 }).status === 0
    ? undefined
    : "the lab needs a running Docker engine";
}

function chosen(lab: boolean, long: boolean, noLab: string | undefined): readonly Part[] {
  if (long) return [...FAST, ...restParts(long)];
  if (lab) return restParts(long);
  return FAST.map((part) => (SERIAL.has(part.project) ? { ...part, skipped: noLab } : part));
}

async function main(): Promise<void> {
  process.exitCode = 1; // until all tests were counted
  mkdirSync(REPORTS, { recursive: true });
  const only = flag("only")?.split(",");
  const long = process.argv.includes("--long");
  const lab = process.argv.includes("--lab");
  // Before the first test, because every lab test would fail without it.
  const milvus = await pullSelectedMilvus();
  if (milvus) console.log(`lab tests run ${milvus.source}, unless they need a specific version`);
  const totals: Totals[] = [];
  totals.push(await check("build", bin("tsx"), ["tools/build.ts"]));
  if (!only && !lab) {
    const checks = [
      check("types", CHECKER, ["--noEmit"]),
      check("console's types", CHECKER, ["--project", "lib/console"]),
      check("eslint", bin("eslint"), ["."]),
      check("imports", bin("depcruise"), ["lib", "constructs"]),
      check("prettier", bin("prettier"), ["--check", "--log-level", "warn", "."]),
    ];
    totals.push(...(await Promise.all(checks)));
  }
  const noLab = whyNoLab();
  const equipped = only || noLab ? undefined : equipLab();
  for (const part of only?.map((project): Part => ({ project })) ?? chosen(lab, long, noLab)) {
    if (SERIAL.has(part.project)) await equipped;
    await part.before?.();
    totals.push(await jestProject(part, long));
  }
  const sum = (key: "passed" | "failed" | "skipped"): number => totals.reduce((n, t) => n + t[key], 0);
  const skipped = sum("skipped");
  console.log(
    noLab
      ? `no test with a real cluster has run: ${noLab}`
      : "left running for the next run: the Docker engine and the lab's registry (npm run lab -- down --engine)",
  );
  const failures = totals.flatMap((t) => t.failures);
  const closing = `${sum("passed")} passed, ${sum("failed")} failed${skipped ? `, ${skipped} skipped` : ""}`;
  const summary = [...failures, closing].join("\n");
  if (process.env.TEST_TOTALS) appendFileSync(process.env.TEST_TOTALS, `${summary}\n`);
  console.log(summary);
  process.exitCode = sum("failed") === 0 ? 0 : 1;
}

void main();
