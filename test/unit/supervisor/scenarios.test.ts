/** Single faults against whole supervisors. See simulation.test.ts for random ones. */
import { supervisedState } from "../../../lib/daemon/status/cluster";
import type { ClusterSnapshot } from "../../../lib/daemon/supervisor/snapshot";
import { MILVUS_SESSIONS } from "../../../lib/milvus/sessions";
import { spec } from "../cluster/fixture";
import { Cluster, KEYS } from "./simulation/cluster";
import type { Vm } from "./simulation/vm";

let c: Cluster;
afterEach(() => expect(c.violations).toEqual([]));

const start = async (...o: Parameters<typeof Cluster.start>): Promise<void> => {
  c = await Cluster.start(...o);
  await c.run(35_000); // past the watchdog's grace period
};
const names = (pattern: RegExp): string[] =>
  c.alerts.map((line) => line.split(" ")[0]!).filter((name) => pattern.test(name));
const out = (): string | undefined => c.status(c.vm(2)).outOfService?.peer;
const leader = (): Vm => c.vm(c.etcd.kv.get(KEYS.leader)!.value);
const recovers = (ms = 120_000): Promise<number> =>
  c.until("all is well", ms, () => c.isOk && c.firing.size === 0);
const RESTARTS = ["restart", "force-restart", "start"];

describe("a dead VM", () => {
  test("is blocked and evicted within 2.5 s, once, and unblocked as soon as it is back", async () => {
    await start();
    c.powerOff(c.vm(3));
    await c.run(2_500);
    expect(c.actions("block")).toEqual(["peer-1 block peer-3", "peer-2 block peer-3"]);
    await c.run(60_000);
    expect([c.vm(1).rules?.unreachable, c.actions("end-sessions").length > 0, out()]).toEqual([
      ["198.18.0.13"],
      true,
      undefined,
    ]);
    c.powerOn(c.vm(3));
    await c.run(1_500);
    expect(c.vm(1).rules?.unreachable).toEqual([]);
    await recovers();
    expect(names(/^(PEER|LINK)/)).toEqual(["PEER_DOWN_ALERT", "PEER_UP_ALERT"]);
  });

  test("a pause of a second, as in a live migration, has no consequences", async () => {
    await start();
    c.vm(3).state = "paused";
    await c.run(1_000);
    c.vm(3).state = "on";
    await c.run(30_000);
    expect(c.actions("block", "end-sessions", "release")).toEqual([]);
  });

  test("is evicted even if nft fails, which is logged once", async () => {
    await start();
    c.nftError = "Operation not permitted";
    c.powerOff(c.vm(3));
    await c.run(9_000);
    expect(c.actions("end-sessions")).not.toEqual([]);
    expect(c.log.filter((line) => line.includes("peer-1: nftables failed"))).toHaveLength(1);
  });

  test("is only blocked while the other daemon is down: one peer is no majority", async () => {
    await start();
    c.vm(2).daemon = undefined;
    await c.run(5_000);
    c.powerOff(c.vm(3));
    await c.run(5_000);
    expect(c.actions("block", "end-sessions")).toEqual(["peer-1 block peer-3"]);
  });

  test("a daemon that stops blocks nothing any more", async () => {
    await start();
    c.powerOff(c.vm(3));
    await c.run(5_000);
    await c.restartDaemon(c.vm(1), 0);
    expect(c.vm(1).rules?.unreachable).toEqual([]);
  });

  test.each<[string, () => void]>([
    ["a firewall closes only the daemons' port", () => (c.closedPort = c.spec.ports.daemon)],
    ["a peer's name has never been resolved", () => c.unresolved.add("198.18.0.13")],
  ])("nobody is taken for dead if %s", async (_, fault) => {
    await start();
    fault();
    c.vm(3).daemon!.isStalled = true;
    await c.run(30_000);
    expect(c.actions("block", "end-sessions", "take-out-of-service")).toEqual([]);
  });

  test("a peer that returns from a partition through one link first evicts nobody", async () => {
    await start();
    c.cut(c.vm(1));
    await c.run(10_000);
    expect(c.vm(1).hasVirtualIp).toBe(false);
    c.heal(c.vm(1), [c.vm(2)]);
    await c.run(2_000);
    c.heal(c.vm(1));
    await recovers();
    expect(c.actions("end-sessions").filter((action) => !action.endsWith("peer-1"))).toEqual([]);
  });

  test("an etcd leader that was paused restarts its member", async () => {
    await start();
    const vm = c.etcd.leader!;
    vm.state = "paused";
    await c.run(15_000);
    vm.state = "on";
    await c.run(3_000);
    expect(vm.asked).toContain("kill etcd");
  });
});

