import { type Command, InvalidArgumentError, Option } from "commander";
import type { FaultResult, Job } from "../../api/wire";
import { pulsarHost } from "../../cluster/queue";
import type { ClusterSpec } from "../../cluster/spec";
import { assertTestable, peersToIsolate } from "../../daemon/jobs/types/failover-test/plan";
import { ISOLATION_SECONDS } from "../../daemon/tasks/faults";
import { seconds } from "../arguments";
import type { Asked } from "../cluster-command";
import { confirmByName } from "../confirm";
import { duration } from "../format";
import { followJob } from "../jobs/follow";
import { jobCommand } from "../jobs/run";
import { note } from "../output";
import { retryTransient } from "../retry";
import { tinted } from "../style";
import { table } from "../table";

/** How long the leader may be unreachable: this command may run on a peer, which is isolated in its turn. */
const RETRY_SECONDS = 2 * ISOLATION_SECONDS.max;

interface Options {
  readonly yes?: boolean;
  readonly duration: number;
}

export function addFailoverTest(program: Command): void {
  const command = program
    .command("failover-test")
    .description("kill the active coordinator and isolate each peer under load, and measure the downtime")
    .option("--duration <time>", "how long each peer is isolated", parseDuration, ISOLATION_SECONDS.default)
    .option("--yes", "skip the confirmation prompt")
    .addOption(new Option("--json", "the same as --output json").implies({ output: "json" }));
  jobCommand<Options>(command, {
    request: (o) => ({ type: "failover-test", params: { seconds: o.duration } }),
    confirm,
    follow,
    text: (job) => (faultsOf(job).length > 0 ? faultTable(faultsOf(job)) : undefined),
    json: (job) => ({
      ok: job.state === "succeeded",
      faults: faultsOf(job),
      job: job.id,
      state: job.state,
      error: job.error,
    }),
  });
}

function parseDuration(text: string): number {
  const [value, { min, max }] = [seconds(text), ISOLATION_SECONDS];
  if (value < min || value > max) throw new InvalidArgumentError(`expected ${min}s to ${max}s.`);
  return value;
}

async function confirm({ cluster, o }: Asked<Options>): Promise<void> {
  const { spec } = await cluster.ask((client) => client.spec());
  assertTestable(spec, await cluster.ask((client) => client.status()));
  const peers = peersToIsolate(spec).join(", ");
  note(`This kills the active coordinator, then isolates ${peers} for ${o.duration} s each.`);
  note(`Each fault interrupts reads and writes of all clients.${pulsarWarning(spec)}`);
  if (!o.yes) await confirmByName(spec.name, `Inject these faults into "${spec.name}"?`, "--yes");
}

function pulsarWarning(spec: ClusterSpec): string {
  const host = pulsarHost(spec);
  if (host === undefined) return "";
  return peersToIsolate(spec).includes(host)
    ? `\n${host} runs the only Pulsar broker: expect no service while it is isolated. The cluster must recover afterwards.`
    : `\n${host} is not tested: isolating it could start Pulsar's automatic failover, which loses unflushed rows.`;
}

/** Unlike other jobs, this one must not go on when the user interrupts the command. */
async function follow({ cluster, o }: Asked<Options>, job: Job): Promise<Job> {
  const manually = `milvus-onprem jobs cancel ${job.id}`;
  const onInterrupt = (): void => {
    retryTransient(() => cluster.ask((client) => client.jobs.cancel(job.id)), RETRY_SECONDS * 1_000).catch(
      (error: Error) => note(`can't cancel the test: ${error.message}; try ${manually}`),
    );
    note("cancelling: waiting until the current fault has ended, and the cleanup is done");
  };
  note(`To stop the test: ${manually}`);
  process.once("SIGTERM", onInterrupt);
  const following = followJob(cluster, job, {
    quiet: o.output === "json",
    tries: RETRY_SECONDS,
    onInterrupt,
  });
  return following.finally(() => process.removeListener("SIGTERM", onInterrupt));
}

function faultsOf({ result }: Job): FaultResult[] {
  return (result?.faults as FaultResult[] | undefined) ?? [];
}

function faultTable(faults: readonly FaultResult[]): string {
  const rows = faults.map((f) => [
    f.fault === "isolate" ? `isolate ${f.peer}` : `kill the coordinator on ${f.peer}`,
    ...[f.downtimeMs.reads, f.downtimeMs.writes].map(
      (ms) => `${f.recovered ? "" : "at least "}${duration(ms)}`,
    ),
    f.missingRows === undefined ? "not checked" : `${f.missingRows} of ${f.acknowledgedRows}`,
    f.error
      ? tinted("FAILED")
      : f.outageExpected
        ? "recovered; outage expected (Pulsar's host)"
        : tinted("ok"),
  ]);
  return table(["fault", "read downtime", "write downtime", "missing rows", "result"], rows);
}
