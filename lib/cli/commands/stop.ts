import type { Command } from "commander";
import type { Job } from "../../api/wire";
import type { Cluster } from "../cluster";
import { confirmByName } from "../confirm";
import { UsageError } from "../exit";
import { jobCommand } from "../jobs/run";

interface StopOptions {
  readonly yes?: boolean;
}

export function addStop(program: Command): void {
  const command = program
    .command("stop")
    .description("stop Milvus, its queue and its storage on every peer, with all data kept")
    .option("--yes", "skip the confirmation prompt");
  jobCommand<StopOptions>(command, {
    confirm: async ({ cluster, o }) => (o.yes ? undefined : confirm(cluster)),
    request: () => ({ type: "stop-cluster" }),
    text: ({ state }) => (state === "succeeded" ? "start it again with milvus-onprem start" : undefined),
  });
}

async function confirm(cluster: Cluster): Promise<void> {
  const { spec } = await cluster.ask((client) => client.spec());
  const what = `"${spec.name}" will not serve clients until it is started again. All data stays.`;
  await confirmByName(spec.name, what, "--yes");
}

export function addStart(program: Command): void {
  const command = program
    .command("start")
    .description("start everything that is not running, on all peers at once, and test reads and writes");
  jobCommand(command, { request: () => ({ type: "start-cluster" }), text: awayText });
}

/** Peers that could not be started are not a failure: the others serve. */
function awayText({ result }: Job): string | undefined {
  const { away = [] } = (result ?? {}) as { away?: readonly string[] };
  if (away.length === 0) return undefined;
  return `without ${away.join(", ")}: run start again when they are back`;
}

interface RebootOptions {
  readonly rolling?: boolean;
  readonly peer?: readonly string[];
}

export function addReboot(program: Command): void {
  const command = program
    .command("reboot")
    .description("reboot VMs one at a time, each once the previous one is healthy again")
    .option("--rolling", "all peers")
    .option("--peer <names...>", "only these peers");
  jobCommand<RebootOptions>(command, {
    request: ({ rolling, peer: peers }) => {
      if ((rolling ?? false) === (peers !== undefined))
        throw new UsageError("give either --rolling or --peer NAME…");
      return { type: "reboot", params: { peers } };
    },
  });
}