describe("a broken link", () => {
  test.each(["peer-1", "peer-3"])("takes out %s if its MinIO drives are unhealed", async (peer) => {
    await start();
    await c.etcd.commit([{ key: KEYS.unhealed, value: JSON.stringify({ peers: [peer] }) }]);
    c.cut(c.vm(1), [c.vm(3)]);
    await c.run(10_000);
    expect(out()).toBe(peer);
  });

  test("is named, takes one peer out of service, and the wait for its return doubles while it flaps", async () => {
    await start();
    for (const holdMs of [30_000, 60_000]) {
      c.cut(c.vm(1), [c.vm(3)]);
      await c.run(25_000);
      expect(c.status(c.vm(2))).toMatchObject({
        health: "degraded",
        brokenLinks: [{ from: "peer-1", to: "peer-3", lossPercent: 100 }],
      });
      expect(c.vms.map((vm) => c.milvus.servesAt(vm))).toEqual([true, true, true]);
      c.heal(c.vm(1));
      const ms = await c.until("it is back", holdMs + 3_000, () => out() === undefined);
      expect(ms).toBeGreaterThanOrEqual(holdMs);
      await recovers();
    }
    expect(c.alerts).toContainEqual(
      expect.stringMatching(/^OUT_OF_SERVICE_ALERT .* reason="peer-1 can't reach peer-3"$/),
    );
    expect(names(/^(LINK|PEER)/)).toEqual([
      "LINK_DOWN_ALERT",
      "LINK_UP_ALERT",
      "LINK_DOWN_ALERT",
      "LINK_UP_ALERT",
    ]);
  });

  test.each([1, 3])("between Pulsar's host and peer-%i takes out that peer", async (n) => {
    await start();
    c.cut(c.vm(2), [c.vm(n)]);
    await c.run(6_000);
    expect(out()).toBe(`peer-${n}`);
  });

  test("moves etcd's leadership off the peer first, so that there is no election", async () => {
    await start();
    c.etcd.leader = c.vm(1);
    c.cut(c.vm(2), [c.vm(1)]);
    c.onUpdate = () => expect(c.etcd.leader).toBeDefined();
    await c.run(10_000);
    expect(c.actions("move-leader", "take-out-of-service")).toEqual([
      "peer-3 move-leader etcd",
      "peer-3 take-out-of-service peer-1",
    ]);
  });

  test.each([1, 2, 3, 4, 5])(
    "packet loss takes out the peer that has it, unless that hosts Pulsar (seed %i)",
    async (seed) => {
      for (const [n, expected] of [
        [1, "peer-1"],
        [2, undefined],
      ] as const) {
        await start(3, seed);
        for (const from of c.vms) c.lose(from, c.vm(n), 0.3);
        await c.run(expected ? 12_000 : 60_000);
        expect(c.actions("take-out-of-service").map((action) => action.split(" ")[2])).toEqual(
          expected ? [expected] : [],
        );
      }
    },
  );

  test.each<[string, number[]]>([
    ["out of service", [2]],
    ["partitioned", [1, 2]],
  ])("a peer that was %s keeps clients from its proxy until that has a new session", async (_, others) => {
    await start();
    const vm = c.vm(3);
    const hasSession = (): boolean =>
      [...c.etcd.kv].some(([key, { value }]) => key.includes("/proxy-") && value.includes(vm.address));
    c.cut(
      vm,
      others.map((n) => c.vm(n)),
    );
    await c.run(10_000);
    c.heal(vm);
    c.onUpdate = () => expect(hasSession() || vm.rules?.local.includes(c.spec.ports.milvus)).toBe(true);
    await recovers();
    await c.until("it is unblocked", 3_000, () => !vm.rules?.local.length);
  });

  test("the measured loss doesn't invalidate a cached status, but a new broken link does", async () => {
    await start();
    const snapshot = (): ClusterSnapshot => c.vm(2).daemon!.supervisor.snapshot!;
    const healthy = supervisedState(snapshot());
    const withLoss = (loss: number): unknown => {
      const report = { ...snapshot().reports.get("peer-2")!, links: [{ to: "peer-3", loss, downMs: 0 }] };
      return supervisedState({
        ...snapshot(),
        reports: new Map([...snapshot().reports, ["peer-2", report]]),
      });
    };
    expect(withLoss(0.4)).not.toEqual(healthy);
    expect(withLoss(0.4)).toEqual(withLoss(0.45));
  });

  test("2 % packet loss takes nobody out", async () => {
    await start();
    for (const from of c.vms) c.lose(from, c.vm(3), 0.02);
    await c.run(300_000);
    expect(c.actions("take-out-of-service")).toEqual([]);
  });

  test("takes nobody out whose vote etcd needs, and a peer returns as soon as it is needed", async () => {
    await start();
    c.vm(2).stopByHand("etcd");
    c.cut(c.vm(1), [c.vm(3)], 0.3);
    await c.run(30_000);
    expect(out()).toBeUndefined();
    c.vm(2).run("etcd");
    await c.until("a peer is out", 20_000, () => out() !== undefined);
    c.vm(2).stopByHand("etcd");
    await c.run(3_000);
    await c.until(
      "etcd has its quorum again",
      5_000,
      () => out() === undefined && c.etcd.leader !== undefined,
    );
  });

  test("the isolation outlasts restarts of all daemons", async () => {
    await start();
    c.cut(c.vm(1), [c.vm(3)]);
    await c.run(15_000);
    const before = out();
    for (const vm of c.vms) await c.restartDaemon(vm);
    await c.run(15_000);
    expect([out(), c.serves, c.actions("take-out-of-service", "return-to-service").length]).toEqual([
      before,
      true,
      1,
    ]);
  });
});

