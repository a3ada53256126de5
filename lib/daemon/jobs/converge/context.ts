import type { ChangeParams } from "../../../api/wire";
import { sameSpec } from "../../../cluster/same";
import { type ClusterSecrets, sameOwnSecrets, sameSecrets } from "../../../cluster/secrets";
import type { ClusterSpec, PeerSpec } from "../../../cluster/spec";
import { differences } from "../../../plan/change";
import { awayPulsarHost } from "../../../plan/queue";
import type { ChangeStep } from "../../../plan/step";
import { goesBack } from "../../../plan/transition";
import { isSamePeer } from "../../../plan/turnover";
import { specDigest } from "../../../util/digest";
import { keys } from "../../store/keys";
import type { Snapshot } from "../../store/records";
import type { JobContext } from "../type";

export type ChangeContext = JobContext<ChangeParams>;

/** Carries out one kind of step. `run` may be called again after a failure at any point, also by the next leader. */
export interface ChangeExecutor {
  /** Whether the step's result exists already. @default - `run` finds out itself what is left to do */
  isDone?(ctx: ChangeContext, step: ChangeStep): Promise<boolean>;
  run(ctx: ChangeContext, step: ChangeStep): Promise<void>;
}

/** Peers that are in the cluster before, during and after the change, so they must be healthy all the time. */
export function steadyPeers({ from, to, unfinished }: ChangeParams): PeerSpec[] {
  const others = unfinished ? [to, unfinished] : [to];
  const away = awayPulsarHost({ from, to })?.name;
  return from.peers.filter(
    (peer) =>
      peer.name !== away && others.every(({ peers }) => peers.some((other) => isSamePeer(other, peer))),
  );
}

/** Throws unless the cluster is still as it was when the change was planned. */
export async function refuseStale(ctx: ChangeContext): Promise<Snapshot> {
  const found = await ctx.records.read();
  const current = found.spec?.value;
  if (!current) throw new Error("there is no spec yet: the cluster is not formed");
  if (found.stopped)
    throw new Error(
      "the cluster is stopped, so nothing can be changed: start it with milvus-onprem start, and try again",
    );
  const { from, to, unfinished } = ctx.params;
  if (sameSpec(current.spec, to) && found.change === undefined) return found;
  if (!sameSpec(current.spec, from)) throw new Error(staleText(current.spec, from, current.generation));
  const begun = found.change?.value;
  if (begun !== undefined && begun.job !== ctx.jobId && !(unfinished && sameSpec(begun.spec, unfinished)))
    throw new Error(
      `job ${begun.job} has started another change since this one was planned, and it is unfinished: plan again`,
    );
  return found;
}

function staleText(now: ClusterSpec, planned: ClusterSpec, generation: number): string {
  const found = differences(planned, now);
  const what = found.length === 0 ? "" : ` (${found.join("; ")})`;
  return `the cluster has changed since this was planned: generation ${generation} is the current one${what}. Plan again`;
}

/** Records that a change is under way. From now on the cluster may match neither the old spec nor the new one. */
export async function beginChange(ctx: ChangeContext): Promise<void> {
  const { spec: current, change } = await refuseStale(ctx);
  const { to } = ctx.params;
  if (change?.value.job === ctx.jobId || (!change && sameSpec(current!.value.spec, to))) return;
  // While a change is undone, some containers may still match its new spec.
  const spec = change && goesBack(ctx.params) ? change.value.spec : to;
  const key = keys(ctx.identity.clusterId).change;
  const value = { job: ctx.jobId, digest: specDigest(spec), spec };
  await ctx.records.commit([{ key, value, expected: change?.modRevision ?? "0" }]);
}

/** Throws while a change is unfinished: some containers then match the old spec, and some the new one. */
export async function refuseUnfinished(
  { records }: Pick<JobContext, "records">,
  what: string,
): Promise<void> {
  const { change } = await records.read();
  if (!change) return;
  throw new Error(
    `a change of the cluster is unfinished (job ${change.value.job}), so it cannot be ${what}: finish it first with ` +
      "milvus-onprem resume, or undo it with milvus-onprem rollback",
  );
}

/** All secrets that may be valid at some point of the change, the new ones first. */
export async function possibleSecrets(ctx: ChangeContext): Promise<[ClusterSecrets, ...ClusterSecrets[]]> {
  const { from, to, unfinished } = ctx.params;
  const others = [from, unfinished ?? from].filter(
    (spec, i, all) => all.findIndex((other) => sameSecrets(other, spec)) === i && !sameSecrets(spec, to),
  );
  const { cluster } = await ctx.secretsOf(to);
  return [cluster, ...(await Promise.all(others.map(async (spec) => (await ctx.secretsOf(spec)).cluster)))];
}

/** The password that Milvus' root has now at an address. */
export async function rootPassword(ctx: ChangeContext, address: string): Promise<string> {
  const { from, to, unfinished = from } = ctx.params;
  if (sameOwnSecrets(from, to) && sameOwnSecrets(from, unfinished))
    return ctx.secrets.cluster.milvusRootPassword;
  const all = new Set((await possibleSecrets(ctx)).map((secrets) => secrets.milvusRootPassword));
  const [wanted, ...others] = [...all] as [string, ...string[]];
  if (others.length === 0) return wanted;
  for (const password of [wanted, ...others])
    if (await ctx.adapters.milvus.accepts(address, password)) return password;
  throw new Error(`Milvus at ${address} rejects both root's old password and the new one`);
}
