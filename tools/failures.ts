import { relative } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { ROOT } from "./exec";

/** The part of Jest's report (--json) that is used here. */
export interface JestReport {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly numPendingTests: number;
  readonly numRuntimeErrorTestSuites: number;
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly startTime: number;
    readonly endTime: number;
    /** Why the file couldn't run, or why its `afterAll` failed. */
    readonly message: string;
    readonly assertionResults: readonly {
      readonly status: string;
      readonly fullName: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

/** Enough for the expected and the received value. */
const LINES = 12;

/** Failed tests with the start of their messages, for the end of a long log. */
export function failuresIn({ testResults }: JestReport): string[] {
  return testResults.flatMap(({ name, status, message, assertionResults }) => {
    const file = relative(ROOT, name);
    const failed = assertionResults.filter((test) => test.status === "failed");
    if (failed.length === 0 && status === "failed") return [describe(file, message)];
    return failed.map((test) => describe(`${file}: ${test.fullName}`, test.failureMessages.join("\n")));
  });
}

function describe(title: string, message: string): string {
  const lines = stripVTControlCharacters(message)
    .split("\n")
    .filter((line) => line.trim() !== "" && !/^\s+at .*node_modules/.test(line));
  return [`FAILED ${title}`, ...lines.slice(0, LINES).map((line) => `  ${line.slice(0, 400)}`)].join("\n");
}
