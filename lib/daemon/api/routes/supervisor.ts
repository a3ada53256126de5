import { z } from "zod";
import { peerClient } from "../../../api/peers";
import type { EventsReply, Pause } from "../../../api/wire";
import type { ClusterSpec } from "../../../cluster/spec";
import { messageOf } from "../../../util/wait";
import type { DaemonConfig } from "../../config";
import type { Events } from "../../supervisor/events";
import { eventsReply, pauseReply } from "../../../api/schemas/replies";
import { route, type Route } from "../route";
import { flag } from "./cluster";

const PEER_TIMEOUT_MS = 3_000;

export interface SupervisorDeps {
  readonly config: Pick<DaemonConfig, "identity" | "tls">;
  readonly spec: () => ClusterSpec | undefined;
  /** Throws Conflict while this peer is in no cluster. */
  readonly cluster: () => {
    readonly events: Pick<Events, "list" | "alerts">;
    setPause(pause: Pause | undefined): Promise<Pause | undefined>;
  };
}

/** A reason is printed on terminals and in alerts. */
const reason = z.string().regex(/^[^\p{C}]{1,200}$/u, "must be one line of at most 200 characters");

export function supervisorRoutes(deps: SupervisorDeps): Route[] {
  const common = { tag: "cluster", access: "member" } as const;
  return [
    route({
      ...common,
      method: "GET",
      path: "/events",
      role: "read",
      isPolled: true,
      summary: "Automatic actions with their reasons, and alerts",
      description: "Each peer keeps its last 500 of each.",
      query: z.object({ local: flag.describe("this peer alone") }),
      replies: { 200: { description: "The events", schema: eventsReply } },
      handle: async ({ query }) => ({ body: await events(deps, query.local) }),
    }),
    route({
      ...common,
      method: "POST",
      path: "/pause",
      summary: "Switch off automatic actions",
      description: "Nothing is restarted and nothing fails over until POST /unpause. Alerts continue.",
      leaderOnly: true,
      body: z.strictObject({ reason: reason.optional() }).optional(),
      replies: { 200: { description: "The pause, which may have begun earlier", schema: pauseReply } },
      handle: async ({ body }) => ({
        body: await deps.cluster().setPause({ since: new Date().toISOString(), ...body }),
      }),
    }),
    route({
      ...common,
      method: "POST",
      path: "/unpause",
      summary: "Resume automatic actions",
      leaderOnly: true,
      replies: { 204: { description: "They are on" } },
      handle: async () => {
        await deps.cluster().setPause(undefined);
        return { status: 204 };
      },
    }),
  ];
}

async function events({ config, spec, cluster }: SupervisorDeps, localOnly: boolean): Promise<EventsReply> {
  const { identity, tls } = config;
  const { list, alerts } = cluster().events;
  const reply: Required<EventsReply> = { events: [...list], alerts: [...alerts], missing: [] };
  const others = localOnly ? [] : (spec()?.peers.filter(({ name }) => name !== identity.name) ?? []);
  const requests = others.map((peer) =>
    peerClient(peer, identity.daemonPort, tls, PEER_TIMEOUT_MS)
      .events({ localOnly: true })
      .then(
        (found) => {
          reply.events.push(...found.events);
          reply.alerts.push(...(found.alerts ?? []));
        },
        (error: unknown) => reply.missing.push({ peer: peer.name, reason: messageOf(error) }),
      ),
  );
  await Promise.all(requests);
  for (const found of [reply.events, reply.alerts]) found.sort((a, b) => a.at.localeCompare(b.at));
  return reply;
}
