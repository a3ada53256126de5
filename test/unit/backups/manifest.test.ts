/**
 * Anybody may have written a manifest, so this makes valid, almost valid and invalid ones from the schema. Each one must either be refused
 * with an error that names it, or work wherever manifests are read. No path may lead out of the backup.
 */
import type { Arbitrary } from "fast-check";
import { z } from "zod";
import { aboutOf, replyOf, summaryOf } from "../../../lib/backups/about";
import { isPortable, type Manifest, manifestSchema, objectsOf } from "../../../lib/backups/manifest";
import { fitOf } from "../../../lib/backups/portable/fit";
import { fetchFile } from "../../../lib/backups/portable/verify";
import { expired } from "../../../lib/backups/retention";
import { BackupCatalog } from "../../../lib/backups/catalog";
import { type BackupTarget, once } from "../../../lib/backups/target";
import { backupList, backupReply } from "../../../lib/api/schemas/backups";
import type { Json } from "../../../lib/daemon/api/openapi";
import fc from "../../support/property";
import { valueOf, WORDS } from "../../integration/daemon/fuzz/values";

const EACH = 1_000;
const signal = new AbortController().signal;

jest.setTimeout(120_000);

WORDS.push("ab12cd34".repeat(8), "2026-01-02T03:04:05Z", "0001-01-01T00:00:00Z", "9999-12-31T23:59:59.999Z");
WORDS.push(
  "449",
  "data/default/films/000001.parquet",
  "etcd.db",
  "../../etc/passwd",
  "portable",
  "milvus-backup",
);

const SCHEMA = z.toJSONSchema(manifestSchema) as Json;
const DEFS = (SCHEMA.$defs ?? {}) as Json;

/** Manifests: complete, cut off, deeply nested, or with a member that is renamed to __proto__. */
function texts(): Arbitrary<string> {
  const value = fc.oneof(...[0, 1, 10].map((wild) => valueOf(SCHEMA, DEFS, wild)));
  const ofItsFolder = value.map((v) => ({ ...(v as object), name: "nightly" }));
  const whole = fc.oneof({ weight: 4, arbitrary: ofItsFolder }, value).map((v) => JSON.stringify(v));
  const cut = fc.tuple(whole, fc.nat(1_000)).map(([text, end]) => text.slice(0, end));
  const deep = fc.nat(100_000).map((levels) => "[".repeat(levels) + "]".repeat(levels));
  const poisoned = whole.map((text) => text.replace(/"(\w+)":/, '"__proto__":'));
  return fc.oneof({ weight: 9, arbitrary: whole }, cut, deep, poisoned);
}

/** A target where every file has this content. */
const holding = (content: () => AsyncIterable<Uint8Array>): BackupTarget =>
  ({ name: "the target", get: content }) as unknown as BackupTarget;

test("refuses a manifest by its name, or can use everything in it", async () => {
  let taken = 0;
  const holds = fc.asyncProperty(texts(), async (text) => {
    const target = holding(() => once(text));
    const read = new BackupCatalog(target, signal).manifest("nightly");
    expect(await read.then(problemsWith, refusal)).toBeUndefined();
    taken += await read.then(
      () => 1,
      () => 0,
    );
  });
  await fc.assert(holds, { numRuns: EACH });
  // Otherwise, the test would only see refusals.
  expect(taken).toBeGreaterThan(EACH / 10);
});

test("refuses an endless manifest, and a file that is too large, before they fill the memory", async () => {
  const endless = async function* (): AsyncGenerator<Uint8Array> {
    for (;;) yield Buffer.alloc(1 << 20, " ");
  };
  const found = new BackupCatalog(holding(endless), signal).manifest("nightly");
  await expect(found).rejects.toThrow("nightly/manifest.json is larger than 32 MiB");
  const file = { path: "data/a/1.parquet", bytes: Number.MAX_SAFE_INTEGER, sha256: "" };
  await expect(fetchFile(holding(endless), "nightly", file, signal)).rejects.toThrow(
    "data/a/1.parquet is damaged: it can't have the 9007199254740991 bytes",
  );
});

function refusal(error: Error): string | undefined {
  const isOne = /nightly\/manifest\.json is damaged/.test(error.message) && error.message.length < 1_000;
  return isOne ? undefined : `refused with "${error.message}"`;
}

/** Uses a manifest as the daemon does, and returns what is wrong. */
function problemsWith(manifest: Manifest): string | undefined {
  if (manifest.name !== "nightly") return `it is taken for "${manifest.name}"`;
  const out = objectsOf(manifest).find(({ path }) => path.startsWith("/") || path.split("/").includes(".."));
  if (out) return `${out.path} leads out of the backup`;
  expired([manifest], { keep: { last: 0, daily: 1, weekly: 1, monthly: 1 }, timeZone: "Europe/Berlin" });
  backupReply.parse(replyOf(manifest));
  backupList.parse({
    target: "",
    backups: [summaryOf({ name: "nightly", bytes: 1, about: aboutOf(manifest) })],
  });
  if (isPortable(manifest)) for (const entry of manifest.data.collections) fitOf(entry, "v2.3.5");
  return undefined;
}
