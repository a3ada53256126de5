import { createHash, createHmac, randomBytes, timingSafeEqual, X509Certificate } from "node:crypto";

const PREFIX = "mop1";
/** The cluster's token, a join token or a read-only token. All end with the pin of the CA. */
const TOKEN =
  /^(?:mop1|mopj1\.\d{10}\.[A-Za-z0-9_-]{22}|mopr1\.\d{1,10})\.[A-Za-z0-9_-]{43}\.([A-Za-z0-9_-]{43})$/;

/**
 * A new bearer token: `mop1.<256 random bits>.<SHA-256 of the CA certificate>`, both parts in base64url. With the last part, clients check
 * the CA of a peer before they send it the token, so nobody can impersonate a peer at the first contact.
 */
export function newToken(caPem: string): string {
  return `${PREFIX}.${randomBytes(32).toString("base64url")}.${caPin(caPem)}`;
}

/** SHA-256 (hex) of a token: daemons store no more of it. */
export function tokenSha256(token: string): string {
  return createHash("sha256").update(token).digest("hex");
}

export function isTokenOf(token: string, sha256: string): boolean {
  const [given, known] = [Buffer.from(tokenSha256(token), "hex"), Buffer.from(sha256, "hex")];
  return known.length === given.length && timingSafeEqual(known, given);
}

/** Whether the token was made for this CA. Throws if the token is malformed. */
export function isPinned(token: string, caPem: string): boolean {
  const pin = TOKEN.exec(token)?.[1];
  if (pin === undefined) {
    throw new Error(
      `this is not a token: it should look like "mopj1.…" or "${PREFIX}.…" and not be truncated`,
    );
  }
  return timingSafeEqual(Buffer.from(pin), Buffer.from(caPin(caPem)));
}

/** SHA-256 of a CA's certificate, the last part of tokens. */
function caPin(caPem: string): string {
  return createHash("sha256").update(new X509Certificate(caPem).raw).digest("base64url");
}

const JOIN_PREFIX = "mopj1";
const JOIN_TOKEN = /^mopj1\.(\d{10})\.[A-Za-z0-9_-]{22}\.([A-Za-z0-9_-]{43})\.[A-Za-z0-9_-]{43}$/;

/** What join tokens and read-only tokens are signed with. */
export interface TokenSeal {
  /** Only the cluster's daemons know it. */
  readonly key: Buffer;
  /** SHA-256 (hex) of the cluster's token, so that a new token invalidates all that were signed before. */
  readonly tokenSha256: string;
}

/**
 * A token that only lets VMs join, until it expires:
 * `mopj1.<end, seconds since 1970>.<128 random bits>.<HMAC>.<SHA-256 of the CA certificate>`. Daemons need not store it.
 */
export function newJoinToken(caPem: string, seal: TokenSeal, end: Date): string {
  const head = `${JOIN_PREFIX}.${Math.floor(end.getTime() / 1000)}.${randomBytes(16).toString("base64url")}`;
  return `${head}.${signature(head, seal).toString("base64url")}.${caPin(caPem)}`;
}

/** When a join token expires; undefined for any other text. */
export function joinTokenEnd(token: string): Date | undefined {
  const end = JOIN_TOKEN.exec(token)?.[1];
  return end === undefined ? undefined : new Date(Number(end) * 1000);
}

/** Whether a join token belongs to this cluster, and is still valid. */
export function isValidJoinToken(token: string, seal: TokenSeal, now = new Date()): boolean {
  const [, end, given] = JOIN_TOKEN.exec(token) ?? [];
  if (end === undefined || Number(end) * 1000 <= now.getTime()) return false;
  const head = token.split(".").slice(0, 3).join(".");
  return timingSafeEqual(Buffer.from(given!, "base64url"), signature(head, seal));
}

const READ_TOKEN = /^(mopr1\.(\d{1,10}))\.([A-Za-z0-9_-]{43})\.[A-Za-z0-9_-]{43}$/;

/** A read-only token: `mopr1.<end, seconds since 1970, or 0>.<HMAC>.<SHA-256 of the CA certificate>`. It has no random part, so a plan can keep it. */
export function newReadToken(caPem: string, seal: TokenSeal, end?: Date): string {
  const head = `mopr1.${Math.floor((end?.getTime() ?? 0) / 1000)}`;
  return `${head}.${signature(head, seal).toString("base64url")}.${caPin(caPem)}`;
}

/** When a read-only token of this cluster expires, in milliseconds since 1970; undefined for any other text. */
export function readTokenEndMs(token: string, seal: TokenSeal): number | undefined {
  const [, head, end, given] = READ_TOKEN.exec(token) ?? [];
  if (!head || !timingSafeEqual(Buffer.from(given!, "base64url"), signature(head, seal))) return undefined;
  return Number(end) * 1000 || Infinity;
}

function signature(head: string, { key, tokenSha256 }: TokenSeal): Buffer {
  return createHmac("sha256", key).update(`${head}.${tokenSha256}`).digest();
}
