import type { Component } from "../../../lib/docker/interface";
import { event, exited, Peer, running, starting, unhealthy } from "./support";

test("does nothing while all components are healthy", () => {
  const peer = new Peer();
  expect(peer.look([running("etcd"), running("proxy")])).toEqual([]);
  expect(peer.said).toEqual(["2 components are healthy"]);
  expect(peer.alerts).toEqual([]);
});

describe("etcd at its quota", () => {
  const full: Component = {
    ...unhealthy("etcd"),
    detail: "https://127.0.0.1:2379 is unhealthy: failed to commit proposal: Active Alarm(s): NOSPACE",
  };

  test("nothing is restarted: that would make no room, and could end the quorum", () => {
    const peer = new Peer();
    for (let i = 0; i < 20; i++) expect(peer.look([full, unhealthy("proxy")])).toEqual([]);
    expect(peer.said.at(-1)).toMatch(/^etcd: etcd quota exceeded \(NOSPACE\).*; proxy: waits for etcd$/);
  });

  test("there is one alert when it begins, and one when it ends, even if etcd restarts in between", () => {
    const peer = new Peer();
    for (const c of [full, full, starting("etcd"), full, running("etcd"), running("etcd")])
      peer.look([c], c.health === "starting" ? [event("etcd", "start")] : []);
    expect(peer.alerts).toEqual([
      "ETCD_FULL_ALERT node=peer-1 component=etcd",
      "ETCD_ROOM_ALERT node=peer-1 component=etcd after=40s",
    ]);
  });
});

test("while a disk is full, crashes don't count, and components start once there is room", () => {
  const peer = new Peer();
  const full = new Map([["etcd", "room: the disk is full: /data has 0 B of 40.0 GiB free"]]);
  peer.options = { missing: full };
  for (let i = 0; i < 10; i++)
    expect(
      peer.look([exited("etcd")], [event("etcd", "die", 2), event("etcd", "start"), event("etcd", "die", 2)]),
    ).toEqual([]);
  expect(peer.look([exited("etcd")])).toEqual([]);
  expect(peer.said.at(-1)).toBe("etcd: waits for room: the disk is full: /data has 0 B of 40.0 GiB free");
  expect(peer.alerts).toEqual([]);
  peer.options = {};
  expect(peer.look([exited("etcd")])).toEqual(["start etcd"]);
});

test("Pulsar is restarted as soon as its disk has room again, and however often that happens, it doesn't have to wait", () => {
  const peer = new Peer();
  for (let i = 0; i < 6; i++) {
    peer.look([running("pulsar")], [event("pulsar", "start")]);
    for (let tick = 0; tick < 3; tick++) peer.look([running("pulsar")]);
    peer.options = { missing: new Map([["pulsar", "room: the disk is full"]]) };
    expect(peer.look([unhealthy("pulsar")])).toEqual([]);
    peer.options = {};
    expect(peer.look([unhealthy("pulsar")])).toEqual(["restart pulsar"]);
  }
  expect(peer.alerts.filter((line) => line.startsWith("COMPONENT_RESTART_LOOP"))).toEqual([]);
});

test("a component that lacks something is still started every five minutes, and these starts don't count", () => {
  const peer = new Peer();
  peer.options = { missing: new Map([["proxy", "room"]]) };
  peer.look([running("proxy")]);
  const done = Array.from({ length: 150 }, () => peer.look([exited("proxy")])).flat();
  expect(done).toEqual(Array(5).fill("start proxy"));
  expect(peer.alerts.filter((line) => line.startsWith("COMPONENT_RESTART_LOOP"))).toEqual([]);
  peer.options = {};
  expect([...peer.look([exited("proxy")]), ...peer.look([exited("proxy")])]).toEqual(["start proxy"]);
});