describe("containers", () => {
  test("a hung proxy is restarted, or only blocked while a job holds it; a slow one is left alone", async () => {
    await start();
    c.vm(1).frozen.add("proxy");
    c.vm(2).frozen.add("proxy");
    c.vm(2).daemon!.holds.set("change", "proxy", "a change", 60_000);
    c.vm(3).slow.add("proxy");
    await c.run(8_000);
    expect(c.actions(...RESTARTS)).toEqual(["peer-1 force-restart proxy"]);
    expect([2, 3].map((n) => c.vm(n).rules?.local.includes(c.spec.ports.milvus) ?? false)).toEqual([
      true,
      false,
    ]);
  });

  test("a hung Pulsar is killed within 15 s, without its stop grace period", async () => {
    await start();
    c.vm(2).frozen.add("pulsar");
    await c.run(15_000);
    expect(c.actions(...RESTARTS)).toEqual(["peer-2 force-restart pulsar"]);
    await recovers();
  });

  test("a hung nginx on Pulsar's host is killed within 8 s, and nothing else is", async () => {
    await start();
    c.vm(2).frozen.add("nginx");
    await c.run(8_000);
    expect(c.actions(...RESTARTS)).toEqual(["peer-2 force-restart nginx"]);
    await recovers();
  });

  test("under pressure, nothing that makes progress is restarted, and an alert reports it", async () => {
    await start();
    for (const vm of c.vms) {
      vm.pressure = ["cpu"];
      for (const service of vm.containers.keys()) vm.slow.add(service);
    }
    await c.run(23 * 60_000);
    for (const vm of c.vms) vm.slow.clear();
    await c.run(20_000);
    for (const vm of c.vms) vm.pressure = [];
    await recovers();
    expect(c.actions(...RESTARTS).filter((action) => !action.endsWith("coord"))).toEqual([]);
    expect(names(/^PRESSURE_ALERT/)).toHaveLength(3);
  });

  test.each(["coord", "querynode"])("the session of a killed %s ends within a second", async (service) => {
    await start();
    c.vm(1).exit(service, 137);
    c.vm(1).run(service);
    await c.run(1_000);
    expect(c.actions("end-sessions")).toEqual([`peer-1 end-sessions ${service}`]);
    await c.until("clients are served", 4_000, () => c.milvus.servesAt(c.vm(2)));
    await recovers();
    expect(c.actions("end-sessions", ...RESTARTS)).toHaveLength(1);
  });

  test("the session of the next process is kept, even if it registers before the exit is handled", async () => {
    await start();
    const key = `${MILVUS_SESSIONS}querynode-999`;
    c.vm(1).exit("querynode", 137);
    c.vm(1).run("querynode");
    c.etcd.put(key, JSON.stringify({ Address: "198.18.0.11:21123" }), c.etcd.grant(10));
    await c.run(2_000);
    expect([c.actions("end-sessions").length, c.etcd.kv.has(key)]).toEqual([1, true]);
  });

  test("Milvus avoids an etcd member that hangs", async () => {
    await start();
    const vm = c.vms.find((v) => v !== c.etcd.leader)!;
    vm.slow.add("etcd");
    await c.run(6_000);
    expect(vm.rules?.avoided).toEqual([c.spec.ports.etcdClient]);
  });

  test.each([
    ["coord", "rootcoord"],
    ["proxy", "proxy"],
  ])("a %s that has lost its session, and runs on, is restarted", async (service, name) => {
    await start();
    const [, session] = [...c.etcd.kv].find(([key]) => key.startsWith(`${MILVUS_SESSIONS}${name}-`))!;
    c.etcd.expire(session.lease!);
    await c.run(11_000);
    expect(c.actions(...RESTARTS)).toEqual([`peer-1 force-restart ${service}`]);
  });
});

