import { join } from "node:path";
import { ROOT } from "../../../tools/exec";
import { failuresIn } from "../../../tools/failures";

const counts = { numPassedTests: 1, numFailedTests: 1, numPendingTests: 0, numRuntimeErrorTestSuites: 1 };
const FILE = { status: "failed", startTime: 0, endTime: 1 };
const passed = { status: "passed", fullName: "adds", failureMessages: [] };

test("reports each failure with its file, title, and the first lines of its message", () => {
  const message = `Error: \u001b[31mexpected 1\u001b[39m, received 2\n\n    at run (${ROOT}/node_modules/jest/run.js:1)\n${"more\n".repeat(50)}`;
  const failed = { status: "failed", fullName: "sums subtracts", failureMessages: [message] };
  const testResults = [
    { ...FILE, name: join(ROOT, "test/a.test.ts"), message: "", assertionResults: [passed, failed] },
    { ...FILE, name: join(ROOT, "test/b.test.ts"), message: "Cannot find module 'c'", assertionResults: [] },
  ];
  const [first, second, ...others] = failuresIn({ ...counts, testResults });
  expect(first!.split("\n").slice(0, 3)).toEqual([
    "FAILED test/a.test.ts: sums subtracts",
    "  Error: expected 1, received 2",
    "  more",
  ]);
  expect(first!.split("\n")).toHaveLength(13);
  expect(second).toBe("FAILED test/b.test.ts\n  Cannot find module 'c'");
  expect(others).toEqual([]);
});

test("reports a file whose tests have passed, but whose afterAll has failed", () => {
  const file = {
    ...FILE,
    name: join(ROOT, "test/a.test.ts"),
    message: "broken cluster",
    assertionResults: [passed],
  };
  expect(failuresIn({ ...counts, testResults: [file] })).toEqual(["FAILED test/a.test.ts\n  broken cluster"]);
});
