import { compareVersions } from "../../../lib/cluster/compare-versions";

test.each([
  ["v2.6.9", "v2.6.10"],
  ["2.9.30", "v2.10"],
  ["1.0.0-rc2", "1.0.0-rc10"],
  ["1.0.0-rc1", "1.0.0"],
  ["1.0.0", "1.0.1-rc1"],
  ["19.03.15", "20.10.5+dfsg1"],
  ["RELEASE.2024-12-18T13-15-44Z", "RELEASE.2025-02-03T21-03-04Z"],
])("%s is older than %s", (a, b) => {
  expect([compareVersions(a, b), compareVersions(b, a)]).toEqual([-1, 1]);
});

test("a prefix, missing zeros and build metadata make no difference", () => {
  expect(compareVersions("v3.2", "3.2.0+dfsg1")).toBe(0);
});
