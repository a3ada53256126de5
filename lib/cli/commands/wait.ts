import { setTimeout as sleep } from "node:timers/promises";
import { type Command, Option } from "commander";
import { DaemonError, DaemonUnreachableError } from "../../api/client";
import type { Job, StatusReply } from "../../api/wire";
import { blockersOf, isSafeToDisrupt } from "../../daemon/status/disruption";
import { seconds } from "../arguments";
import type { Cluster } from "../cluster";
import { clusterCommand } from "../cluster-command";
import { EXIT, UsageError } from "../exit";
import { duration } from "../format";
import { exitOf } from "../jobs/run";
import { note, print } from "../output";
import { ProgressLine } from "../progress";
import { serviceText } from "./status";

const GOALS = ["healthy", "formed", "leader", "job"] as const;
type Goal = (typeof GOALS)[number];

interface WaitRequest {
  readonly goal: Goal;
  /** With goal "job". */
  readonly jobId?: string;
  readonly timeoutSeconds: number;
}

interface Waited {
  readonly for: Goal;
  readonly reached: boolean;
  readonly seconds: number;
  /** What was missing at the deadline. */
  readonly missing?: string;
  /** With goal "job". */
  readonly job?: Job;
}

interface Polled {
  readonly missing?: string;
  readonly job?: Job;
}

const POLL_MS = 1_000;

/** Polls the cluster and shows on standard error what is missing. Also waits for peers that don't answer. */
async function waitFor(cluster: Cluster, o: WaitRequest): Promise<Waited> {
  const begin = performance.now();
  const spent = (): number => performance.now() - begin;
  const progress = new Progress(spent);
  try {
    for (;;) {
      const { missing, job } = await poll(cluster, o);
      const result = { for: o.goal, seconds: Math.round(spent() / 100) / 10, job };
      if (missing === undefined) return { ...result, reached: true };
      if (spent() >= o.timeoutSeconds * 1_000) return { ...result, reached: false, missing };
      progress.show(missing);
      await sleep(Math.min(POLL_MS, Math.max(0, o.timeoutSeconds * 1_000 - spent())));
    }
  } finally {
    progress.end();
  }
}

async function poll(cluster: Cluster, { goal, jobId = "" }: WaitRequest): Promise<Polled> {
  try {
    if (goal === "job") return ofJob(await cluster.ask((client) => client.jobs.get(jobId)));
    const status = await cluster.ask((client) => client.status());
    return { missing: MISSING[goal](status) };
  } catch (error) {
    if (isTransient(error)) return { missing: (error as Error).message };
    throw error;
  }
}

function ofJob(job: Job): Polled {
  const { state, progress, detail } = job;
  if (state !== "queued" && state !== "running") return { job };
  return { job, missing: `the job to end: it is ${state}, ${progress} %${detail ? `: ${detail}` : ""}` };
}

const MISSING: Readonly<Record<Exclude<Goal, "job">, (status: StatusReply) => string | undefined>> = {
  healthy: (status) => (isSafeToDisrupt(status) ? undefined : `health: ${status.health}${reasons(status)}`),
  formed: ({ cluster, waitingFor }) => (cluster ? undefined : (waitingFor ?? "the cluster to be formed")),
  leader: ({ leader }) => (leader ? undefined : "a leader"),
};

function reasons(status: StatusReply): string {
  const { waitingFor } = status;
  if (waitingFor !== undefined) return `: ${waitingFor}`;
  const service = isServed(status) ? undefined : serviceText(status);
  const blockers = blockersOf(status);
  const causes = blockers.filter(({ kind }) => kind !== "service");
  const shown = service === undefined && causes.length === 0 ? blockers : causes;
  const found = [...(service === undefined ? [] : [service]), ...shown.map(({ text }) => text)];
  return found.length === 0 ? "" : `: ${found.join(", ")}`;
}

/** Whether clients can read and write through every load balancer, as far as the peers know. */
function isServed({ peers }: StatusReply): boolean {
  return peers.every(({ service }) => !service || (service.reads.ok && service.writes.ok));
}

/** If the job doesn't exist or the token is wrong, trying again is useless. */
function isTransient(error: unknown): boolean {
  if (error instanceof DaemonError) return error.status >= 500 || error.status === 429;
  return error instanceof DaemonUnreachableError;
}

/** Updates one line on a terminal; elsewhere prints a line for each change. */
class Progress {
  private readonly line = new ProgressLine();
  private last: string | undefined;

  constructor(private readonly spent: () => number) {}

  show(missing: string): void {
    this.line.show(`waiting for ${missing} (${duration(this.spent())})`);
    if (!this.line.shown && missing !== this.last) note(`waiting for ${missing}`);
    this.last = missing;
  }

  end(): void {
    this.line.end();
  }
}

interface WaitOptions {
  readonly for: Goal;
  readonly timeout: number;
}

const DEFAULT_SECONDS = 600;

export function addWait(program: Command): void {
  const goals = new Option("--for <what>", "what to wait for").choices(GOALS).default("healthy");
  const command = program
    .command("wait")
    .description(
      "wait until the cluster is healthy (safe to disrupt) or formed, has a leader, or a job has ended",
    )
    .argument("[job]", "id of the job, with --for job")
    .addOption(goals)
    .option("--timeout <time>", "timeout, e.g. 90s, 10m or 1h", seconds, DEFAULT_SECONDS);
  clusterCommand<WaitOptions>(command, async ({ cluster, o }, jobId) => {
    if ((o.for === "job") !== (jobId !== undefined)) {
      throw new UsageError("--for job needs the id of a job, and the others take none");
    }
    const result = await waitFor(cluster, { goal: o.for, jobId, timeoutSeconds: o.timeout });
    print(o.output, result, waitedText);
    if (!result.reached) return EXIT.failed;
    return result.job ? exitOf(result.job) : EXIT.ok;
  });
}

function waitedText({ for: goal, reached, seconds: spent, missing, job }: Waited): string {
  if (!reached) return `not reached within ${spent} s: ${missing}`;
  return job ? jobText(job, spent) : `${goal} after ${spent} s`;
}

function jobText({ id, state, error }: Job, spent: number): string {
  return `job ${id} ${state}${error ? `: ${error}` : ""} (waited for ${spent} s)`;
}
