import { failedOver } from "../../../lib/plan/queue";
import { planChange } from "../../../lib/plan/change";
import { renderPeer } from "../../../lib/render";
import { masked } from "../../../lib/cluster/secrets";
import { spec } from "../cluster/fixture";
import { change, titles, warned, work, type Overrides } from "./change-support";

const FAILOVER = { host: "peer-3", afterSeconds: 600 };
const on = (host: string, more: object = {}): Overrides => ({
  queue: { pulsarSingleton: { host, ...more } },
});
const PLAIN = on("peer-2");
const GUARDED = on("peer-2", { failover: FAILOVER });
const OVER = on("peer-3", { lostHost: "peer-2" });
const refusals = (before: Overrides, after: Overrides): string[] =>
  planChange(spec(before), spec(after)).refusals.map(({ path, message }) => `${path}: ${message}`);

test("with failover, only the daemon starts Pulsar, and the second host has its image in advance", () => {
  const found = change(PLAIN, GUARDED);
  expect(work(found)).toEqual(["pull on peer-3", "restart pulsar on peer-2"]);
  const compose = (of: Overrides): string => renderPeer(spec(of), "peer-2", masked(spec(of)))[0]!.content;
  const restarts = (text: string): string[] => text.match(/restart: .*/g)!;
  expect(restarts(compose(PLAIN)).filter((line) => line.includes("no"))).toEqual([]);
  expect(restarts(compose(GUARDED)).filter((line) => line.includes("no"))).toHaveLength(1);
});

test("the spec after a failover is the one with lostHost, without a second failover", () => {
  expect(failedOver(spec(GUARDED))).toEqual(spec(OVER));
  expect(failedOver(spec(PLAIN))).toBeUndefined();
});

test("a failover keeps the lost host as a peer, and has no steps on it", () => {
  const found = change(GUARDED, OVER);
  expect(work(found)).toEqual([
    "begin pulsar on peer-1,peer-3",
    expect.stringMatching(/^write on peer-1(,peer-3)?$/),
  ]);
  expect(titles(found)[0]).toBe(
    "check that every peer but peer-2 and component is healthy, and that reads and writes work",
  );
  expect(found.steps.flatMap(({ kind, peers }) => (kind === "commit" ? [] : peers))).not.toContain("peer-2");
  expect(warned(found).join()).toContain("what Pulsar held on peer-2 (198.18.0.12) is discarded");
  expect(work(change(GUARDED, OVER, OVER))).toContain("begin pulsar on peer-1,peer-3");
});

test("refuses lostHost for a peer that stays unless failover was set, and any other change with it", () => {
  expect(refusals(PLAIN, OVER)).toEqual([expect.stringContaining("cannot give up peer-2 and keep its VM")]);
  expect(refusals(GUARDED, { ...OVER, version: "v2.3.4" })).toEqual([
    expect.stringContaining("cannot start Pulsar on peer-3 and change more while peer-2 is down"),
  ]);
});

test("after a failover, Pulsar can move back with all its data", () => {
  expect(work(change(OVER, GUARDED))).toContain("move pulsar on peer-1,peer-2,peer-3");
});