describe("off switches", () => {
  const faults = async (): Promise<void> => {
    c.vm(1).frozen.add("proxy");
    c.vm(2).exit("querynode", 137, true);
    c.cut(c.vm(1), [c.vm(3)]);
    await c.run(60_000);
    c.heal(c.vm(1));
    const vm = c.etcd.leader!;
    vm.state = "paused";
    await c.run(20_000);
    vm.state = "on";
    await c.run(20_000);
  };

  test("monitor mode only raises alerts, and moves the virtual IP", async () => {
    await start(3, 1, { control: { watchdog: "monitor" } });
    await faults();
    expect(c.actions().filter((action) => !action.endsWith("198.18.0.10"))).toEqual([]);
    expect(names(/^LINK_DOWN/)).not.toEqual([]);
  });

  test("a pause switches off everything, also for a daemon that restarts without etcd", async () => {
    await start();
    const before = c.actions();
    c.put(KEYS.paused, { since: new Date().toISOString() });
    await c.run(1_000);
    await faults();
    for (const vm of c.vms) vm.exit("etcd", 137, true);
    await c.restartDaemon(c.vm(1));
    await c.run(90_000);
    expect(c.actions()).toEqual(before);
    for (const vm of c.vms) vm.run("etcd");
    c.put(KEYS.paused, undefined);
    await recovers();
  });

  test("a container that exits during a pause, while its daemon is down, is started afterwards", async () => {
    await start();
    const vm = c.vm(3);
    void vm.daemon!.stop();
    await c.until("the daemon has stopped", 10_000, () => !vm.daemon);
    c.put(KEYS.paused, { since: new Date().toISOString() });
    vm.exit("querynode", 137, true);
    c.startDaemon(vm);
    await c.run(70_000);
    expect(c.actions("start")).toEqual([]);
    c.put(KEYS.paused, undefined);
    await recovers();
    expect(c.actions("start")).toEqual(["peer-3 start querynode"]);
  });
});

