import { once } from "node:events";
import type { Command } from "commander";
import type { ConsoleCode } from "../../api/observability";
import { parseEndpoint, wholeNumber } from "../arguments";
import { clusterCommand } from "../cluster-command";
import { EXIT } from "../exit";
import { note, print, type OutputFormat } from "../output";
import { onFirstPeer } from "../remote";
import type { RemoteOptions } from "../ssh-options";
import { openTunnel, runOnPeer } from "../tunnel";

interface ConsoleOptions {
  readonly readOnly?: boolean;
  readonly tunnel: boolean;
  readonly localPort?: number;
}

export function addConsole(program: Command): void {
  const command = program
    .command("console")
    .description("print a single-use link to the web console; with --ssh, tunnel to it until Ctrl-C")
    .option("--read-only", "the session can't start or cancel jobs")
    .option(
      "--local-port <port>",
      "with --ssh: port on this machine; default: a free one",
      wholeNumber(1, 65_535),
    )
    .option("--no-tunnel", "with --ssh: link to the peer's own address");
  clusterCommand<ConsoleOptions>(
    command,
    async ({ cluster, o }) => {
      printLink(o.output, await cluster.ask((client) => client.consoleCode(o.readOnly)));
      return EXIT.ok;
    },
    overSsh,
  );
}

function overSsh(o: ConsoleOptions & RemoteOptions & { readonly output: OutputFormat }): Promise<number> {
  return onFirstPeer(o, async (host) => {
    const made = await runOnPeer<ConsoleCode>(host, "console", ...(o.readOnly ? ["--read-only"] : []));
    const ports = { localPort: o.localPort ?? 0, remotePort: parseEndpoint(made.endpoint)!.port };
    const tunnel = o.tunnel ? await openTunnel(host, ports) : undefined;
    printLink(o.output, tunnel ? { ...made, endpoint: `127.0.0.1:${tunnel.port}` } : made);
    if (!tunnel) return EXIT.ok;
    note(`The tunnel through ${host.target} stays open until Ctrl-C.`);
    const ends = ["SIGINT", "SIGTERM"].map((signal) => once(process, signal).then(() => EXIT.ok));
    const lost = host.closed.then(() => {
      note(`error: lost the SSH connection to ${host.target}; run the command again`);
      return EXIT.failed;
    });
    return Promise.race([...ends, lost]).finally(tunnel.close);
  });
}

function printLink(output: OutputFormat, made: ConsoleCode): void {
  const url = `https://${made.endpoint}/#code=${made.code}`;
  print(output, { ...made, url }, () => url);
  if (output === "json") return;
  note(
    "The link works once, within five minutes. Unless your browser trusts the cluster's CA, it shows a warning:",
  );
  note(`continue only if the certificate's SHA-256 fingerprint is\n${made.fingerprint}`);
}
