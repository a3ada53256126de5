import type { ComponentStatus, OperationStatus, PeerStatus, StatusReply } from "../../../lib/api/wire";
import type { Disk } from "../../../lib/plan/disk";
import type { DaemonState } from "../../../lib/daemon/state";
import { clusterStatus } from "../../../lib/daemon/status/cluster";
import { type Circumstances, clusterHealth } from "../../../lib/daemon/status/health";
import { localStatus } from "../../../lib/daemon/status/local";
import { clusterService } from "../../../lib/daemon/status/service";
import { activeCoordinators, lostSessions } from "../../../lib/milvus/sessions";
import { familyOf } from "../../../lib/cluster/version";
import { peerServices } from "../../../lib/render";
import type { PeerAddress } from "../../../lib/cluster/spec";
import { QUIET } from "../supervisor/support";
import { FakeHost, identityOf, SECRETS, specOf, temporaryDir } from "./support";

const spec = specOf("/data");
const member: DaemonState = { state: "member", spec, specDigest: "d", generation: 3 };

const SERVING = { reads: { ok: true }, writes: { ok: true } };

function peer(
  name: string,
  change: Partial<PeerStatus> = {},
  components: Partial<ComponentStatus>[] = [],
): PeerStatus {
  const all = ["etcd", "minio", "proxy"].map((c): ComponentStatus => {
    const changed = components.find((x) => x.name === c);
    return { name: c, health: "healthy", detail: c === "minio" ? "4/4 drives" : undefined, ...changed };
  });
  return { name, address: "a", reachable: true, state: "member", components: all, ...change };
}

const disk = (state: Disk["state"]): Disk => ({
  path: "/data",
  holds: ["etcd", "milvus"],
  totalBytes: 2 ** 40,
  freeBytes: state === "full" ? 0 : 2 ** 35,
  state,
});

