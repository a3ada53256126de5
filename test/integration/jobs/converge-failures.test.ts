import { ServiceGate } from "../../../lib/daemon/jobs/converge/gate";
import { NoQuorum, NotLeader } from "../../../lib/daemon/store/records";
import { peerOf } from "../../../lib/cluster/host";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import {
  recreations,
  changed,
  committed,
  events,
  formed,
  jobOf,
  NAMES,
  running,
  sicken,
  unfinished,
  WARM,
  wanted,
  withImage,
} from "./converge-support";
import type { Peers } from "./peers-support";
import { temporaryDir } from "../../unit/daemon/support";

jest.setTimeout(60_000);

const dir = temporaryDir();
let peers: Peers;
let from: ClusterSpec;
beforeEach(async () => {
  peers = await formed(dir.path());
  from = peers.spec;
});
afterEach(() => peers.stop());

const warm = (): ClusterSpec => changed(peers, WARM);

test("refuses an etcd quota that the database nearly fills, and changes nothing", async () => {
  peers.store.dbSizeBytes = 60 << 20;
  const job = jobOf(peers, { from, to: changed(peers, { etcdQuotaMb: 64 }) });
  await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(
    /^etcdQuotaMb: etcd's database takes 60\.0 MiB on peer-1, .*a quota of 64 MiB leaves no free space\..* nothing was changed$/,
  );
  expect(events(peers).flat()).toEqual([]);
});

test("refuses a change while a peer's disk is full, and changes nothing", async () => {
  peers.of("peer-3").host.freeBytes.set(from.dataRoot, 3 << 20);
  const job = jobOf(peers, { from, to: warm() });
  await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(
    `the disk of ${from.dataRoot} on peer-3 is full (3.0 MiB left). Fix that first; nothing was changed`,
  );
  expect([recreations(job), unfinished(peers)]).toEqual([[], undefined]);
});

describe("a container that never becomes healthy", () => {
  const FIRST = "0mijk2x9a-111111";
  const SECOND = "0mijk2x9b-222222";
  const bad = (): ClusterSpec => withImage(peers, "nginx", "nginx:bad");
  beforeEach(() => {
    for (const { host } of peers.all) host.docker.unhealthyImages.add("nginx:bad");
  });
  const fail = () => expect(jobOf(peers, { from, to: bad() }, FIRST).run(peers.elect("peer-3"))).rejects;

  test("stops the change at its first peer, and says where to look", async () => {
    await fail().toThrow(
      /^peer-1: nginx on peer-1: timed out after .*: it is unhealthy .*docker logs milvus-nginx/,
    );
    expect(running(peers, "nginx")).toEqual([wanted(bad(), "nginx")[0], ...wanted(from, "nginx").slice(1)]);
    expect(committed(peers)).toMatchObject({ generation: 1, spec: { images: from.images } });
    expect(unfinished(peers)).toMatchObject({ job: FIRST, spec: { images: bad().images } });
  });

  test("doesn't prevent the rollback that fixes it", async () => {
    await fail().toThrow();
    const back = jobOf(peers, { from, to: from, unfinished: bad() }, SECOND);
    await back.run(peers.elect("peer-2"));
    expect(recreations(back)).toEqual(["peer-1: nginx"]);
    expect(running(peers, "nginx")).toEqual(wanted(from, "nginx"));
    expect([committed(peers).generation, unfinished(peers)]).toEqual([2, undefined]);
  });

  test("can be rolled back while MinIO keeps its newer release", async () => {
    const minio = "registry.example/pgsty/silo:RELEASE.2027-01-01T00-00-00Z";
    const newer = (spec: ClusterSpec): ClusterSpec => ({ ...spec, images: { ...spec.images, minio } });
    const stopped = newer(bad());
    await expect(jobOf(peers, { from, to: stopped }, FIRST).run(peers.elect("peer-3"))).rejects.toThrow();
    const whole = jobOf(peers, { from, to: from, unfinished: stopped }, SECOND);
    await expect(whole.run(peers.elect("peer-2"))).rejects.toThrow(/keep images\.minio/);
    const back = jobOf(peers, { from, to: newer(from), unfinished: stopped }, SECOND);
    await back.run(peers.elect("peer-2"));
    expect(recreations(back)).toEqual(["peer-1: nginx"]);
    expect(committed(peers).spec.images).toEqual({ ...from.images, minio });
    expect(unfinished(peers)).toBeUndefined();
  });

  test("can't be rolled back while another component is unhealthy", async () => {
    await fail().toThrow();
    sicken(peers, "peer-2", "datanode");
    const back = jobOf(peers, { from, to: from, unfinished: bad() }, SECOND);
    await expect(back.run(peers.elect("peer-2"))).rejects.toThrow(
      /^the cluster is not healthy: datanode on peer-2 is unhealthy/,
    );
  });

  test("can be rolled back even if reads and writes fail because of it", async () => {
    await fail().toThrow();
    for (const { address } of from.peers) peers.milvus.dead.add(`${address}:19537`);
    const back = jobOf(peers, { from, to: from, unfinished: bad() }, SECOND);
    peers.of("peer-1").host.docker.onRecreate = () => peers.milvus.dead.clear();
    await back.run(peers.elect("peer-2"));
    expect([committed(peers).generation, unfinished(peers)]).toEqual([2, undefined]);
  });

  test("lets the next apply continue the change once the image works", async () => {
    await fail().toThrow();
    for (const { host } of peers.all) host.docker.unhealthyImages.clear();
    const { host } = peers.of("peer-1");
    host.docker.containers = host.docker.containers.map((c) => ({ ...c, health: "healthy" }));
    const again = jobOf(peers, { from, to: bad(), unfinished: bad() }, SECOND);
    await again.run(peers.elect("peer-2"));
    expect(recreations(again)).toEqual(["peer-2: nginx", "peer-3: nginx"]);
    expect(committed(peers)).toMatchObject({ generation: 2, spec: { images: bad().images } });
  });

  test("leaves an unfinished change, so older plans are refused", async () => {
    await fail().toThrow();
    await expect(jobOf(peers, { from, to: warm() }, SECOND).run(peers.elect("peer-2"))).rejects.toThrow(
      `job ${FIRST} has started another change since this one was planned, and it is unfinished: plan again`,
    );
  });

  test("stays recorded as an unfinished change if the rollback stops halfway", async () => {
    await fail().toThrow();
    const back = jobOf(peers, { from, to: from, unfinished: bad() }, SECOND);
    back.onSafePoint = () => {
      throw new Error("cancelled");
    };
    await expect(back.run(peers.elect("peer-2"))).rejects.toThrow("cancelled");
    expect(unfinished(peers)).toMatchObject({ job: SECOND, spec: { images: bad().images } });
  });
});

