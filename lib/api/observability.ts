/** The JSON of the routes for the console, Prometheus and support bundles. The compatibility rules of wire.ts apply. */
import type { z } from "zod";
import type * as schemas from "./schemas/observability";

/** What a read-only token (`read`) or a console session may do. `operate` can also start some jobs, and cancel any. */
export type Role = ConsoleSession["role"];

/** Header with the CSRF token of a console session. */
export const CSRF_HEADER = "x-csrf-token";

/** Jobs that the console can start. None changes the cluster's configuration. */
export const CONSOLE_JOBS = ["create-backup", "drill-backup", "smoke"] as const;

/** POST /console/codes. */
export type ConsoleCode = z.infer<typeof schemas.codeReply>;
/** POST /console/login. */
export type ConsoleSession = z.infer<typeof schemas.sessionReply>;
/** POST /read-token: a context for the command line. */
export type ReadTokenReply = z.infer<typeof schemas.readTokenReply>;
/** The probes of one peer in one interval. */
export type ProbeSample = ProbesReply["samples"][number];
/** GET /probes, oldest first. Intervals without a conclusive probe have no sample. */
export type ProbesReply = z.infer<typeof schemas.probesReply>;
/** GET /targets returns a list of these: Prometheus' HTTP service discovery. */
export type TargetGroup = z.infer<typeof schemas.targetsReply>[number];
/** GET /host: facts for people to read. A fact that can't be collected is `{error}`. */
export type HostReply = Record<string, unknown>;
