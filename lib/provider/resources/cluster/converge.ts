import { randomUUID } from "node:crypto";
import { DaemonError } from "../../../api/client";
import type { ChangeParams, FormRequest, Job, StagedSecrets } from "../../../api/wire";
import type { Drift } from "../../../plan/drift";
import { isLost } from "../../../plan/lost";
import { failure } from "../../framework";
import { log } from "../../log";
import type { PeerSession } from "../peer-session";
import type { InForce } from "./changes";
import { askAny, jobEnd } from "./jobs";
import { everyPeer } from "./peers";

interface ConvergeOptions {
  /** New secrets of the change. They are sent separately, because etcd stores the parameters of a job. */
  readonly secrets?: StagedSecrets;
  readonly timeoutSeconds: number;
  readonly signal: AbortSignal;
  /** New sessions for after `signal` has fired, to cancel the job. */
  readonly newSessions: () => readonly PeerSession[];
}

const REFUSAL = "The cluster rejects the change";
/** For the job to reach its next safe point. */
const STOP_MS = 20_000;
const CONTINUE =
  "Check the cluster with milvus-onprem status. Apply again to continue, or put the old values back and apply to undo the change.";

/** Has the leader make the change, and waits for the end. Throws if it fails. Completed steps stay, and the next apply continues from there. */
export async function converge(
  sessions: readonly PeerSession[],
  request: ChangeParams,
  o: ConvergeOptions,
): Promise<void> {
  const { secrets, signal, timeoutSeconds } = o;
  const ask = { signal, refusal: REFUSAL };
  if (secrets) await askAny(sessions, ask, (s) => s.daemon.stage(secrets));
  const submission = { type: "converge", params: { ...request }, idempotencyKey: randomUUID() };
  const { id } = await askAny(sessions, ask, (s) => s.daemon.jobs.submit(submission));
  log.info(`job ${id} changes the cluster`);
  const wait = { ...ask, timeoutSeconds, what: "The change", timeout: "timeouts.update" };
  const job = await jobEnd(sessions, id, wait).catch(async (error: unknown) => {
    throw signal.aborted ? await interrupted(id, o.newSessions()) : error;
  });
  if (job.state !== "succeeded") throw stopped(job);
}

function stopped({ id, error, state, steps }: Job): Error {
  const failed = steps.find((s) => s.state === "failed");
  const listed = (head: string, wanted: string): string[] => {
    const titles = steps.filter((s) => s.state === wanted).map((s) => `  ${s.title}`);
    return titles.length === 0 ? [] : [head, ...titles];
  };
  const lines = [
    error ?? "it was cancelled",
    ...listed("Done:", "done"),
    ...listed("Not started:", "pending"),
  ];
  const at = failed ? ` at: ${failed.title}` : "";
  const summary = `The change was ${state === "failed" ? "stopped" : "cancelled"}${at} (job ${id})`;
  return failure(summary, [...lines, CONTINUE].join("\n"));
}

/** A user who interrupts an apply wants the change to stop. It stops at the next safe point, between two containers. */
async function interrupted(id: string, sessions: readonly PeerSession[]): Promise<Error> {
  const ask = { signal: AbortSignal.timeout(STOP_MS), refusal: REFUSAL };
  const summary = "Interrupted while the cluster was being changed";
  try {
    await askAny(sessions, ask, (s) => s.daemon.jobs.cancel(id));
    return failure(summary, `Job ${id} stops at its next safe point. ${CONTINUE}`);
  } catch (error) {
    return failure(summary, `Job ${id} could not be stopped and continues: ${(error as Error).message}`);
  } finally {
    for (const session of sessions) session.close();
  }
}

/**
 * Has each peer restore what it has lost. This comes before any change, because a change needs a quorum of etcd. A peer that has lost its
 * secrets or its record of the cluster gets them here.
 */
export async function repairPeers(
  sessions: readonly PeerSession[],
  { spec, generation }: Pick<InForce, "spec" | "generation">,
  known: Omit<FormRequest, "spec">,
  drift: readonly Drift[],
): Promise<void> {
  const lostBy = (name: string): Drift[] => drift.filter((d) => isLost(d) && d.peer === name);
  const damaged = sessions.filter(({ name }) => lostBy(name).length > 0);
  const { ensureMounted } = await import("../../../host/index.js");
  const checkDisk = async (session: PeerSession): Promise<void> => {
    if (lostBy(session.name).some(({ kind }) => kind === "data"))
      await ensureMounted(await session.host(), spec.dataRoot);
  };
  const repair = async ({ name, daemon }: PeerSession): Promise<void> => {
    try {
      const { services } = await daemon.repair({ ...known, spec, generation, drift: lostBy(name) });
      log.info(`${name}: restored ${services.join(", ") || "files"}`);
    } catch (error) {
      // Daemons of earlier releases don't know this request. There, the change restores what they can see.
      if (!(error instanceof DaemonError && error.status === 404)) throw error;
    }
  };
  await everyPeer(damaged, checkDisk, "could not be repaired");
  await everyPeer(damaged, repair, "could not be repaired");
}
