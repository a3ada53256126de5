/** A bucket that fails at random, refuses requests or lacks features: a stand-in for S3. test/services/backup-target uses a real MinIO. */
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { BucketTarget } from "../../../lib/backups/bucket";
import { probeTarget } from "../../../lib/backups/check-target";
import { s3Client } from "../../../lib/backups/s3-client";
import { removeLeftovers, BackupCatalog } from "../../../lib/backups/catalog";
import { NotThere } from "../../../lib/backups/target";
import { eventually } from "../../support/eventually";
import { onFakeClock } from "../../support/fake-time";
import { FaultyStore } from "../../support/faulty-store";
import { Random } from "../../support/random";
import { S3StandIn } from "../../support/s3-standin";

const SEED = Number(process.env.SEED ?? 20_260_101);
const MIB = 1 << 20;
const signal = new AbortController().signal;

jest.mock("node:timers/promises", () => jest.requireActual("../../support/fakeable-sleep"));
jest.setTimeout(60_000);

let store: S3StandIn;
beforeEach(async () => {
  store = await S3StandIn.start();
});
afterEach(() => store.stop());

function targetAt(port: number, retryBudgetMs?: number): BucketTarget {
  const at = { host: "127.0.0.1", port, tls: false, region: "us-east-1", pathStyle: true };
  const client = s3Client(at, { accessKey: "access", secretKey: "secret" });
  return new BucketTarget({
    client,
    bucket: store.bucket,
    folder: "vectors",
    name: "the bucket",
    retryBudgetMs,
  });
}

/** Random content of this size, in chunks of random sizes. */
async function* content(random: Random, bytes: number): AsyncGenerator<Uint8Array> {
  for (let left = bytes; left > 0;) {
    const chunk = Buffer.alloc(Math.min(left, 1 + Math.floor(random.next() * 3 * MIB)), random.next() * 256);
    left -= chunk.length;
    yield chunk;
  }
}

async function sha256(of: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of of) hash.update(chunk);
  return hash.digest("hex");
}

test("reads what it has written although the store fails at random, and leaves nothing else behind", async () => {
  const random = new Random(SEED);
  const to = { host: "127.0.0.1", port: store.port };
  const faulty = await FaultyStore.start({ store: to, random, rate: 0.06, slowMs: 100 });
  const target = targetAt(faulty.port);
  try {
    for (const [i, bytes] of [0, 1, 300_000, 4 * MIB, 17 * MIB].entries()) {
      const wrote = await target.put(`one/${i}`, content(random, bytes), signal);
      expect([SEED, i, wrote.bytes]).toEqual([SEED, i, bytes]);
      expect([SEED, i, await sha256(target.get(`one/${i}`, signal))]).toEqual([SEED, i, wrote.sha256]);
    }
    let listed = 0;
    for await (const { path } of target.list("one/", signal)) {
      await target.remove(path, signal);
      listed += 1;
    }
    expect(listed).toBe(5);
    // Only uploads without parts may be left: the answers with their ids were lost.
    expect([...store.uploads.values()].flatMap(({ parts }) => [...parts])).toEqual([]);
    expect(store.objects.size).toBe(0);
  } finally {
    await faulty.stop();
  }
});

test("gives up writing to a store that stays busy, and reports the store's reason", async () => {
  const to = { host: "127.0.0.1", port: store.port };
  const faulty = await FaultyStore.start({ store: to, random: new Random(SEED), rate: 0, slowMs: 0 });
  faulty.only = "busy";
  const { result: put, ms } = await onFakeClock(() =>
    targetAt(faulty.port, 2_000).put("one/file", content(new Random(1), 10), signal),
  );
  await expect(put).rejects.toThrow("the bucket: write one/file: SlowDown: Please try again.");
  expect(ms).toBeLessThan(4_000);
  expect(faulty.counts.busy).toBeGreaterThan(2);
  await faulty.stop();
});

describe("a multipart upload that ends early leaves nothing behind", () => {
  test("when its content fails", async () => {
    const broken = async function* (): AsyncGenerator<Uint8Array> {
      yield* content(new Random(SEED), 30 * MIB);
      throw new Error("data/7.parquet is damaged");
    };
    await expect(targetAt(store.port).put("one/large", broken(), signal)).rejects.toThrow(
      "7.parquet is damaged",
    );
    expect(store.asked).toContain("s3:AbortMultipartUpload");
    expect([store.uploads.size, store.objects.size]).toEqual([0, 0]);
  });

  test("when the job is cancelled", async () => {
    const stop = new AbortController();
    const endless = async function* (): AsyncGenerator<Uint8Array> {
      for (let i = 0; ; i++) {
        if (i === 30) stop.abort(new Error("cancelled"));
        yield Buffer.alloc(MIB);
      }
    };
    await expect(targetAt(store.port).put("one/large", endless(), stop.signal)).rejects.toThrow("cancelled");
    expect([store.uploads.size, store.objects.size]).toEqual([0, 0]);
  });

  test("when the store refuses a part", async () => {
    const refused = async function* (): AsyncGenerator<Uint8Array> {
      yield* content(new Random(SEED), 30 * MIB);
      store.denied.add("s3:PutObject");
      yield* content(new Random(SEED), 10 * MIB);
    };
    await expect(targetAt(store.port).put("one/large", refused(), signal)).rejects.toThrow(
      "write one/large: AccessDenied: said the stand-in (the key needs s3:PutObject)",
    );
    expect([store.uploads.size, store.objects.size]).toEqual([0, 0]);
  });
});

