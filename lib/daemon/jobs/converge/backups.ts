import { randomUUID } from "node:crypto";
import { mayDiffer, withWord } from "../../../backups/check-target";
import { messageOf } from "../../../util/wait";
import { probeBackups, type Probed } from "../../tasks/backups";
import { attempt } from "../steps";
import type { JobType } from "../type";
import { backupEtcd } from "../types/backup-etcd";
import { createBackup } from "../types/backups/create";
import { verifyBackup } from "../types/backups/verify";
import { type ChangeContext, type ChangeExecutor, steadyPeers } from "./context";

/** For a dozen requests; one that isn't answered fails after a minute. */
const PROBE_MS = 300_000;

/** Backs up before an upgrade, with the steps of the backup jobs. This job's result then has the names of the snapshot and the backup. */
export const backup: ChangeExecutor = {
  run: async (ctx, { data, verified }) => {
    await runSteps(ctx, backupEtcd, {});
    if (!data) return;
    const name = `before-upgrade-${ctx.jobId}`;
    await runSteps(ctx, createBackup, { name });
    if (verified) await runSteps(ctx, verifyBackup, { name });
  },
};

async function runSteps<P>(ctx: ChangeContext, type: JobType<P>, given: object): Promise<void> {
  const params = type.params.parse(given);
  const own = {
    ...ctx,
    params,
    get result() {
      return ctx.result;
    },
  };
  for (const step of type.steps(params, ctx.spec)) if (!(await step.isDone?.(own))) await step.run(own);
}

/**
 * Tests the backup target from every peer, because the leader makes the backups and any peer may lead one day. New peers are tested when they
 * are admitted.
 */
export const reach: ChangeExecutor = {
  run: (ctx) => {
    const names = steadyPeers(ctx.params).map(({ name }) => name);
    return testTarget(ctx, names);
  },
};

/**
 * Throws if a new peer can't make backups. If the leader can't reach the target either, that is not the new peer's fault, and must not keep
 * it from replacing a lost one.
 */
export async function testNewPeer(ctx: ChangeContext, name: string): Promise<void> {
  if (!ctx.params.to.backups?.target) return;
  const { problem } = await attempt(ctx, () => probe(ctx, ctx.identity.name));
  if (problem === undefined) return testTarget(ctx, [name]);
  ctx.log(
    `can't determine whether ${name} can make backups: ${problem}. Create a backup once that is fixed`,
    "warn",
  );
}

async function testTarget(ctx: ChangeContext, peers: readonly string[]): Promise<void> {
  const { to } = ctx.params;
  if (!mayDiffer(to)) return probeFrom(ctx, peers);
  const target = ctx.adapters.backups.target(to, (await ctx.secretsOf(to)).cluster, { retryBudgetMs: 0 });
  const written = { peer: ctx.identity.name, word: randomUUID() };
  await withWord(target, written, ctx.signal, () => probeFrom(ctx, peers, written));
}

/** What the leader has written to its target, which the others must find in theirs. */
interface Word {
  readonly peer: string;
  readonly word: string;
}

async function probeFrom(ctx: ChangeContext, peers: readonly string[], written?: Word): Promise<void> {
  // Waits for all of them: a probe that outlived the job would leave files in the target.
  const tried = await Promise.allSettled(peers.map((peer) => probe(ctx, peer, written)));
  const refused = tried.flatMap((t) => (t.status === "rejected" ? [messageOf(t.reason)] : []));
  if (refused.length > 0) throw new Error(refused.join("; "));
  const warnings = tried.flatMap((t) => (t.status === "fulfilled" ? (t.value.warnings ?? []) : []));
  for (const warning of new Set(warnings)) ctx.log(warning, "warn");
  ctx.log(`backups can be written, read and deleted there from ${peers.join(", ")}`);
}

function probe({ params, tasks }: ChangeContext, peer: string, written?: Word): Promise<Probed> {
  const { to: spec } = params;
  return tasks.run(peer, probeBackups, { spec, written }, { spec, deadlineMs: PROBE_MS });
}
