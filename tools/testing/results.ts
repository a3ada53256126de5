import { clock } from "../stage";

export interface FileResult {
  /** Relative to the checkout. */
  readonly file: string;
  readonly ms: number;
  readonly passed: boolean;
}

export interface Result {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** What failed, and why. */
  readonly failures: readonly string[];
  readonly files: readonly FileResult[];
}

export interface StageTime {
  readonly name: string;
  readonly ms: number;
  readonly budgetMs?: number;
}

export const PASSED: Result = { passed: 1, failed: 0, skipped: 0, failures: [], files: [] };

export const failed = (why: string): Result => ({
  ...PASSED,
  passed: 0,
  failed: 1,
  failures: [`FAILED ${why}`],
});

/** The ten slowest files, and each stage against its budget. A slow machine fails no test, so an overrun is only marked. */
export function profileOf(results: readonly Result[], stages: readonly StageTime[]): string[] {
  const slowest = results.flatMap(({ files }) => files).sort((a, b) => b.ms - a.ms);
  const line = ({ name, ms, budgetMs }: StageTime): string =>
    budgetMs === undefined
      ? `  ${clock(ms)}  ${name}`
      : `  ${clock(ms)} of ${clock(budgetMs)}  ${name}${ms > budgetMs ? "  OVER BUDGET" : ""}`;
  return [
    "Slowest files:",
    ...slowest.slice(0, 10).map(({ file, ms }) => line({ name: file, ms })),
    "Stages:",
    ...stages.map(line),
  ];
}

/** All failures, and the closing line that CI reads. */
export function summaryOf(results: readonly Result[]): string {
  const sum = (key: "passed" | "failed" | "skipped"): number => results.reduce((n, one) => n + one[key], 0);
  const skipped = sum("skipped") > 0 ? `, ${sum("skipped")} skipped` : "";
  const closing = `${sum("passed")} passed, ${sum("failed")} failed${skipped}`;
  return [...results.flatMap(({ failures }) => failures), closing].join("\n");
}
