import type { FaultResult } from "../../../../api/wire";
import { clientAddress, ownFirst } from "../../../../cluster/host";
import { virtualAddress } from "../../../../cluster/virtual-ip";
import { type IdRange, missingRows, Workload } from "../../../../milvus/workload";
import { fewOf } from "../../../../plan/text";
import { isOnlyHealing } from "../../../status/disruption";
import { tryConnect } from "../../../supervisor/network/connect";
import { attempt, clusterStatus } from "../../steps";
import { COLLECTION, type Context, poll, recordStart, stateOf, withSession } from "./context";
import type { Fault } from "./faults";
import { whyUnhealthy } from "./plan";

/** Limits the leader's load in a large cluster. */
const MAX_LOAD_BALANCERS = 4;
const WARM_UP_TIMEOUT_MS = 60_000;
/** Longer than the status is cached, and than a role that has lost its session takes to exit. */
const STABLE_MS = 10_000;
/** After Pulsar's return, strongly consistent queries of Milvus 2.3.5 can miss rows for about a minute. */
const LATE_ROWS_MS = 180_000;

/** Injects a fault under load, waits for the recovery, and records the result. */
export async function measure(ctx: Context, fault: Fault): Promise<FaultResult> {
  const workload = await startWorkload(ctx, fault);
  try {
    await workload.untilServing(WARM_UP_TIMEOUT_MS, ctx.signal);
    ctx.safePoint();
    await recordStart(ctx, fault.name);
    workload.resetDowntime();
    const { end, error, ...injected } = await fault.inject(ctx, workload);
    const recovery = await attempt(ctx, () =>
      end().then(() => untilRecovered(ctx, workload, fault.minRecoveryMs)),
    );
    const downtimeMs = { reads: workload.downtimeMs("read"), writes: workload.downtimeMs("write") };
    await workload.stop();
    const recovered = recovery.problem === undefined;
    const acknowledged = [...stateOf(ctx).acknowledged, ...workload.acknowledged];
    const acknowledgedRows = acknowledged.reduce((sum, { count }) => sum + count, 0);
    const rows = recovered
      ? await verifyRows(ctx, acknowledged)
      : { error: `no recovery: ${recovery.problem}` };
    const errors = [error, rows.error].filter(Boolean).join("; ") || undefined;
    const result = { ...injected, downtimeMs, recovered, acknowledgedRows, ...rows, error: errors };
    await ctx.setResult({ acknowledged, faults: [...stateOf(ctx).faults, result] });
    return result;
  } finally {
    await workload.stop();
  }
}

/** Through the load balancers that clients can still reach during the fault, and the virtual IP. */
async function startWorkload(ctx: Context, { isolates }: Fault): Promise<Workload> {
  const { spec, identity, adapters, secrets } = ctx;
  const peers = ownFirst(spec.peers, identity.name).filter(({ name }) => name !== isolates);
  const hosts = peers.slice(0, MAX_LOAD_BALANCERS).map(({ address }) => address);
  const virtualIp = virtualAddress(spec);
  if (virtualIp && (await tryConnect(virtualIp, spec.ports.lb)) !== "refused") hosts.push(virtualIp);
  else if (virtualIp)
    ctx.log(`the virtual IP is not measured: it rejects connections from this peer`, "warn");
  const addresses = hosts.map((host) => clientAddress(spec, host, spec.ports.lb));
  ctx.log(`reading and writing through ${addresses.join(", ")}`);
  const password = secrets.cluster.milvusRootPassword;
  return new Workload({ milvus: adapters.milvus, addresses, password, collection: COLLECTION });
}

/** Until the cluster has been healthy for a while, with all replicas of all collections, and serves every client. */
export async function untilRecovered(ctx: Context, workload?: Workload, minMs = 0): Promise<void> {
  const earliestMs = performance.now() + minMs;
  let sinceMs: number | undefined;
  await poll(ctx, "a healthy cluster", async () => {
    const healthySinceMs = sinceMs ?? performance.now();
    sinceMs = undefined;
    const status = await clusterStatus(ctx);
    // The next fault waits for the heal, without the load and with a longer timeout.
    const problem = isOnlyHealing(status) ? undefined : whyUnhealthy(status);
    if (problem !== undefined) return problem;
    sinceMs = healthySinceMs;
    if (performance.now() < Math.max(sinceMs + STABLE_MS, earliestMs))
      return "checking that it stays healthy";
    return workload?.failingSince(performance.now() - STABLE_MS / 2) ?? incompleteReplicas(ctx);
  });
}

export async function incompleteReplicas(ctx: Context): Promise<string | undefined> {
  const names = await withSession(ctx, (s) => s.recovering());
  return names.length > 0 ? `replicas of ${fewOf(names)} are incomplete` : undefined;
}

async function verifyRows(
  ctx: Context,
  rows: IdRange[],
): Promise<Pick<FaultResult, "missingRows" | "error">> {
  let missing: number | undefined;
  const check = async (): Promise<string | undefined> => {
    const before = missing;
    missing = await withSession(ctx, (s) => missingRows(s, COLLECTION, rows));
    if (missing > 0 && before === undefined) ctx.log(`${missing} acknowledged rows aren't found yet`, "warn");
    return missing > 0 ? `${missing} are missing` : undefined;
  };
  const { problem } = await attempt(ctx, () => poll(ctx, "all acknowledged rows", check, LATE_ROWS_MS));
  return { missingRows: missing, error: problem };
}
