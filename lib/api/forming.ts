import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "../util/wait";
import type { FormProgress, FormRequest } from "./wire";

/** A peer that takes part in forming a cluster, and how it is reached. */
export interface FormingPeer {
  readonly name: string;
  readonly daemon: {
    form(request: FormRequest): Promise<FormProgress>;
    formProgress(): Promise<FormProgress>;
  };
}

/** One thing that went wrong, for a person. */
interface FormingProblem {
  /** "peer-2 failed to pull images". */
  readonly summary: string;
  readonly detail: string;
}

/** The cluster was not formed, or not by all peers. Completed steps stay completed. */
export class FormingError extends Error {
  constructor(readonly problems: readonly FormingProblem[]) {
    super(problems.map((p) => `${p.summary}: ${p.detail}`).join("\n"));
    this.name = "FormingError";
  }
}

interface FormingOptions {
  readonly timeoutSeconds: number;
  readonly signal: AbortSignal;
  /** How to continue after a failure, as a sentence. */
  readonly continues: string;
  /** What to do when the time was too short, as a sentence. */
  readonly late: string;
  /** Called when a peer starts something new: "peer-2: pull images (minio)". */
  readonly onProgress?: (line: string) => void;
}

const POLL_MS = 1_000;
/** A peer that doesn't answer for longer counts as lost. A restart of its daemon takes less. */
const SILENCE_MS = 60_000;

/** Sends the request to every peer at once and waits until all have formed the cluster. Idempotent. Throws FormingError. */
export async function formCluster(
  peers: readonly FormingPeer[],
  request: FormRequest,
  o: FormingOptions,
): Promise<void> {
  await everyPeer(peers, (peer) => peer.daemon.form(request), "did not accept the cluster's spec");
  const deadline = performance.now() + o.timeoutSeconds * 1000;
  const trackers = peers.map((peer) => new PeerProgress(peer, o));
  for (;;) {
    await Promise.all(trackers.map((tracker) => tracker.look()));
    const failed = trackers.flatMap((tracker) => tracker.failure() ?? []);
    if (o.signal.aborted) throw interrupted(trackers, o);
    if (failed.length > 0) throw new FormingError(failed);
    if (trackers.every((tracker) => tracker.done)) return;
    if (performance.now() > deadline) throw late(trackers, o);
    await sleep(POLL_MS, undefined, { signal: o.signal }).catch(() => undefined);
  }
}

/** Runs an action on all peers at once. The FormingError names every peer on which it failed. */
export async function everyPeer<P extends { readonly name: string }, R>(
  peers: readonly P[],
  action: (peer: P) => Promise<R>,
  failed: string,
): Promise<R[]> {
  const results = await Promise.allSettled(peers.map(action));
  const reasons = new Map<string, string[]>();
  for (const [i, result] of results.entries()) {
    if (result.status === "fulfilled") continue;
    const { name } = peers[i]!;
    const said = messageOf(result.reason);
    const detail = said.startsWith(`${name}: `) ? said.slice(name.length + 2) : said;
    reasons.set(detail, [...(reasons.get(detail) ?? []), name]);
  }
  // The same error of several peers becomes one problem, which names them all.
  const problems = [...reasons].map(([detail, names]) => ({
    summary: `${names.join(", ")} ${failed}`,
    detail,
  }));
  if (problems.length > 0) throw new FormingError(problems);
  return results.map((result) => (result as PromiseFulfilledResult<R>).value);
}

/** Follows the progress of one peer. */
class PeerProgress {
  #progress: FormProgress | undefined;
  #told = "";
  #heardAt = performance.now();
  #silence: string | undefined;

  constructor(
    private readonly peer: FormingPeer,
    private readonly options: FormingOptions,
  ) {}

  get done(): boolean {
    return this.#progress?.state === "done";
  }

  async look(): Promise<void> {
    if (this.done) return;
    try {
      this.#progress = await this.peer.daemon.formProgress();
      this.#heardAt = performance.now();
      this.#silence = undefined;
      this.#tell();
    } catch (error) {
      this.#silence = messageOf(error);
    }
  }

  failure(): FormingProblem | undefined {
    const { name } = this.peer;
    if (this.#progress?.state === "failed") {
      const step = this.#progress.steps.find((s) => s.state === "failed");
      const detail = `${step?.error ?? this.#progress.error ?? "it gave no reason"}. ${this.options.continues}`;
      return { summary: `${name} failed to ${step?.title ?? "form the cluster"}`, detail };
    }
    if (this.#silence === undefined || performance.now() - this.#heardAt < SILENCE_MS) return undefined;
    const detail = `No response for ${SILENCE_MS / 1000} s: ${this.#silence}. Last status: ${this.state}. ${this.options.continues}`;
    return { summary: `${name} was lost while the cluster was being formed`, detail };
  }

  /** What the peer is doing, in a few words. */
  get state(): string {
    const step = this.#progress?.steps.find((s) => s.state === "running");
    if (!step) return this.#progress?.state ?? "nothing yet";
    return step.detail ? `${step.title} (${step.detail})` : step.title;
  }

  get line(): string {
    return `${this.peer.name}: ${this.#silence ?? this.state}`;
  }

  #tell(): void {
    if (this.line === this.#told) return;
    this.#told = this.line;
    this.options.onProgress?.(this.line);
  }
}

function late(trackers: readonly PeerProgress[], o: FormingOptions): FormingError {
  const waiting = trackers.filter((tracker) => !tracker.done).map((tracker) => tracker.line);
  const detail = `Still waiting for:\n${waiting.join("\n")}\n${o.continues} ${o.late}`;
  return new FormingError([{ summary: `The cluster was not formed within ${o.timeoutSeconds} s`, detail }]);
}

function interrupted(trackers: readonly PeerProgress[], { continues }: FormingOptions): FormingError {
  const detail = `The peers continue without Terraform; when it was interrupted:\n${trackers.map((w) => w.line).join("\n")}\n${continues}`;
  return new FormingError([{ summary: "Interrupted while the cluster was being formed", detail }]);
}
