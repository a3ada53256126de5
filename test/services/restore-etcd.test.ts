/** Restores with real etcd, and a real MinIO as an external object store. Woodpecker's keys and objects are written by the test. */
import { appendFile } from "node:fs/promises";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { SnapshotDir } from "../../lib/backups/etcd-snapshots";
import type { S3Storage } from "../../lib/cluster/spec";
import { LocalMinio } from "../support/local-minio";
import { finished, RescueCluster } from "../support/rescue-cluster";
import { logKeys } from "../support/woodpecker-metadata";

jest.setTimeout(5 * 60_000);

const BUCKET = "vectors";
const cluster = "vectors";
/** Segment 1/1 is open at the time of the snapshot, and finished later. */
const KEPT = ["wp/1/0/footer.blk", "wp/1/1/0.blk", "wp/1/1/footer.blk"];
const NEWER = ["1/2/0.blk", "1/2/footer.blk", "2/0/0.blk"];

let minio: LocalMinio;
let etcd: RescueCluster;
let root: string;
let accessKey: string;

beforeAll(async () => {
  minio = await LocalMinio.start([BUCKET]);
});
afterAll(() => minio?.stop());
afterEach(() => etcd?.stop());

async function start(rootPath: string, peers?: number): Promise<void> {
  [root, accessKey] = [rootPath, minio.accessKey];
  const address = { host: "127.0.0.1", port: minio.port, tls: true, caPem: minio.caPem, region: "us-east-1" };
  const storage: S3Storage = {
    kind: "s3",
    ...address,
    bucket: BUCKET,
    rootPath,
    pathStyle: true,
    auth: "keys",
    provider: "aws",
  };
  const keys = () => ({ s3AccessKey: accessKey, s3SecretKey: minio.secretKey });
  etcd = await RescueCluster.start({ peers, woodpecker: { storage, keys } });
  await etcd.write("a", "right");
  await record(logKeys(1, [0, 1]));
}

async function record(keys: ReturnType<typeof logKeys>): Promise<void> {
  const store = etcd.store("peer-1");
  await store.commit(keys).finally(() => store.close());
}

/** What Milvus writes after the snapshot. Each object contains its path. */
async function writeMore(): Promise<void> {
  await etcd.write("a", "wrong", "peer-1");
  await record([...logKeys(1, [2]), ...logKeys(2, [0])]);
  for (const path of [...KEPT, ...NEWER.map((file) => `wp/${file}`)])
    await minio.client.putObject(BUCKET, `${root}/${path}`, path, undefined, { "x-amz-meta-fenced": "true" });
}

async function paths(folder: string): Promise<string[]> {
  const found = await minio.client.listObjectsV2(BUCKET, `${root}/${folder}/`, true).toArray();
  return (found as { name: string }[]).map(({ name }) => name.slice(root.length + 1));
}

/** The objects of the log at each moment when a peer starts Milvus. */
function watchStarts(): string[][] {
  const seen: string[][] = [];
  for (const { etcd: containers } of etcd.peers) {
    const startService = containers.start.bind(containers);
    containers.start = async (service) => {
      if (service === "proxy") seen.push(await paths("wp"));
      await startService(service);
    };
  }
  return seen;
}

/** The object store rejects the key once etcd's new data is being created, which is after the first check. */
function revokeKeyMidway(): () => void {
  const peer = etcd.of("peer-1");
  const { run } = peer;
  peer.run = (program) => {
    if (program.command.includes("restore")) accessKey = "revoked";
    return run(program);
  };
  return () => ([peer.run, accessKey] = [run, minio.accessKey]);
}

async function expectMoved(folder: string): Promise<void> {
  const moved = folder.slice(`${BUCKET}/${root}/`.length);
  expect(await paths("wp-moved")).toEqual(NEWER.map((file) => `${moved}/${file}`));
  for (const file of NEWER) {
    const key = `${root}/${moved}/${file}`;
    expect(await text(await minio.client.getObject(BUCKET, key))).toBe(`wp/${file}`);
    // Woodpecker marks the last block of a fenced segment like this.
    expect((await minio.client.statObject(BUCKET, key)).metaData.fenced).toBe("true");
  }
}

async function revision(): Promise<number> {
  const store = etcd.store();
  return Number((await store.range("/test/").finally(() => store.close())).revision);
}

const restore = (snapshot: string, via = "peer-2") =>
  finished(etcd.of(via).client.rescue.restore({ cluster, snapshot }));