describe("a component that is unhealthy", () => {
  test("for three ticks: it is restarted, with an alert", () => {
    const peer = new Peer();
    expect(peer.look([unhealthy("proxy")])).toEqual([]);
    expect(peer.look([unhealthy("proxy")])).toEqual([]);
    expect(peer.look([unhealthy("proxy")])).toEqual(["restart proxy"]);
    expect(peer.alerts).toEqual([
      "COMPONENT_RESTART node=peer-1 component=proxy reason=unhealthy by=watchdog count=1",
    ]);
  });

  test("healthy in between: the count starts again", () => {
    const peer = new Peer();
    for (let i = 0; i < 4; i++)
      for (const c of [unhealthy("proxy"), unhealthy("proxy"), running("proxy")])
        expect(peer.look([c])).toEqual([]);
    expect(peer.alerts).toEqual([]);
  });

  test("looks within one tick count once", () => {
    const peer = new Peer();
    for (let i = 0; i < 20; i++) expect(peer.look([unhealthy("proxy")], [], 200)).toEqual([]);
  });

  test("just after its start: it doesn't count", () => {
    const peer = new Peer();
    expect(peer.look([starting("proxy")], [event("proxy", "start")])).toEqual([]);
    const done = [1, 2, 3, 4, 5].map(() => peer.look([unhealthy("proxy")]));
    expect(done).toEqual([[], [], [], [], ["restart proxy"]]);
    expect(peer.said[1]).toBe("proxy: unhealthy, but has just started");
  });

  test("just after the daemon's start: it doesn't count", () => {
    const peer = new Peer();
    peer.nowMs = 0;
    const done = [1, 2, 3, 4].map(() => peer.look([unhealthy("proxy")]));
    expect(done.flat()).toEqual([]);
    expect(peer.look([unhealthy("proxy")])).toEqual(["restart proxy"]);
  });

  test("while a job works on it: it is left alone, and the count starts again afterwards", () => {
    const peer = new Peer();
    peer.look([unhealthy("proxy")]);
    peer.look([unhealthy("proxy")]);
    peer.options = { heldBy: (service) => (service === "proxy" ? "maintenance" : undefined) };
    for (let i = 0; i < 5; i++) expect(peer.look([unhealthy("proxy")])).toEqual([]);
    expect(peer.said.at(-1)).toBe("proxy: maintenance");
    peer.options = {};
    expect([1, 2, 3].map(() => peer.look([unhealthy("proxy")]))).toEqual([[], [], ["restart proxy"]]);
  });

  test.each([
    ["etcd", unhealthy("etcd")],
    ["minio", starting("minio")],
    ["nginx", exited("nginx")],
  ])("while %s is not healthy: it doesn't count, and isn't restarted", (need, state) => {
    const peer = new Peer();
    // In this test, the watchdog must not restart what it needs.
    peer.options = { heldBy: (service) => (service === need ? "busy" : undefined) };
    for (let i = 0; i < 6; i++) expect(peer.look([state, unhealthy("querynode")])).toEqual([]);
    expect(peer.said.at(-1)).toContain(`querynode: waits for ${need}`);
    const healed = [1, 2, 3].map(() => peer.look([running(need), unhealthy("querynode")]));
    expect(healed).toEqual([[], [], ["restart querynode"]]);
  });

  test("nginx doesn't wait for Milvus' roles", () => {
    const peer = new Peer();
    const sick = [unhealthy("nginx"), unhealthy("proxy")];
    expect([1, 2, 3].flatMap(() => peer.look(sick))).toEqual(["restart nginx"]);
  });

  test("while other peers are down that it needs: it keeps running until they are back", () => {
    const peer = new Peer();
    peer.options = { missing: new Map([["etcd", "etcd quorum: 1 of 3 peers answer"]]) };
    for (let i = 0; i < 100; i++) expect(peer.look([unhealthy("etcd"), unhealthy("proxy")])).toEqual([]);
    expect(peer.said.at(-1)).toBe("etcd: waits for etcd quorum: 1 of 3 peers answer; proxy: waits for etcd");
    expect(peer.alerts).toEqual([]);
  });

  test("in monitor mode, the log says once what would be done, and nothing is done", () => {
    const peer = new Peer();
    peer.options = { mode: "monitor" };
    for (let i = 0; i < 30; i++) expect(peer.look([unhealthy("proxy")])).toEqual([]);
    expect(peer.alerts).toEqual([]);
    expect(peer.notes).toEqual(["would restart proxy on peer-1: unhealthy"]);
  });
});

describe("a component that was stopped", () => {
  test("by a kill, and Docker doesn't restart it: it is started after one tick", () => {
    const peer = new Peer();
    peer.look([running("proxy")]);
    expect(peer.look([exited("proxy")], [event("proxy", "kill"), event("proxy", "die", 137)])).toEqual([]);
    expect(peer.look([exited("proxy")])).toEqual(["start proxy"]);
    expect(peer.look([starting("proxy")], [event("proxy", "start")])).toEqual([]);
    expect(peer.alerts).toHaveLength(1);
  });

  test("by hand: it stays stopped until somebody starts it", () => {
    const peer = new Peer();
    peer.look([running("proxy")]);
    const stop = [event("proxy", "kill"), event("proxy", "die", 0), event("proxy", "stop")];
    peer.look([exited("proxy")], stop);
    for (let i = 0; i < 50; i++) expect(peer.look([exited("proxy")])).toEqual([]);
    expect(peer.said.at(-1)).toBe("proxy: was stopped manually");
    peer.look([running("proxy")], [event("proxy", "start")]);
    peer.look([exited("proxy")], [event("proxy", "kill"), event("proxy", "die", 137)]);
    expect(peer.look([exited("proxy")])).toEqual(["start proxy"]);
  });

  test("before the daemon started, without an error: it stays stopped", () => {
    const peer = new Peer();
    for (let i = 0; i < 50; i++) expect(peer.look([exited("proxy")])).toEqual([]);
    expect(peer.said[0]).toBe("proxy: was stopped manually");
  });

  test("by a job that did not start it again: it is started when the job's mark is gone", () => {
    const peer = new Peer();
    peer.look([running("proxy")]);
    peer.options = { heldBy: () => "upgrade" };
    peer.look([exited("proxy")], [event("proxy", "kill"), event("proxy", "die", 0), event("proxy", "stop")]);
    for (let i = 0; i < 5; i++) expect(peer.look([exited("proxy")])).toEqual([]);
    peer.options = {};
    expect([1, 2].map(() => peer.look([exited("proxy")]))).toEqual([[], ["start proxy"]]);
  });

  test("paused: it is left alone", () => {
    const peer = new Peer();
    const paused: Component = { service: "proxy", phase: "paused", health: "none" };
    for (let i = 0; i < 10; i++) expect(peer.look([paused])).toEqual([]);
  });

  test("restarting: it is left to Docker", () => {
    const peer = new Peer();
    const c: Component = { service: "proxy", phase: "restarting", health: "none" };
    for (let i = 0; i < 10; i++) expect(peer.look([c])).toEqual([]);
  });

  test("starts that fail count as restarts", () => {
    const peer = new Peer();
    const failed: Component = { ...exited("proxy"), startFailed: true, detail: "address already in use" };
    const done = Array.from({ length: 12 }, () => peer.look([failed])).flat();
    expect(done).toHaveLength(5);
    expect(peer.alerts[3]).toBe(
      'COMPONENT_RESTART_LOOP node=peer-1 component=proxy restarts=3 window=60s action=retrying reason="address already in use"',
    );
  });
});

