import { type Command, Option } from "commander";
import { collect, seconds } from "./arguments";
import type { OutputFormat } from "./output";
import { type RemoteOptions, sshOptions } from "./ssh-options";

export const registryOption = (): Option =>
  new Option("--registry <host[:port]>", "registry to use instead of each image's own");

export const imageOption = (): Option =>
  new Option(
    "--image <component=reference>",
    "image to use for milvus, etcd, minio, pulsar or nginx; can be repeated",
  ).argParser(collect);

export interface WaitOptions {
  /** Undefined: as the command decides. */
  readonly wait?: boolean;
  readonly timeout: number;
}

/** --wait, --no-wait and --timeout. */
export function waitOptions(command: Command): Command {
  return command
    .option("--wait", "wait until the cluster is formed, even if other VMs still have to join")
    .option("--no-wait", "do not wait, even if all VMs have joined")
    .option("--timeout <time>", "how long to wait for the cluster: 90s, 30m, 1h", seconds, 1_800);
}

export interface ClusterCommandOptions extends RemoteOptions {
  readonly output: OutputFormat;
  readonly context?: string;
}

/** -o, --output of every command. */
export function outputOption(): Option {
  return new Option("-o, --output <format>", "how to print").choices(["table", "json"]).default("table");
}

/** Options of every command that asks a cluster something. */
export function clusterOptions(command: Command): Command {
  command
    .addOption(outputOption())
    .option("--context <name>", "use the cluster of this context (or set MILVUS_ONPREM_CONTEXT)")
    .option("--ssh <user@host[:port]>", "run on this peer over SSH; repeat for other peers to try", collect);
  return sshOptions(command, "--ssh");
}
