import type { Readable } from "node:stream";
import { z } from "zod";
import type {
  CaReply,
  DriftReply,
  HealthReply,
  LeaderReply,
  LoadedReply,
  SpecReply,
  StatusReply,
  VersionReply,
} from "../../../api/wire";
import {
  caReply,
  driftReply,
  healthReply,
  leaderReply,
  loadedReply,
  specReply,
  statusReply,
  versionReply,
} from "../../../api/schemas/replies";
import { route, type Route } from "../route";

/** A value from etcd, and the revision at which it was read. */
export interface AtRevision<T> {
  readonly value: T;
  readonly revision?: string;
}

export interface ClusterActions {
  health(): HealthReply;
  version(): VersionReply;
  ca(): CaReply;
  status(localOnly: boolean): Promise<StatusReply>;
  /** From the cache, or with quorum. */
  leader(linearizable: boolean): Promise<AtRevision<LeaderReply>>;
  /** Hands over to another peer; resolves once this one no longer leads. */
  stepDown(): Promise<void>;
  spec(linearizable: boolean): Promise<AtRevision<SpecReply>>;
  /** Differences from the current spec; throws Conflict until the cluster is formed. */
  drift(localOnly: boolean): Promise<DriftReply>;
  /** What is loaded in Milvus; throws Conflict until the cluster is formed. */
  loaded(): Promise<LoadedReply>;
  logs(o: LogsRequest): Promise<Readable>;
}

export interface LogsRequest {
  readonly component: string;
  /** @default - this peer */
  readonly peer?: string;
  /** How many of the last lines to send first. */
  readonly tail: number | "all";
  /** Leaves out older lines. */
  readonly sinceSeconds?: number;
  /** Keeps sending new lines until the client disconnects. */
  readonly follow: boolean;
  readonly signal: AbortSignal;
}

/** Header with the revision of etcd that an answer belongs to. */
export const REVISION_HEADER = "milvus-onprem-revision";

export const flag = z
  .enum(["true", "false"])
  .optional()
  .transform((v) => v === "true");

/** For reads that a follower answers from its cache. */
export const readQuery = z.object({
  linearizable: flag.describe(
    "read with quorum instead of from this peer's cache, which may be slightly out of date",
  ),
});

export const name = z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/, "must be a name");

export function clusterRoutes(actions: ClusterActions): Route[] {
  return [
    ...openRoutes(actions),
    statusRoute(actions),
    leaderRoute(actions),
    stepDownRoute(actions),
    specRoute(actions),
    driftRoute(actions),
    loadedRoute(actions),
    logsRoute(actions),
  ];
}

export function atRevision<T>({ value, revision }: AtRevision<T>): {
  body: T;
  headers?: Record<string, string>;
} {
  return { body: value, headers: revision === undefined ? undefined : { [REVISION_HEADER]: revision } };
}

function openRoutes(actions: ClusterActions): Route[] {
  const open = { method: "GET", tag: "cluster", access: "open" } as const;
  return [
    route({
      ...open,
      path: "/health",
      summary: "Health of this daemon",
      replies: {
        200: {
          description: "The daemon responds; `status` says whether anything is wrong",
          schema: healthReply,
        },
      },
      handle: async () => ({ body: actions.health() }),
    }),
    route({
      ...open,
      path: "/version",
      summary: "Version of this daemon",
      replies: { 200: { description: "Its versions", schema: versionReply } },
      handle: async () => ({ body: actions.version() }),
    }),
    route({
      ...open,
      path: "/ca",
      summary: "Certificate of the cluster CA",
      description:
        "Check it against the pin in your token before you trust it, and before you send the token.",
      replies: { 200: { description: "PEM", schema: caReply } },
      handle: async () => ({ body: actions.ca() }),
    }),
  ];
}

