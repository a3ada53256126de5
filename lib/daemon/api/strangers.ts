import { finished } from "node:stream/promises";
import type { FastifyReply, FastifyRequest } from "fastify";
import { AddressLimit, type Rate } from "./address-limit";
import { refusalOf, type Guards } from "./auth";
import { problem, sendProblem } from "./problem";

/** For requests without a valid token or certificate. */
export interface StrangerLimits {
  /** Refused requests from one address. */
  readonly refusals: Rate;
  /** Requests for open routes from one address. */
  readonly visits: Rate;
  /** Milliseconds for a request and its answer, so that nobody keeps connections open by sending or reading slowly. */
  readonly longestMs: number;
}

/** Ten operators and a few load balancers behind one address make less than a tenth of these visits. */
export const STRANGER_LIMITS: StrangerLimits = {
  refusals: { points: 60, seconds: 60 },
  visits: { points: 1_000, seconds: 10 },
  longestMs: 60_000,
};

/**
 * Limits requests without a valid token or certificate. Those with one are always answered: behind one address (NAT, a jump host) an
 * attacker must not be able to lock the operator out, and 256 random bits need no lock-out, only an end to the noise.
 */
export class Strangers {
  private readonly refusals: AddressLimit;
  private readonly visits: AddressLimit;

  constructor(
    private readonly guards: Guards,
    private readonly limits: StrangerLimits,
  ) {
    this.refusals = new AddressLimit(limits.refusals);
    this.visits = new AddressLimit(limits.visits);
  }

  /** Refuses a request, and says why. */
  async refuse(why: string, request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    this.limitTime(request, reply);
    const wait = await this.refusals.count(request.ip);
    if (wait === undefined) return sendProblem(reply, problem(401, why, request.id));
    return tooMany("rejected requests", why, wait, request, reply);
  }

  /** Refuses a request for an open route if there are too many; else returns undefined. */
  async visit(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply | undefined> {
    this.limitTime(request, reply);
    const wait = await this.visits.count(request.ip);
    if (wait === undefined) return undefined;
    const why = await refusalOf({ access: "member" }, request.raw, this.guards);
    return why === undefined ? undefined : tooMany("requests", why, wait, request, reply);
  }

  private limitTime({ raw }: FastifyRequest, reply: FastifyReply): void {
    const timer = setTimeout(() => raw.socket.destroy(), this.limits.longestMs).unref();
    void Promise.allSettled([finished(raw), finished(reply.raw)]).then(() => clearTimeout(timer));
  }
}

function tooMany(
  what: string,
  why: string,
  wait: number,
  request: FastifyRequest,
  reply: FastifyReply,
): FastifyReply {
  const detail = `too many ${what} from your address; ${why}, which is accepted at any time`;
  return sendProblem(reply, problem(429, detail, request.id), wait);
}