describe("health of the cluster", () => {
  const cases: [string, StatusReply["health"], PeerStatus[]][] = [
    ["all is well", "ok", [peer("peer-1"), peer("peer-2"), peer("peer-3")]],
    [
      "a peer cannot be reached",
      "degraded",
      [peer("peer-1"), peer("peer-2"), peer("peer-3", { reachable: false, components: [] })],
    ],
    [
      "a component is starting",
      "degraded",
      [peer("peer-1", {}, [{ name: "proxy", health: "starting" }]), peer("peer-2"), peer("peer-3")],
    ],
    [
      "a drive is offline",
      "degraded",
      [peer("peer-1", {}, [{ name: "minio", detail: "3/4 drives" }]), peer("peer-2"), peer("peer-3")],
    ],
    [
      "a drive is healing",
      "degraded",
      [
        peer("peer-1", { drives: [{ peer: "peer-1", path: "/mnt/1", state: "healing", pool: 0 }] }),
        peer("peer-2"),
      ],
    ],
    [
      "a disk is full",
      "degraded",
      [peer("peer-1", { disks: [disk("full")] }), peer("peer-2"), peer("peer-3")],
    ],
    [
      "a disk is filling up",
      "ok",
      [peer("peer-1", { disks: [disk("filling")] }), peer("peer-2"), peer("peer-3")],
    ],
    [
      "a peer is still forming",
      "degraded",
      [peer("peer-1"), peer("peer-2"), peer("peer-3", { state: "forming" })],
    ],
    [
      "etcd has no quorum",
      "down",
      [1, 2, 3].map((i) => peer(`peer-${i}`, {}, i > 1 ? [{ name: "etcd", health: "stopped" }] : [])),
    ],
    [
      "no proxy is up",
      "down",
      [1, 2, 3].map((i) => peer(`peer-${i}`, {}, [{ name: "proxy", health: "unhealthy" }])),
    ],
    ["no peer is a member yet", "unformed", [peer("peer-1", { state: "forming" })]],
  ];
  test.each(cases)("%s: %s", (_what, health, peers) => {
    expect(clusterHealth(spec, peers, { service: health === "down" ? undefined : SERVING })).toBe(health);
  });
  test("only etcd runs, because the cluster was stopped on purpose: stopped", () => {
    const peers = [1, 2, 3].map((i) => peer(`peer-${i}`, {}, [{ name: "proxy", health: "stopped" }]));
    expect(clusterHealth(spec, peers, { stopped: true })).toBe("stopped");
  });
  const CAN = { ok: true };
  const cannot = (since: string) => ({ ok: false, since: `2026-03-01T12:0${since}:00.000Z` });
  const served = (
    name: string,
    reads: OperationStatus,
    writes: OperationStatus,
    components: Partial<ComponentStatus>[] = [],
  ): PeerStatus => peer(name, { service: { reads, writes } }, components);
  const names = ["peer-1", "peer-2", "peer-3"];
  const byProbes: [string, StatusReply["health"], PeerStatus[]][] = [
    [
      "all containers are healthy, but clients can't write",
      "down",
      names.map((name) => served(name, CAN, cannot("1"))),
    ],
    [
      "no proxy is healthy yet, but clients can read and write",
      "degraded",
      names.map((name) => served(name, CAN, CAN, [{ name: "proxy", health: "unhealthy" }])),
    ],
    [
      "all containers are healthy, but one load balancer doesn't work",
      "degraded",
      [served("peer-1", CAN, CAN), served("peer-2", cannot("1"), CAN), served("peer-3", CAN, CAN)],
    ],
    [
      "the only peer whose load balancer works can't be reached",
      "down",
      [
        { ...served("peer-1", CAN, CAN), reachable: false },
        served("peer-2", cannot("1"), CAN),
        peer("peer-3"),
      ],
    ],
    [
      "only one peer knows whether clients can read and write",
      "ok",
      [peer("peer-1"), served("peer-2", CAN, CAN), peer("peer-3")],
    ],
  ];
  test.each(byProbes)("%s: %s", (_what, health, peers) => {
    expect(clusterHealth(spec, peers, { service: clusterService(peers) })).toBe(health);
  });
  test("an outage of writes begins when they fail through the last load balancer", () => {
    const peers = [served("peer-1", CAN, cannot("1")), served("peer-2", CAN, cannot("3")), peer("peer-3")];
    expect(clusterService(peers)).toEqual({ reads: CAN, writes: cannot("3") });
    expect(clusterService([peer("peer-1")])).toBeUndefined();
  });
  test.each<[string, Circumstances, StatusReply["health"]]>([
    ["no probe has run yet", { service: undefined }, "degraded"],
    ["no other peer has tried the virtual IP", { supervised: { virtualIp: { address: "a" } } }, "degraded"],
    [
      "the virtual IP is unreachable",
      { supervised: { virtualIp: { address: "a", reachable: false } } },
      "down",
    ],
    [
      "a link is broken",
      { supervised: { brokenLinks: [{ from: "a", to: "b", lossPercent: 30 }] } },
      "degraded",
    ],
    ["MinIO hasn't healed a peer", { supervised: { unhealed: ["peer-3"] } }, "degraded"],
    ["a peer is out of service", { supervised: { outOfService: { peer: "a", reason: "" } } }, "degraded"],
  ])("all components are healthy, but %s", (_, circumstances, health) => {
    const peers = [peer("peer-1"), peer("peer-2"), peer("peer-3")];
    expect(clusterHealth(spec, peers, { service: SERVING, ...circumstances })).toBe(health);
  });
  test("a peer is in no cluster: unformed", () => {
    expect(clusterHealth(undefined, [peer("peer-1", { state: "unjoined" })])).toBe("unformed");
  });
});