function statusRoute(actions: ClusterActions): Route {
  return route({
    method: "GET",
    path: "/status",
    role: "read",
    isPolled: true,
    joinToken: true,
    summary: "Every peer and component",
    description:
      "The data is at most a few seconds old. A peer that does not respond is reported as unreachable.",
    tag: "cluster",
    access: "member",
    query: z.object({ local: flag.describe("this peer alone") }),
    replies: { 200: { description: "The cluster as this peer sees it", schema: statusReply } },
    handle: async ({ query }) => ({ body: await actions.status(query.local) }),
  });
}

function leaderRoute(actions: ClusterActions): Route {
  return route({
    method: "GET",
    path: "/leader",
    role: "read",
    summary: "Leader of the control plane",
    tag: "cluster",
    access: "member",
    query: readQuery,
    replies: { 200: { description: "The leader, if there is one", schema: leaderReply } },
    handle: async ({ query }) => atRevision(await actions.leader(query.linearizable)),
  });
}

function stepDownRoute(actions: ClusterActions): Route {
  return route({
    method: "POST",
    path: "/leader/step-down",
    summary: "Transfer leadership to another peer",
    description: "The next leader continues the running jobs.",
    tag: "cluster",
    access: "member",
    leaderOnly: true,
    replies: { 204: { description: "It is no longer the leader" } },
    handle: async () => {
      await actions.stepDown();
      return { status: 204 };
    },
  });
}

function specRoute(actions: ClusterActions): Route {
  return route({
    method: "GET",
    path: "/spec",
    role: "read",
    joinToken: true,
    summary: "The current spec",
    tag: "cluster",
    access: "member",
    // So that a peer that was removed while it was down can find out.
    formerPeers: true,
    query: readQuery,
    replies: { 200: { description: "The spec, without any secret", schema: specReply } },
    handle: async ({ query }) => atRevision(await actions.spec(query.linearizable)),
  });
}

function driftRoute(actions: ClusterActions): Route {
  return route({
    method: "GET",
    path: "/drift",
    summary: "Differences from the current spec",
    description:
      "For example, edited configuration files, and containers with another image or another definition. " +
      "While a change is running, this includes what it has already changed.",
    tag: "cluster",
    access: "member",
    query: z.object({ local: flag.describe("this peer alone") }),
    replies: { 200: { description: "What was found", schema: driftReply } },
    handle: async ({ query }) => ({ body: await actions.drift(query.local) }),
  });
}

function loadedRoute(actions: ClusterActions): Route {
  return route({
    method: "GET",
    path: "/loaded",
    summary: "Collections that are loaded, with their replicas",
    description: "The cluster needs at least as many query nodes as the largest number of replicas.",
    tag: "cluster",
    access: "member",
    replies: { 200: { description: "Collections of all databases", schema: loadedReply } },
    handle: async () => ({ body: await actions.loaded() }),
  });
}

function logsRoute(actions: ClusterActions): Route {
  return route({
    method: "GET",
    path: "/logs/{component}",
    role: "read",
    summary: "Log of a component on one peer",
    description: "Lines as the component wrote them. Any peer can return the logs of the others.",
    tag: "peer",
    access: "member",
    params: z.object({ component: name.describe("as GET /status names it, or `daemon`") }),
    query: z.object({
      peer: name.optional().describe("name of the peer; default: the one that gets the request"),
      tail: z.coerce
        .number()
        .int()
        .min(0)
        .max(10_000)
        .optional()
        .describe("how many of the last lines to show first; default: 200, or all with `sinceSeconds`"),
      sinceSeconds: z.coerce.number().int().min(1).optional().describe("leave out lines that are older"),
      follow: flag.describe("keep sending new lines until you disconnect"),
    }),
    replies: { 200: { description: "Text, line by line", contentType: "text/plain; charset=utf-8" } },
    handle: async ({ params, query, signal }) => {
      const tail = query.tail ?? (query.sinceSeconds === undefined ? 200 : "all");
      return { stream: await actions.logs({ ...params, ...query, tail, signal }) };
    },
  });
}