test("cancelling the job also ends a request that has no answer", async () => {
  const to = { host: "127.0.0.1", port: store.port };
  const faulty = await FaultyStore.start({ store: to, random: new Random(SEED), rate: 0, slowMs: 30_000 });
  faulty.only = "slow";
  const stop = new AbortController();
  const put = targetAt(faulty.port).put("one/file", content(new Random(1), 10), stop.signal);
  await eventually("it is under way", 5_000, async () => faulty.counts.slow > 0, 10);
  stop.abort(new Error("cancelled"));
  const nextTurn = new Promise((resolve) => setImmediate(resolve, "still waiting"));
  await expect(Promise.race([put, nextTurn])).rejects.toThrow("cancelled");
  await faulty.stop();
});

test("tells a missing file from one that the key may not read", async () => {
  const target = targetAt(store.port);
  await expect(sha256(target.get("one/file", signal))).rejects.toThrow(NotThere);
  store.denied.add("s3:GetObject");
  await expect(sha256(target.get("one/file", signal))).rejects.toThrow("the key needs s3:GetObject");
});

describe("the test before the first backup", () => {
  const probe = (): Promise<string[]> => probeTarget(targetAt(store.port, 0), "peer-1", signal);

  test("needs exactly the permissions in docs/guides/backup.md, and leaves nothing behind", async () => {
    expect(await probe()).toEqual([]);
    const docs = await readFile(join(__dirname, "../../../docs/guides/backup.md"), "utf8");
    const [, text] = /## Bucket permissions.*?```json\n(.*?)```/s.exec(docs)!;
    const policy = JSON.parse(text!) as { Statement: { Action: string[] }[] };
    const allowed = policy.Statement.flatMap(({ Action }) => Action);
    expect([...new Set(store.asked)].sort()).toEqual(allowed.sort());
    expect([store.uploads.size, store.objects.size]).toEqual([0, 0]);
  });

  test.each(["s3:ListBucket", "s3:GetObject", "s3:PutObject", "s3:DeleteObject"])(
    "names the one permission that is missing: %s",
    async (action) => {
      store.denied.add(action);
      await expect(probe()).rejects.toThrow(`AccessDenied: said the stand-in (the key needs ${action})`);
    },
  );

  test("names all missing permissions", async () => {
    for (const action of ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"]) store.denied.add(action);
    await expect(probe()).rejects.toThrow("In all, it lacks s3:PutObject, s3:GetObject, s3:DeleteObject");
  });

  test.each(["s3:AbortMultipartUpload", "s3:ListBucketMultipartUploads"])(
    "warns if %s is missing, or if the store doesn't support it",
    async (action) => {
      store.denied.add(action);
      expect(await probe()).toEqual([expect.stringMatching(`the key needs ${action}.*cost money`)]);
      store.denied.clear();
      store.unknown.add(action);
      expect(await probe()).toEqual([expect.stringMatching("NotImplemented.*cost money")]);
    },
  );
});

test("removes uploads that crashes have left, but none that may still be running", async () => {
  const target = targetAt(store.port);
  const shelf = new BackupCatalog(target, signal);
  const at = { createdAt: new Date().toISOString() };
  const by = { job: "job-2", cluster: "c1", ...at };
  await shelf.claim("failed", { job: "job-1", cluster: "c1", ...at });
  await shelf.claim("theirs", { job: "job-1", cluster: "c2", ...at });
  await shelf.claimForImport("imported");
  const now = new Date();
  const yesterday = new Date(now.getTime() - 25 * 3_600_000);
  const begin = (key: string, begun: Date): void =>
    void store.uploads.set(key, { key, begun, headers: {}, parts: new Map() });
  const running = ["vectors/theirs/etcd.db", "vectors/imported/etcd.db", "vectors/unclaimed/etcd.db"];
  for (const key of [...running, "vectors/failed/etcd.db", "elsewhere/failed/etcd.db"]) begin(key, now);
  begin("vectors/old/etcd.db", yesterday);
  begin("elsewhere/old/etcd.db", yesterday);
  expect(await removeLeftovers(target, by, signal)).toBe(2);
  expect([...store.uploads.keys()]).toEqual([
    ...running,
    "elsewhere/failed/etcd.db",
    "elsewhere/old/etcd.db",
  ]);
  await shelf.remove("theirs");
  expect([...store.uploads.keys()]).not.toContain("vectors/theirs/etcd.db");
});
