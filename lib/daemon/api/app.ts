import { randomUUID } from "node:crypto";
import type { IncomingMessage } from "node:http";
import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from "fastify";
import type { Log } from "../../util/log";
import type { Redactor } from "../../util/redact";
import { denialOf, refusalOf, type Guards } from "./auth";
import { sendToLeader, type Leadership } from "./leadership";
import { problem, problemOf, retryAfterOf, sendProblem } from "./problem";
import { BODY_LIMIT, methodsOf, register } from "./registry";
import type { Route } from "./route";
import { withDocs } from "./routes/docs";
import { STRANGER_LIMITS, Strangers, type StrangerLimits } from "./strangers";

export interface AppOptions extends Guards {
  readonly routes: readonly Route[];
  readonly leadership: Leadership;
  readonly redactor: Redactor;
  readonly log: Log;
  /** @default - STRANGER_LIMITS */
  readonly strangers?: Partial<StrangerLimits>;
}

/** Header by which a request is found in the log; a client may choose it. */
const REQUEST_ID = "x-request-id";

/** Browsers must not store a response, nor take a log for HTML. A route may override them. */
const HEADERS = { "cache-control": "no-store", "x-content-type-options": "nosniff" };

/** The daemon's API. It doesn't listen yet, see listen.ts. */
export function createApp(o: AppOptions): FastifyInstance {
  const app = fastify({
    bodyLimit: BODY_LIMIT,
    exposeHeadRoutes: false,
    requestIdHeader: false,
    genReqId: requestId,
    frameworkErrors: (error, request, reply) => failed(o, error, request, reply),
  });
  admit(app, o);
  app.addHook("onResponse", async (request, reply) => logged(o, request, reply));
  app.setErrorHandler((error, request, reply) => failed(o, error, request, reply));
  const routes = withDocs(o.routes);
  app.setNotFoundHandler((request, reply) => unknown(routes, request, reply));
  register(app, routes);
  return app;
}

function requestId(request: { headers: IncomingMessage["headers"] }): string {
  const given = request.headers[REQUEST_ID];
  return typeof given === "string" && /^[\w.:-]{1,64}$/.test(given) ? given : randomUUID();
}

/** Checks access first, then whether only the leader can answer. The body is read after that. */
function admit(app: FastifyInstance, o: AppOptions): void {
  const strangers = new Strangers(o, { ...STRANGER_LIMITS, ...o.strangers });
  app.addHook("onRequest", async (request, reply) => {
    void reply.headers({ ...HEADERS, [REQUEST_ID]: request.id });
    const { route } = request.routeOptions.config;
    // Strangers must not find out which paths exist.
    const why = await refusalOf(route ?? { access: "member" }, request.raw, o);
    if (why !== undefined) {
      const role = await o.roleOf?.(request.headers);
      if (!role) return strangers.refuse(why, request, reply);
      const denial = denialOf(role, route);
      if (denial !== undefined) return sendProblem(reply, problem(403, denial, request.id));
    }
    if (route?.access === "open") return strangers.visit(request, reply);
    return route?.leaderOnly ? sendToLeader(o.leadership, request, reply) : undefined;
  });
}

function failed(o: AppOptions, error: unknown, request: FastifyRequest, reply: FastifyReply): FastifyReply {
  const found = problemOf(error, o.redactor, request.id);
  if (found.status >= 500) {
    o.log.error({ requestId: request.id, method: request.method, url: request.url }, found.detail);
  }
  return sendProblem(reply.header(REQUEST_ID, request.id), found, retryAfterOf(error));
}

function unknown(routes: readonly Route[], request: FastifyRequest, reply: FastifyReply): FastifyReply {
  const path = request.url.split("?")[0]!;
  const methods = methodsOf(routes, path);
  if (methods.length === 0) {
    return sendProblem(reply, problem(404, `there is no ${request.method} ${path}`, request.id));
  }
  const allowed = methods.join(", ");
  const detail = `${path} accepts ${allowed}, not ${request.method}`;
  return sendProblem(reply.header("allow", allowed), problem(405, detail, request.id));
}

function logged({ log }: AppOptions, request: FastifyRequest, reply: FastifyReply): void {
  if (request.routeOptions.config.route?.isPolled && reply.statusCode === 200) return;
  const { id, method, url, ip } = request;
  const ms = Math.round(reply.elapsedTime);
  log.info({ requestId: id, method, url, ip, status: reply.statusCode, ms }, "request");
}
