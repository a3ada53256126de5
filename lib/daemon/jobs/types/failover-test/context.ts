import type { FaultResult } from "../../../../api/wire";
import { clientAddress } from "../../../../cluster/host";
import type { MilvusSession } from "../../../../milvus/interface";
import type { IdRange } from "../../../../milvus/workload";
import { waitFor } from "../../steps";
import type { JobContext } from "../../type";

/** Backups leave out collections with this prefix (see backups/portable/names.ts). */
export const COLLECTION = "milvus_onprem_failover_test";
/** Longer than the supervisor keeps a peer out of service, which is at most 8 minutes. */
const RECOVERY_TIMEOUT_MS = 600_000;

export type Context = JobContext<{ readonly seconds: number }>;

/** The job's result, from which the next leader continues. */
interface State {
  readonly faults: readonly FaultResult[];
  readonly acknowledged: readonly IdRange[];
  /** Names of the steps that may have left something to clean up, once for each attempt. */
  readonly started: readonly string[];
}

export function stateOf({ result }: Context): State {
  return { faults: [], acknowledged: [], started: [], ...result };
}

export function recordStart(ctx: Context, step: string): Promise<void> {
  return ctx.setResult({ started: [...stateOf(ctx).started, step] });
}

export async function withSession<T>(ctx: Context, work: (s: MilvusSession) => Promise<T>): Promise<T> {
  const { adapters, identity, secrets, spec } = ctx;
  const address = clientAddress(spec, identity.address, spec.ports.lb);
  const session = await adapters.milvus.session(address, secrets.cluster.milvusRootPassword);
  return work(session).finally(() => session.close());
}

/** Waits until `check` finds nothing missing. The job can be cancelled meanwhile. */
export function poll(
  ctx: Context,
  what: string,
  check: () => Promise<string | undefined>,
  deadlineMs = RECOVERY_TIMEOUT_MS,
): Promise<void> {
  const cancellable = async (): Promise<string | undefined> => (ctx.safePoint(), check());
  return waitFor(ctx, what, cancellable, { deadlineMs, everyMs: 1_000 });
}

/** Waits until a time of `performance.now()`. */
export function waitUntil(ctx: Context, what: string, endMs: number): Promise<void> {
  return poll(ctx, what, async () => {
    const seconds = Math.ceil((endMs - performance.now()) / 1_000);
    return seconds > 0 ? `${seconds} s left` : undefined;
  });
}
