import { setTimeout as sleep } from "node:timers/promises";
import { DaemonError } from "../../../api/client";
import type { Job } from "../../../api/wire";
import { failure } from "../../framework";
import { log } from "../../log";
import type { PeerSession } from "../peer-session";

const POLL_MS = 1_000;
/** Electing a new leader takes much less. */
const SILENCE_MS = 90_000;

export interface AskOptions {
  readonly signal: AbortSignal;
  /** Summary of the error if a peer refuses. */
  readonly refusal: string;
}

/** Asks one peer after the other until one knows the answer. Throws the refusal of a peer, or the reasons why all are silent. */
export async function askAny<T>(
  sessions: readonly PeerSession[],
  { signal, refusal }: AskOptions,
  question: (session: PeerSession) => Promise<T>,
): Promise<T> {
  const since = performance.now();
  for (;;) {
    const problems: string[] = [];
    for (const session of sessions) {
      try {
        return await question(session);
      } catch (error) {
        signal.throwIfAborted();
        if (error instanceof DaemonError && !isTemporary(error)) throw failure(refusal, error.message);
        problems.push((error as Error).message);
      }
    }
    if (performance.now() - since > SILENCE_MS)
      throw failure("No peer of the cluster is reachable", problems.join("\n"));
    await sleep(POLL_MS, undefined, { signal }).catch(() => undefined);
    signal.throwIfAborted();
  }
}

/** There is no leader right now, or etcd has no quorum. */
function isTemporary({ status }: DaemonError): boolean {
  return status === 307 || status === 429 || status >= 500;
}

interface JobEndOptions extends AskOptions {
  readonly timeoutSeconds: number;
  /** What the job is, for errors: "The change". */
  readonly what: string;
  /** Attribute that sets the timeout. */
  readonly timeout: string;
}

/** Waits until a job has ended, and logs its progress. Throws if it takes too long, or if Terraform is interrupted. */
export async function jobEnd(
  sessions: readonly PeerSession[],
  id: string,
  { timeoutSeconds, what, timeout, ...ask }: JobEndOptions,
): Promise<Job> {
  const deadline = performance.now() + timeoutSeconds * 1000;
  let logged = "";
  // The peer that answered last is asked first: one that is gone would delay every question.
  let order = sessions;
  const look = async (session: PeerSession): Promise<Job> => {
    const job = await session.daemon.jobs.get(id);
    order = [session, ...sessions.filter((other) => other !== session)];
    return job;
  };
  for (;;) {
    const job = await askAny(order, ask, look);
    if (["succeeded", "failed", "cancelled"].includes(job.state)) return job;
    if (progress(job) !== logged) log.info((logged = progress(job)));
    if (performance.now() > deadline) {
      const detail =
        `Job ${id} continues: ${progress(job)}. Follow it with milvus-onprem jobs logs ${id}, and apply again when it has ended. ` +
        `If it is just slow, raise ${timeout}.`;
      throw failure(`${what} has not ended within ${timeoutSeconds} s`, detail);
    }
    await sleep(POLL_MS, undefined, { signal: ask.signal });
  }
}

function progress({ steps, detail, state }: Job): string {
  const step = steps.find((s) => s.state === "running")?.title;
  return [step ?? state, detail].filter(Boolean).join(": ");
}