test("restores a healthy etcd, and starts Milvus only once unknown segments are moved, also after a failure", async () => {
  await start("team/blue");
  const snapshot = await etcd.snapshotOn("peer-3");
  await writeMore();
  const starts = watchStarts();

  const repair = revokeKeyMidway();
  await expect(restore(snapshot)).rejects.toThrow(
    /Milvus stays stopped.*InvalidAccessKeyId.*run the command again/,
  );
  expect(starts).toEqual([]);
  expect(etcd.peers.filter(({ holds }) => holds.why("proxy"))).toHaveLength(3);
  await etcd.write("b", "written between the runs");
  const between = await revision();
  repair();

  const { result } = await restore(snapshot, "peer-1");
  expect(starts).toEqual([KEPT, KEPT, KEPT]);
  expect(result.movedLog?.segments).toBe(2);
  await expectMoved(result.movedLog!.folder);
  expect(await revision()).toBeGreaterThan(between);
  for (const peer of etcd.peers) {
    expect(await etcd.read(peer.name)).toEqual({ a: "right" });
    expect((await peer.inEtcdDir()).filter((name) => name.startsWith("member.old-"))).toHaveLength(2);
    expect(peer.holds.active).toEqual([]);
  }
});

test("[long] restores an older snapshot without quorum, but no damaged one, and not without the object store", async () => {
  await start("green");
  const snapshot = await etcd.snapshotOn("peer-2", "a");
  await writeMore();
  const damaged = await etcd.snapshotOn("peer-2", "b");
  await appendFile(join(new SnapshotDir(etcd.of("peer-2").config.identity.dataRoot).path, damaged), "x");
  await etcd.snapshotOn("peer-2", "c");
  await expect(restore(damaged)).rejects.toThrow(/no reachable peer has an intact snapshot.*-c\.db$/);
  accessKey = "revoked";
  await expect(restore(snapshot)).rejects.toThrow(/InvalidAccessKeyId.*nothing was changed$/);
  expect(etcd.of("peer-1").etcd.events).toEqual(["start etcd"]);
  accessKey = minio.accessKey;

  await Promise.all(["peer-2", "peer-3"].map((name) => etcd.of(name).wipe()));
  const { result } = await restore(snapshot, "peer-3");
  for (const { name } of etcd.peers) expect(await etcd.read(name)).toEqual({ a: "right" });
  expect(await paths("wp")).toEqual(KEPT);
  await expectMoved(result.movedLog!.folder);
});

test("[long] a rescue from a member that lags moves segments, too, and can be repeated after it has restored quorum", async () => {
  await start("red");
  // A graceful stop commits what the member has applied.
  await etcd.serves(["peer-3"]);
  await etcd.of("peer-3").etcd.stop("etcd");
  await etcd.serves(["peer-1"]);
  await writeMore();
  await Promise.all(["peer-1", "peer-2"].map((name) => etcd.of(name).wipe()));
  const starts = watchStarts();
  const reform = () => finished(etcd.of("peer-2").client.rescue.reform({ cluster }));

  const repair = revokeKeyMidway();
  await expect(reform()).rejects.toThrow(/Milvus stays stopped/);
  repair();
  // A run that fails early undoes its own steps, but must not start Milvus either.
  const peer = etcd.of("peer-1");
  const { run } = peer;
  peer.run = async (program) =>
    program.command.includes("restore") ? { exitCode: 1, stdout: "", stderr: "disk full" } : run(program);
  await expect(reform()).rejects.toThrow(/prepare failed: peer-1: .*disk full/);
  expect(starts).toEqual([]);
  peer.run = run;

  const { result } = await reform();
  expect(starts).toEqual([KEPT, KEPT, KEPT]);
  expect(await etcd.read("peer-1")).toEqual({ a: "right" });
  await expectMoved(result.movedLog!.folder);
});

test("[long] stops Milvus on a peer without etcd, too, and takes the snapshot from it", async () => {
  await start("yellow", 6);
  const snapshot = await etcd.snapshotOn("peer-6");
  await writeMore();
  const starts = watchStarts();
  const { result } = await restore(snapshot);
  expect(result.members).toEqual(["peer-1", "peer-2", "peer-3", "peer-4", "peer-5"]);
  expect(starts).toEqual(Array(6).fill(KEPT));
  expect(etcd.of("peer-6").etcd.events.filter((event) => event !== "stop etcd")).toEqual([
    "stop proxy",
    "start proxy",
  ]);
  expect(await etcd.read("peer-5")).toEqual({ a: "right" });
});
