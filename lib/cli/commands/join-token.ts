import { type Command, InvalidArgumentError } from "commander";
import { DaemonError } from "../../api/client";
import { JOIN_TOKEN_LIFE } from "../../cluster/limits";
import type { JoinTokenReply } from "../../api/wire";
import { quote } from "../../host/machine";
import { seconds } from "../arguments";
import type { Cluster } from "../cluster";
import { clusterCommand } from "../cluster-command";
import { EXIT } from "../exit";
import { moment } from "../format";
import { print } from "../output";

export function addJoinToken(program: Command): void {
  const command = program
    .command("join-token")
    .description(
      "create a token for joining a cluster that `init` started, and print the command for the VMs",
    )
    .option("--valid <time>", "how long it is valid, at most 24h", lifetime, JOIN_TOKEN_LIFE.default);
  clusterCommand<{ valid: number }>(command, async ({ cluster, o }) => {
    const made = await newToken(cluster, o.valid);
    print(o.output, { ...made, join: joinLine(made) }, tokenText);
    return EXIT.ok;
  });
}

function lifetime(text: string): number {
  const found = seconds(text);
  if (found >= JOIN_TOKEN_LIFE.min && found <= JOIN_TOKEN_LIFE.max) return found;
  throw new InvalidArgumentError("expected a time from 1m to 24h.");
}

function newToken(cluster: Cluster, validSeconds: number): Promise<JoinTokenReply> {
  return cluster
    .ask((client) => client.joinToken({ validSeconds }))
    .catch((error: unknown) => {
      if (!(error instanceof DaemonError) || error.status !== 404) throw error;
      throw new Error(
        `${error.peer} runs an older release, which has no join tokens: upgrade it first, or join with the cluster's token`,
        { cause: error },
      );
    });
}

function tokenText({ join, expiresAt }: JoinTokenReply & { readonly join: string }): string {
  return (
    `On each VM that is to join, once it has the milvus-onprem command, run:\n\n  ${join}\n\n` +
    `The token expires at ${moment(expiresAt)}. It can only be used for joining.`
  );
}

/**
 * The command with which another VM joins. It reads the token from standard input, because every user of the VM can see the arguments
 * of a program; `echo` is part of the shell. It has `sudo` if this command was run with it.
 */
export function joinLine({ token, endpoint }: Pick<JoinTokenReply, "token" | "endpoint">): string {
  const sudo = process.env.SUDO_USER ? "sudo " : "";
  return `echo ${token} | ${sudo}milvus-onprem join ${quote(endpoint)} -`;
}