describe("the status of one peer", () => {
  const dir = temporaryDir();

  async function local(change: (host: FakeHost) => void = () => undefined, name = "peer-1") {
    const host = new FakeHost(dir.path());
    const adapters = host.adapters(spec, name);
    await adapters.files.write(spec, SECRETS);
    await adapters.docker.compose.up(AbortSignal.timeout(1_000));
    const session = JSON.stringify({ ServerID: 7, Address: `${addressOf(name)}:22125` });
    const names = ["rootcoord-7", "datacoord-7", "querycoord-7"];
    const sessions = Object.fromEntries(names.map((n) => [`by-dev/meta/session/${n}`, session]));
    adapters.store.list = () => Promise.resolve(sessions);
    change(host);
    const capacity = { raw: 4000, usable: 3000, used: 0, available: 4000 };
    const drives = { peer: name, drivesOnline: 4, drives: 4, uptime: 9, capacity, lost: [] };
    return localStatus({
      identity: identityOf("/data", name),
      state: member,
      daemonVersion: "0.1.0",
      adapters,
      drives,
    });
  }
  const addressOf = (name: string) => spec.peers.find((p) => p.name === name)!.address;
  const of = (status: PeerStatus, name: string) => status.components.find((c) => c.name === name);

  test("has every component that the spec places there, with details", async () => {
    const status = await local();
    const wanted = Object.keys(peerServices(spec, spec.peers[0]!));
    expect(status.components.map((c) => c.name)).toEqual(wanted);
    expect(of(status, "etcd")).toMatchObject({
      health: "healthy",
      detail: "leader",
      image: spec.images.etcd,
    });
    expect(of(status, "minio")!.detail).toBe("4/4 drives");
    expect(of(status, "coord")!.detail).toBe("standby");
    const active = await local(({ store }) => {
      const session = JSON.stringify({ ServerID: 7, Address: "198.18.0.11:22125" });
      const names = ["rootcoord-7", "datacoord-7", "querycoord-7", "rootcoord", "querycoord"];
      store.list = async () => Object.fromEntries(names.map((n) => [`by-dev/meta/session/${n}`, session]));
    });
    expect(of(active, "coord")!.detail).toBe("active: rootcoord, querycoord");
    expect(of(await local(undefined, "peer-2"), "pulsar")!.detail).toBe("broker responds");
  });

  test("says first that the disk is full if a component has stopped", async () => {
    const host = new FakeHost(dir.path());
    const adapters = host.adapters(spec, "peer-1");
    host.docker.containers = [
      { service: "etcd", image: "etcd", health: "stopped", status: "Exited (2) 3 seconds ago" },
    ];
    const view = {
      identity: identityOf("/data", "peer-1"),
      state: member,
      daemonVersion: "0.1.0",
      adapters,
    };
    const status = await localStatus({
      ...view,
      snapshot: { disks: [disk("full")], canary: {}, nowMs: 0, pressure: [], hung: [] },
    });
    expect(of(status, "etcd")!.detail).toBe(
      "the disk is full: /data has 0 B of 1.0 TiB free; Exited (2) 3 seconds ago",
    );
  });

  test("distinguishes missing containers from stopped ones, and says how those ended", async () => {
    const status = await local((host) => {
      host.docker.containers = host.docker.containers.flatMap((c) =>
        c.service === "proxy"
          ? []
          : [c.service === "etcd" ? { ...c, health: "stopped", status: "Exited (1) 3 seconds ago" } : c],
      );
    });
    expect(of(status, "proxy")).toMatchObject({ health: "missing" });
    expect(of(status, "etcd")).toMatchObject({ health: "stopped", detail: "Exited (1) 3 seconds ago" });
  });

  test("has a component as healthy once it answers, even if Docker still calls it starting", async () => {
    const starting = (host: FakeHost): void => {
      host.docker.containers = host.docker.containers.map((c) => ({ ...c, health: "starting" }));
      host.answers.set("http://127.0.0.1:9092/healthz", { status: 500, body: "not yet" });
    };
    const status = await local(starting);
    expect(of(status, "querynode")!.health).toBe("healthy");
    expect(of(status, "proxy")!.health).toBe("starting");
  });

  test("reports a Docker engine that doesn't answer, instead of failing", async () => {
    const host = new FakeHost(dir.path());
    const adapters = host.adapters(spec);
    adapters.docker.compose.containers = () =>
      Promise.reject(new Error("connect ENOENT /var/run/docker.sock"));
    const view = { identity: identityOf("/data"), state: member, daemonVersion: "0.1.0", adapters };
    expect((await localStatus(view)).error).toBe(
      "Docker does not respond: connect ENOENT /var/run/docker.sock",
    );
  });

  test("lists active coordinators one by one, because each has its own election", () => {
    const session = (address: string) => JSON.stringify({ ServerID: 1, Address: address });
    const sessions = {
      "by-dev/meta/session/rootcoord": session("198.18.0.11:22125"),
      "by-dev/meta/session/rootcoord-4": session("198.18.0.12:22125"),
      "by-dev/meta/session/datacoord": session("198.18.0.12:13333"),
      "by-dev/meta/session/querycoord": session("198.18.0.11:19531"),
    };
    expect(activeCoordinators(sessions, "198.18.0.11")).toEqual(["rootcoord", "querycoord"]);
    expect(activeCoordinators(sessions, "198.18.0.12")).toEqual(["datacoord"]);
    expect(activeCoordinators(sessions, "198.18.0.1")).toEqual([]);
  });

  test("a coordinator of 2.6 lacks none, although the upgrade isn't committed yet", () => {
    const old = familyOf("v2.5.27").roles.find((role) => role.name === "coord")!;
    const sessions = { "by-dev/meta/session/mixcoord-7": JSON.stringify({ Address: "198.18.0.11:22125" }) };
    expect(lostSessions(old, sessions, "198.18.0.11")).toEqual([]);
    expect(lostSessions(old, sessions, "198.18.0.12")).toHaveLength(3);
  });

  test("lists only mixcoord for Milvus 2.6, although it also registers under the old names", () => {
    const session = JSON.stringify({ ServerID: 1, Address: "198.18.0.11:22125" });
    const places = ["mixcoord", "rootcoord", "datacoord", "querycoord"].map((name) => [
      `by-dev/meta/session/${name}`,
      session,
    ]);
    expect(activeCoordinators(Object.fromEntries(places), "198.18.0.11")).toEqual(["mixcoord"]);
  });

  test("finds the sessions that a standby coordinator has lost", () => {
    const session = (address: string) => JSON.stringify({ ServerID: 1, Address: address });
    const names = ["rootcoord", "datacoord", "querycoord"];
    const of = (id: number, address: string, without: string[] = []) =>
      names
        .filter((name) => !without.includes(name))
        .map((name) => [`by-dev/meta/session/${name}-${id}`, session(`${address}:22125`)]);
    const coord = familyOf(spec.version).roles.find((role) => role.name === "coord")!;
    const sessions = Object.fromEntries([...of(1, "198.18.0.11"), ...of(2, "198.18.0.12", ["datacoord"])]);
    expect(lostSessions(coord, sessions, "198.18.0.11")).toEqual([]);
    expect(lostSessions(coord, sessions, "198.18.0.12")).toEqual(["datacoord"]);
    expect(lostSessions(coord, sessions, "198.18.0.1")).toEqual(["rootcoord", "querycoord", "datacoord"]);
    const role = (wanted: string) => familyOf(spec.version).roles.find(({ name }) => name === wanted)!;
    expect(lostSessions(role("querynode"), sessions, "198.18.0.1")).toEqual([]);
    expect(lostSessions(role("proxy"), sessions, "198.18.0.11")).toEqual(["proxy"]);
    const proxies = { "by-dev/meta/session/proxy-3": session("198.18.0.11:19529") };
    expect(lostSessions(role("proxy"), proxies, "198.18.0.11")).toEqual([]);
  });
});