describe("a rollback of etcd", () => {
  const at = (name: string): string => `https://${peerOf(from, name).address}:2379`;

  test("starts with the member that is down, so that no second one goes down", async () => {
    const bad = withImage(peers, "etcd", "etcd:bad");
    for (const { host } of peers.all) host.docker.unhealthyImages.add("etcd:bad");
    peers.of("peer-2").host.docker.unhealthyImages.clear();
    await expect(
      jobOf(peers, { from, to: bad }, "0mijk2x9a-111111").run(peers.elect("peer-1")),
    ).rejects.toThrow(/^peer-3: etcd on peer-3: timed out after/);
    peers.store.refusing.set(at("peer-3"), "connect ECONNREFUSED");
    peers.of("peer-3").host.docker.onRecreate = () => peers.store.refusing.clear();
    const back = jobOf(peers, { from, to: from, unfinished: bad }, "0mijk2x9b-222222");
    await back.run(peers.elect("peer-1"));
    expect(recreations(back)).toEqual(["peer-3: etcd", "peer-2: etcd"]);
  });
});

describe("when the leader changes", () => {
  const OTHERS = ["restart querynode", "verify", "commit"];

  test("between two peers, the new one continues, and recreates no container twice", async () => {
    const job = jobOf(peers, { from, to: warm() });
    let points = 0;
    job.onSafePoint = () => {
      if (++points === 2) throw new Error("killed");
    };
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow("killed");
    expect(running(peers, "querynode").filter((f, i) => f === wanted(warm(), "querynode")[i])).toHaveLength(
      1,
    );
    await job.run(peers.elect("peer-3"));
    expect(events(peers)).toEqual(NAMES.map(() => ["mkdir /milvus/querynode 700 0:0", "recreate querynode"]));
    expect(job.lines).toContain("info: peer-1: querynode is already up to date");
    expect([...job.done]).toEqual(["check", ...OTHERS]);
    expect([committed(peers).generation, unfinished(peers)]).toEqual([2, undefined]);
  });

  test("before searches work again, the new one waits for them first", async () => {
    const job = jobOf(peers, { from, to: warm() });
    const first = peers.elect("peer-1");
    await job.run(first, { until: "check" });
    const stop = new AbortController();
    peers.milvus.onCall = (name) => name === "search" && stop.abort(new Error("killed"));
    await expect(job.run(first, { signal: stop.signal })).rejects.toThrow("killed");
    const order: string[] = [];
    peers.milvus.onCall = (name) => name === "search" && order.push("found");
    peers.of("peer-2").host.docker.onRecreate = () => void order.push("peer-2");
    await job.run(peers.elect("peer-3"), { until: "restart querynode" });
    expect(order.slice(0, 4)).toEqual(["found", "found", "found", "peer-2"]);
  });

  test("between creating and starting a container, the new one recreates it", async () => {
    const job = jobOf(peers, { from, to: warm() });
    const { host } = peers.of("peer-1");
    host.docker.onRecreate = () => {
      host.docker.onRecreate = () => undefined;
      host.docker.containers = host.docker.containers.map((c) =>
        c.service === "querynode" ? { ...c, health: "stopped", status: "Created" } : c,
      );
      peers.elect("peer-2");
      throw new NotLeader("killed");
    };
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow();
    await job.run(peers.of("peer-2"));
    expect(host.docker.containers.find(({ service }) => service === "querynode")!.health).toBe("healthy");
    expect(recreations(job)).toEqual(["peer-1: querynode", "peer-2: querynode", "peer-3: querynode"]);
  });

  test("after the commit, the new one doesn't commit again", async () => {
    const leader = peers.elect("peer-1");
    const job = jobOf(peers, { from, to: warm() });
    await job.run(leader, { until: "verify" });
    const { commit } = leader.records;
    leader.records.commit = async (changes) => {
      await commit.call(leader.records, changes);
      peers.elect("peer-2");
      throw new NotLeader("killed");
    };
    await expect(job.run(leader)).rejects.toThrow(NotLeader);
    await job.run(peers.of("peer-2"));
    expect([committed(peers).generation, unfinished(peers)]).toEqual([2, undefined]);
  });

  test("the old one can't change or commit anything", async () => {
    const old = peers.elect("peer-1");
    const job = jobOf(peers, { from, to: warm() });
    await job.run(old, { until: "verify" });
    peers.elect("peer-2");
    await expect(job.run(old)).rejects.toThrow(NotLeader);
    expect(committed(peers).generation).toBe(1);
    await expect(jobOf(peers, { from, to: warm() }).run(old)).rejects.toThrow("no longer the leader");
  });
});

