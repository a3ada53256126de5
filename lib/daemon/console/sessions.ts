import { randomBytes } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { CSRF_HEADER, type Role } from "../../api/observability";
import { tokenSha256 as sha256 } from "../../api/token";

const MINUTE_MS = 60_000;
const CODE_MS = 5 * MINUTE_MS;
const IDLE_MS = 60 * MINUTE_MS;
/** Read-only sessions may be on wall displays. */
const SESSION_MS: Readonly<Record<Role, number>> = {
  operate: 12 * 60 * MINUTE_MS,
  read: 7 * 24 * 60 * MINUTE_MS,
};
/** Per role, so that read-only users can't evict operators. */
const LIMIT = 100;

export interface Grant {
  readonly role: Role;
  /** Milliseconds since 1970. */
  readonly expiresMs: number;
}

export interface SessionsOptions {
  /** Browsers send a host's cookies to all its ports, and the tunnels to all peers end on one host. */
  readonly scope: string;
  /** Of the cluster's token. Replacing it ends all codes and sessions. */
  readonly tokenSha256: () => string;
}

const random = (): string => randomBytes(32).toString("base64url");

/** Login codes and sessions of this daemon's console. They are only in memory, so they work without etcd, and end with the process. */
export class Sessions {
  private readonly codes = new Map<string, Grant>();
  private readonly sessions = new Map<string, Grant & { usedMs: number }>();
  private readonly cookie: string;

  constructor(private readonly options: SessionsOptions) {
    this.cookie = `__Host-console-${sha256(options.scope).slice(0, 12)}`;
  }

  newCode(role: Role): { code: string; expiresMs: number } {
    const [code, expiresMs] = [random(), Date.now() + CODE_MS];
    add(this.codes, this.keyOf(code), { role, expiresMs });
    return { code, expiresMs };
  }

  /** A code works once. */
  redeem(code: string): Role | undefined {
    const key = this.keyOf(code);
    const grant = this.codes.get(key);
    this.codes.delete(key);
    return grant && Date.now() < grant.expiresMs ? grant.role : undefined;
  }

  open({ role, expiresMs }: Grant): { setCookie: string; csrfToken: string } {
    const [id, csrfToken, nowMs] = [random(), random(), Date.now()];
    const session = { role, expiresMs: Math.min(expiresMs, nowMs + SESSION_MS[role]), usedMs: nowMs };
    add(this.sessions, this.keyOf(id, csrfToken), session);
    return { setCookie: this.setCookie(id), csrfToken };
  }

  /** Every request needs the cookie and the CSRF token, so another service on this host can't use the cookie that it receives. */
  roleOf(headers: IncomingHttpHeaders): Role | undefined {
    const [session, nowMs] = [this.sessions.get(this.keyIn(headers)), Date.now()];
    if (!session || nowMs >= session.expiresMs || nowMs - session.usedMs >= IDLE_MS) return undefined;
    session.usedMs = nowMs;
    return session.role;
  }

  /** Returns the header that removes the cookie, if there was a session. */
  close(headers: IncomingHttpHeaders): string | undefined {
    return this.sessions.delete(this.keyIn(headers)) ? `${this.setCookie("")}; Max-Age=0` : undefined;
  }

  private setCookie(value: string): string {
    return `${this.cookie}=${value}; Path=/; Secure; HttpOnly; SameSite=Strict`;
  }

  private keyIn(headers: IncomingHttpHeaders): string {
    const id = new RegExp(`(?:^|; *)${this.cookie}=([\\w-]+)`).exec(headers.cookie ?? "")?.[1];
    return this.keyOf(id, headers[CSRF_HEADER]);
  }

  /** A hash, so that the time of a lookup reveals nothing. */
  private keyOf(...secrets: unknown[]): string {
    return sha256(JSON.stringify([this.options.tokenSha256(), ...secrets]));
  }
}

function add<G extends Grant>(grants: Map<string, G>, key: string, grant: G): void {
  const others = [...grants].filter(([, { role }]) => role === grant.role);
  if (others.length >= LIMIT) grants.delete(others[0]![0]);
  grants.set(key, grant);
}