describe("the virtual IP", () => {
  test("stays where it is while daemons stall or restart", async () => {
    await start();
    const [holder] = c.holders;
    c.onUpdate = () => expect(c.holders).toEqual([holder]);
    for (const stalled of [c.vms, [holder!]]) {
      for (const vm of stalled) vm.daemon!.isStalled = true;
      await c.run(60_000);
      for (const vm of stalled) vm.daemon!.isStalled = false;
      await recovers();
    }
    for (const vm of c.vms) await c.restartDaemon(vm, 15_000);
    await recovers();
    expect(names(/^VIRTUAL_IP/)).toEqual(["VIRTUAL_IP_ALERT"]);
  });

  test.each<[string, (vm: Vm) => unknown]>([
    ["its load balancer dies", (vm) => vm.stopByHand("nginx")],
    [
      "a change is about to recreate its proxy",
      (vm) => vm.daemon!.holds.set("change", "proxy", "a change", 60_000),
    ],
    ["its VM shuts down", (vm) => (vm.stopByHand("nginx"), void vm.daemon!.stop())],
  ])("moves within 5 s if %s", async (_, fault) => {
    await start();
    const [holder] = c.holders as [Vm];
    fault(holder);
    await c.until("it has moved", 5_000, () => c.holders.length === 1 && c.holders[0] !== holder);
  });

  test("moves if clients can only read and write through other peers", async () => {
    await start();
    const [holder] = c.holders as [Vm];
    holder.frozen.add("nginx");
    holder.daemon!.holds.set("clean-up", "*", "maintenance", 60_000); // or a restart would end the fault
    await c.until("it has moved", 30_000, () => c.holders.length === 1 && c.holders[0] !== holder);
  });

  test("doesn't move for a clean-up, or while nothing works anywhere", async () => {
    await start();
    c.holders[0]!.daemon!.holds.set("clean-up", "*", "maintenance", 20_000);
    c.vm(2).stopByHand("pulsar");
    await c.run(60_000);
    c.vm(2).run("pulsar");
    await recovers();
    expect(c.actions("release")).toEqual([]);
    expect(names(/^PULSAR/)).toEqual(["PULSAR_DOWN_ALERT", "PULSAR_UP_ALERT"]);
  });

  test("is announced again after a resumed VM has released it, whose ARP may have misled clients", async () => {
    await start();
    const [former] = c.holders as [Vm];
    former.state = "paused";
    await c.run(20_000);
    const holder = c.vms.find((vm) => vm !== former && vm.hasVirtualIp)!;
    former.state = "on";
    await c.until("it is released", 5_000, () => !former.hasVirtualIp);
    const releasedMs = c.clock.nowMs;
    await c.run(10_000);
    expect(holder.announcedMs).toBeGreaterThanOrEqual(releasedMs);
  });

  test.each([100, 400, 700, 1_000, 1_300])(
    "is released within a tick by a resumed VM whose network returns %i ms later",
    async (delayMs) => {
      await start();
      const [former] = c.holders as [Vm];
      former.state = "paused";
      c.cut(former);
      await c.run(20_000);
      former.state = "on";
      await c.run(delayMs);
      c.heal(former);
      await c.run(550);
      expect(former.hasVirtualIp).toBe(false);
    },
  );

  test("is restored if something removes it", async () => {
    await start();
    const [holder] = c.holders as [Vm];
    holder.hasVirtualIp = false;
    await c.until("it is back", 3_500, () => holder.hasVirtualIp);
  });

  test("on a network where addresses can't move, status and an alert say that it is unreachable", async () => {
    await start();
    c.canMoveAddresses = false;
    await c.run(10_000);
    c.onUpdate = () => expect(c.status(c.vm(1)).health).not.toBe("ok");
    await c.run(120_000);
    expect(c.status(c.vm(1))).toMatchObject({
      health: "down",
      virtualIp: { error: expect.stringContaining("can't connect to it") },
    });
    expect(names(/^VIRTUAL_IP_(DOWN|UP)/)).toEqual(["VIRTUAL_IP_DOWN_ALERT"]);
  });

  test("is not taken while a host outside the cluster has it", async () => {
    await start();
    c.powerOff(c.holders[0]!);
    c.hasForeignHost = true;
    await c.run(45_000);
    expect([c.holders, names(/^VIRTUAL_IP_DOWN/).length]).toEqual([[], 1]);
    c.hasForeignHost = false;
    await c.until("a peer has it", 2_000, () => c.holders.length === 1);
  });

  test("is given up while the cluster is stopped, without an alert", async () => {
    await start();
    c.put(KEYS.stopped, { job: "j", done: false });
    await c.run(1_000);
    c.vm(2).stopByHand("pulsar");
    c.vm(3).daemon = undefined;
    await c.run(90_000);
    expect([c.holders, c.firing.size, c.vm(1).daemon!.supervisor.snapshot!.canary]).toEqual([[], 0, {}]);
  });
});

