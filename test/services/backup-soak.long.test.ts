/**
 * Backups of a real Milvus to a real MinIO that answers 503 and 500, breaks connections and hangs, while the leader is killed at each step.
 * Then everything is restored, and all rows are compared. SEED repeats a run, MINUTES makes it longer. bench/README.md has the results.
 */
import { spawn } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { s3Client } from "../../lib/backups/s3-client";
import { DAEMON_ENVIRONMENT } from "../../lib/host/daemon";
import type { ClusterSecrets } from "../../lib/cluster/secrets";
import { bundle } from "../../tools/bundle";
import type { LeaderWork } from "../support/backup-leader";
import { FaultyStore } from "../support/faulty-store";
import { Films } from "../support/films";
import type { MinioPools } from "../support/minio-pools";
import { Random } from "../support/random";
import { PASSWORD, StandaloneMilvus } from "../support/standalone-milvus";
import { BUCKET, KEYS, specWithTarget, targetMinio } from "../support/target-minio";

const SEED = Number(process.env.SEED ?? Date.now() % 1_000_000);
const MINUTES = Number(process.env.MINUTES ?? 4);
const ROWS = 200_000;
const DIM = 128;
/** Rows that are compared in one query. */
const PAGE = 5_000;
/** Share of requests for each of six faults. */
const RATE = 0.03;
const SLOW_MS = 10_000;
const ETCD_BYTES = 40 << 20;
/** The same as in test/services/backup-memory.long.test.ts. */
const MOST_MIB = 256;
/** Time for a leader to start a step before it is killed. */
const INTO_MS: Readonly<Record<string, number>> = { data: 5_000, restore: 10_000 };

jest.setTimeout((MINUTES + 12) * 60_000);

let dir: string;
let milvus: StandaloneMilvus;
let minio: MinioPools;
let store: FaultyStore;
let films: Films;
let secrets: ClusterSecrets;
const random = new Random(SEED);
let jobs = 0;
let kills = 0;
/** Most memory that any leader has used. */
let mostMib = 0;

describe("a store that fails", () => {
  beforeAll(async () => {
    dir = await mkdtemp(join(tmpdir(), "milvus-onprem-soak-"));
    [milvus, minio] = await Promise.all([StandaloneMilvus.start(), targetMinio()]);
    const to = { host: minio.spec.peers[0]!.address, port: 9000, caPem: minio.caPem };
    store = await FaultyStore.start({ store: to, random, rate: 0, slowMs: SLOW_MS });
    films = await Films.at(milvus.address, PASSWORD, DIM);
    await films.make("films", ROWS);
    const identity = await (await import("age-encryption")).generateX25519Identity();
    secrets = { ...KEYS, external: { ...KEYS.external, backupIdentity: identity } };
    await bundle(join(__dirname, "../support/backup-leader.ts"), join(dir, "leader.js"));
  });
  afterAll(async () => {
    await films?.close();
    await Promise.all([store?.stop(), milvus?.stop(), minio?.stop()]);
    await rm(dir, { recursive: true, force: true });
  });

  /** Runs a job to its end. The leader is killed once in each of these steps, and another one continues. */
  async function job(type: string, params: object, killedIn: readonly string[] = []): Promise<Job> {
    const endpoint = `http://127.0.0.1:${store.port}`;
    const spec = specWithTarget(minio, "vectors", { endpoint, caPem: undefined }, { encryption: "age" });
    const kept = join(dir, `job-${++jobs}`);
    const about = { address: milvus.address, password: PASSWORD };
    const work = {
      job: `job-${jobs}`,
      type,
      params,
      spec,
      secrets,
      kept,
      milvus: about,
      etcdBytes: ETCD_BYTES,
    };
    const begun = performance.now();
    for (const step of killedIn) await lead(work, step);
    const { code, text } = await lead(work);
    if (code !== 0) throw new Error(`SEED=${SEED}: ${type} ${JSON.stringify(params)}: ${text}`);
    const { result } = JSON.parse(await readFile(kept, "utf8")) as Pick<Job, "result">;
    return { result, seconds: (performance.now() - begun) / 1_000 };
  }

  async function allBack(collection: string): Promise<void> {
    expect(await films.count(collection)).toBe(ROWS);
    for (let from = 0; from < ROWS; from += PAGE) {
      const ids = Array.from({ length: PAGE }, (_, i) => from + i);
      expect([SEED, await films.damaged(collection, ids)]).toEqual([SEED, []]);
    }
  }

  test(`all rows are restored, for ${MINUTES} minutes`, async () => {
    console.log(`SEED=${SEED}`);
    const plain = await job("create-backup", { name: "plain" });
    const took: number[] = [];
    const until = Date.now() + MINUTES * 60_000;
    store.rate = RATE;
    do {
      const name = `round-${took.length}`;
      const made = await job("create-backup", { name }, ["begin", "data", "control", "seal"]);
      took.push(made.seconds);
      expect(made.result).toMatchObject({ name, collections: 1, rows: ROWS });
      expect((await job("verify-backup", { name })).result).toMatchObject({ rows: ROWS, findings: [] });
      await job("restore-backup", { name, rename: { films: "films_back" } }, ["restore"]);
      await allBack("films_back");
      await films.drop("films_back");
      await job("delete-backup", { name });
    } while (Date.now() < until);
    store.rate = 0;
    expect(await unfinished()).toEqual([]);
    expect([mostMib, mostMib < MOST_MIB]).toEqual([mostMib, true]);
    const seconds = took.map((s) => s.toFixed(1)).join(", ");
    const { requests, ...faults } = store.counts;
    console.log(
      `${took.length} backup(s) in ${seconds} s, without faults ${plain.seconds.toFixed(1)} s; ${kills} leaders killed, ${mostMib} MiB`,
    );
    console.log(`${requests} requests, of which failed: ${JSON.stringify(faults)}`);
  });
});

interface Job {
  readonly result: Record<string, unknown>;
  readonly seconds: number;
}

/** A leader that either ends normally, or is killed some time after a step has started. */
async function lead(work: LeaderWork, killedIn?: string): Promise<{ code: number | null; text: string }> {
  const env = { ...process.env, ...DAEMON_ENVIRONMENT };
  const leader = spawn(process.execPath, [join(dir, "leader.js"), JSON.stringify(work)], { env });
  const lines: string[] = [];
  const read = (line: string): void => {
    lines.push(line);
    if (line !== `begin ${killedIn}`) return;
    setTimeout(() => leader.kill("SIGKILL"), random.next() * (INTO_MS[killedIn!] ?? 300));
  };
  createInterface({ input: leader.stdout }).on("line", read);
  createInterface({ input: leader.stderr }).on("line", read);
  const [code, signal] = await new Promise<[number | null, string | null]>((resolve) => {
    leader.once("close", (...ended) => resolve(ended));
  });
  if (signal === "SIGKILL") kills += 1;
  mostMib = Math.max(mostMib, Number(/^resident (\d+) MiB$/.exec(lines.at(-1) ?? "")?.[1] ?? 0));
  return { code, text: lines.slice(-5).join("; ") };
}

/** Unfinished uploads that still have parts in the bucket. */
async function unfinished(): Promise<string[]> {
  const { address: host } = minio.spec.peers[0]!;
  const at = { host, port: 9000, tls: true, region: "us-east-1", pathStyle: true, caPem: minio.caPem };
  const client = s3Client(at, { accessKey: KEYS.minioUser, secretKey: KEYS.minioPassword });
  return (await client.listIncompleteUploadsQuery(BUCKET, "", "", "", "")).uploads.map(({ key }) => key);
}
