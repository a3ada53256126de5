import { join } from "node:path";
import { readdir, readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { MILVUS_SESSIONS } from "../../../lib/milvus/sessions";
import { temporaryDir } from "../../unit/daemon/support";
import {
  changed,
  committed,
  events,
  formed,
  jobOf,
  NAMES,
  recreations,
  running,
  sicken,
  unfinished,
  wanted,
  WARM,
  withImage,
} from "./converge-support";
import type { Peers } from "./peers-support";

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

describe("a change", () => {
  test("recreates only the containers that it affects, peer by peer", async () => {
    const job = jobOf(peers, { from, to: warm() });
    await job.run(peers.elect("peer-2"));
    expect(events(peers)).toEqual(NAMES.map(() => ["mkdir /milvus/querynode 700 0:0", "recreate querynode"]));
    expect(recreations(job)).toEqual(["peer-1: querynode", "peer-2: querynode", "peer-3: querynode"]);
    expect(running(peers, "querynode")).toEqual(wanted(warm(), "querynode"));
    const yaml = await readFile(join(peers.of("peer-3").host.dir, "rendered", "milvus.yaml"), "utf8");
    expect(yaml).toContain("warmup: sync");
  });

  test("records the new spec and its own end in one transaction", async () => {
    const seen: string[] = [];
    const leader = peers.elect("peer-1");
    const { commit } = leader.records;
    leader.records.commit = (changes) => {
      seen.push(changes.map(({ key, value }) => `${key.split("/").at(-1)} ${value ? "=" : "-"}`).join(", "));
      return commit.call(leader.records, changes);
    };
    const result = await jobOf(peers, { from, to: warm() }).run(leader);
    expect(seen).toEqual(["change =", "spec =, change -"]);
    expect(committed(peers)).toMatchObject({ generation: 2, spec: WARM });
    expect(unfinished(peers)).toBeUndefined();
    expect(result).toEqual({ generation: 2 });
  });

  test("tests every load balancer after each container, and leaves no collection behind", async () => {
    const tried: string[] = [];
    peers.milvus.onCall = (name, address) => name === "search" && tried.push(address);
    const job = jobOf(peers, { from, to: warm() });
    const leader = peers.elect("peer-1");
    await job.run(leader, { until: "check" });
    tried.length = 0;
    await job.run(leader, { until: "restart querynode" });
    const all = from.peers.map(({ address }) => `${address}:19537`);
    expect(tried.sort()).toEqual([...all, ...all, ...all].sort());
    await job.run(leader);
    expect([peers.milvus.collections.size, peers.milvus.open]).toEqual([0, 0]);
  });

  test("restarts standby coordinators first, and the active ones last", async () => {
    const job = jobOf(peers, { from, to: changed(peers, { sessionTtlSeconds: 20 }) });
    await job.run(peers.elect("peer-1"), { until: "restart coord" });
    expect(recreations(job)).toEqual(["peer-3: coord", "peer-1: coord"]);
  });

  test("is refused if its version of Milvus can't read the metadata any more", async () => {
    peers.store.put(`${MILVUS_SESSIONS}version`, "2.6.27");
    const job = jobOf(peers, { from, to: warm() });
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(
      /Milvus 2\.6\.27 has changed the metadata already, and v2\.3\.5 can't read it any more/,
    );
    expect(events(peers).flat()).toEqual([]);
  });

  test("restarts etcd's leader last", async () => {
    const job = jobOf(peers, { from, to: withImage(peers, "etcd", "etcd:2") });
    await job.run(peers.elect("peer-1"));
    expect(recreations(job)).toEqual(["peer-2: etcd", "peer-3: etcd", "peer-1: etcd"]);
  });

  test("reloads the load balancers instead of recreating them", async () => {
    await jobOf(peers, { from, to: changed(peers, { loadBalancing: "spread" }) }).run(peers.elect("peer-1"));
    expect(events(peers)).toEqual(NAMES.map(() => ["SIGHUP nginx"]));
  });

  test("tests the load balancers at their new port once that has changed", async () => {
    const { dead } = peers.milvus;
    const at = (address: string, port: number): string => `${address}:${port}`;
    for (const { address } of from.peers) dead.add(at(address, 29537));
    for (const [i, { host }] of peers.all.entries()) {
      const { address } = from.peers[i]!;
      host.events.push = (...items) => {
        if (items.includes("SIGHUP nginx")) {
          dead.add(at(address, 19537));
          dead.delete(at(address, 29537));
        }
        return Array.prototype.push.apply(host.events, items);
      };
    }
    const to = changed(peers, { ports: { ...from.ports, lb: 29537 } });
    await jobOf(peers, { from, to }).run(peers.elect("peer-1"));
    expect(committed(peers).spec.ports.lb).toBe(29537);
    expect(peers.milvus.calls.at(-1)).toContain(":29537");
  });

  test("pulls new images on every peer before it touches anything", async () => {
    const job = jobOf(peers, { from, to: withImage(peers, "nginx", "nginx:2") });
    await job.run(peers.elect("peer-1"), { until: "pull" });
    for (const { host } of peers.all) expect(host.events).toContain("pull nginx:2");
    expect([recreations(job), unfinished(peers)]).toEqual([[], undefined]);
  });

  test("pulls images on one member of etcd at a time, because unpacking stalls slow disks", async () => {
    const [pulling, most] = [new Set<string>(), [] as number[]];
    for (const { config, host } of peers.all) {
      const { pull } = host.docker.images;
      host.docker.images.pull = async (...given) => {
        pulling.add(config.identity.name);
        most.push(pulling.size);
        await sleep(20);
        await pull.apply(host.docker.images, given);
        pulling.delete(config.identity.name);
      };
    }
    const to = withImage(peers, "nginx", "nginx:2");
    await jobOf(peers, { from, to }).run(peers.elect("peer-1"), { until: "pull" });
    expect(new Set(most)).toEqual(new Set([1]));
  });

  test("takes a snapshot of etcd before it replaces etcd", async () => {
    const job = jobOf(peers, { from, to: withImage(peers, "etcd", "etcd:2") });
    const { file } = await job.run(peers.elect("peer-1"), { until: "backup" });
    for (const { config } of peers.all) {
      expect(await readdir(join(config.identity.dataRoot, "backups", "etcd"))).toEqual([file]);
    }
    expect([recreations(job), unfinished(peers)]).toEqual([[], undefined]);
  });

  test("backs up all data before a Milvus upgrade, and touches nothing if that fails", async () => {
    const control = { ...from.control, backupBeforeUpgrade: true };
    const images = { ...from.images, milvus: "milvus:2" };
    const job = jobOf(peers, { from, to: changed(peers, { version: "v2.3.6", images, control }) });
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow("no Milvus here");
    expect([recreations(job), unfinished(peers)]).toEqual([[], undefined]);
  });

  test("keeps the watchdog away from a container only while it recreates it", async () => {
    const { holds, host } = peers.of("peer-2");
    let during: string | undefined;
    host.events.push = (...items) => {
      during ??= holds.why("querynode");
      return Array.prototype.push.apply(host.events, items);
    };
    await jobOf(peers, { from, to: warm() }).run(peers.elect("peer-1"));
    expect([during, holds.why("querynode")]).toEqual(["a change of the cluster recreates it", undefined]);
  });
});

describe("touches nothing", () => {
  afterEach(() => {
    expect(events(peers)).toEqual([[], [], []]);
    expect(unfinished(peers)).toBeUndefined();
  });

  test("if the cluster has changed since the plan, and says how", async () => {
    const other = { ...committed(peers), generation: 7, spec: changed(peers, { sessionTtlSeconds: 20 }) };
    peers.store.put("/milvus-onprem/c1/spec", JSON.stringify(other));
    await expect(jobOf(peers, { from, to: warm() }).run(peers.elect("peer-1"))).rejects.toThrow(
      /^the cluster has changed since this was planned: generation 7 is the current one \(common\.session\.ttl: 10 → 20\)\. Plan again$/,
    );
  });

  test("while a component is unhealthy, and names it", async () => {
    sicken(peers, "peer-3", "datanode");
    await expect(jobOf(peers, { from, to: warm() }).run(peers.elect("peer-1"))).rejects.toThrow(
      "the cluster is not healthy: datanode on peer-3 is unhealthy (Up 2 minutes (unhealthy)). Fix that first; nothing was changed",
    );
  });

  test("while a peer is down", async () => {
    await peers.of("peer-3").down();
    await expect(jobOf(peers, { from, to: warm() }).run(peers.elect("peer-1"))).rejects.toThrow(
      /^the cluster is not healthy: peer-3: its daemon cannot be reached/,
    );
  });

  test("if a plan would refuse the change", async () => {
    const job = jobOf(peers, { from, to: changed(peers, { dataRoot: "/srv/milvus" }) });
    await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(
      /^\/params\/to: dataRoot: cannot change dataRoot/,
    );
  });

  test("if the same change has been made already", async () => {
    const leader = peers.elect("peer-1");
    await jobOf(peers, { from, to: warm() }).run(leader);
    for (const { host } of peers.all) host.events.length = 0;
    await jobOf(peers, { from, to: warm() }, "0mijk2x9b-000000").run(leader);
    expect(committed(peers)).toMatchObject({ generation: 2, spec: WARM });
  });

  test("if there is nothing to do", async () => {
    await jobOf(peers, { from, to: from }).run(peers.elect("peer-1"));
    expect(committed(peers).generation).toBe(1);
  });
});

test("tries again if it can't index its test collection at first", async () => {
  peers.milvus.errors.set("index", [new Error("rootcoord is not ready")]);
  await jobOf(peers, { from, to: warm() }).run(peers.elect("peer-1"), { until: "check" });
  expect(peers.milvus.calls.filter((call) => call.startsWith("index")).length).toBeGreaterThan(1);
});
