/**
 * A leader that works on one job, in its own process so that a test can kill it. It prints when a step starts. It stores the same as a real
 * one stores in etcd, and continues from what its predecessor has stored.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { backupTarget } from "../../lib/backups/stores";
import type { JobContext, JobType } from "../../lib/daemon/jobs/type";
import { createBackup } from "../../lib/daemon/jobs/types/backups/create";
import { deleteBackup } from "../../lib/daemon/jobs/types/backups/delete";
import { restoreBackup } from "../../lib/daemon/jobs/types/backups/restore";
import { verifyBackup } from "../../lib/daemon/jobs/types/backups/verify";
import { openMilvus } from "../../lib/milvus/client";
import type { ClusterSecrets } from "../../lib/cluster/secrets";
import type { ClusterSpec } from "../../lib/cluster/spec";
import { withInlineWorker } from "./inline-worker";

export interface LeaderWork {
  readonly job: string;
  readonly type: string;
  readonly params: object;
  readonly spec: ClusterSpec;
  readonly secrets: ClusterSecrets;
  readonly milvus: { readonly address: string; readonly password: string };
  /** Size of the etcd snapshot. */
  readonly etcdBytes: number;
  /** File with the state of the job. */
  readonly kept: string;
}

interface Kept {
  readonly done: readonly string[];
  readonly result: Record<string, unknown>;
}

const TYPES = [createBackup, deleteBackup, restoreBackup, verifyBackup] as unknown as JobType[];
const BLOCK = 1 << 20;

const work = JSON.parse(process.argv[2]!) as LeaderWork;
let kept: Kept = existsSync(work.kept)
  ? (JSON.parse(readFileSync(work.kept, "utf8")) as Kept)
  : { done: [], result: {} };

function keep(now: Kept): void {
  kept = now;
  writeFileSync(`${work.kept}.part`, JSON.stringify(now));
  renameSync(`${work.kept}.part`, work.kept);
}

async function* snapshot(): AsyncGenerator<Buffer> {
  for (let i = 0; i < work.etcdBytes; i += BLOCK) yield Buffer.alloc(BLOCK, i / BLOCK);
}

/** The part of a job's context that backups use. */
function contextOf(params: object): JobContext {
  const { job: jobId, spec, secrets, milvus } = work;
  const backups = withInlineWorker({
    target: () => backupTarget(spec, secrets, { caPem: "" }),
    milvus: () => ({ open: (limits) => openMilvus(milvus.address, milvus.password, limits) }),
  });
  const context = {
    jobId,
    params,
    spec,
    secrets: { cluster: secrets },
    signal: new AbortController().signal,
    identity: { name: spec.peers[0]!.name, clusterId: "soak" },
    adapters: { backups, store: { snapshot: async () => snapshot() } },
    records: { read: async () => ({}) },
    log: (text: string, level = "info") => console.log(`${level}: ${text}`),
    detail: () => undefined,
    progress: () => undefined,
    safePoint: () => undefined,
    get result() {
      return kept.result;
    },
    setResult: async (members: object) => keep({ ...kept, result: { ...kept.result, ...members } }),
  } satisfies Partial<Record<keyof JobContext, unknown>>;
  return context as unknown as JobContext;
}

async function lead(): Promise<void> {
  const type = TYPES.find(({ name }) => name === work.type)!;
  const params = type.params.parse(work.params) as object;
  const context = contextOf(params);
  for (const step of type.steps(params, work.spec)) {
    if (kept.done.includes(step.name)) continue;
    console.log(`begin ${step.name}`);
    if (!(await step.isDone?.(context))) await step.run(context);
    keep({ ...kept, done: [...kept.done, step.name] });
  }
}

lead().then(
  () => {
    console.log(`resident ${Math.round(process.resourceUsage().maxRSS / 1024)} MiB`);
    process.exit(0);
  },
  (error: Error) => {
    console.error(error.message);
    process.exit(1);
  },
);
