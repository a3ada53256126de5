import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { type Command, InvalidArgumentError } from "commander";
import type { ReadTokenReply } from "../../api/observability";
import { monitoringFiles } from "../../cluster/monitoring/files";
import { writeAtomic } from "../../util/files";
import { refuseUnseen } from "../backups/source";
import { clusterCommand } from "../cluster-command";
import { EXIT } from "../exit";
import { print, type OutputFormat } from "../output";
import { onFirstPeer } from "../remote";
import { runOnPeer } from "../tunnel";

interface ExportOptions {
  readonly to: string;
  readonly directory?: string;
  readonly output: OutputFormat;
}

export function addMonitoring(program: Command): void {
  const command = program
    .command("monitoring")
    .description("connect the cluster to Prometheus and Grafana")
    .command("export")
    .description("write a scrape configuration, alert rules, dashboards and a read-only token")
    .requiredOption("--to <directory>", "where to write them")
    .option(
      "--directory <path>",
      "where Prometheus will find that directory; default: the same path",
      absolute,
    );
  clusterCommand<ExportOptions>(
    command,
    async ({ cluster, o }) => {
      refuseUnseen(cluster, o.to);
      return write(await cluster.ask((client) => client.readToken()), o);
    },
    async (o) => write(await onFirstPeer(o, (host) => runOnPeer<ReadTokenReply>(host, "read-token")), o),
  );
}

function absolute(path: string): string {
  if (path.startsWith("/")) return path;
  throw new InvalidArgumentError("expected an absolute path.");
}

async function write(
  cluster: ReadTokenReply,
  { to, directory = resolve(to), output }: ExportOptions,
): Promise<number> {
  const contents = Object.entries(monitoringFiles(cluster, { directory }));
  await mkdir(to, { recursive: true });
  for (const [name, text] of contents)
    await writeAtomic(join(to, name), text, name === "token" ? 0o600 : 0o644);
  const files = contents.map(([name]) => join(to, name));
  print(output, { files }, () =>
    [
      ...files,
      "",
      "Add the job in scrape.yml to Prometheus' scrape_configs, and rules.yml to its rule_files.",
      "Let Prometheus' user read the file token, and import the dashboards into Grafana.",
    ].join("\n"),
  );
  return EXIT.ok;
}
