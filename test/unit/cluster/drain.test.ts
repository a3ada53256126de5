import { parse } from "yaml";
import { longestDrainMs } from "../../../lib/cluster/drain";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { planChange } from "../../../lib/plan/change";
import { renderAll } from "../../../lib/render";
import { problems, spec } from "./fixture";

const V2_6 = { version: "v2.6.22", queue: undefined };

function rendered(of: ClusterSpec): unknown[] {
  const files = renderAll(of);
  const { services } = parse(files["peer-1/docker-compose.yml"]!) as {
    services: Record<string, { stop_grace_period: string }>;
  };
  const { queryNode } = parse(files["peer-1/milvus.yaml"]!) as { queryNode: { gracefulStopTimeout: number } };
  const graces = ["querynode", "streamingnode", "datanode"].map((name) => services[name]!.stop_grace_period);
  return [queryNode.gracefulStopTimeout, ...graces];
}

test("drainTimeoutSeconds sets Milvus' graceful stop, and a longer grace period for query and streaming nodes", () => {
  expect(rendered(spec(V2_6))).toEqual([25, "30s", "30s", "30s"]);
  expect(rendered(spec({ ...V2_6, drainTimeoutSeconds: 900 }))).toEqual([900, "905s", "905s", "30s"]);
});

test("a change of it restarts only those nodes", () => {
  const { steps, refusals } = planChange(spec(V2_6), spec({ ...V2_6, drainTimeoutSeconds: 900 }));
  expect(refusals).toEqual([]);
  expect(steps.flatMap(({ service }) => service ?? [])).toEqual(["streamingnode", "querynode"]);
});

test("deadlines cover the longer one of the old and the new value", () => {
  expect(longestDrainMs({ drainTimeoutSeconds: 900 }, {})).toBe((900 + 905 + 905) * 1_000);
});

test("is rejected together with the Milvus setting that it sets", () => {
  const config = { "queryNode.gracefulStopTimeout": 60 };
  expect(problems({ drainTimeoutSeconds: 900, config })).toContain(
    'error config["queryNode.gracefulStopTimeout"]: conflicts with drainTimeoutSeconds, which sets it; remove it',
  );
});

test("a replica's only streaming node gets a successor long before its graceful stop times out", () => {
  const { queryCoord } = parse(renderAll(spec(V2_6))["peer-1/milvus.yaml"]!) as { queryCoord: object };
  expect(queryCoord).toMatchObject({ checkNodeInReplicaInterval: 1 });
});
