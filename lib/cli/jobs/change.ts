import type { Command } from "commander";
import type { ChangeParams, Job, SpecReply } from "../../api/wire";
import { sameSpec } from "../../cluster/same";
import type { ClusterSpec, CompileResult, Problem } from "../../cluster/spec";
import { allowsFewerReplicas, crowdedRefusals, type Loaded } from "../../plan/crowded";
import { openPortsWarnings } from "../../plan/firewall";
import { knownVulnerabilities } from "../../plan/vulnerabilities";
import { thinText } from "../../plan/resilience";
import { type Leg, legsOf, planRoute } from "../../plan/route";
import type { ChangeStep } from "../../plan/step";
import type { Cluster } from "../cluster";
import { type Asked, clusterCommand } from "../cluster-command";
import { confirmByName } from "../confirm";
import { EXIT, UsageError } from "../exit";
import { note, print } from "../output";
import { followJob, type FollowOptions } from "./follow";
import { announce, endText, exitOf, type JobCommandOptions, submit } from "./run";

/** A change with the steps that the leader will take. */
export interface PlannedChange extends ChangeParams {
  readonly steps: readonly ChangeStep[];
  /** The jobs that the change needs, one after the other. */
  readonly legs: readonly Leg[];
}

/** Plans a change and prints its warnings. Throws all reasons why it can't be applied. Nothing is changed yet. */
export async function planned(
  cluster: Cluster,
  edit: (inForce: SpecReply) => CompileResult,
): Promise<PlannedChange> {
  const inForce = await cluster.ask((client) => client.spec({ linearizable: true }));
  const { spec: to, problems } = edit(inForce);
  if (!to) throw refused(problems);
  const from = inForce.spec;
  const request = { from, to, unfinished: inForce.unfinished?.spec };
  const { steps, refusals, warnings } = planRoute(from, to, request.unfinished);
  const crowded = allowsFewerReplicas(from, to) ? crowdedRefusals(from, to, await loaded(cluster)) : [];
  if (refusals.length + crowded.length > 0) throw refused([...refusals, ...crowded]);
  for (const { message } of [...problems, ...openPortsWarnings(to), ...knownVulnerabilities(to), ...warnings])
    note(`warning: ${message}`);
  const thin = await cluster
    .ask((client) => client.status())
    .then(
      (status) => thinText(from, status),
      () => undefined,
    );
  if (thin !== undefined) note(`warning: ${thin}`);
  return { ...request, steps, legs: legsOf(from, to, request.unfinished).legs };
}

export const stepsText = (steps: readonly ChangeStep[]): string =>
  steps.map(({ title }, i) => `${i + 1}. ${title}`).join("\n");

/** Hands a change to the leader. If a job with the same target exists, an earlier request was cut off, and that job is used. */
export async function submitChange(
  cluster: Cluster,
  { from, to, unfinished, drift }: ChangeParams,
): Promise<Job> {
  const before = await jobTo(cluster, to);
  return before ?? submit(cluster, { type: "converge", params: { from, to, unfinished, drift } });
}

/** The running job that brings the cluster to this spec, if there is one. */
export async function jobTo(cluster: Cluster, to: ClusterSpec): Promise<Job | undefined> {
  const { jobs } = await cluster.ask((client) => client.jobs.list({ type: "converge", state: "running" }));
  return jobs.find(({ params }) => sameSpec(params.to as ClusterSpec, to));
}

/** The job checks again before anything is changed, so a missing answer does not matter here. */
async function loaded(cluster: Cluster): Promise<readonly Loaded[]> {
  return cluster
    .ask((client) => client.loaded())
    .then(
      ({ collections }) => collections,
      () => [],
    );
}

function refused(problems: readonly Problem[]): Error {
  const lines = problems.filter(({ severity }) => severity === "error").map(({ message }) => message);
  return new Error(`the cluster cannot be changed this way; nothing was changed:\n  ${lines.join("\n  ")}`);
}

interface ChangeCommand<O> {
  /** The spec that the command's argument and options ask for. */
  to(inForce: SpecReply, given: string, asked: Asked<O>): CompileResult;
  /** Printed if there is nothing to change. @default "there is nothing to do" */
  readonly nothing?: string;
  /** Show the steps and ask for confirmation. */
  readonly asks?: boolean;
  /** What the user has to do after a success. */
  after?(given: string): string;
}

interface ChangeOptions extends JobCommandOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

/** Makes a command bring the cluster to another spec by the steps that a plan would show. */
export function changeCommand<O = object>(command: Command, change: ChangeCommand<O>): void {
  command.option("--dry-run", "only show the steps").option("-d, --detach", "do not wait for it to finish");
  if (change.asks) command.option("--yes", "skip the confirmation prompt");
  clusterCommand<O & ChangeOptions>(command, async ({ cluster, o }, given = "") => {
    const { steps, legs, from } = await planned(cluster, (inForce) =>
      change.to(inForce, given, { cluster, o }),
    );
    if (o.dryRun || steps.length === 0) {
      print(o.output, { steps }, () => stepsText(steps) || (change.nothing ?? "there is nothing to do"));
      return EXIT.ok;
    }
    if (change.asks && !o.yes) {
      note(stepsText(steps));
      await confirmByName(from.name, "The leader will take these steps.", "--yes");
    }
    if (o.detach && legs.length > 1)
      throw new UsageError(`this takes ${legs.length} jobs, one at a time: leave --detach out`);
    if (o.detach) return announce(await submitChange(cluster, legs[0]!), o.output);
    const ended = await inTurn(cluster, legs, { quiet: o.output === "json" });
    print(o.output, ended, () =>
      endText(ended, exitOf(ended) === EXIT.ok ? change.after?.(given) : undefined),
    );
    if (ended.state !== "succeeded")
      note(
        "the cluster keeps running as it is. Continue with milvus-onprem resume, or undo the change with milvus-onprem rollback",
      );
    return exitOf(ended);
  });
}

/** Runs the jobs one after the other; returns the last one, or the first that didn't succeed. */
async function inTurn(cluster: Cluster, [leg, ...others]: readonly Leg[], o: FollowOptions): Promise<Job> {
  const ended = await followJob(cluster, await submitChange(cluster, leg!), o);
  return ended.state === "succeeded" && others.length > 0 ? inTurn(cluster, others, o) : ended;
}