test("after a reboot, components that Docker could not start are started in order", () => {
  const peer = new Peer();
  const names = ["proxy", "coord", "nginx", "pulsar", "minio", "etcd"];
  const state = new Map(
    names.map((n): [string, Component] => [n, { ...exited(n), startFailed: true, detail: "no such device" }]),
  );
  const started: string[][] = [];
  for (let i = 0; i < 40; i++) {
    const done = peer.look([...state.values()]);
    if (done.length > 0) started.push(done);
    // What was starting is healthy a tick later.
    for (const c of [...state.values()])
      if (c.health === "starting") state.set(c.service, running(c.service));
    for (const action of done) state.set(action.split(" ")[1]!, starting(action.split(" ")[1]!));
  }
  expect(started).toEqual([
    ["start etcd"],
    ["start minio"],
    ["start pulsar"],
    ["start nginx"],
    ["start coord", "start proxy"],
  ]);
});

describe("a coordinator that has lost its session", () => {
  const lost: Component = {
    ...unhealthy("coord"),
    sessionLost: true,
    detail: "no session in etcd: rootcoord",
  };

  test("is killed at the first look, whatever else is missing, and this never counts", () => {
    const peer = new Peer();
    peer.options = { missing: new Map([["coord", "Pulsar on peer-2"]]) };
    for (let i = 0; i < 5; i += 1) expect(peer.look([lost], [event("coord", "start")], 40_000)).toEqual([]);
    for (let i = 0; i < 5; i += 1) expect(peer.look([lost], [], 40_000)).toEqual(["forceRestart coord"]);
    expect(peer.alerts[0]).toContain("no session in etcd: rootcoord");
  });

  test("is left alone while it starts", () => {
    const peer = new Peer();
    expect(peer.look([lost], [event("coord", "start")])).toEqual([]);
    expect(peer.look([lost])).toEqual([]);
  });
});

describe("while the cluster is stopped", () => {
  const found = [exited("minio"), unhealthy("proxy"), running("etcd")];

  test("nothing is started or reported, and everything except etcd is removed", () => {
    const peer = new Peer();
    peer.options = { stopped: { done: true } };
    expect(peer.look(found)).toEqual(["remove minio", "remove proxy"]);
    expect(peer.alerts).toEqual([]);
  });

  test("nothing is removed until the job that stops it has ended", () => {
    const peer = new Peer();
    peer.options = { stopped: { done: false } };
    expect(peer.look(found)).toEqual([]);
  });

  test("components that a job works on are left alone", () => {
    const peer = new Peer();
    const heldBy = (service: string): string | undefined => (service === "minio" ? "repair" : undefined);
    peer.options = { stopped: { done: true }, heldBy };
    expect(peer.look(found)).toEqual(["remove proxy"]);
  });
});

describe("under pressure", () => {
  const actions = (component: Component, passes: number): string[] => {
    const peer = new Peer();
    peer.options = { pressure: ["cpu"] };
    return Array.from({ length: passes }).flatMap(() => peer.look([component]));
  };

  test("an unhealthy component that makes progress is left alone for half an hour", () => {
    expect([actions(unhealthy("etcd"), 179), actions(unhealthy("etcd"), 180)]).toEqual([
      [],
      ["restart etcd"],
    ]);
  });

  test("a role that responds with an error is restarted as usual, unless it is still starting", () => {
    const failed = { ...unhealthy("proxy"), detail: "curl: (22) The requested URL returned error: 500" };
    const peer = new Peer();
    peer.options = { pressure: ["cpu"] };
    const passes = [running("proxy"), failed, failed, failed].flatMap((found) => peer.look([found]));
    expect([passes, actions(failed, 20)]).toEqual([["restart proxy"], []]);
  });

  test("one that uses no CPU time is restarted as usual", () => {
    expect(actions({ ...unhealthy("nginx"), isFrozen: true }, 3)).toEqual(["restart nginx"]);
  });
});
