import { etcdPeers } from "../cluster/etcd";
import { minioOf } from "../cluster/pool";
import { peersWith } from "../cluster/roles";
import type { ClusterSpec, Component } from "../cluster/spec";
import { familyOf } from "../cluster/version";
import { UNNOTICED, type Effect, type Impact } from "./step";

/** What clients notice while the containers of a service are recreated. */
export function recreateImpact(spec: ClusterSpec, service: string): Impact {
  const role = familyOf(spec.version).roles.find(({ name }) => name === service)?.role;
  const rule = RULES[role ?? (service as Component)];
  return rule(spec, role === undefined ? runners(spec, service) : peersWith(spec, role).length);
}

function runners(spec: ClusterSpec, service: string): number {
  return service === "etcd" ? etcdPeers(spec).length : spec.peers.length;
}

/** `count`: how many containers the service has. */
type Rule = (spec: ClusterSpec, count: number) => Impact;

const both = (effect: Effect, detail: string): Impact => ({ reads: effect, writes: effect, detail });

/** Times were measured on the lab's VMs with Milvus 2.3.5 (docs/guides/changing-a-cluster.md). */
const RULES: Readonly<Record<Component, Rule>> = {
  etcd: (_, count) =>
    count >= 3
      ? UNNOTICED
      : both(
          "stop",
          `${count === 1 ? "its only member" : "the quorum of two members"} is unavailable for a few seconds`,
        ),
  minio: (spec) =>
    minioOf(spec) === undefined
      ? UNNOTICED
      : {
          reads: "stall",
          writes: spec.queue.kind === "woodpecker" ? "stop" : "stall",
          detail:
            "the object store is unavailable for 10 to 20 s: in-memory data stays searchable, with pauses of seconds; loads and flushes wait",
        },
  pulsar: () => ({
    reads: "stall",
    writes: "stop",
    detail: "no write is accepted until the broker is back, about 20 to 90 s",
  }),
  coord: (_, count) =>
    count > 1
      ? both(
          "stall",
          "a few seconds while a standby takes over; creating, loading and dropping collections is delayed",
        )
      : both("stop", "there is no standby"),
  proxy: (_, count) =>
    count > 1
      ? both("stall", "clients of that peer's proxy reconnect to another one")
      : both("stop", "there is no other proxy"),
  query: (_, count) =>
    count > 1
      ? { reads: "stall", writes: "none", detail: "segments move to the other query nodes first" }
      : { reads: "stop", writes: "none", detail: "there is no other query node" },
  data: (_, count) =>
    count > 1
      ? { reads: "none", writes: "stall", detail: "channels move to the other data nodes" }
      : { reads: "none", writes: "stall", detail: "writes are buffered in the log" },
  index: () => ({ ...UNNOTICED, detail: "index builds are delayed" }),
  streaming: (_, count) =>
    count > 1
      ? both("stall", "channels move to the other streaming nodes")
      : both("stop", "there is no other streaming node"),
  standalone: () => both("stop", "it is the only Milvus process"),
  nginx: (_, count) =>
    both(count > 1 ? "stall" : "stop", "clients of that peer's load balancer reconnect after a second"),
};

const RANK: readonly Effect[] = ["none", "stall", "stop"];

/** The impact of several restarts at once. */
export function worst(impacts: readonly Impact[]): Impact {
  const of = (kind: "reads" | "writes"): Effect =>
    impacts.reduce<Effect>((max, i) => (RANK.indexOf(i[kind]) > RANK.indexOf(max) ? i[kind] : max), "none");
  return {
    reads: of("reads"),
    writes: of("writes"),
    detail: impacts.find((i) => i.reads !== "none")?.detail ?? "",
  };
}
