import type { X509Certificate } from "node:crypto";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { TLSSocket } from "node:tls";
import type { Role } from "../../api/observability";
import { peerNameIn } from "../../api/peer-certificate";
import { isTokenOf } from "../../api/token";
import type { Route } from "./route";

export interface Guards {
  /** SHA-256 (hex) of the bearer token in force right now. */
  readonly tokenSha256: () => string;
  /** Whether the peer that a certificate was made for belongs to the cluster. */
  readonly isMember: (certificate: X509Certificate) => Promise<boolean>;
  /** Whether a join token is valid. @default - none is */
  readonly isJoinToken?: (token: string) => Promise<boolean>;
  /** Role of a request's read-only token or console session. @default - there are none */
  readonly roleOf?: (headers: IncomingHttpHeaders) => Promise<Role | undefined>;
}

type Asked = Pick<Route, "access" | "formerPeers" | "joinToken">;

/** Why a request may not use a route, and what to send instead. Undefined if it may use it. */
export async function refusalOf(
  { access, formerPeers, joinToken }: Asked,
  request: IncomingMessage,
  { tokenSha256, isMember, isJoinToken }: Guards,
): Promise<string | undefined> {
  if (access === "open") return undefined;
  const token = bearerToken(request.headers);
  if (access === "member" && token !== undefined && isTokenOf(token, tokenSha256())) return undefined;
  if (joinToken && (await isJoinToken?.(token ?? ""))) return undefined;
  const certificate = peerCertificateIn(request);
  if (certificate === undefined) return WHAT_TO_SEND[access];
  if (formerPeers || (await isMember(certificate))) return undefined;
  return `${peerNameIn(certificate)} with this certificate does not belong to the cluster any more; ${WHAT_TO_SEND[access]}`;
}

const WHAT_TO_SEND = {
  peer: "only the cluster's own daemons may call this route: present a peer's certificate",
  member: "send the cluster's bearer token, or present a peer's certificate",
} as const;

/** The server asks for a certificate and trusts the cluster CA alone, so `authorized` says that it signed this one. */
function peerCertificateIn({ socket }: IncomingMessage): X509Certificate | undefined {
  if ((socket as TLSSocket).authorized !== true) return undefined;
  const certificate = (socket as TLSSocket).getPeerX509Certificate();
  return certificate && peerNameIn(certificate) !== undefined ? certificate : undefined;
}

export function bearerToken(headers: IncomingHttpHeaders): string | undefined {
  return /^Bearer (.+)$/i.exec(headers.authorization ?? "")?.[1];
}

/** Why a role may not use a route; undefined if it may. */
export function denialOf(role: Role, route: Pick<Route, "role"> | undefined): string | undefined {
  if (route?.role === "read" || route?.role === role) return undefined;
  const what = role === "read" ? "this token or session is read-only" : "the console can't do this";
  return `${what}: use the cluster's token`;
}
