import { readFileSync } from "node:fs";
import path from "node:path";
import { knownVulnerabilities } from "../../../lib/plan/vulnerabilities";
import { VULNERABILITIES, type AffectedVersions } from "../../../lib/cluster/families/vulnerabilities";
import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { RECOMMENDED_VERSION } from "../../../lib/cluster/version";
import { spec } from "../cluster/fixture";

const FIREWALL = { internalPorts: "closed" } as const;
const warned = (input: Partial<ClusterSpecInput>): string[] =>
  knownVulnerabilities(spec(input)).map(({ path: at, message }) => `${at}: ${message}`);
/** CVE numbers in the warnings. */
const numbers = (input: Partial<ClusterSpecInput>): string[] =>
  warned(input)
    .join()
    .match(/CVE-\d+-\d+/g) ?? [];

test("warns once for each program, with all its known holes and what to do", () => {
  expect(warned({ version: "v2.3.5" })).toEqual([
    "version: Milvus 2.3.5 has known vulnerabilities: anyone who can reach Milvus can do everything without a password (CVE-2025-64513); anyone who can " +
      "reach a Milvus metrics port can read and change all data (CVE-2026-26190); anyone who can reach a Milvus metrics port can stop it " +
      "(CVE-2026-69111). To fix them, use 2.5.27 or newer, and " +
      'set security.internalPorts to "closed"',
  ]);
});

test("a new cluster has no known holes by default", () => {
  expect(warned({ version: RECOMMENDED_VERSION, queue: undefined })).toEqual([]);
});

describe("warns only of holes that matter in this cluster", () => {
  test.each<[string, ClusterSpecInput["security"], string[]]>([
    ["passwords, open ports", {}, ["CVE-2025-64513", "CVE-2026-26190", "CVE-2026-69111"]],
    ["no passwords", { authentication: false }, ["CVE-2026-26190", "CVE-2026-69111"]],
    ["ports that only peers reach", FIREWALL, ["CVE-2025-64513"]],
    [
      "rules that no daemon loads",
      { firewall: { clients: ["10.0.0.0/8"] } },
      ["CVE-2025-64513", "CVE-2026-26190", "CVE-2026-69111"],
    ],
    [
      "metrics ports that others reach",
      { ...FIREWALL, authentication: false, metricsNetworks: ["10.0.0.0/8"] },
      ["CVE-2026-26190", "CVE-2026-69111"],
    ],
    ["neither", { authentication: false, ...FIREWALL }, []],
  ])("%s", (_, security, expected) => {
    expect(numbers({ version: "v2.3.5", security })).toEqual(expected);
  });

  test("none of MinIO if the object store is external", () => {
    const images = { minio: "registry.example/minio:RELEASE.2024-11-07T00-52-20Z" };
    expect(numbers({ version: "v2.6.27", queue: undefined, images })).toContain("CVE-2024-55949");
    const storage = { s3: { endpoint: "https://s3.example" } };
    expect(numbers({ version: "v2.6.27", queue: undefined, images, storage })).toEqual([]);
  });
});

test.each<[ClusterSpecInput["images"], string[]]>([
  [
    { etcd: "quay.io/coreos/etcd:v3.5.27" },
    ["CVE-2026-33343", "CVE-2026-33413", "CVE-2026-44283", "CVE-2026-73499"],
  ],
  [{ etcd: "registry:5000/milvusdb/etcd:3.5.30-r1" }, ["CVE-2026-73499"]],
  [{ etcd: "quay.io/coreos/etcd:v3.5.33" }, []],
  [{ etcd: "my/etcd:3.5.27-with-fixes" }, []],
  [{ etcd: "my/store:v3.5.27" }, []],
  [{ milvus: "my/milvus:nightly" }, []],
  [{ minio: "minio/minio:latest" }, []],
])("reads the version from the image's name, or has no warning: %j", (images, expected) => {
  expect(
    numbers({
      version: "v2.6.4",
      queue: undefined,
      images: { milvus: "my/milvus:x", ...images },
      security: FIREWALL,
    }),
  ).toEqual(expected);
});

const NAMES = { milvus: "Milvus", etcd: "etcd", minio: "MinIO" };
const MATTERS = {
  always: "always",
  passwords: "authentication is on",
  "open ports": "the port is exposed",
};
const fixes = (affected: readonly AffectedVersions[]): string =>
  affected.flatMap(({ fixedIn }) => fixedIn ?? []).join(", ") || "no known fix";

test.each(VULNERABILITIES.map((vulnerability) => [vulnerability.id, vulnerability] as const))(
  "docs/reference/milvus-versions.md has %s",
  (id, vulnerability) => {
    const docs = readFileSync(path.join(__dirname, "../../../docs/reference/milvus-versions.md"), "utf8");
    const row = docs.split("\n").find((line) => line.includes(`[${id}]`)) ?? "";
    expect(row.split("|").map((cell) => cell.trim())).toEqual([
      "",
      `[${id}](${vulnerability.source})`,
      NAMES[vulnerability.of],
      vulnerability.what,
      MATTERS[vulnerability.matters],
      fixes(vulnerability.affected),
      "",
    ]);
  },
);
