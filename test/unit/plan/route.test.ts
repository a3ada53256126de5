import { planChange } from "../../../lib/plan/change";
import { legsOf, planRoute } from "../../../lib/plan/route";
import type { ClusterSpec, ClusterSpecInput, RoleName } from "../../../lib/cluster/spec";
import { peers, spec } from "../cluster/fixture";
import { ALL, titles, warned } from "./change-support";

const at = (version: string, more: Partial<ClusterSpecInput> = {}): ClusterSpec => spec({ version, ...more });
const versions = (from: string, to: string): string[] =>
  legsOf(at(from), at(to)).legs.map((leg) => leg.to.version);

test.each([
  ["v2.3.4", "v2.3.5", ["v2.3.5"]],
  ["v2.3.5", "v2.4.24", ["v2.4.24"]],
  ["v2.3.5", "v2.5.27", ["v2.5.27"]],
  ["v2.3.5", "v2.6.27", ["v2.5.27", "v2.6.27"]],
  ["v2.5.4", "v2.6.27", ["v2.5.27", "v2.6.27"]],
  ["v2.5.22", "v2.6.27", ["v2.6.27"]],
  ["v2.3.5", "v3.0.5", ["v2.5.27", "v2.6.27", "v3.0.5"]],
  ["v2.6.11", "v3.0.5", ["v2.6.27", "v3.0.5"]],
  ["v2.6.22", "v3.0.5", ["v3.0.5"]],
])("an upgrade from %s to %s goes through %j", (from, to, expected) => {
  expect(versions(from, to)).toEqual(expected);
});

test("each leg starts where the one before ended, and the first one resumes an unfinished change", () => {
  const [from, to] = [at("v2.3.5"), at("v3.0.5")];
  const unfinished = legsOf(from, to).legs[0]!.to;
  const { legs } = legsOf(from, to, unfinished);
  expect(legs.map((leg) => leg.unfinished?.version)).toEqual(["v2.5.27", undefined, undefined]);
  expect(legs.slice(1).map((leg) => leg.from)).toEqual(legs.slice(0, -1).map((leg) => leg.to));
  for (const leg of legs) expect(planChange(leg.from, leg.to, leg.unfinished).refusals).toEqual([]);
});

test("other changes come first, with the old version", () => {
  const to = at("v2.6.27", {
    virtualIp: "198.18.0.9/24",
    config: { "streaming.walBalancer.triggerInterval": "1m" },
  });
  const { legs } = legsOf(at("v2.5.27"), to);
  expect(legs.map((leg) => [leg.to.version, leg.to.virtualIp])).toEqual([
    ["v2.5.27", "198.18.0.9/24"],
    ["v2.6.27", "198.18.0.9/24"],
  ]);
  expect(legs[0]!.to.config).toEqual({});
});

test("a version in between has the roles and settings of the end whose roles it supports", () => {
  const roles: RoleName[] = ["query", "streaming"];
  const members = (last?: RoleName[]): ClusterSpecInput["peers"] =>
    peers(3).map((peer, i) => (i === 2 && last ? { ...peer, roles: last } : peer));
  const from = at("v2.3.5", {
    peers: members(["query", "index"]),
    config: { "indexNode.scheduler.buildParallel": 2 },
  });
  const { legs } = legsOf(from, at("v3.0.5", { peers: members(roles) }));
  expect(legs.map((leg) => leg.to.peers[2]!.roles)).toEqual([["query", "index"], roles, roles]);
  expect(legs[0]!.to.config).toEqual({ "indexNode.scheduler.buildParallel": 2 });
});

test("asks for a custom image of each version in between", () => {
  const images = { milvus: "registry.example/milvus:own" };
  const { steps, refusals } = planRoute(at("v2.3.5", { images }), at("v2.6.27", { images }));
  expect(steps).toEqual([]);
  expect(refusals.map(({ path, message }) => `${path}: ${message}`)).toEqual([
    "images.milvus: Milvus v2.3.5 uses registry.example/milvus:own: set the image for v2.5.27, too",
  ]);
});

