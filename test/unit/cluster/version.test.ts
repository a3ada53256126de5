import { compileSpec } from "../../../lib/cluster/compile";
import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { checkVersion, familyOf, parseVersion, RECOMMENDED_VERSION } from "../../../lib/cluster/version";
import { input } from "./fixture";

test.each([
  ["v2.3.0", "2.3", 0],
  ["v2.3.5", "2.3", 5],
  ["v2.4.24", "2.4", 24],
  ["v2.5.27", "2.5", 27],
  ["v2.6.27", "2.6", 27],
  ["v2.6.99", "2.6", 99],
  ["v3.0.5", "3.0", 5],
])("%s belongs to Milvus %s", (version, line, patch) => {
  expect(checkVersion(version)).toBeUndefined();
  expect(familyOf(version).line).toBe(line);
  expect(parseVersion(version)).toEqual({ line, patch });
});

test.each([
  ["2.3.5", "v2.3.5"],
  ["3.0.1", "v3.0.1"],
  ["v2.7.1", RECOMMENDED_VERSION],
  ["", RECOMMENDED_VERSION],
  ["latest", RECOMMENDED_VERSION],
  ["v2.3", RECOMMENDED_VERSION],
  ["v2.3.05", RECOMMENDED_VERSION],
  ["v2.3.5-gpu", RECOMMENDED_VERSION],
])('"%s" is refused, with an example that works', (version, example) => {
  expect(checkVersion(version)).toBe(
    `"${version}" is not a Milvus version that this release can run; an example is "${example}" ` +
      "(supported release series: 2.3, 2.4, 2.5, 2.6, 3.0)",
  );
});

test("familyOf throws for an unknown version", () => {
  expect(() => familyOf("v9.9.9")).toThrow('no release series for Milvus version "v9.9.9"');
});

describe("the plan says", () => {
  const said = (version: string, more: Partial<ClusterSpecInput> = {}): string[] =>
    compileSpec(input({ version, queue: undefined, ...more }))
      .problems.filter(({ path }) => path === "version")
      .map(({ severity, message }) => `${severity}: ${message}`);

  test("that a patch is newer than it knows, and accepts it", () => {
    expect(said("v2.6.99")).toEqual([
      "warning: v2.6.99 is newer than v2.6.27, the newest that this release knows",
    ]);
    expect(said("v2.6.27")).toEqual([]);
  });

  test("that a patch can lose writes with Woodpecker, but not with another queue", () => {
    expect(said("v2.6.17")).toEqual([
      expect.stringMatching(/^warning: before v2\.6\.18, .*; use v2\.6\.27$/),
    ]);
    expect(said("v2.6.18")).toEqual([]);
    expect(said("v2.6.17", { queue: { pulsarSingleton: { host: "peer-1" } } })).toEqual([]);
  });
});
