import { readFileSync } from "node:fs";
import path from "node:path";
import { families } from "../../../lib/cluster/families";
import listed from "../../../lib/cluster/families/images.json";
import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { compileSpec } from "../../../lib/cluster/compile";
import { input } from "./fixture";

const images: [string, { repository: string; tag: string; digest?: string }][] = Object.entries(listed);

test("images.json has the newest known patch of every Milvus version", () => {
  const milvus = images.filter(([name]) => name.startsWith("milvus-"));
  expect(milvus.map(([name, { repository, tag }]) => [name, `${repository}:${tag}`])).toEqual(
    families.map((f) => [`milvus-${f.line}`, `milvusdb/milvus:v${f.line}.${f.newestPatch}`]),
  );
});

test.each(images)(
  "%s: docs/guides/images.md lists it, and its digest is valid",
  (_, { repository, tag, digest }) => {
    const docs = readFileSync(path.join(__dirname, "../../../docs/guides/images.md"), "utf8");
    expect(docs).toContain(repository === "milvusdb/milvus" ? repository : `\`${repository}:${tag}\``);
    expect(digest ?? `sha256:${"0".repeat(64)}`).toMatch(/^sha256:[0-9a-f]{64}$/);
  },
);

describe("an image that was withdrawn from its registry", () => {
  const warned = (images: ClusterSpecInput["images"], more: Partial<ClusterSpecInput> = {}): string[] =>
    compileSpec(input({ images, ...more })).problems.map(({ severity, path }) => `${severity} ${path}`);
  const RELEASE = "RELEASE.2025-09-07T16-13-09Z";

  test.each([
    `minio/minio:${RELEASE}`,
    `docker.io/minio/minio:${RELEASE}`,
    `quay.io/minio/minio:${RELEASE}`,
    `minio/minio@sha256:${"0".repeat(64)}`,
  ])("causes a warning that names its successor: %s", (minio) => {
    const { problems, spec } = compileSpec(input({ images: { minio } }));
    expect(spec?.images.minio).toBe(minio);
    expect(problems).toEqual([
      {
        severity: "warning",
        path: "images.minio",
        lasting: true,
        message: expect.stringContaining(`its successor docker.io/pgsty/silo:RELEASE.`) as string,
      },
    ]);
  });

  test("causes no warning if it comes from another registry, or doesn't run", () => {
    expect(warned({ minio: `registry.example/minio/minio:${RELEASE}` })).toEqual([]);
    expect(warned({ minio: `milvusdb/minio:${RELEASE}` })).toEqual([]);
    const storage = { s3: { endpoint: "https://s3.example" } };
    expect(warned({ minio: `minio/minio:${RELEASE}` }, { storage })).toEqual([]);
  });
});
