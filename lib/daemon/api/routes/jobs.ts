import { z } from "zod";
import type { Job, JobPage, JobTypeReply } from "../../../api/wire";
import { NotFound } from "../../../util/errors";
import type { JobEngine } from "../../jobs/engine";
import { jobLogStream } from "../../jobs/log";
import { JOB_ID } from "../../jobs/queue";
import type { JobTypes } from "../../jobs/types";
import type { Records, Snapshot } from "../../store/records";
import { jobPage, jobReply, jobTypeReply } from "../../../api/schemas/replies";
import { jobRequest, jobType } from "../../../api/schemas/requests";
import { route, type Route, type RouteReply } from "../route";
import { atRevision, readQuery } from "./cluster";

export interface JobRoutesDeps {
  readonly types: JobTypes;
  /** Throws Conflict while this peer is in no cluster. */
  readonly cluster: () => {
    readonly jobs: Pick<JobEngine, "submit" | "cancel">;
    readonly records: Records;
  };
}

const DEFAULT_LIMIT = 50;
const MAX_LIMIT = 500;

const job = { tag: "jobs", access: "member" } as const;
const one = z.object({ id: z.string().regex(JOB_ID, "must be the id of a job") });
const listQuery = readQuery.extend({
  state: z.enum(["queued", "running", "succeeded", "failed", "cancelled"]).optional(),
  type: jobType.optional(),
  limit: z.coerce.number().int().min(1).max(MAX_LIMIT).default(DEFAULT_LIMIT),
  after: z.string().regex(JOB_ID, "must be `next` of the previous page").optional(),
});
type ListQuery = z.infer<typeof listQuery>;

const logQuery = z.object({
  after: z.coerce.number().int().min(0).default(0).describe("number of the last line that you have"),
});

export function jobRoutes(deps: JobRoutesDeps): Route[] {
  return [
    submitRoute(deps),
    listRoute(deps),
    typesRoute(deps),
    showRoute(deps),
    cancelRoute(deps),
    logRoute(deps),
  ];
}

function submitRoute({ cluster }: JobRoutesDeps): Route {
  return route({
    ...job,
    method: "POST",
    path: "/jobs",
    summary: "Start a job",
    description:
      "The leader runs it. If the leader dies, the next one continues at the first unfinished step.",
    leaderOnly: true,
    body: jobRequest,
    replies: {
      201: { description: "The new job", schema: jobReply },
      200: { description: "The existing job with this idempotency key", schema: jobReply },
    },
    handle: async ({ body }) => {
      const { job: made, created } = await cluster().jobs.submit(body);
      return { status: created ? 201 : 200, headers: { location: `/jobs/${made.id}` }, body: made };
    },
  });
}

function listRoute({ cluster }: JobRoutesDeps): Route {
  return route({
    ...job,
    method: "GET",
    path: "/jobs",
    role: "read",
    isPolled: true,
    joinToken: true,
    summary: "Jobs, newest first",
    query: listQuery,
    replies: { 200: { description: "A page of them", schema: jobPage } },
    handle: async ({ query }) => {
      const snapshot = await snapshotOf(cluster().records, query.linearizable);
      return atRevision({ value: pageOf(snapshot, query), revision: snapshot.revision });
    },
  });
}

function typesRoute({ types }: JobRoutesDeps): Route {
  return route({
    ...job,
    method: "GET",
    path: "/jobs/types",
    role: "read",
    summary: "Types of jobs, and their params",
    replies: { 200: { description: "All types that this version has", schema: jobTypeReply } },
    handle: async () => ({ body: describe(types) }),
  });
}

function showRoute({ cluster }: JobRoutesDeps): Route {
  return route({
    ...job,
    method: "GET",
    path: "/jobs/{id}",
    role: "read",
    isPolled: true,
    joinToken: true,
    summary: "One job",
    params: one,
    query: readQuery,
    replies: { 200: { description: "The job", schema: jobReply } },
    handle: async ({ params, query }) => {
      const found = await find(cluster().records, params.id, query.linearizable);
      return atRevision({ value: found.job, revision: found.revision });
    },
  });
}

function cancelRoute({ cluster }: JobRoutesDeps): Route {
  return route({
    ...job,
    method: "POST",
    path: "/jobs/{id}/cancel",
    summary: "Cancel a job",
    description: "A waiting job ends at once, a running one at its next safe point.",
    leaderOnly: true,
    params: one,
    replies: { 200: { description: "The job, with `cancelRequested`", schema: jobReply } },
    handle: async ({ params }) => ({ body: await cluster().jobs.cancel(params.id) }),
  });
}

function logRoute({ cluster }: JobRoutesDeps): Route {
  return route({
    ...job,
    method: "GET",
    path: "/jobs/{id}/log",
    role: "read",
    joinToken: true,
    summary: "A job's log, as server-sent events",
    description:
      "Event `line` with a JobLogLine and its number as id; event `end` with the Job once it has ended. `Last-Event-ID`, or `after`, continues after that line.",
    params: one,
    query: logQuery,
    replies: { 200: { description: "Events until the job has ended", contentType: "text/event-stream" } },
    handle: async ({ params, query, headers, signal }): Promise<RouteReply> => {
      const { records } = cluster();
      const found = await find(records, params.id, false);
      const resumed = /^\d{1,9}$/.exec(String(headers["last-event-id"] ?? ""))?.[0];
      const after = resumed === undefined ? query.after : Number(resumed);
      const stream = jobLogStream({ records, job: found.job, after, signal });
      return { stream };
    },
  });
}

async function snapshotOf(records: Records, linearizable: boolean): Promise<Snapshot> {
  return (linearizable ? undefined : records.cached) ?? (await records.read());
}

/** A job that is not in the cache may be new, so etcd is asked, too. */
async function find(
  records: Records,
  id: string,
  linearizable: boolean,
): Promise<{ job: Job; revision: string }> {
  const cached = linearizable ? undefined : records.cached;
  const snapshot = cached?.jobs.has(id) ? cached : await records.read();
  const found = snapshot.jobs.get(id)?.value;
  if (!found)
    throw new NotFound(`there is no job "${id}": ended jobs are deleted after their retention time`);
  return { job: found, revision: snapshot.revision };
}

function pageOf({ jobs }: Snapshot, { state, type, limit, after }: ListQuery): JobPage {
  const found = [...jobs.values()]
    .map(({ value }) => value)
    .filter((j) => (state === undefined || j.state === state) && (type === undefined || j.type === type))
    .filter((j) => after === undefined || j.id < after)
    .sort((a, b) => (a.id < b.id ? 1 : -1));
  const page = found.slice(0, limit);
  return found.length > limit ? { jobs: page, next: page.at(-1)!.id } : { jobs: page };
}

function describe(types: JobTypes): JobTypeReply {
  return {
    types: [...types.values()].map(({ name, title, lock, params }) => ({
      name,
      title,
      lock,
      params: z.toJSONSchema(params, { io: "input" }) as Record<string, unknown>,
    })),
  };
}
