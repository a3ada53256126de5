import { X509Certificate } from "node:crypto";
import { z } from "zod";
import type { DaemonClient } from "../../../api/client";
import { CONSOLE_JOBS, type ConsoleSession } from "../../../api/observability";
import { BACKUP_NAME } from "../../../cluster/backups";
import { hostPort } from "../../../cluster/host";
import { Unauthorized } from "../../../util/errors";
import type { DaemonConfig } from "../../config";
import type { LimitedAccess } from "../../console/access";
import { JOB_ID } from "../../jobs/queue";
import { jobReply } from "../../../api/schemas/replies";
import { idempotencyKey } from "../../../api/schemas/requests";
import { codeReply, sessionReply } from "../../../api/schemas/observability";
import { route, type Route } from "../route";
import { consolePageRoutes } from "./console-page";

export interface ConsoleDeps {
  readonly config: Pick<DaemonConfig, "identity" | "tls">;
  readonly access: Pick<LimitedAccess, "sessions" | "grantOf">;
  /** Throws Unavailable while there is no leader. */
  readonly leader: () => Promise<Pick<DaemonClient, "jobs">>;
}

const post = { method: "POST", tag: "console" } as const;

export function consoleRoutes(deps: ConsoleDeps): Route[] {
  return [...consolePageRoutes(), codeRoute(deps), ...sessionRoutes(deps), ...jobRoutes(deps)];
}

function codeRoute({ config: { identity, tls }, access }: ConsoleDeps): Route {
  return route({
    ...post,
    path: "/console/codes",
    summary: "Create a single-use login code for this peer's console",
    access: "member",
    body: z.strictObject({ readOnly: z.boolean().optional() }).optional(),
    replies: { 200: { description: "Open /#code=CODE within five minutes", schema: codeReply } },
    handle: async ({ body }) => {
      const { code, expiresMs } = access.sessions.newCode(body?.readOnly ? "read" : "operate");
      const endpoint = hostPort(identity.address, identity.daemonPort);
      const fingerprint = new X509Certificate(tls.cert).fingerprint256;
      return { body: { code, endpoint, expiresAt: new Date(expiresMs).toISOString(), fingerprint } };
    },
  });
}

function sessionRoutes({ config, access }: ConsoleDeps): Route[] {
  return [
    route({
      ...post,
      path: "/console/login",
      summary: "Start a console session",
      access: "open",
      bodyLimit: 1_024,
      body: z.strictObject({ secret: z.string().describe("a login code, or a token") }),
      replies: { 200: { description: "The session, and its cookie", schema: sessionReply } },
      handle: async ({ body }) => {
        const grant = await access.grantOf(body.secret);
        if (!grant) throw new Unauthorized("this code or token is invalid, expired or already used");
        const { setCookie, csrfToken } = access.sessions.open(grant);
        const session: ConsoleSession = { role: grant.role, peer: config.identity.name, csrfToken };
        return { headers: { "set-cookie": setCookie }, body: session };
      },
    }),
    route({
      ...post,
      path: "/console/logout",
      summary: "End a console session",
      access: "open",
      replies: { 204: { description: "The request's session has ended, if it had one" } },
      handle: async ({ headers }) => {
        const setCookie = access.sessions.close(headers);
        return { status: 204, headers: setCookie === undefined ? undefined : { "set-cookie": setCookie } };
      },
    }),
  ];
}

/** A browser can't follow a redirect to the leader, which is another origin, so this daemon forwards these requests. */
function jobRoutes({ leader }: ConsoleDeps): Route[] {
  const operate = { ...post, access: "member", role: "operate" } as const;
  const replies = { 200: { description: "The job", schema: jobReply } };
  return [
    route({
      ...operate,
      path: "/console/jobs",
      summary: "Start a backup, a drill or a smoke test through any peer",
      body: z.strictObject({
        type: z.enum(CONSOLE_JOBS),
        params: z.strictObject({ name: z.string().regex(BACKUP_NAME).describe("of a backup") }).optional(),
        idempotencyKey,
      }),
      replies,
      handle: async ({ body }) => ({ body: await (await leader()).jobs.submit(body) }),
    }),
    route({
      ...operate,
      path: "/console/jobs/{id}/cancel",
      summary: "Cancel a job through any peer",
      params: z.object({ id: z.string().regex(JOB_ID, "must be the id of a job") }),
      replies,
      handle: async ({ params }) => ({ body: await (await leader()).jobs.cancel(params.id) }),
    }),
  ];
}
