import type { OperationStatus, ServiceStatus } from "../../api/wire";
import type { Findings, Login, ProbeResult } from "../../milvus/probe";
import type { StoredSecrets } from "../identity/secrets";

/** One failure is not an outage: a proxy may just have been restarted. */
const OUTAGE_FAILURES = 2;
/** With the cluster, or after a power cut, Pulsar and then Milvus take about this long to start. */
const START_MS = 120_000;
/** Shorter gaps between conclusive probes are normal, for example while a password is rotated. */
export const INCONCLUSIVE_MS = 60_000;

export const OPERATIONS = ["read", "write"] as const;
export type Operation = (typeof OPERATIONS)[number];

/** The same moment on the monotonic clock, and in ISO 8601. */
export interface Moment {
  readonly ms: number;
  readonly at: string;
}

export interface OperationState {
  /** When it last worked; until it has, when it was first tried. */
  readonly since: Moment;
  readonly worked: boolean;
  /** Consecutive. */
  readonly failures: number;
  /** Of the last failure. */
  readonly reason: string;
}

/** What the probes through this peer's load balancer have shown. Empty before the first one, and while the cluster is stopped. */
export interface CanaryState {
  readonly operations?: Readonly<Record<Operation, OperationState>>;
  /** Why the last probes said nothing about clients. */
  readonly inconclusive?: { readonly reason: string; readonly sinceMs: number };
}

/** After an inconclusive probe, earlier results no longer count. */
export function afterProbe(
  { operations, inconclusive }: CanaryState,
  found: ProbeResult,
  now: Moment,
): CanaryState {
  if ("unclear" in found)
    return { inconclusive: { reason: found.unclear, sinceMs: inconclusive?.sinceMs ?? now.ms } };
  const after = (operation: keyof Findings): OperationState => {
    const reason = found.findings[operation];
    if (reason === undefined) return { since: now, worked: true, failures: 0, reason: "" };
    const { since, worked, failures } = operations?.[operation] ?? { since: now, worked: false, failures: 0 };
    return { since, worked, failures: failures + 1, reason };
  };
  return { operations: { read: after("read"), write: after("write") } };
}

/** Whether the last probe has both read and written. */
export function isServing({ operations }: CanaryState): boolean {
  return operations?.read.failures === 0 && operations.write.failures === 0;
}

export function isDown(state: OperationState, nowMs: number): boolean {
  return state.failures >= OUTAGE_FAILURES && !isStarting(state, nowMs);
}

function isStarting({ worked, since }: OperationState, nowMs: number): boolean {
  return !worked && nowMs - since.ms < START_MS;
}

/** Undefined while it isn't known whether clients can read and write. */
export function serviceStatus({ operations }: CanaryState, nowMs: number): ServiceStatus | undefined {
  if (!operations || OPERATIONS.some((name) => isStarting(operations[name], nowMs))) return undefined;
  const statusOf = (state: OperationState): OperationStatus =>
    isDown(state, nowMs) ? { ok: false, since: state.since.at } : { ok: true };
  return { reads: statusOf(operations.read), writes: statusOf(operations.write) };
}

/** Why the probe has been inconclusive for a minute, if it has. */
export function whyInconclusive({ inconclusive }: CanaryState, nowMs: number): string | undefined {
  return inconclusive && nowMs - inconclusive.sinceMs >= INCONCLUSIVE_MS ? inconclusive.reason : undefined;
}

/** The current ones come first. During a change, a new port or password is in use long before it is in the current spec. */
export function loginsOf(addresses: readonly string[], stored: StoredSecrets | undefined): Login[] {
  if (!stored) throw new Error("this peer has no secrets of its cluster");
  const { cluster, next = { cluster } } = stored;
  const passwords = new Set([cluster, next.cluster].map((secrets) => secrets.milvusRootPassword));
  return [...passwords].flatMap((password) =>
    [...new Set(addresses)].map((address) => ({ address, password })),
  );
}