describe("the status of the cluster", () => {
  function view(ask: (peer: PeerAddress) => Promise<StatusReply>) {
    return {
      identity: identityOf("/data", "peer-2"),
      state: member,
      local: async () => peer("peer-2"),
      ask,
      leader: async () => ({ peer: "peer-3", term: "12" }),
    };
  }
  const answer = (name: string, change: Partial<PeerStatus> = {}): StatusReply => ({
    endpoints: [],
    resilience: [],
    health: "ok",
    peers: [peer(name, change)],
  });

  test("has the peers in the order of the spec, the leader with its term, and every endpoint", async () => {
    const status = await clusterStatus(
      view(async (p) => answer(p.name, { service: SERVING })),
      false,
    );
    expect(status.peers.map((p) => p.name)).toEqual(["peer-1", "peer-2", "peer-3"]);
    expect(status).toMatchObject({
      cluster: { id: "c1", name: "vectors", version: "v2.3.5", generation: 3 },
      leader: { peer: "peer-3", term: "12" },
      endpoints: ["198.18.0.11:19537", "198.18.0.12:19537", "198.18.0.13:19537"],
      health: "ok",
    });
  });

  test("tolerates no further loss until the leader has healed a returned peer's drives", async () => {
    const statusWith = (unhealed: string[]): Promise<StatusReply> =>
      clusterStatus({ ...view(async ({ name }) => answer(name)), snapshot: { ...QUIET, unhealed } }, false);
    const { tolerance, resilience, unhealed } = await statusWith(["peer-1"]);
    expect([tolerance, unhealed]).toEqual([{ etcd: 1, reads: 0, writes: 0 }, ["peer-1"]]);
    expect(resilience.join()).toContain("is unhealed on peer-1");
    expect((await statusWith(["removed"])).tolerance).toEqual({ etcd: 1, reads: 1, writes: 1 });
  });

  test("is degraded as soon as any peer has seen a MinIO outage, before the leader has recorded it", async () => {
    const reply = (name: string): StatusReply => answer(name, { service: SERVING });
    const seenHere = { ...view(async ({ name }) => reply(name)), recentlyOffline: () => ["peer-1"] };
    const seenElsewhere = view(async ({ name }) => ({ ...reply(name), unhealed: ["peer-1"] }));
    for (const seen of [seenHere, seenElsewhere])
      expect(await clusterStatus(seen, false)).toMatchObject({ health: "degraded", unhealed: ["peer-1"] });
  });

  test("says whether clients can read and write", async () => {
    const service = { reads: { ok: true }, writes: { ok: false, since: "2026-03-01T12:01:00.000Z" } };
    const all = { ...view(async (p) => answer(p.name)), local: async () => peer("peer-2", { service }) };
    expect(await clusterStatus(all, false)).toMatchObject({ service, health: "down" });
  });

  test("isn't ok before the supervisor has seen a new virtual IP", async () => {
    const all = { ...view(async (p) => answer(p.name, { service: SERVING })), snapshot: QUIET };
    expect((await clusterStatus(all, false)).health).toBe("ok");
    const state = { ...member, spec: { ...spec, virtualIp: "198.18.0.10/24" } };
    expect(await clusterStatus({ ...all, state }, false)).toMatchObject({
      virtualIp: { address: "198.18.0.10/24" },
      health: "degraded",
    });
  });

  test("doesn't take a check of the previous virtual IP for one of the new address", async () => {
    const state = { ...member, spec: { ...spec, virtualIp: "198.18.0.10/24" } };
    const healthAfterCheckOf = async (address: string): Promise<string> => {
      const virtualIp = { address, holds: false, ready: true, reachable: true };
      const reports = new Map([...QUIET.reports, ["peer-3", { ...QUIET.reports.get("peer-1")!, virtualIp }]]);
      const snapshot = { ...QUIET, spec: state.spec, reports };
      const all = { ...view(async (p) => answer(p.name, { service: SERVING })), state, snapshot };
      return (await clusterStatus(all, false)).health;
    };
    expect(await healthAfterCheckOf("198.18.0.10")).toBe("ok");
    expect(await healthAfterCheckOf("198.18.0.9")).toBe("degraded");
  });

  test("reports a peer that refuses, and one that never answers, within the deadline", async () => {
    const ask = (p: PeerAddress) =>
      p.name === "peer-1"
        ? Promise.reject(new Error("connect ECONNREFUSED"))
        : new Promise<StatusReply>(() => undefined);
    const status = await clusterStatus(view(ask), false);
    expect(status.peers[0]).toMatchObject({ reachable: false, error: "connect ECONNREFUSED" });
    expect(status.peers[2]).toMatchObject({ reachable: false, error: expect.stringContaining("timed out") });
    expect(status.health).toBe("down");
  });

  test("doesn't mistake another daemon at a peer's address for that peer", async () => {
    const status = await clusterStatus(
      view(async () => answer("peer-9")),
      false,
    );
    expect(status.peers[0]).toMatchObject({ name: "peer-1", reachable: false });
  });

  test("asks no other peer if only the local status is wanted", async () => {
    const ask = () => Promise.reject(new Error("must not be asked"));
    const { peers } = await clusterStatus(view(ask), true);
    expect(peers.map((p) => p.name)).toEqual(["peer-2"]);
  });

  test("has no leader without etcd, but everything else", async () => {
    const lost = {
      ...view(async (p) => answer(p.name)),
      leader: () => Promise.reject(new Error("no quorum")),
    };
    expect((await clusterStatus(lost, false)).leader).toBeUndefined();
  });
});
