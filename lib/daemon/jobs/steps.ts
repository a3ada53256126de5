import type { StatusReply } from "../../api/wire";
import { hostPort } from "../../cluster/host";
import { messageOf, until, type WaitOptions } from "../../util/wait";
import { NotLeader } from "../store/records";
import type { JobContext } from "./type";

const STATUS_TIMEOUT_MS = 10_000;

interface Attempt<T> {
  readonly result?: T;
  /** Why it failed, if it did. */
  readonly problem?: string;
}

/** Does work that may fail without ending the job. Throws only if the job must end here, and the next leader continues it. */
export async function attempt<T>(
  { signal }: Pick<JobContext, "signal">,
  work: () => Promise<T>,
): Promise<Attempt<T>> {
  try {
    return { result: await work() };
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof NotLeader) throw error;
    return { problem: messageOf(error) };
  }
}

/** Waits until `probe` finds nothing missing. Meanwhile the job shows what is missing. */
export function waitFor(
  { signal, detail: onDetail }: Pick<JobContext, "signal" | "detail">,
  what: string,
  probe: () => Promise<string | undefined>,
  o: Pick<WaitOptions, "deadlineMs" | "everyMs" | "mark" | "works">,
): Promise<void> {
  return until(probe, { what, signal, onDetail, ...o });
}

/** Before a step that takes a peer out of service: if that peer leads, hands the job to the next leader. */
export async function leaveToNextLeader(
  ctx: Pick<JobContext, "identity" | "log" | "handOver">,
  name: string,
): Promise<void> {
  if (ctx.identity.name !== name) return;
  ctx.log(`${name} is the leader: another peer continues`);
  await ctx.handOver();
  throw new NotLeader(`${name} has handed over to the next leader`);
}

/** What `milvus-onprem status` shows on this peer. */
export async function clusterStatus({
  adapters,
  identity,
}: Pick<JobContext, "adapters" | "identity">): Promise<StatusReply> {
  const url = `https://${hostPort(identity.address, identity.daemonPort)}/status`;
  const { status, body } = await adapters.http.get(url, STATUS_TIMEOUT_MS);
  if (status !== 200) throw new Error(`${identity.name}: GET /status returned ${status}`);
  return JSON.parse(body) as StatusReply;
}
