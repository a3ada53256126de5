import type { Command } from "commander";
import { seconds } from "../arguments";
import { clusterCommand } from "../cluster-command";
import { EXIT } from "../exit";
import { print } from "../output";

export function addReadToken(program: Command): void {
  const command = program
    .command("read-token")
    .description("print a read-only token for the API and the console")
    .option(
      "--valid <time>",
      "how long it is valid, e.g. 720h; default: until the cluster's token is rotated",
      seconds,
    );
  clusterCommand<{ valid?: number }>(command, async ({ cluster, o }) => {
    print(o.output, await cluster.ask((client) => client.readToken(o.valid)), ({ token }) => token);
    return EXIT.ok;
  });
}
