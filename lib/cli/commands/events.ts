import type { Command } from "commander";
import type { EventsReply } from "../../api/wire";
import { wholeNumber } from "../arguments";
import { clusterCommand } from "../cluster-command";
import { EXIT } from "../exit";
import { note, print } from "../output";
import { table } from "../table";

export function addEvents(program: Command): void {
  const command = program
    .command("events")
    .description("list what the daemons have done automatically, and why")
    .option("--peer <name>", "only actions by or on this peer")
    .option("--tail <n>", "how many of the last events to show", wholeNumber(1, 100_000), 100);
  clusterCommand<{ peer?: string; tail: number }>(command, async ({ cluster, o }) => {
    const { events, missing } = await cluster.ask((client) => client.events());
    const wanted = events.filter(
      ({ peer, target }) => o.peer === undefined || [peer, target].includes(o.peer),
    );
    print(o.output, { events: wanted.slice(-o.tail), missing }, eventsText);
    for (const { peer, reason } of missing) note(`the events of ${peer} are missing: ${reason}`);
    return EXIT.ok;
  });
}

function eventsText({ events }: EventsReply): string {
  if (events.length === 0) return "no automatic actions";
  const rows = events.map((e) => [e.at.slice(0, 19).replace("T", " "), e.peer, e.action, e.target, e.reason]);
  return table(["time (UTC)", "peer", "action", "target", "reason"], rows);
}
