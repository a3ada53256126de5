import { z } from "zod";
import type { SmokeResult } from "../../../api/wire";
import { smoke as test } from "../../../milvus/smoke";
import type { JobStep, JobType } from "../type";

const params = z.strictObject({});
type Params = z.infer<typeof params>;

/** Fails if a check fails. The result lists every check in any case. */
export const smoke: JobType<Params> = {
  name: "smoke",
  title: "Insert vectors into a collection, search for them through every peer's load balancer, and drop it",
  params,
  lock: "smoke",
  steps: () => [run],
};

const run: JobStep<Params> = {
  name: "test",
  title: "Test the cluster with a new collection",
  isDone: async ({ result }) => (result as Partial<SmokeResult>).ok === true,
  run: async (ctx) => {
    const { spec, identity, adapters, secrets, jobId, signal } = ctx;
    const result = await test({
      spec,
      milvus: adapters.milvus,
      password: secrets.cluster.milvusRootPassword,
      signal,
      self: identity.name,
      runId: jobId,
      onCheck: ({ name, ok, ms, detail }) => {
        ctx.log(
          `${name}: ${ok ? "ok" : "failed"} (${ms} ms)${detail ? `: ${detail}` : ""}`,
          ok ? "info" : "error",
        );
        ctx.detail(name);
      },
    });
    signal.throwIfAborted();
    await ctx.setResult({ ...result });
    if (!result.ok) throw new Error(failures(result));
  },
};

function failures({ checks }: SmokeResult): string {
  const failed = checks.filter(({ ok }) => !ok);
  return `${failed.length} of ${checks.length} checks failed: ${failed.map((c) => `${c.name}: ${c.detail}`).join("; ")}`;
}
