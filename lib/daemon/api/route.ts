import type { IncomingHttpHeaders } from "node:http";
import type { Readable } from "node:stream";
import type { z } from "zod";
import type { Role } from "../../api/observability";

/** One operation of the API. Requests are validated with it, and the OpenAPI document is generated from it. */
export interface Route<P = unknown, Q = unknown, B = unknown> {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** As OpenAPI writes it: `/jobs/{id}`. */
  readonly path: string;
  readonly summary: string;
  readonly description?: string;
  readonly tag: "cluster" | "jobs" | "backups" | "objects" | "peer" | "console" | "internal";
  /** `open`: anybody. `member`: bearer token or a peer's certificate. `peer`: such a certificate only. */
  readonly access: "open" | "member" | "peer";
  /** Accepts the certificate of a removed peer, too. @default false */
  readonly formerPeers?: true;
  /** Accepts a join token, too. @default false */
  readonly joinToken?: true;
  /** The least role of a read-only token or console session that it accepts, too. @default - none */
  readonly role?: Role;
  /** Consoles or Prometheus poll it, so successful requests aren't logged. @default false */
  readonly isPolled?: true;
  /** Followers redirect clients to the leader. @default false */
  readonly leaderOnly?: boolean;
  readonly params?: z.ZodType<P>;
  readonly query?: z.ZodType<Q>;
  readonly body?: z.ZodType<B>;
  /** The request has a body of any size, which the handler reads as a stream: see `content`. */
  readonly streams?: true;
  /** Bytes; @default 1 MiB */
  readonly bodyLimit?: number;
  /** Successful answers by status. No schema: no body. */
  readonly replies: Readonly<
    Record<number, { description: string; schema?: z.ZodType; contentType?: string }>
  >;
  handle(request: RouteRequest<P, Q, B>): Promise<RouteReply>;
}

export interface RouteRequest<P = unknown, Q = unknown, B = unknown> {
  readonly params: P;
  readonly query: Q;
  readonly body: B;
  /** Body of the request, if the route streams. */
  readonly content?: Readable;
  readonly headers: IncomingHttpHeaders;
  readonly requestId: string;
  /** Fires when the client disconnects. */
  readonly signal: AbortSignal;
}

/** A JSON value, or a stream of the content type that the route names. */
export interface RouteReply {
  /** @default 200 */
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  readonly stream?: Readable;
}

/** Infers the types of a route from its schemas. */
export function route<P, Q, B>(r: Route<P, Q, B>): Route {
  return r as unknown as Route;
}
