import type { Readable } from "node:stream";
import { z } from "zod";
import type {
  NospaceReport,
  NospaceRequest,
  PeerEvidence,
  ReformPlan,
  ReformRequest,
} from "../../../api/rescue";
import { messageOf } from "../../../util/wait";
import type { PlanOptions } from "../../rescue/plan";
import { RESCUE_STEPS, type RescueStep } from "../../rescue/steps";
import { EventStream } from "../event-stream";
import * as schemas from "../../../api/schemas/rescue";
import { route, type Route } from "../route";

/** Work that reports its progress line by line. It continues if the client disconnects. */
type Work = (say: (sentence: string) => void) => Promise<object>;

export interface RescueActions {
  nospace(): Promise<NospaceReport>;
  freeSpace(request: NospaceRequest): Promise<Work>;
  plan(o: PlanOptions): Promise<ReformPlan>;
  reform(request: ReformRequest & PlanOptions): Promise<Work>;
  evidence(snapshot?: string): Promise<PeerEvidence>;
  step(name: RescueStep, params: unknown): Promise<object>;
}

const member = { tag: "cluster", access: "member" } as const;
const internal = { tag: "internal", access: "peer" } as const;
const events = {
  description: "Events `line` with {text}, and finally `end` with the result, or `failed` with {detail}",
};
const EVENTS = { 200: { ...events, contentType: "text/event-stream" } };

const nameList = z.string().max(4096).optional().describe("names, comma-separated");

/** To rescue etcd, through any peer. These routes work without a leader, and while etcd accepts no writes. */
export function rescueRoutes(actions: RescueActions): Route[] {
  return [
    ...nospaceRoutes(actions),
    ...quorumRoutes(actions),
    ...restoreRoutes(actions),
    ...peerRoutes(actions),
  ];
}

function nospaceRoutes(actions: RescueActions): Route[] {
  const path = "/rescue/nospace";
  return [
    route({
      ...member,
      method: "GET",
      path,
      summary: "Whether etcd is at its quota, and how large it is",
      replies: { 200: { description: "Alarms and sizes", schema: schemas.nospaceReply } },
      handle: async () => ({ body: await actions.nospace() }),
    }),
    route({
      ...member,
      method: "POST",
      path,
      summary: "Free space in etcd: compact, defragment, disarm",
      body: schemas.nospaceRequest,
      replies: EVENTS,
      handle: async ({ body, signal }) => told(await actions.freeSpace(body), signal),
    }),
  ];
}

function quorumRoutes(actions: RescueActions): Route[] {
  const path = "/rescue/etcd-quorum";
  const query = z.object({
    from: schemas.from,
    rejoin: z
      .enum(["true", "false"])
      .optional()
      .transform((v) => v === "true"),
    without: nameList,
  });
  return [
    route({
      ...member,
      method: "GET",
      path,
      summary: "Whether etcd can be rebuilt, and from which data",
      query,
      replies: { 200: { description: "What would be done", schema: schemas.planReply } },
      handle: async ({ query: { without, ...o } }) => ({
        body: await actions.plan({ ...o, without: without?.split(",") }),
      }),
    }),
    route({
      ...member,
      method: "POST",
      path,
      summary: "Rebuild etcd from the surviving data",
      description:
        "Only if a majority of its members is permanently lost. Keeps the old data in another directory.",
      body: schemas.reformRequest,
      replies: EVENTS,
      handle: async ({ body, signal }) => told(await actions.reform(body), signal),
    }),
  ];
}

function restoreRoutes(actions: RescueActions): Route[] {
  const path = "/rescue/restore-etcd";
  return [
    route({
      ...member,
      method: "GET",
      path,
      summary: "Whether an etcd snapshot can be restored, and what would be lost",
      query: z.object({ snapshot: schemas.snapshot, without: nameList }),
      replies: { 200: { description: "What would be done", schema: schemas.planReply } },
      handle: async ({ query: { snapshot: from, without } }) => ({
        body: await actions.plan({ restore: true, from, without: without?.split(",") }),
      }),
    }),
    route({
      ...member,
      method: "POST",
      path,
      summary: "Replace etcd's data with a snapshot, with or without quorum",
      body: schemas.restoreRequest,
      replies: EVENTS,
      handle: async ({ body: { snapshot: from, ...others }, signal }) =>
        told(await actions.reform({ ...others, restore: true, from }), signal),
    }),
  ];
}

function peerRoutes(actions: RescueActions): Route[] {
  const step = z.enum(Object.keys(RESCUE_STEPS) as [RescueStep, ...RescueStep[]]);
  return [
    route({
      ...internal,
      method: "GET",
      path: "/internal/rescue",
      summary: "Data on this peer from which etcd could be rebuilt",
      query: z.object({ snapshot: schemas.snapshot.optional() }),
      replies: {
        200: { description: "State of its etcd, its data and its snapshots", schema: schemas.evidenceReply },
      },
      handle: async ({ query }) => ({ body: await actions.evidence(query.snapshot) }),
    }),
    route({
      ...internal,
      method: "POST",
      path: "/internal/rescue/{step}",
      summary: "Run this peer's part of rebuilding etcd",
      params: z.strictObject({ step }),
      body: z.unknown(),
      replies: { 200: { description: "Result of the step", schema: z.unknown() } },
      handle: async ({ params, body }) => ({ body: await actions.step(params.step, body) }),
    }),
  ];
}

function told(work: Work, signal: AbortSignal): { headers: Record<string, string>; stream: Readable } {
  const events = new EventStream(signal);
  void work((text) => events.send("line", { text }))
    .then((result) => events.send("end", result))
    .catch((error: unknown) => events.send("failed", { detail: messageOf(error) }))
    .finally(() => events.end());
  return { headers: { "cache-control": "no-store" }, stream: events.stream };
}
