import { mkdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { FormProgress } from "../../../lib/api/wire";
import type { Manifest } from "../../../lib/backups/manifest";
import { BackupCatalog } from "../../../lib/backups/catalog";
import { minioOf } from "../../../lib/cluster/pool";
import { EXECUTORS } from "../../../lib/daemon/forming";
import { Formation } from "../../../lib/daemon/forming/formation";
import { SecretsFile } from "../../../lib/daemon/identity/secrets";
import { StateStore } from "../../../lib/daemon/state";
import { keys } from "../../../lib/daemon/store/keys";
import { specDigest } from "../../../lib/util/digest";
import { Redactor } from "../../../lib/util/redact";
import { FakeHost, formRequest, identityOf, MemoryLog, SECRETS, specOf, temporaryDir } from "./support";

const MORE_SECRETS = {
  registryAuth: { username: "u", password: "registry-secret-19" },
  alertWebhookUrl: "https://alerts.example/hook-secret-20",
  caKeyPem: "ca-key-secret-21",
};
const dir = temporaryDir();

interface Peer {
  formation: Formation;
  state: StateStore;
  log: MemoryLog;
}

/** Starts a daemon's formation on a host. A second call with the same host is a restart of that daemon. */
async function start(host: FakeHost, name = "peer-1"): Promise<Peer> {
  const dataRoot = join(host.dir, "data");
  const log = new MemoryLog();
  const state = await StateStore.open(dataRoot);
  const formation = new Formation({
    identity: identityOf(dataRoot, name),
    state,
    secrets: new SecretsFile(host.dir),
    adapters: (spec) => host.adapters(spec, name),
    backups: host.adapters(specOf(dataRoot), name).backups,
    executors: EXECUTORS,
    redactor: new Redactor(),
    log: log.log,
  });
  await formation.resume();
  return { formation, state, log };
}

async function outcome(formation: Formation, ...wanted: FormProgress["state"][]): Promise<FormProgress> {
  const end = Date.now() + 20_000;
  while (!wanted.includes(formation.progress().state)) {
    if (Date.now() > end) throw new Error(JSON.stringify(formation.progress(), null, 2));
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  return formation.progress();
}

const request = (host: FakeHost, ttl?: number) =>
  formRequest(join(host.dir, "data"), ttl === undefined ? {} : { sessionTtlSeconds: ttl });

function at(progress: FormProgress, kind: string) {
  return progress.steps.find((s) => s.kind === kind)!;
}

test("runs every step, makes the peer a member, and records the spec as generation 1", async () => {
  const host = new FakeHost(dir.path());
  const { formation, state } = await start(host);
  const first = await formation.form(request(host));
  expect(first.state).toBe("running");
  const done = await outcome(formation, "done", "failed");
  expect(done.error).toBeUndefined();
  expect(done.steps.map((s) => `${s.kind} ${s.state}`)).toEqual(
    [
      "configure",
      "images",
      "start",
      "etcd",
      "etcdAccess",
      "storage",
      "storageAccess",
      "milvus",
      "credentials",
      "commit",
    ].map((k) => `${k} done`),
  );
  expect(state.current).toMatchObject({ state: "member", generation: 1 });
  const committed = JSON.parse(host.store.kv.get(keys("c1").spec)!.value);
  expect(committed).toMatchObject({ generation: 1, digest: specDigest(specOf(join(host.dir, "data"))) });
});

describe("a cluster that is formed from a backup", () => {
  const manifest = (name: string): Manifest => {
    const at = { tso: "1", at: "2026-01-02T03:04:05.000Z" };
    const data = { engine: "portable" as const, server: "2.3.5", read: { from: at, to: at }, databases: [] };
    const cluster = { name: "lost", id: "c0", milvus: "v2.3.5", generation: 1 };
    return {
      format: 1,
      name,
      job: "j",
      createdAt: at.at,
      cluster,
      data: { ...data, collections: [] },
    };
  };
  const withBackup = async (host: FakeHost, name: string): Promise<void> => {
    const target = host.adapters(specOf(join(host.dir, "data"))).backups.target(specOf("/data"), SECRETS);
    await new BackupCatalog(target, new AbortController().signal).seal(manifest(name));
  };

  test.each(["april", "latest"])("is formed if the backup exists: %s", async (restoreFrom) => {
    const host = new FakeHost(dir.path());
    await withBackup(host, "april");
    const { formation } = await start(host);
    await formation.form({ ...request(host), restoreFrom });
    expect((await outcome(formation, "done", "failed")).state).toBe("done");
  });

  test.each([
    ["march", "april", 'no finished backup "march", and nothing was started; it has: april; correct'],
    ["latest", undefined, "no finished backup, and nothing was started; correct"],
  ])("is refused if the backup doesn't exist: %s", async (restoreFrom, there, refusal) => {
    const host = new FakeHost(dir.path());
    if (there !== undefined) await withBackup(host, there);
    const { formation, state } = await start(host);
    await expect(formation.form({ ...request(host), restoreFrom })).rejects.toThrow(refusal);
    expect(state.current).toMatchObject({ state: "unjoined" });
    expect(host.events).toEqual([]);
  });
});

test("the host of Pulsar waits for Pulsar", async () => {
  const host = new FakeHost(dir.path());
  const { formation } = await start(host, "peer-2");
  await formation.form(request(host));
  const { steps } = await outcome(formation, "done", "failed", "running");
  expect(steps.map((s) => s.kind)).toContain("queue");
  await formation.stop();
});

test("creates data directories, owned by the image's user, before it starts containers", async () => {
  const host = new FakeHost(dir.path());
  const { formation } = await start(host);
  await formation.form(request(host));
  await outcome(formation, "done", "failed");
  const up = host.events.indexOf("up");
  expect(host.events.slice(0, up)).toContain("mkdir /etcd 700 0:0");
  expect(host.events.filter((e) => e.startsWith("mkdir /minio/"))).toHaveLength(4);
});

test("a second request with the same spec after forming changes nothing", async () => {
  const host = await formed();
  const { formation } = await start(host);
  host.events.length = 0;
  const again = await formation.form(request(host));
  expect(again.state).toBe("done");
  expect(again.steps.every((s) => s.state === "done")).toBe(true);
  expect(host.events).toEqual([]);
});

test.each(["forming", "member"])("refuses another spec while %s", async (when) => {
  const host = when === "member" ? await formed() : new FakeHost(dir.path());
  host.store.down = when === "forming" ? "connection refused" : undefined;
  const { formation } = await start(host);
  await formation.form(request(host));
  await expect(formation.form(request(host, 60))).rejects.toThrow(/another spec .* tear it down first/);
  await formation.stop();
});

test("refuses other credentials while forming, because containers may already use the first ones", async () => {
  const host = new FakeHost(dir.path());
  host.store.down = "connection refused";
  const { formation } = await start(host);
  await formation.form(request(host));
  const other = { ...request(host), secrets: { ...SECRETS, minioRootPassword: "another-secret" } };
  await expect(formation.form(other)).rejects.toThrow("other credentials");
  await formation.stop();
});

test("refuses a spec without this peer, or with another data directory", async () => {
  const host = new FakeHost(dir.path());
  const { formation } = await start(host, "peer-9");
  await expect(formation.form(request(host))).rejects.toThrow('no peer "peer-9" at 198.18.0.19');
  const { formation: second } = await start(host);
  await expect(second.form(formRequest("/elsewhere"))).rejects.toThrow("/elsewhere");
});

test("reports which etcd member it waits for, and why", async () => {
  const host = new FakeHost(dir.path());
  host.store.refusing.set("https://198.18.0.13:2379", "connect ECONNREFUSED 198.18.0.13:2379");
  const { formation } = await start(host);
  await formation.form(request(host));
  const end = Date.now() + 10_000;
  while (at(formation.progress(), "etcd")?.detail === undefined && Date.now() < end) {
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  expect(at(formation.progress(), "etcd").detail).toBe(
    "etcd: 2 of 3 members respond; peer-3 (198.18.0.13:2379): connect ECONNREFUSED 198.18.0.13:2379",
  );
  host.store.refusing.clear();
  expect((await outcome(formation, "done", "failed")).state).toBe("done");
});

test("continues automatically after a restart, at the first unfinished step", async () => {
  const host = new FakeHost(dir.path());
  host.store.down = "connection refused";
  const before = await start(host);
  await before.formation.form(request(host));
  while (at(before.formation.progress(), "etcd").state !== "running") await new Promise(setImmediate);
  await before.formation.stop();
  expect(before.state.current.state).toBe("forming");
  host.store.down = undefined;
  host.events.length = 0;
  const after = await start(host);
  expect((await outcome(after.formation, "done", "failed")).error).toBeUndefined();
  expect(host.events).toEqual(["password changed"]);
});

test("the error names the failed step and the peer, and the next request tries it again", async () => {
  const host = new FakeHost(dir.path());
  const spec = specOf(join(host.dir, "data"));
  host.docker.images.pullErrors.set(spec.images.etcd, [
    new Error(`manifest for ${spec.images.etcd} not found`),
  ]);
  const { formation } = await start(host);
  await formation.form(request(host));
  const failed = await outcome(formation, "failed");
  expect(failed.error).toBe(
    `images on peer-1: pull of ${spec.images.etcd} failed: manifest for ${spec.images.etcd} not found`,
  );
  expect(at(failed, "start").state).toBe("pending");
  await formation.form(request(host));
  expect((await outcome(formation, "done", "failed")).state).toBe("done");
});

test("pulls only missing images", async () => {
  const host = new FakeHost(dir.path());
  const { images } = specOf(join(host.dir, "data"));
  for (const image of [images.milvus, images.nginx]) host.docker.images.here.set(image, Buffer.of());
  const { formation } = await start(host);
  await formation.form(request(host));
  await outcome(formation, "done", "failed");
  const pulled = host.events.filter((e) => e.startsWith("pull ")).sort();
  expect(pulled).toEqual([`pull ${images.etcd}`, `pull ${images.minio}`].sort());
});

test("a follower waits until the leader has finished, and changes nothing itself", async () => {
  const host = new FakeHost(dir.path());
  host.term = undefined;
  await host.store.limitAccess({ owners: [], user: "milvus_client", prefixes: [], reads: [] });
  const { formation } = await start(host, "peer-3");
  await formation.form(request(host));
  while (at(formation.progress(), "credentials")?.detail === undefined) await new Promise(setImmediate);
  expect(host.events).not.toContain("password changed");
  host.passwords = [SECRETS.milvusRootPassword];
  while (at(formation.progress(), "commit")?.state !== "running") await new Promise(setImmediate);
  expect(host.store.kv.has(keys("c1").spec)).toBe(false);
  const digest = specDigest(specOf(join(host.dir, "data")));
  host.store.put(keys("c1").spec, JSON.stringify({ generation: 1, digest, spec: {} }));
  expect((await outcome(formation, "done", "failed")).state).toBe("done");
});

test("a leader whose term has ended commits nothing", async () => {
  const host = new FakeHost(dir.path());
  host.store.kv.delete(keys("c1").leader);
  host.store.put(keys("c1").leader, "peer-2");
  const { formation } = await start(host);
  await formation.form(request(host));
  while (!/term 1 has ended/.test(at(formation.progress(), "commit")?.detail ?? ""))
    await new Promise(setImmediate);
  expect(host.store.kv.has(keys("c1").spec)).toBe(false);
  await formation.stop();
});

test("forms a cluster from kept data with other settings, as the next generation", async () => {
  const host = new FakeHost(dir.path());
  const spec = specOf(join(host.dir, "data"));
  host.store.put(keys("c1").spec, JSON.stringify({ generation: 4, digest: "of-other-settings", spec }));
  const { formation, state } = await start(host);
  await formation.form(request(host, 60));
  expect((await outcome(formation, "failed", "done")).error).toBeUndefined();
  expect(state.current.generation).toBe(5);
});

test("refuses kept data with another layout", async () => {
  const host = new FakeHost(dir.path());
  const spec = specOf(join(host.dir, "data"));
  const before = {
    ...spec,
    storage: { ...spec.storage, pools: minioOf(spec)!.pools.map((pool) => ({ ...pool, drivesPerPeer: 2 })) },
    queue: { ...spec.queue, host: "peer-3" },
  };
  host.store.put(keys("c1").spec, JSON.stringify({ generation: 4, digest: "other", spec: before }));
  const { formation, state } = await start(host);
  await formation.form(request(host));
  const failed = await outcome(formation, "failed", "done");
  expect(failed.error).toMatch(
    /^commit on peer-1: .*\(generation 4\) in another layout: storage was .* x 2 drives, now .* x 4 drives; queue host was peer-3, now peer-2\./,
  );
  expect(state.current.state).toBe("forming");
});

test("reports a Milvus that accepts any password", async () => {
  const host = new FakeHost(dir.path());
  host.passwords = ["Milvus", SECRETS.milvusRootPassword];
  const { formation } = await start(host);
  await formation.form(request(host));
  while (!/accepts any password/.test(at(formation.progress(), "credentials")?.detail ?? "")) {
    await new Promise(setImmediate);
  }
  await formation.stop();
});

test("writes secrets only to files that root alone can read, never to the log or the progress", async () => {
  const host = new FakeHost(dir.path());
  const spec = specOf(join(host.dir, "data"));
  host.docker.images.pullErrors.set(spec.images.etcd, [new Error(`denied: ${SECRETS.milvusRootPassword}`)]);
  const { formation, log } = await start(host);
  await formation.form({ ...request(host), ...MORE_SECRETS });
  const failed = await outcome(formation, "failed");
  await formation.form({ ...request(host), ...MORE_SECRETS });
  const done = await outcome(formation, "done");
  const spoken = JSON.stringify([failed, done, log.lines]);
  for (const secret of [
    ...Object.values(SECRETS).slice(1),
    "registry-secret-19",
    "hook-secret-20",
    "ca-key-secret-21",
  ])
    expect(spoken).not.toContain(secret);
  expect(failed.error).toContain("denied: [secret]");
  for (const file of ["secrets.json", "rendered/milvus.yaml", "data/daemon/state.json"]) {
    expect({ file, mode: (await stat(join(host.dir, file))).mode & 0o777 }).toEqual({ file, mode: 0o600 });
  }
  expect(await readFile(join(host.dir, "data/daemon/state.json"), "utf8")).not.toContain("secret");
});

test("a daemon with a damaged state file doesn't start", async () => {
  const host = await formed();
  await mkdir(join(host.dir, "data/daemon"), { recursive: true });
  await writeFile(join(host.dir, "data/daemon/state.json"), '{"state": "memb');
  await expect(start(host)).rejects.toThrow(/state.json is damaged/);
});

async function formed(): Promise<FakeHost> {
  const host = new FakeHost(dir.path());
  const { formation } = await start(host);
  await formation.form(request(host));
  const { error } = await outcome(formation, "done", "failed");
  if (error !== undefined) throw new Error(error);
  return host;
}

test("reports a container that keeps restarting, and which log to read", async () => {
  const host = new FakeHost(dir.path());
  host.store.refusing.set("https://198.18.0.11:2379", "connect ECONNREFUSED 198.18.0.11:2379");
  const { formation } = await start(host);
  await formation.form(request(host));
  while (at(formation.progress(), "etcd")?.state !== "running") await new Promise(setImmediate);
  const restarting = { health: "unhealthy", status: "Restarting (1) 3 seconds ago" } as const;
  host.docker.containers = host.docker.containers.map((c) =>
    c.service === "etcd" ? { ...c, ...restarting } : c,
  );
  const told = /etcd on peer-1 is "Restarting \(1\) 3 seconds ago": see docker logs milvus-etcd there/;
  while (!told.test(at(formation.progress(), "etcd").detail ?? "")) await new Promise(setImmediate);
  await formation.stop();
});

test("tries again if the registry doesn't answer, and reports why it takes longer", async () => {
  const host = new FakeHost(dir.path());
  const { images } = specOf(join(host.dir, "data"));
  host.docker.images.pullErrors.set(images.minio, [new Error("dial tcp: connection refused")]);
  const { formation } = await start(host);
  await formation.form(request(host));
  while (
    !/trying again after: dial tcp: connection refused/.test(at(formation.progress(), "images").detail ?? "")
  ) {
    await new Promise(setImmediate);
  }
  expect((await outcome(formation, "done", "failed")).state).toBe("done");
});

test("restarts a coordinator that is unhealthy while the cluster is being formed", async () => {
  const host = new FakeHost(dir.path());
  const { formation } = await start(host);
  const health = "http://127.0.0.1:9091/healthz";
  host.answers.set(health, { status: 500, body: "component rootcoord state is Abnormal" });
  await formation.form(request(host));
  while (at(formation.progress(), "milvus")?.detail === undefined) await new Promise(setImmediate);
  expect(host.events).not.toContain("restart coord");
  host.docker.containers = host.docker.containers.map((c) =>
    c.service === "coord" ? { ...c, health: "unhealthy" } : c,
  );
  while (!host.events.includes("restart coord")) await new Promise(setImmediate);
  host.answers.delete(health);
  expect((await outcome(formation, "done", "failed")).error).toBeUndefined();
});
