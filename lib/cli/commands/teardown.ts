import type { Command } from "commander";
import type { StatusReply } from "../../api/wire";
import { cleanHost, quote, type PeerPapers } from "../../host";
import { DEFAULT_DATA_ROOT } from "../../cluster/paths";
import { confirmByName } from "../confirm";
import { outputOption } from "../options";
import { note, print, type OutputFormat } from "../output";
import { ownDaemon, readPapers, thisVm } from "../vm/this-vm";

interface TeardownOptions {
  readonly data?: boolean;
  readonly force?: boolean;
  readonly dataRoot?: string;
  readonly output: OutputFormat;
}

export function addTeardown(program: Command): void {
  program
    .command("teardown")
    .description("remove milvus-onprem from this VM only; the data stays")
    .option("--data", "also permanently delete all data of this VM")
    .option("--force", "skip the confirmation prompt")
    .option("--data-root <directory>", "where the data is; default: as this peer was set up")
    .addOption(outputOption())
    .action(teardown);
}

async function teardown(o: TeardownOptions): Promise<void> {
  const { machine } = thisVm();
  const papers = await readPapers(machine).catch((error: unknown) => {
    if (!o.force) throw error;
    return undefined;
  });
  const status =
    papers &&
    (await ownDaemon(papers)
      .status()
      .catch(() => undefined));
  const dataRoot = o.dataRoot ?? papers?.identity.dataRoot ?? DEFAULT_DATA_ROOT;
  if (papers) warnOthers(papers, status);
  await confirm(status?.cluster?.name ?? papers?.identity.clusterId ?? "this VM", o, dataRoot);
  const deleteData = o.data ?? false;
  const hadData = (await machine.run(`[ -d ${quote(dataRoot)} ]`)).code === 0;
  // The daemon, if it runs, resigns and stops the other containers in order.
  if (papers && status) {
    await ownDaemon(papers)
      .teardown({ deleteData })
      .catch((error: Error) => note(`warning: ${error.message}; its containers are removed anyway`));
  }
  await cleanHost(machine, { deleteData, dataRoot });
  const result = {
    peer: papers?.identity.name,
    clusterId: papers?.identity.clusterId,
    dataRoot,
    dataDeleted: deleteData && hadData,
  };
  const data = hadData
    ? `data in ${dataRoot} ${deleteData ? "deleted" : "kept"}`
    : `there was no data in ${dataRoot}. If it is elsewhere, name the directory with --data-root`;
  print(o.output, result, () => `milvus-onprem is removed from this VM; ${data}`);
}

function warnOthers({ identity }: PeerPapers, status: StatusReply | undefined): void {
  const others = (status?.peers ?? []).filter((p) => p.name !== identity.name && p.state === "member");
  if (others.length === 0) return;
  const names = others.map((p) => p.name).join(", ");
  note(
    `warning: ${names} still belong${others.length === 1 ? "s" : ""} to this cluster and will miss this peer until another VM replaces it` +
      `: milvus-onprem join HOST:PORT --replace ${identity.name}`,
  );
}

async function confirm(name: string, { force, data }: TeardownOptions, dataRoot: string): Promise<void> {
  if (force) return;
  const what = data ? `and all data in ${dataRoot} is permanently deleted` : `the data in ${dataRoot} stays`;
  await confirmByName(name, `This VM leaves "${name}", ${what}.`, "--force");
}
