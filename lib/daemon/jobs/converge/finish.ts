import { smoke } from "../../../milvus/smoke";
import { awayPulsarHost } from "../../../plan/queue";
import { goesBack } from "../../../plan/transition";
import { specDigest } from "../../../util/digest";
import { GIVEN_UP, keys } from "../../store/keys";
import { NoQuorum } from "../../store/records";
import { retryTransient } from "../record";
import { type ChangeContext, type ChangeExecutor, refuseStale } from "./context";
import { ServiceGate } from "./gate";
import { forgetSecrets } from "./replace-secrets";

/** Tests the cluster with a collection of its own, through every load balancer. */
export const verify: ChangeExecutor = {
  run: async (ctx) => {
    const { identity, adapters, jobId, signal, params } = ctx;
    const away = awayPulsarHost(params)?.name;
    const { ok, checks } = await smoke({
      spec: { ...params.to, peers: params.to.peers.filter(({ name }) => name !== away) },
      milvus: adapters.milvus,
      password: (await ctx.secretsOf(params.to)).cluster.milvusRootPassword,
      signal,
      self: identity.name,
      runId: jobId,
      onCheck: ({ name }) => ctx.detail(name),
    });
    signal.throwIfAborted();
    if (!ok) throw new Error(checks.flatMap((c) => (c.ok ? [] : [`${c.name}: ${c.detail}`])).join("; "));
    await new ServiceGate(ctx).close();
  },
};

/** Records the new spec and the end of the change in one transaction. */
export const commit: ChangeExecutor = {
  isDone: isCommitted,
  run: async (ctx) => {
    const { spec: before, change, pulsar } = await refuseStale(ctx);
    const { to: spec } = ctx.params;
    const generation = before!.value.generation + 1;
    const own = keys(ctx.identity.clusterId);
    const value = { generation, digest: specDigest(spec), spec };
    const ended = [
      ...(change ? [{ key: own.change, value: undefined, expected: change.modRevision }] : []),
      ...(pulsar?.value === GIVEN_UP
        ? [{ key: own.pulsar, value: undefined, expected: pulsar.modRevision }]
        : []),
    ];
    const changes = [{ key: own.spec, value, expected: before!.modRevision }, ...ended];
    const onProblem = (problem: string): void => ctx.detail(`retrying the etcd request: ${problem}`);
    await ctx.records.commit(changes).catch(async (error: unknown) => {
      if (!(error instanceof NoQuorum)) throw error;
      // The answer was lost, but the write may have succeeded.
      if (!(await retryTransient(() => isCommitted(ctx), { signal: ctx.signal, onProblem }))) throw error;
    });
    if (goesBack(ctx.params)) await forgetSecrets(ctx);
    ctx.log(`generation ${generation} is the current one`);
    await ctx.setResult({ generation });
  },
};

async function isCommitted(ctx: ChangeContext): Promise<boolean> {
  const { spec, change } = await ctx.records.read();
  return change === undefined && spec?.value.digest === specDigest(ctx.params.to);
}
