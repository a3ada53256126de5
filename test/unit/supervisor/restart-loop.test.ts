import type { ComponentEvent } from "../../../lib/docker/interface";
import { event, exited, Peer, running, starting, unhealthy } from "./support";

describe("a component that restarts don't help", () => {
  /** Looks `count` times at a component that is unhealthy after each restart. Returns the actions. */
  function ticks(peer: Peer, service: string, count: number): string[] {
    let done: string[] = [];
    const all: string[] = [];
    for (let i = 0; i < count; i++) {
      const again = done.some((d) => d === `restart ${service}`);
      const events = again ? ["kill", "die", "stop", "start"].map((a) => event(service, a as "die")) : [];
      done = peer.look([unhealthy(service)], events);
      all.push(...done);
    }
    return all;
  }

  test("after three restarts that didn't help, there is one alert, and the pauses get longer", () => {
    const peer = new Peer();
    const restarts: number[] = [];
    let events: ComponentEvent[] = [];
    while (restarts.length < 12) {
      const isRestarted = peer.look([unhealthy("proxy")], events).length > 0;
      events = isRestarted ? ["kill", "die", "stop", "start"].map((a) => event("proxy", a as "die")) : [];
      if (isRestarted) restarts.push(peer.nowMs / 1_000);
    }
    const pauses = restarts.slice(1).map((at, i) => at - restarts[i]!);
    expect(pauses.slice(0, 8)).toEqual([60, 60, 60, 60, 60, 80, 160, 300]);
    expect(pauses.slice(8).every((s) => s === 300)).toBe(true);
    expect(peer.alerts.filter((line) => line.includes("LOOP"))).toEqual([
      "COMPONENT_RESTART_LOOP node=peer-1 component=proxy restarts=3 window=180s action=retrying reason=unhealthy",
    ]);
  });

  test("after a minute without problems, there is another alert, and the count starts again", () => {
    const peer = new Peer();
    ticks(peer, "proxy", 30);
    const before = peer.alerts.length;
    for (let i = 0; i < 7; i++) peer.look([running("proxy")]);
    expect(peer.alerts.slice(before)).toEqual([
      expect.stringMatching(
        /^COMPONENT_RESTART_LOOP node=peer-1 component=proxy action=released after=\d+s$/,
      ),
    ]);
    expect(ticks(peer, "proxy", 3)).toEqual(["restart proxy"]);
    expect(peer.alerts.at(-1)).toContain("count=1");
  });

  test("restarts that are far apart are no loop", () => {
    const peer = new Peer();
    for (let i = 0; i < 6; i++) {
      expect(ticks(peer, "proxy", 3)).toEqual(["restart proxy"]);
      peer.look([running("proxy")], [event("proxy", "start")]);
      peer.look([running("proxy")], [], 160_000);
    }
    expect(peer.alerts.join()).not.toContain("LOOP");
  });

  const crash = [event("proxy", "die", 2), event("proxy", "start")];
  const stop = [event("proxy", "kill"), event("proxy", "die", 0), event("proxy", "stop")];

  test("a component that keeps crashing is stopped between its starts, for longer each time", () => {
    const peer = new Peer();
    const crashes = [1, 2, 3, 4].map(() => peer.look([starting("proxy")], crash));
    expect(crashes).toEqual([[], [], [], ["stop proxy"]]);
    expect(peer.alerts[0]).toBe(
      'COMPONENT_RESTART node=peer-1 component=proxy reason="exited with code 2" by=docker count=1',
    );
    expect(peer.alerts[3]).toContain("COMPONENT_RESTART_LOOP node=peer-1 component=proxy restarts=3");
    const pauses = [1, 2, 3, 4, 5, 6].map(() => {
      peer.look([exited("proxy")], stop);
      let ticks = 1;
      while (peer.look([exited("proxy")]).length === 0) ticks += 1;
      peer.look([starting("proxy")], [event("proxy", "start")]);
      expect(peer.look([starting("proxy")], crash)).toEqual(["stop proxy"]);
      return ticks * 10;
    });
    expect(pauses).toEqual([10, 10, 30, 70, 150, 290]);
  });

  test("a crash between the decision and the stop changes nothing", () => {
    const peer = new Peer();
    for (let i = 0; i < 4; i++) peer.look([starting("proxy")], crash);
    expect(peer.look([starting("proxy")], crash)).toEqual(["stop proxy"]);
    expect(peer.alerts).toHaveLength(4);
    peer.look([exited("proxy")], stop);
    expect([1, 2].flatMap(() => peer.look([exited("proxy")]))).toEqual(["start proxy"]);
  });

  test("a component that somebody starts during a pause keeps running", () => {
    const peer = new Peer();
    for (let i = 0; i < 4; i++) peer.look([starting("proxy")], crash);
    peer.look([exited("proxy")], stop);
    expect(peer.look([starting("proxy")], [event("proxy", "start")])).toEqual([]);
    expect(peer.look([running("proxy")])).toEqual([]);
  });

  test("a role that exits with 0 has lost its session, which never counts", () => {
    const peer = new Peer();
    const end = [event("proxy", "die", 0), event("proxy", "start")];
    for (let i = 0; i < 20; i++) expect(peer.look([starting("proxy")], end)).toEqual([]);
    expect(peer.alerts.join()).not.toContain("LOOP");
  });

  test("crashes within a minute after an outage don't count", () => {
    const peer = new Peer();
    for (let i = 0; i < 10; i++) {
      peer.options = { missing: new Map([["proxy", "etcd quorum"]]) };
      peer.look([starting("proxy")]);
      peer.options = {};
      expect(peer.look([starting("proxy")], crash)).toEqual([]);
    }
    expect(peer.alerts).toEqual([]);
  });

  test("crashes don't count while a component lacks something that it needs", () => {
    const peer = new Peer();
    peer.options = { missing: new Map([["proxy", "Pulsar on peer-2"]]) };
    for (let i = 0; i < 20; i++) expect(peer.look([starting("proxy")], crash)).toEqual([]);
    expect(peer.alerts).toEqual([]);
  });

  test("a restart by hand doesn't count as a crash", () => {
    const peer = new Peer();
    const asked = ["kill", "die", "stop", "start"].map((a) => event("proxy", a as "die", 143));
    for (let i = 0; i < 10; i++) expect(peer.look([starting("proxy")], asked)).toEqual([]);
    expect(peer.alerts).toEqual([]);
  });

  test("etcd is never stopped after a crash, because its vote is needed: Docker restarts it at once", () => {
    const peer = new Peer();
    const crash = [event("etcd", "die", 2), event("etcd", "start")];
    for (let i = 0; i < 20; i++) expect(peer.look([starting("etcd")], crash)).toEqual([]);
    expect(peer.alerts.filter((line) => line.includes("LOOP"))).toHaveLength(1);
  });
});