test("a change succeeds even if the answer to its commit is lost", async () => {
  const leader = peers.elect("peer-1");
  const job = jobOf(peers, { from, to: warm() });
  await job.run(leader, { until: "verify" });
  const { commit } = leader.records;
  leader.records.commit = async (changes) => {
    await commit.call(leader.records, changes);
    throw new NoQuorum("no quorum: no answer");
  };
  expect(await job.run(leader)).toEqual({ generation: 2 });
});

test("a cancelled change stops between two peers, and is recorded as unfinished", async () => {
  const job = jobOf(peers, { from, to: warm() });
  job.onSafePoint = () => {
    if (recreations(job).length === 1) throw new Error("cancelled");
  };
  await expect(job.run(peers.elect("peer-1"))).rejects.toThrow("cancelled");
  expect(recreations(job)).toEqual(["peer-1: querynode"]);
  expect(committed(peers).generation).toBe(1);
  expect(unfinished(peers)).toMatchObject({ job: job.id, spec: WARM });
});

describe("reads and writes that keep failing", () => {
  afterEach(() => jest.restoreAllMocks());
  const closed = () => jest.spyOn(ServiceGate.prototype, "pass").mockRejectedValue(new Error("no reads"));

  test("stop the change at that peer", async () => {
    const leader = peers.elect("peer-1");
    const job = jobOf(peers, { from, to: warm() });
    await job.run(leader, { until: "check" });
    closed();
    await expect(job.run(leader)).rejects.toThrow("no reads");
    expect(recreations(job)).toEqual(["peer-1: querynode"]);
    expect(unfinished(peers)).toMatchObject({ spec: WARM });
  });

  test("don't stop a rollback, because it may fix them", async () => {
    closed();
    const back = jobOf(peers, { from: warm(), to: warm(), unfinished: from });
    peers.store.put("/milvus-onprem/c1/spec", JSON.stringify({ ...committed(peers), spec: warm() }));
    await back.run(peers.elect("peer-1"));
    expect(recreations(back)).toHaveLength(3);
    expect(back.lines).toContain("warn: no reads; still undoing the change");
    expect(committed(peers)).toMatchObject({ generation: 2, spec: WARM });
  });
});
