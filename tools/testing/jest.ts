import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { dirname, join, relative } from "node:path";
import { bin, ROOT, run } from "../exec";
import { failuresIn, type JestReport } from "../failures";
import { failed, type Result } from "./results";

/** All test files of a project, in the order in which they run. */
export function filesOf(project: string): string[] {
  const names = readdirSync(join(ROOT, "test", project), { recursive: true, encoding: "utf8" });
  return names.flatMap((name) => (name.endsWith(".test.ts") ? [`test/${project}/${name}`] : [])).sort();
}

export const isLong = (file: string): boolean => file.endsWith(".long.test.ts");

/** Runs files of one project in parallel. Jest's report stays in .cache/test-reports. */
export async function jest(project: string, files: readonly string[], long: boolean): Promise<Result> {
  const name = files.length === 1 ? relative("test", files[0]!) : project;
  const report = join(ROOT, ".cache/test-reports", `${name}.json`);
  mkdirSync(dirname(report), { recursive: true });
  rmSync(report, { force: true });
  // Tests often wait, so there are more workers than cores.
  const workers = files.length === 1 ? "--runInBand" : `--maxWorkers=${availableParallelism() + 1}`;
  // A process that a failed test has left running must not block the end of the run.
  const options = [workers, "--forceExit", "--json", `--outputFile=${report}`, "--selectProjects", project];
  const env = { MILVUS_ONPREM_LONG: long ? "1" : "" };
  const code = await run(bin("jest"), ["--runTestsByPath", ...files, ...options], { env });
  const result = existsSync(report) ? resultOf(JSON.parse(readFileSync(report, "utf8"))) : undefined;
  return result && (code === 0 || result.failed > 0)
    ? result
    : failed(`${name}: Jest ended with ${code}; its output is above`);
}

function resultOf(report: JestReport): Result {
  const failures = failuresIn(report);
  const files = report.testResults.map(({ name, status, startTime, endTime, assertionResults }) => ({
    file: relative(ROOT, name),
    ms: endTime - startTime,
    passed: status !== "failed" && assertionResults.some((test) => test.status === "passed"),
  }));
  return {
    passed: report.numPassedTests,
    failed: failures.length,
    skipped: report.numPendingTests,
    failures,
    files,
  };
}
