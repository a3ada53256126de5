import type { IncomingHttpHeaders } from "node:http";
import type { Readable } from "node:stream";
import { z } from "zod";
import type { FormRequest, RecordsReply } from "../../../api/wire";
import { SNAPSHOT_NAME, SnapshotDir } from "../../../backups/etcd-snapshots";
import { PulsarData } from "../../../pulsar/data";
import { Conflict, NotFound } from "../../../util/errors";
import { HEARTBEATS_PATH } from "../../supervisor/network/heartbeats";
import type { TermGate } from "../../tasks/remote";
import { type PeerTask, type TaskContext, TERM_HEADER } from "../../tasks/task";
import { InvalidRequest } from "../problem";
import { recordsReply } from "../../../api/schemas/replies";
import { route, type Route } from "../route";
import { formRequest } from "../../../api/schemas/requests";

export interface InternalDeps {
  readonly tasks: ReadonlyMap<string, PeerTask>;
  /** Directory that holds all data of this peer. */
  readonly dataRoot: string;
  /** Undefined while this peer is in no cluster. */
  readonly cluster: () =>
    | {
        readonly gate: TermGate;
        readonly taskContext: (signal: AbortSignal) => TaskContext;
        readonly lastSeen: () => Record<string, number>;
        readonly heartbeats: { subscribe(signal: AbortSignal): Readable };
      }
    | undefined;
  readonly records: () => RecordsReply;
  /** Gives this peer the spec and the secrets, because it is about to become a member. */
  readonly admit: (request: FormRequest) => Promise<void>;
}

const NO_TERM = `${TERM_HEADER} must carry the term of the requesting leader`;
const term = z.string({ error: NO_TERM }).regex(/^\d{1,19}$/, NO_TERM);

/** Requests between daemons. They need a peer's certificate: a token is not enough. */
export function internalRoutes(deps: InternalDeps): Route[] {
  return [
    taskRoute(deps),
    snapshotRoute(deps),
    pulsarRoute(deps),
    admitRoute(deps),
    heardRoute(deps),
    heartbeatsRoute(deps),
    recordsRoute(deps),
  ];
}

function recordsRoute({ records }: InternalDeps): Route {
  return route({
    method: "GET",
    path: "/internal/records",
    summary: "From which revision of etcd on this peer accepts only signed records",
    description: "A daemon that has this route signs its own records.",
    tag: "internal",
    access: "peer",
    // A peer that is about to join has to know this before it uses any record.
    formerPeers: true,
    replies: {
      200: {
        description: "The revision; absent while there may be daemons that don't sign",
        schema: recordsReply,
      },
    },
    handle: async () => ({ body: records() }),
  });
}

function heardRoute({ cluster }: InternalDeps): Route {
  return route({
    method: "GET",
    path: "/internal/heard",
    summary: "How long ago each other peer last contacted this one",
    description: "For daemons before 0.3.0, which don't exchange heartbeats.",
    tag: "internal",
    access: "peer",
    replies: {
      200: { description: "Milliseconds by name of the peer", schema: z.record(z.string(), z.number()) },
    },
    handle: async () => ({ body: cluster()?.lastSeen() ?? {} }),
  });
}

function heartbeatsRoute({ cluster }: InternalDeps): Route {
  return route({
    method: "GET",
    path: HEARTBEATS_PATH,
    summary: "What this peer reaches, twice a second",
    tag: "internal",
    access: "peer",
    replies: { 200: { description: "One line of JSON each", contentType: "application/x-ndjson" } },
    handle: async ({ signal }) => {
      const found = cluster();
      if (!found) throw new Conflict("this peer doesn't belong to a cluster yet");
      return { stream: found.heartbeats.subscribe(signal) };
    },
  });
}

function taskRoute(deps: InternalDeps): Route {
  return route({
    method: "POST",
    path: "/internal/tasks/{name}",
    summary: "Run this peer's part of a job",
    description: "Only the leader sends this, with its term. The body and the response depend on the task.",
    tag: "internal",
    access: "peer",
    params: z.strictObject({ name: z.string().max(64) }),
    body: z.unknown(),
    replies: { 200: { description: "Result of the task", schema: z.unknown() } },
    handle: async ({ params, body, headers, signal }) => {
      const task = deps.tasks.get(params.name);
      if (!task) throw new NotFound(`this version has no task "${params.name}"`);
      const cluster = deps.cluster();
      if (!cluster) throw new Conflict("this peer doesn't belong to a cluster yet");
      cluster.gate.pass(termOf(headers));
      const given = task.params.parse(body);
      return { body: (await task.run(given, cluster.taskContext(signal))) ?? {} };
    },
  });
}

function admitRoute({ admit }: InternalDeps): Route {
  return route({
    method: "POST",
    path: "/internal/admit",
    summary: "Prepare this peer to join a cluster",
    description:
      "Only the leader sends this, with the spec and the secrets. The peer becomes a member once the leader has recorded it.",
    tag: "internal",
    access: "peer",
    body: formRequest,
    replies: { 204: { description: "Ready for tasks" } },
    handle: async ({ body }) => {
      await admit(body);
      return { status: 204 };
    },
  });
}

function snapshotRoute(deps: InternalDeps): Route {
  return route({
    method: "GET",
    path: "/internal/etcd-snapshots/{name}",
    summary: "An etcd snapshot on this peer",
    tag: "internal",
    access: "peer",
    params: z.strictObject({ name: z.string().regex(SNAPSHOT_NAME, "must be the name of a snapshot") }),
    replies: { 200: { description: "The file", contentType: "application/octet-stream" } },
    handle: async ({ params }) => {
      const found = await new SnapshotDir(deps.dataRoot).open(params.name);
      if (!found) throw new NotFound(`this peer has no snapshot ${params.name}`);
      return { headers: { "content-length": String(found.bytes) }, stream: found.stream };
    },
  });
}

function pulsarRoute({ dataRoot }: InternalDeps): Route {
  return route({
    method: "GET",
    path: "/internal/pulsar-data",
    summary: "All Pulsar data on this peer, where it no longer runs",
    tag: "internal",
    access: "peer",
    replies: { 200: { description: "A tar archive", contentType: "application/x-tar" } },
    handle: async () => ({ headers: {}, stream: await new PulsarData(dataRoot).read() }),
  });
}

function termOf(headers: IncomingHttpHeaders): string {
  const found = term.safeParse(headers[TERM_HEADER]);
  if (found.success) return found.data;
  throw new InvalidRequest("header", found.error);
}
