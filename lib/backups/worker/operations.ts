import type { ClusterSecrets } from "../../cluster/secrets";
import type { ClusterSpec } from "../../cluster/spec";
import type { PortableBackup } from "../manifest";
import { backupData } from "../portable/backup";
import type { EngineContext } from "../portable/context";
import { drillData } from "../portable/drill";
import { restoreData } from "../portable/restore";
import { verifyData } from "../portable/verify";

/** Everything that decodes rows. Its memory depends on users' data, so a daemon never runs it in its own process. */
const OPERATIONS = {
  backup: backupData,
  restore: restoreData,
  drill: drillData,
  verify: (ctx: EngineContext, o: { manifest: PortableBackup; prefix: string }) =>
    verifyData(ctx, o.manifest, o.prefix),
};

export type Operation = keyof typeof OPERATIONS;
export type OptionsOf<O extends Operation> = Parameters<(typeof OPERATIONS)[O]>[1];
export type ResultOf<O extends Operation> = Awaited<ReturnType<(typeof OPERATIONS)[O]>>;

/** Which cluster a worker works on, and where it reports to. */
export interface WorkerContext extends Pick<EngineContext, "signal" | "log" | "progress"> {
  readonly spec: ClusterSpec;
  readonly secrets: ClusterSecrets;
  /** Of Milvus. */
  readonly address: string;
}

/** Throws WorkerCrashed, or what the operation throws. */
export type Worker = <O extends Operation>(
  ctx: WorkerContext,
  operation: O,
  options: OptionsOf<O>,
) => Promise<ResultOf<O>>;

export function runOperation<O extends Operation>(
  ctx: EngineContext,
  operation: O,
  options: OptionsOf<O>,
): Promise<ResultOf<O>> {
  return OPERATIONS[operation](ctx, options as never) as Promise<ResultOf<O>>;
}