describe("an upgrade to 2.6, which has streaming nodes", () => {
  const found = planRoute(at("v2.5.27"), at("v2.6.27"));
  const shown = titles(found);

  test("replaces all coordinators at once, nodes and proxies one by one", () => {
    expect(shown.filter((title) => !/^(check|write|record|test)/.test(title))).toEqual([
      expect.stringMatching("^pull milvusdb/milvus:v2.6.27 "),
      `take an etcd snapshot, to be kept on ${ALL}, and back up all data into the cluster's own bucket, and verify it`,
      "grant Milvus read and write access to woodpecker/ in etcd, too",
      `replace the coordinators on ${ALL}, all at once, and index nodes by streaming nodes (v2.5.27 → v2.6.27)`,
      expect.stringMatching(/^restart querynode on .*, one at a time/),
      expect.stringMatching(/^restart datanode on .*, one at a time/),
      expect.stringMatching(/^restart proxy on .*, one at a time/),
    ]);
  });

  test("warns from which step on there is no way back", () => {
    expect(found.steps.filter(({ irreversible }) => irreversible).map(({ name }) => name)).toEqual([
      "restart coord",
    ]);
    expect(warned(found)).toEqual([
      expect.stringMatching(
        /^warning version: once the first coordinator of v2\.6\.27 is active, a rollback/,
      ),
      expect.stringMatching(/^warning : while "replace the coordinators/),
    ]);
  });
});

test("a plan of several legs shows each step with its version", () => {
  const shown = titles(planRoute(at("v2.3.5"), at("v3.0.5")));
  expect(shown[0]).toMatch(/^v2\.5\.27: check that/);
  expect([...new Set(shown.map((title) => title.split(":")[0]))]).toEqual(["v2.5.27", "v2.6.27", "v3.0.5"]);
});

describe("a switch from Pulsar to Milvus' own log", () => {
  const log = { queue: undefined };

  test("needs Pulsar's host, which can be removed afterwards", () => {
    const without = { ...log, peers: peers(3).filter(({ name }) => name !== "peer-2") };
    expect(planRoute(at("v2.6.27"), at("v2.6.27", without)).refusals).toEqual([
      {
        severity: "error",
        path: "peers",
        message:
          "Pulsar on peer-2 is needed until Milvus uses its own log: remove that peer in a later change",
      },
    ]);
  });

  test("is a separate leg after an upgrade", () => {
    const { legs } = legsOf(at("v2.3.5"), at("v2.6.27", log));
    expect(legs.map((leg) => `${leg.to.version} ${leg.to.queue.kind}`)).toEqual([
      "v2.5.27 pulsarSingleton",
      "v2.6.27 pulsarSingleton",
      "v2.6.27 woodpecker",
    ]);
    expect(legsOf(at("v2.6.27"), at("v2.6.27", log)).legs).toHaveLength(1);
  });

  test("restarts all streaming nodes right after the switch, and shows the downtime", () => {
    const { steps } = planRoute(at("v2.6.27"), at("v2.6.27", log));
    const [change, restart, ...rest] = steps.slice(steps.findIndex(({ kind }) => kind === "changeLog"));
    expect(restart).toMatchObject({ kind: "restartTogether", services: ["streamingnode"] });
    for (const step of [change, restart])
      expect(step!.impact).toMatchObject({ reads: "stop", writes: "stop" });
    expect(rest.map(({ service }) => service)).not.toContain("streamingnode");
  });

  test("begins with a backup, and ends with a stop of Pulsar", () => {
    const shown = titles(planRoute(at("v2.6.27"), at("v2.6.27", log)));
    expect(shown.filter((title) => !/^(check|write|record|test|restart)/.test(title))).toEqual([
      `take an etcd snapshot, to be kept on ${ALL}, and back up all data into the cluster's own bucket, and verify it`,
      "have Milvus write to its own log, Woodpecker, instead of Pulsar",
      "stop pulsar on peer-2: Milvus has a log of its own",
    ]);
  });
});
