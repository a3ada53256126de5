import { createWriteStream } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import type { Command } from "commander";
import { messageOf } from "../../util/wait";
import { seconds } from "../arguments";
import { refuseUnseen } from "../backups/source";
import type { Cluster } from "../cluster";
import { clusterCommand } from "../cluster-command";
import { EXIT } from "../exit";
import { note, print, type OutputFormat } from "../output";
import { onFirstPeer } from "../remote";
import { SupportBundle } from "../support-bundle";
import { readOnlyCluster } from "../tunnel";

interface DiagnoseOptions {
  readonly since: number;
  readonly file?: string;
  readonly output: OutputFormat;
}

export function addDiagnose(program: Command): void {
  const command = program
    .command("diagnose")
    .description("write a support bundle: logs and host facts of all peers, status, events, spec and jobs")
    .option("--since <time>", "how far back the logs go: 30m, 2h", seconds, 7_200)
    .option("--file <path>", "ZIP archive to create; default: milvus-diagnose-TIME.zip");
  clusterCommand<DiagnoseOptions>(
    command,
    ({ cluster, o }) => diagnose(cluster, o),
    (o) => onFirstPeer(o, async (host) => diagnose(await readOnlyCluster(host), o)),
  );
}

async function diagnose(cluster: Cluster, o: DiagnoseOptions): Promise<number> {
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, "");
  const file = o.file ?? join(cluster.options.dataRoot ?? ".", `milvus-diagnose-${time}.zip`);
  refuseUnseen(cluster, file);
  const bundle = new SupportBundle(cluster, await cluster.ask((client) => client.status()), o.since);
  await pipeline(bundle.archive(), createWriteStream(file, { flags: "wx", mode: 0o600 })).catch(
    async (error: NodeJS.ErrnoException) => {
      if (error.code !== "EEXIST") await rm(file, { force: true }).catch(() => undefined);
      throw new Error(`cannot write ${file}: ${messageOf(error)}; choose another --file`, { cause: error });
    },
  );
  const { missing } = bundle;
  print(o.output, { file, missing }, () => file);
  for (const { path, reason } of missing) note(`missing or incomplete: ${path}: ${reason}`);
  return EXIT.ok;
}