describe("alerts", () => {
  test("survive restarts of all daemons, and a new leader neither repeats nor forgets them", async () => {
    await start();
    const lost = c.vms.find((vm) => vm !== leader())!;
    lost.daemon = undefined;
    await c.run(40_000);
    for (const vm of c.vms) if (vm !== lost) await c.restartDaemon(vm);
    await c.run(60_000);
    c.startDaemon(lost);
    await recovers();
    expect(names(/^PEER/).filter((name, i, all) => name !== "PEER_UP_ALERT" || all[i - 1] !== name)).toEqual([
      "PEER_DOWN_ALERT",
      "PEER_UP_ALERT",
    ]);
  });

  test("the next leader reports the loss of the previous one", async () => {
    await start();
    const lost = leader();
    lost.daemon = undefined;
    await c.run(32_000);
    expect(c.alerts).toContainEqual(
      `PEER_DOWN_ALERT node=${lost.name} ip=${lost.address} ticks=3 down_for=30s`,
    );
  });

  test("end when their peer is removed", async () => {
    await start(4);
    c.powerOff(c.vm(4));
    await c.run(45_000);
    c.spec = spec({ virtualIp: c.spec.virtualIp });
    await c.run(5_000);
    expect(c.actions("take-out-of-service")).toEqual([]);
    expect(names(/^PEER/)).toEqual(["PEER_DOWN_ALERT", "PEER_UP_ALERT"]);
  });

  test("status is not ok while no probe can run", async () => {
    await start();
    c.probeError = "Milvus rejects root's password";
    await c.run(6_000);
    expect(c.status(c.vm(1)).health).toBe("degraded");
  });
});

describe("Pulsar with automatic failover", () => {
  const queue = { pulsarSingleton: { host: "peer-2", failover: { host: "peer-3", afterSeconds: 120 } } };

  test("is killed before its lease expires, stays down, and starts again with the lease", async () => {
    await start(3, 1, { queue });
    const host = c.vm(2);
    c.cut(host);
    expect(await c.until("it is killed", 11_000, () => !host.runs("pulsar"))).toBeGreaterThan(6_000);
    expect(c.etcd.kv.get(KEYS.pulsar)?.value).toBe("peer-2");
    await c.run(90_000);
    expect(host.asked.filter((action) => action.endsWith("pulsar"))).toEqual(["SIGKILL pulsar"]);
    host.daemon!.holds.set("change", "pulsar", "a change", 20_000);
    c.heal(host);
    expect(await c.until("it runs", 22_000, () => host.runs("pulsar"))).toBeGreaterThanOrEqual(20_000);
  });

  test("keeps running while its daemon restarts or crashes", async () => {
    await start(3, 1, { queue });
    await c.restartDaemon(c.vm(2), 0);
    expect(c.etcd.kv.has(KEYS.pulsar)).toBe(false);
    await c.run(5_000);
    c.startDaemon(c.vm(2));
    await c.run(90_000);
    expect([c.vm(2).asked, c.etcd.kv.get(KEYS.pulsar)?.value]).toEqual([[], "peer-2"]);
  });

  test.each<[string, () => void]>([
    ["a change has taken its key", () => c.etcd.put(KEYS.pulsar, "(given up)")],
    [
      "another peer is the host",
      () =>
        c.put(KEYS.spec, {
          generation: 2,
          digest: "e",
          spec: { ...c.spec, queue: { ...c.spec.queue, host: "peer-3", failover: undefined } },
        }),
    ],
  ])("doesn't start again on a host that returns after %s", async (_, meanwhile) => {
    await start(3, 1, { queue });
    c.cut(c.vm(2));
    await c.run(160_000);
    expect(c.log.filter((line) => line.endsWith("submit converge"))).toHaveLength(1);
    meanwhile();
    c.heal(c.vm(2));
    await c.run(60_000);
    expect(c.vm(2).runs("pulsar")).toBe(false);
  });
});
