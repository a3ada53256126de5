import type { FastifyReply, FastifyRequest } from "fastify";
import { problem, sendProblem } from "./problem";

/** Who leads, as far as this peer knows. */
export interface Leadership {
  /** Whether this peer leads right now. */
  leads(): boolean;
  /** `host:port` of the leader's daemon; undefined while nobody is known to lead. */
  address(): Promise<string | undefined>;
}

/** A new leader is elected within the TTL, usually sooner. */
const RETRY_SECONDS = 2;

/** Redirects the client to the leader. Returns undefined if this peer leads. */
export async function sendToLeader(
  leadership: Leadership,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply | undefined> {
  if (leadership.leads()) return undefined;
  const address = await leadership.address().catch(() => undefined);
  // This peer may have been elected meanwhile.
  if (leadership.leads()) return undefined;
  if (address === undefined) {
    const detail = "there is no leader right now: no etcd quorum, or an election is in progress; try again";
    return sendProblem(reply, problem(503, detail, request.id), RETRY_SECONDS);
  }
  const location = `https://${address}${request.raw.url ?? "/"}`;
  const detail = `only the leader can do this: send the request to https://${address}`;
  return sendProblem(reply.header("location", location), problem(307, detail, request.id));
}
