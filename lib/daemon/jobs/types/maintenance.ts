import { z } from "zod";
import { ownMember } from "../../../cluster/own-member";
import { keys } from "../../store/keys";
import { cleanUp, type CleanUpReport } from "../../tasks/clean-up";
import { expiredJobs, sweepJobs } from "../retention";
import { attempt } from "../steps";
import type { JobContext, JobStep, JobType } from "../type";
import { keptSnapshots } from "./backup-etcd";

/** Docker needs minutes to delete some hundred gigabytes. */
const PEER_MS = 600_000;

const days = z.int().min(0).max(3650);

const params = z.strictObject({
  dryRun: z.boolean().default(true).describe("Only list what would be removed"),
  images: z
    .boolean()
    .default(true)
    .describe(
      "Images without a name, and other versions of those that the cluster runs; never one that is in use",
    ),
  logsOlderThanDays: days.default(7).describe("Age of rotated Milvus log files"),
  keepSnapshots: keptSnapshots.describe("etcd snapshots that each peer keeps"),
  jobsOlderThanDays: days
    .optional()
    .describe("Age of jobs that have ended; by default what the cluster's spec keeps"),
});
type Params = z.infer<typeof params>;
type Context = JobContext<Params>;

/** Reports by peer name; `error` if a peer could not be asked. */
type PeerReports = Record<string, CleanUpReport | { readonly error: string }>;

/** Removes what is no longer needed. By default it only lists that. */
export const maintenance: JobType<Params> = {
  name: "maintenance",
  title:
    "Remove unused images, old logs, snapshots and jobs; only lists what it would remove unless dryRun is false",
  params,
  lock: "maintenance",
  steps: () => [onPeers, jobs],
};

const onPeers: JobStep<Params> = {
  name: "peers",
  title: "Clean up every peer",
  run: async (ctx) => {
    const { keepSnapshots, logsOlderThanDays, dryRun, images } = ctx.params;
    const { peers } = ctx.spec;
    for (const [i, { name }] of peers.entries()) {
      // A second report would not include what was removed under a former leader.
      if (isReport(ownMember(reports(ctx), name))) continue;
      ctx.safePoint();
      ctx.detail(`${name} is ${dryRun ? "checked" : "cleaned up"}`);
      const request = { dryRun, images, logsOlderThanDays, keepSnapshots };
      const { result, problem = "" } = await attempt(ctx, () =>
        ctx.tasks.run(name, cleanUp, request, { deadlineMs: PEER_MS }),
      );
      if (result) logReport(ctx, name, result);
      else ctx.log(`skipped: ${problem}`, "warn");
      await ctx.setResult({ dryRun, peers: { ...reports(ctx), [name]: result ?? { error: problem } } });
      ctx.progress((i + 1) / peers.length);
    }
    await ctx.setResult({
      bytes: Object.values(reports(ctx)).reduce((sum, r) => sum + (isReport(r) ? r.bytes : 0), 0),
    });
  },
};

const jobs: JobStep<Params> = {
  name: "jobs",
  title: "Delete jobs that ended long ago, with their logs",
  isDone: async ({ result }) => typeof result.jobs === "number",
  run: async (ctx) => {
    const days = ctx.params.jobsOlderThanDays ?? ctx.spec.control.jobRetentionDays;
    const nowMs = Date.now();
    const found = await ctx.records.read();
    const store = { records: ctx.records, keys: keys(ctx.identity.clusterId) };
    const goOn = (): boolean => !ctx.signal.aborted;
    const count = ctx.params.dryRun
      ? expiredJobs(found, days, nowMs).length
      : await sweepJobs(store, found, { days, nowMs, goOn });
    ctx.signal.throwIfAborted();
    ctx.log(`${verb(ctx)} ${count} job(s) that ended more than ${days} days ago`);
    await ctx.setResult({ jobs: count });
  },
};

function logReport(ctx: Context, peer: string, { items, count, bytes, kept }: CleanUpReport): void {
  ctx.log(`${peer}: ${verb(ctx)} ${count} item(s), ${bytes} bytes`);
  for (const item of items) ctx.log(`${peer}: ${verb(ctx)} ${item.kind} ${item.name} (${item.bytes} bytes)`);
  for (const name of kept) ctx.log(`${peer}: kept, because something uses it: ${name}`);
}

function verb({ params: { dryRun } }: Context): string {
  return dryRun ? "would remove" : "removed";
}

function reports({ result }: Context): PeerReports {
  return (result.peers as PeerReports | undefined) ?? {};
}

function isReport(report: PeerReports[string] | undefined): report is CleanUpReport {
  return report !== undefined && "bytes" in report;
}
