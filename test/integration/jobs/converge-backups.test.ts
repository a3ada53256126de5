import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { FolderTarget } from "../../../lib/backups/folder";
import type { ClusterSecrets } from "../../../lib/cluster/secrets";
import type { BackupsSpec, ClusterSpec } from "../../../lib/cluster/spec";
import { changed, committed, events, formed, jobOf, NAMES } from "./converge-support";
import type { Peers } from "./peers-support";
import { SECRETS, temporaryDir } from "../../unit/daemon/support";

jest.setTimeout(60_000);

const KEYS: ClusterSecrets = {
  ...SECRETS,
  external: { backupAccessKey: "backup-access-71", backupSecretKey: "backup-secret-72" },
};
const BACKUPS: BackupsSpec = {
  timeZone: "UTC",
  keep: { last: 7, daily: 0, weekly: 0, monthly: 0 },
  target: {
    kind: "s3",
    host: "s3.example",
    port: 443,
    tls: true,
    bucket: "b",
    prefix: "vectors",
    pathStyle: true,
  },
};

const dir = temporaryDir();
let peers: Peers;
let from: ClusterSpec;
let to: ClusterSpec;
/** Peer, host and secret key, for each time that a peer opens the target. */
let asked: string[];
beforeEach(async () => {
  peers = await formed(dir.path());
  from = peers.spec;
  to = changed(peers, { backups: BACKUPS, secrets: { generation: 1, backups: "1a2b3c4d" } });
  asked = [];
  peers.targetFor = (peer, spec, { external }) => {
    const target = spec.backups?.target;
    asked.push(
      `${peer}: ${target?.kind === "s3" ? target.host : "no store"} by ${external?.backupSecretKey}`,
    );
    return peers.bucket;
  };
});
afterEach(() => peers.stop());

const put = async () => {
  const leader = peers.elect("peer-1");
  await leader.secrets.stage({ of: "1+1a2b3c4d", cluster: KEYS });
  const job = jobOf(peers, { from, to });
  return { job, run: () => job.run(leader) };
};

test("tests a new target from every peer, leaves no file there, and touches no container", async () => {
  const { run } = await put();
  await run();
  expect(asked.sort()).toEqual(NAMES.map((name) => `${name}: s3.example by backup-secret-72`));
  expect(committed(peers)).toMatchObject({ generation: 2, spec: { backups: BACKUPS } });
  for await (const left of peers.bucket.list("")) throw new Error(left.path);
  expect(events(peers)).toEqual([[], [], []]);
});

test("stores the keys in every peer's secrets file, and never in etcd or a log", async () => {
  const { run, job } = await put();
  await run();
  for (const { config, secrets } of peers.all) {
    expect(await readFile(join(config.configDir, "secrets.json"), "utf8")).toContain("backup-secret-72");
    expect((await secrets.of(to)).cluster.external).toEqual(KEYS.external);
  }
  const told = [...[...peers.store.kv.values()].map(({ value }) => value), ...job.lines, ...peers.log.lines];
  expect(told.join()).not.toMatch(/backup-secret-72|backup-access-71/);
});

describe("a shared directory", () => {
  const DIRECTORY: BackupsSpec = {
    ...BACKUPS,
    target: { kind: "directory", path: "/mnt/backups", prefix: "vectors" },
  };
  beforeEach(() => {
    to = changed(peers, { backups: DIRECTORY });
    peers.targetFor = () => peers.bucket;
  });

  test("is accepted if every peer has mounted the same share", async () => {
    await jobOf(peers, { from, to }).run(peers.elect("peer-1"));
    expect(committed(peers)).toMatchObject({ generation: 2, spec: { backups: DIRECTORY } });
    for await (const left of peers.bucket.list("")) throw new Error(left.path);
  });

  test("is refused if a peer has mounted another share", async () => {
    const other = new FolderTarget(join(dir.path(), "other"));
    peers.targetFor = (peer) => (peer === "peer-2" ? other : peers.bucket);
    await expect(jobOf(peers, { from, to }).run(peers.elect("peer-1"))).rejects.toThrow(
      /peer-2.*doesn't have the file that peer-1 has just written: mount the same share on every peer/,
    );
    expect(committed(peers)).toMatchObject({ generation: 1 });
    for await (const left of peers.bucket.list("")) throw new Error(left.path);
  });
});

test("names every peer that can't write to the target, and keeps the old spec", async () => {
  const { run } = await put();
  const { bucket } = peers;
  const refused = (peer: string) =>
    new Error(`bucket b at s3.example:443: write .probe-${peer}: AccessDenied`);
  peers.targetFor = (peer) =>
    peer === "peer-2"
      ? bucket
      : Object.assign(Object.create(bucket) as typeof bucket, { put: () => Promise.reject(refused(peer)) });
  await expect(run()).rejects.toThrow(
    /peer-1: .*write \.probe-peer-1: AccessDenied; peer-3: .*write \.probe-peer-3: AccessDenied/,
  );
  for await (const left of bucket.list("")) throw new Error(left.path);
  expect(committed(peers)).toMatchObject({ generation: 1 });
});
