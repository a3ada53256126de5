import type { Command } from "commander";
import type { Cluster } from "./cluster";
import { connectCluster } from "./connection";
import { UsageError } from "./exit";
import { forwarded } from "./forward";
import { type ClusterCommandOptions, clusterOptions } from "./options";
import { runRemotely } from "./remote";
import { isRemote } from "./ssh-options";

export interface Asked<O> {
  readonly cluster: Cluster;
  readonly o: O & ClusterCommandOptions;
}

/**
 * Makes a command ask a cluster. With --ssh, the same command runs on that peer instead. `run` gets the command's arguments and
 * returns the exit code. `overSsh` replaces that for a command whose result belongs on this machine.
 */
export function clusterCommand<O = object>(
  command: Command,
  run: (asked: Asked<O>, ...args: (string | undefined)[]) => Promise<number>,
  overSsh = (o: O & ClusterCommandOptions): Promise<number> => runRemotely(forwarded(command), o),
): Command {
  return clusterOptions(command).action(async () => {
    const o = command.opts<O & ClusterCommandOptions>();
    if (isRemote(o)) {
      if (o.context !== undefined) throw new UsageError("give --context or --ssh, not both");
      process.exitCode = await overSsh(o);
    } else {
      const cluster = await connectCluster(o);
      process.exitCode = await run({ cluster, o }, ...(command.processedArgs as (string | undefined)[]));
    }
  });
}
