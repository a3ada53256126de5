import { randomUUID } from "node:crypto";
import type { Command } from "commander";
import type { Job, JobRequest } from "../../api/wire";
import type { Cluster } from "../cluster";
import { clusterCommand, type Asked } from "../cluster-command";
import { EXIT } from "../exit";
import { duration } from "../format";
import { note, print, type OutputFormat } from "../output";
import { retryTransient } from "../retry";
import { tinted } from "../style";
import { followJob } from "./follow";

export interface JobCommandOptions {
  readonly detach?: boolean;
}

export interface JobCommand<O> {
  /** The job that the options and arguments ask for. */
  request(o: O, ...args: (string | undefined)[]): Omit<JobRequest, "idempotencyKey">;
  /** Asks for confirmation; throws if the answer is no. */
  confirm?(asked: Asked<O>, ...args: (string | undefined)[]): Promise<void>;
  /** Waits for the job's end. @default - shows its log until then, or until Ctrl-C */
  follow?(asked: Asked<O>, job: Job): Promise<Job>;
  /** The result as text. How the job ended is always shown. */
  text?(job: Job): string | undefined;
  /** The result for --output json. @default - the job */
  json?(job: Job): unknown;
}

/** Makes a command submit a job and follow it to its end: exit code 0 when it succeeds, else 1. */
export function jobCommand<O = object>(command: Command, job: JobCommand<O & JobCommandOptions>): Command {
  command.option("-d, --detach", "do not wait for the job to finish");
  return clusterCommand<O & JobCommandOptions>(command, async ({ cluster, o }, ...args) => {
    const request = job.request(o, ...args);
    await job.confirm?.({ cluster, o }, ...args);
    const submitted = await submit(cluster, request);
    if (o.detach) return announce(submitted, o.output);
    const ended = await (job.follow?.({ cluster, o }, submitted) ??
      followJob(cluster, submitted, { quiet: o.output === "json" }));
    print(o.output, job.json?.(ended) ?? ended, () => endText(ended, job.text?.(ended)));
    return exitOf(ended);
  });
}

/** Submits a job only once, even if the request has to be repeated. */
export function submit(cluster: Cluster, request: Omit<JobRequest, "idempotencyKey">): Promise<Job> {
  const idempotencyKey = randomUUID();
  return retryTransient(() => cluster.ask((client) => client.jobs.submit({ ...request, idempotencyKey })));
}

export function announce(job: Job, output: OutputFormat): number {
  print(output, job, ({ id, type, state }) => `job ${id} (${type}) is ${tinted(state)}`);
  if (output === "table") note(`follow it with: milvus-onprem jobs logs ${job.id}`);
  return EXIT.ok;
}

export function exitOf({ state }: Job): number {
  return state === "succeeded" ? EXIT.ok : EXIT.failed;
}

/** How a job ended, for a person. */
export function endText(job: Job, result?: string): string {
  const { type, id, state, error, startedAt, createdAt, endedAt } = job;
  const took = endedAt && duration(Date.parse(endedAt) - Date.parse(startedAt ?? createdAt));
  const end = `${type} ${tinted(state)}${took ? ` after ${took}` : ""} (job ${id})${error ? `: ${error}` : ""}`;
  return result ? `${result}\n\n${end}` : end;
}
