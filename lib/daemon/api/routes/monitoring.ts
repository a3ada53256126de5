import type { Readable } from "node:stream";
import { z } from "zod";
import type { HostReply, ProbeSample, ReadTokenReply } from "../../../api/observability";
import type { ClusterSpec } from "../../../cluster/spec";
import { targetGroups } from "../../metrics/components";
import { METRICS_TYPE } from "../../metrics/text";
import { SAMPLE_MS } from "../../supervisor/probe-history";
import { probesReply, readTokenReply, targetsReply } from "../../../api/schemas/observability";
import { route, type Route } from "../route";
import { name } from "./cluster";

export interface MonitoringDeps {
  /** Throws Conflict until the cluster is formed. */
  readonly spec: () => ClusterSpec;
  readonly newReadToken: (validSeconds: number | undefined) => Promise<ReadTokenReply>;
  readonly scrape: (component: string, signal: AbortSignal) => Promise<Readable>;
  readonly probes: () => readonly ProbeSample[];
  readonly host: (peer: string | undefined) => Promise<HostReply>;
}

const TEN_YEARS_SECONDS = 10 * 366 * 86_400;
const read = { method: "GET", tag: "peer", access: "member", role: "read", isPolled: true } as const;

export function monitoringRoutes(deps: MonitoringDeps): Route[] {
  return [
    route({
      method: "POST",
      path: "/read-token",
      summary: "Create a read-only token",
      description: "It works until it expires, or until the cluster's token is replaced.",
      tag: "cluster",
      access: "member",
      body: z.strictObject({ validSeconds: z.int().min(1).max(TEN_YEARS_SECONDS).optional() }).optional(),
      replies: { 200: { description: "The token, as a context for the CLI", schema: readTokenReply } },
      handle: async ({ body }) => ({ body: await deps.newReadToken(body?.validSeconds) }),
    }),
    route({
      ...read,
      path: "/targets",
      summary: "Scrape targets of the whole cluster, for Prometheus' HTTP service discovery",
      tag: "cluster",
      replies: { 200: { description: "One group for each daemon and component", schema: targetsReply } },
      handle: async () => ({ body: targetGroups(deps.spec()) }),
    }),
    route({
      ...read,
      path: "/metrics/{component}",
      summary: "Metrics of this peer's etcd, MinIO or Milvus role",
      params: z.object({ component: name }),
      replies: { 200: { description: "As the component sends them", contentType: METRICS_TYPE } },
      handle: async ({ params, signal }) => ({ stream: await deps.scrape(params.component, signal) }),
    }),
    route({
      ...read,
      path: "/probes",
      summary: "Latency of this peer's probe in the last hour",
      replies: { 200: { description: "Oldest first, since the daemon started", schema: probesReply } },
      handle: async () => ({ body: { intervalMs: SAMPLE_MS, samples: deps.probes() } }),
    }),
    route({
      ...read,
      path: "/host",
      summary: "Facts about a peer's VM, for a support bundle",
      query: z.object({ peer: name.optional().describe("default: the one that gets the request") }),
      replies: { 200: { description: "For people to read", schema: z.record(z.string(), z.unknown()) } },
      handle: async ({ query }) => ({ body: await deps.host(query.peer) }),
    }),
  ];
}
