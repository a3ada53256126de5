import { z } from "zod";
import { keys } from "../../store/keys";
import { Changed, type TokenRecord } from "../../store/records";
import { adoptToken, reportToken } from "../../tasks/credentials";
import { retryTransient } from "../record";
import { attempt } from "../steps";
import type { JobContext, JobStep, JobType } from "../type";

/** A peer that is up answers at once. */
const PEER_MS = 10_000;

const params = z.strictObject({
  sha256: z
    .string()
    .regex(/^[0-9a-f]{64}$/, "must be the SHA-256 of the new token as 64 hex digits")
    .describe(
      "SHA-256 (hex) of the new token, which the caller has generated and keeps: the token itself is never sent here",
    ),
});
type Params = z.infer<typeof params>;
type Context = JobContext<Params>;

/**
 * Replaces the bearer token with one write in etcd, so on all peers at the same moment. The job succeeds if that write was made and fails
 * otherwise, so its state shows which token is valid.
 */
export const rotateToken: JobType<Params> = {
  name: "rotate-token",
  title: "Activate a new bearer token, and revoke the old one",
  params,
  lock: "token",
  steps: () => [check, replace],
};

const check: JobStep<Params> = {
  name: "check",
  title: "Check that every peer can be reached",
  isDone: async (ctx) => (await inForce(ctx)) !== undefined,
  run: async (ctx) => {
    for (const { name } of ctx.spec.peers) {
      ctx.safePoint();
      const { problem } = await attempt(ctx, () => tokenOf(ctx, name));
      if (problem !== undefined) ctx.log(`${problem}; it learns of the new token when it returns`, "warn");
    }
  },
};

/** A single step, so that the job can't be cancelled after the token was recorded. */
const replace: JobStep<Params> = {
  name: "replace",
  title: "Record the new token, and check that every peer uses it",
  isDone: async (ctx) => (await inForce(ctx)) !== undefined && ctx.result.generation !== undefined,
  run: async (ctx) => {
    ctx.safePoint();
    const record = await commit(ctx);
    ctx.log(`token generation ${record.generation} is active`);
    const asked = await Promise.all(
      ctx.spec.peers.map(async ({ name: peer }) => {
        const { problem: why } = await attempt(ctx, () => adopted(ctx, peer, record));
        return { peer, why };
      }),
    );
    const pending = asked.flatMap(({ peer, why }) => (why === undefined ? [] : [{ peer, why }]));
    for (const { why } of pending)
      ctx.log(
        `not confirmed: ${why}; every peer learns of the token from etcd, at the latest when it starts`,
        "warn",
      );
    const peers = asked.filter(({ why }) => why === undefined).map(({ peer }) => peer);
    await ctx.setResult({ generation: record.generation, peers, pending });
  },
};

/** Repeats the write until it is certain whether it was made, because the state of the job depends on it. */
function commit(ctx: Context): Promise<TokenRecord> {
  const onProblem = (problem: string): void => ctx.detail(`retrying the etcd request: ${problem}`);
  return retryTransient(() => commitOnce(ctx), { signal: ctx.signal, onProblem });
}

async function commitOnce(ctx: Context): Promise<TokenRecord> {
  const { token } = await ctx.records.read();
  const { sha256 } = ctx.params;
  if (token?.value.sha256 === sha256) return token.value;
  // Somebody may have deleted the record. Peers would ignore a generation that isn't newer than theirs.
  const known = token?.value.generation ?? Math.max(...(await generations(ctx)));
  const value: TokenRecord = { generation: known + 1, sha256 };
  try {
    const key = keys(ctx.identity.clusterId).token;
    await ctx.records.commit([{ key, value, expected: token?.modRevision ?? "0" }]);
    return value;
  } catch (error) {
    const found = error instanceof Changed ? await inForce(ctx) : undefined;
    if (!found) throw error;
    return found;
  }
}

/** Generations of the tokens that the peers use; 0 for a peer that doesn't answer. */
async function generations(ctx: Context): Promise<number[]> {
  const asked = ctx.spec.peers.map(({ name }) => attempt(ctx, () => tokenOf(ctx, name)));
  return (await Promise.all(asked)).map(({ result }) => result?.generation ?? 0);
}

function tokenOf(ctx: Context, peer: string): Promise<{ generation: number }> {
  return ctx.tasks.run(peer, reportToken, {}, { deadlineMs: PEER_MS });
}

/** Has a peer use the recorded token. One try is enough: a peer that is away learns the token from etcd when it returns. */
async function adopted(ctx: Context, peer: string, { generation, sha256 }: TokenRecord): Promise<void> {
  await ctx.tasks.run(peer, adoptToken, { generation, sha256 }, { deadlineMs: PEER_MS });
}

/** The record in etcd, if it is this job's token. */
async function inForce(ctx: Context): Promise<TokenRecord | undefined> {
  const { token } = await ctx.records.read();
  return token?.value.sha256 === ctx.params.sha256 ? token.value : undefined;
}
