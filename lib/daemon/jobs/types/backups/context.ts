import { z } from "zod";
import { BackupCatalog } from "../../../../backups/catalog";
import type { PhysicalContext } from "../../../../backups/physical/tool";
import type { EngineContext } from "../../../../backups/portable/context";
import type { Operation, OptionsOf, ResultOf, WorkerContext } from "../../../../backups/worker/operations";
import { BACKUP_NAME, milvusBackupImage } from "../../../../cluster/backups";
import { clientAddress, peerOf } from "../../../../cluster/host";
import { milvusBackupFiles } from "../../../../render/milvus-backup";
import { messageOf } from "../../../../util/wait";
import { fetchImage } from "../../../forming/images";
import { removeJobContainers } from "../../../tasks/backups";
import type { JobContext } from "../../type";

export const backupName = z
  .string()
  .regex(BACKUP_NAME, "must be 1 to 63 letters, digits, _ or -, and begin with a letter or a digit");

export const collectionNames = z
  .array(z.string().min(1))
  .min(1)
  .describe('`database/collection`; a bare name is one of the database "default"');

export const allowUnencrypted = z
  .boolean()
  .optional()
  .describe(
    "use the backup even if it is not encrypted, although backups.encryption is set: anyone with access to the target could have written it",
  );

/** How long a peer may take to remove a few containers. */
const STOP_MS = 30_000;

type Context = Omit<JobContext, "params" | "setResult">;

/** The backups' target, and Milvus through this peer's load balancer. */
export function engineOf(ctx: Context): EngineContext {
  const { spec, secrets, address, ...reporting } = workerContext(ctx);
  const { backups } = ctx.adapters;
  return {
    ...reporting,
    milvus: backups.milvus(address, secrets.milvusRootPassword),
    target: backups.target(spec, secrets),
  };
}

/** Runs an operation of the portable engine in a worker process. */
export function inWorker<O extends Operation>(
  ctx: Context,
  operation: O,
  options: OptionsOf<O>,
): Promise<ResultOf<O>> {
  return ctx.adapters.backups.worker(workerContext(ctx), operation, options);
}

function workerContext(ctx: Context): WorkerContext {
  const { spec, secrets, identity, signal } = ctx;
  return {
    spec,
    secrets: secrets.cluster,
    address: clientAddress(spec, peerOf(spec, identity.name).address, spec.ports.lb),
    signal,
    log: (text) => ctx.log(text),
    progress: (part, detail) => {
      ctx.progress(part);
      ctx.detail(detail);
    },
  };
}

type Attempts = Pick<JobContext, "jobId" | "result" | "setResult">;

/** Counts and returns the runs of the job, with this one. */
export async function nextAttempt(ctx: Attempts): Promise<number> {
  const attempts = Number(ctx.result.attempts ?? 0) + 1;
  await ctx.setResult({ attempts });
  return attempts;
}

/** The `mark` of RestoreOptions for a new run of the job. */
export async function nextMark(ctx: Attempts): Promise<string> {
  return `${ctx.jobId.replace(/\W/g, "")}_${await nextAttempt(ctx)}`;
}

/** What the engine milvus-backup works with. Its program runs on this peer. */
export function physicalOf(ctx: Context): PhysicalContext {
  const { spec, secrets, adapters, identity, signal } = ctx;
  const image = milvusBackupImage(spec);
  const { registryAuth } = secrets;
  return {
    ...engineOf(ctx),
    image,
    containers: adapters.docker.jobContainers,
    safePoint: () => ctx.safePoint(),
    detail: (text) => ctx.detail(text),
    stopLeftovers: () => stopLeftovers(ctx),
    fetchImage: () =>
      fetchImage({ spec, adapters, registryAuth, signal }, image, (at) => ctx.detail(`${image}: ${at}`)),
    files: (folder) =>
      milvusBackupFiles(spec, secrets.cluster, { peer: identity.name, folder, tls: adapters.backups.tls() }),
  };
}

/** Removes containers of earlier leaders on all peers. Warns of a peer that doesn't answer: its container may still be running. */
async function stopLeftovers({ spec, tasks, signal, log }: Context): Promise<void> {
  const stopped = spec.peers.map(async ({ name }) => {
    try {
      const { removed } = await tasks.run(name, removeJobContainers, {}, { deadlineMs: STOP_MS, signal });
      if (removed > 0) log(`${name}: removed ${removed} container(s) of an earlier leader`);
    } catch (error) {
      signal.throwIfAborted();
      log(`can't remove containers of an earlier leader on ${name}: ${messageOf(error)}`, "warn");
    }
  });
  await Promise.all(stopped);
}

/** By default it stops with the job. To clean up after the job, give another signal. */
export function catalogOf({ spec, secrets, adapters, signal }: Context, until = signal): BackupCatalog {
  return new BackupCatalog(adapters.backups.target(spec, secrets.cluster), until);
}
