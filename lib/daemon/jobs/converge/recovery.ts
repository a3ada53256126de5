import { namesOf } from "../../../cluster/host";
import { hasMinio, nearestFirst } from "../../../cluster/pool";
import { MinioAdapter } from "../../../minio/adapter";
import type { MinioNode } from "../../../minio/nodes";
import { type Blocker, blockersOf } from "../../status/disruption";
import { reportComponents } from "../../tasks/containers";
import { attempt, clusterStatus, waitFor } from "../steps";
import { type ChangeContext, possibleSecrets, steadyPeers } from "./context";
import { HEAL_MS, healDrives } from "./repair";

/** Longer than the supervisor keeps a peer out of service, which is at most 8 minutes. */
const NETWORK_MS = 600_000;
export const PEER_MS = 30_000;

/**
 * Waits for the blockers that the daemons resolve, except those of peers that leave. Returns whether there were any. Throws if a peer
 * fails meanwhile, because its repair or a Pulsar failover needs this job's lock.
 */
export async function awaitRecovery(ctx: ChangeContext): Promise<boolean> {
  const steady = namesOf(steadyPeers(ctx.params));
  let wasBlocked = false;
  let failure: string | undefined;
  const pending = async (kinds: readonly Blocker["kind"][]): Promise<string | undefined> => {
    if (wasBlocked) ctx.safePoint();
    const status = await clusterStatus(ctx);
    const found = blockersOf(status).filter(
      ({ kind, peers }) => kinds.includes(kind) && peers.every((peer) => steady.includes(peer)),
    );
    if (found.length === 0) return undefined;
    wasBlocked = true;
    const lost = status.peers.find(({ name, reachable }) => !reachable && steady.includes(name));
    const confirm = (peer: string) => ctx.tasks.run(peer, reportComponents, {}, { deadlineMs: PEER_MS });
    failure = lost && (await attempt(ctx, () => confirm(lost.name))).problem;
    const left = failure ? [] : await resolvable(ctx, found, status.paused !== undefined);
    const hint = status.paused ? " (automatic actions are paused: run milvus-onprem unpause)" : "";
    return left.length === 0 ? undefined : left.map(({ text }) => text).join("; ") + hint;
  };
  const wait = async (kinds: readonly Blocker["kind"][], deadlineMs: number): Promise<void> => {
    await waitFor(ctx, "a cluster that is safe to disrupt", () => pending(kinds), {
      deadlineMs,
      everyMs: 1_000,
    });
    if (failure) throw new Error(`the cluster is not healthy: ${failure}. Fix that first`);
  };
  await wait(["network"], NETWORK_MS);
  await wait(["network", "healing"], HEAL_MS);
  return wasBlocked;
}

/** A peer with a failed drive stays unhealed until that is replaced. While automatic actions are paused, the job has to heal. */
async function resolvable(ctx: ChangeContext, found: Blocker[], isPaused: boolean): Promise<Blocker[]> {
  if (found.some(({ kind }) => kind !== "healing")) return found;
  const nodes = await minioNodes(ctx);
  const failed = nodes.filter((node) => node.drivesOnline < node.drives).map(({ peer }) => peer);
  if (!isPaused || failed.length > 0) return found.filter(({ peers }) => !failed.includes(peers[0]!));
  const { from } = ctx.params;
  await healDrives(
    { ...ctx, params: { from, to: from } },
    found.flatMap(({ peers }) => peers),
  );
  return [];
}

/** As a peer that stays reports them now. */
export async function minioNodes(ctx: ChangeContext, going: readonly string[] = []): Promise<MinioNode[]> {
  const { from: spec } = ctx.params;
  if (!hasMinio(spec)) return [];
  const staying = namesOf(steadyPeers(ctx.params)).filter((name) => !going.includes(name));
  const via = nearestFirst(spec, ctx.identity.name).find((name) => staying.includes(name));
  if (via === undefined) return [];
  const [first, ...others] = await possibleSecrets(ctx);
  return new MinioAdapter(ctx.adapters.http, spec, first, others).nodes(via);
}
