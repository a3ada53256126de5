import type { Command } from "commander";
import { pauseText } from "../../plan/text";
import { clusterCommand } from "../cluster-command";
import { EXIT } from "../exit";
import { print } from "../output";
import { retryTransient } from "../retry";

/** Covers a leader election. */
const DEADLINE_MS = 30_000;

export function addPause(program: Command): void {
  const pause = program
    .command("pause")
    .description("pause automatic restarts and failovers, for maintenance")
    .option("--reason <text>", "shown by status, and in plans");
  clusterCommand<{ reason?: string }>(pause, async ({ cluster, o }) => {
    const paused = await retryTransient(() => cluster.ask((client) => client.pause(o.reason)), DEADLINE_MS);
    const advice =
      "Nothing is restarted and nothing fails over, not even the virtual IP, until: milvus-onprem unpause";
    print(o.output, { paused }, () => `${pauseText(paused)}\n${advice}`);
    return EXIT.ok;
  });
  const unpause = program.command("unpause").description("resume automatic restarts and failovers");
  clusterCommand(unpause, async ({ cluster, o }) => {
    await retryTransient(() => cluster.ask((client) => client.unpause()), DEADLINE_MS);
    print(o.output, { paused: null }, () => "automatic actions are on");
    return EXIT.ok;
  });
}
