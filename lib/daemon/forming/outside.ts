import { connectTcp } from "../../api/peers";
import { mayDiffer, missingWords, probeTarget } from "../../backups/check-target";
import type { BackupTarget } from "../../backups/target";
import { type OutsideEndpoint, outsideEndpoints } from "../../cluster/outside";
import { messageOf } from "../../util/wait";
import { keys } from "../store/keys";
import { tally, waitStep } from "./ready";
import type { StepContext } from "./step";

const CONNECT_MS = 5_000;

/** Checks that the virtual IP is free before anything starts: two machines with one address would take each other's clients. */
export const address = waitStep({
  what: "the virtual IP",
  deadlineMs: 5_000,
  missing: async ({ spec, identity, adapters }) => {
    const problem = spec.virtualIp && (await adapters.obstacleTo(spec.virtualIp));
    if (!problem) return undefined;
    // Another peer that is further ahead may have it already.
    const held = await adapters.store.get(keys(identity.clusterId).virtualIp).catch(() => undefined);
    return held ? undefined : `${identity.name}: ${problem}`;
  },
});

/**
 * Checks services outside the cluster before anything starts. An error here is easier to understand than what Milvus would log, for example if
 * a firewall is closed to one peer.
 */
export const outside = waitStep({
  what: "services outside the cluster",
  deadlineMs: 60_000,
  missing: async (ctx) => {
    const endpoints = outsideEndpoints(ctx.spec);
    return (await tally("services respond", endpoints, (one) => problemOf(ctx, one))) ?? targetProblem(ctx);
  },
});

async function problemOf(
  { identity }: StepContext,
  { name, host, port }: OutsideEndpoint,
): Promise<string | undefined> {
  try {
    (await connectTcp(host, port, CONNECT_MS)).destroy();
    return undefined;
  } catch (error) {
    return `${name} does not respond to ${identity.name}: ${messageOf(error)}`;
  }
}

/** If the backup target refuses access, users should know now, and not when the first backup fails. */
async function targetProblem(ctx: StepContext): Promise<string | undefined> {
  const { spec, secrets, adapters, identity, signal } = ctx;
  if (!spec.backups?.target) return undefined;
  try {
    const target = adapters.backups.target(spec, secrets, { retryBudgetMs: 0 });
    await probeTarget(target, identity.name, signal);
    return mayDiffer(spec) ? await otherShare(ctx, target) : undefined;
  } catch (error) {
    signal.throwIfAborted();
    return `the backups' target rejects ${identity.name}: ${messageOf(error)}`;
  }
}

/** Each peer writes a word to its share and looks for those of the others, to prove that all have mounted the same one. */
async function otherShare(
  { spec, specDigest, identity, signal }: StepContext,
  target: BackupTarget,
): Promise<string | undefined> {
  const others = spec.peers.map(({ name }) => name).filter((name) => name !== identity.name);
  const missing = await missingWords(target, { peer: identity.name, others, word: specDigest }, signal);
  if (missing.length === 0) return undefined;
  return `${identity.name} can't find what ${missing.join(", ")} has written to ${target.name}: mount the same share on every peer`;
}
