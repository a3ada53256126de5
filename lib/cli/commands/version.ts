import type { Command } from "commander";
import { version } from "../../../package.json";
import { DAEMON_IMAGE } from "../../cluster/defaults";
import { checkImage } from "../../cluster/validators";
import type * as DaemonModule from "../../daemon";
import { hostWrapper } from "../../host";
import { connectCluster, NoCluster } from "../connection";
import { EXIT, UsageError } from "../exit";
import { type ClusterCommandOptions, clusterOptions } from "../options";
import { note, print } from "../output";
import { forwarded } from "../forward";
import { runRemotely } from "../remote";
import { isRemote } from "../ssh-options";
import { table } from "../table";

interface Versions {
  /** Of this program. */
  readonly cli: string;
  /** Of each peer's daemon; null if it is not known. Absent if there is no cluster to ask. */
  readonly peers?: readonly { readonly peer: string; readonly version: string | null }[];
}

export function addVersion(program: Command): void {
  const command = program
    .command("version")
    .description("print the version of this program, and of each peer's daemon");
  clusterOptions(command).action(async () => {
    const o = command.opts<ClusterCommandOptions>();
    if (isRemote(o)) {
      process.exitCode = await runRemotely(forwarded(command), o);
      return;
    }
    print<Versions>(o.output, { cli: version, peers: await peerVersions(o) }, text);
    process.exitCode = EXIT.ok;
  });
}

/** The command's own version is shown even if the cluster does not answer. */
async function peerVersions(o: ClusterCommandOptions): Promise<Versions["peers"]> {
  try {
    const cluster = await connectCluster(o);
    const { peers } = await cluster.ask((client) => client.status());
    return peers.map(({ name, daemonVersion }) => ({ peer: name, version: daemonVersion ?? null }));
  } catch (error) {
    if (error instanceof UsageError && !(error instanceof NoCluster)) throw error;
    if (!(error instanceof NoCluster)) note(`warning: ${(error as Error).message}`);
    return undefined;
  }
}

function text({ cli, peers }: Versions): string {
  if (!peers) return cli;
  return table(
    ["who", "version"],
    [["this program", cli], ...peers.map((p) => [p.peer, p.version ?? "unknown"])],
  );
}

export function addDaemon(program: Command): void {
  program
    .command("daemon")
    .description("run the daemon of this peer (in its container)")
    .option("--worker", "internal: run one backup or restore for the daemon")
    .action(async ({ worker }: { worker?: boolean }) => {
      if (worker) return (await import("../../backups/worker/child.js")).serveWorker();
      // Loaded only here, because that takes longer than any other command.
      // oxlint-disable-next-line typescript/no-require-imports
      const { runDaemon } = require("../../daemon") as typeof DaemonModule;
      await runDaemon();
    });
}

export function addWrapper(program: Command): void {
  program
    .command("wrapper")
    .argument("[image]", "the image that this program was started from, as Docker names it", DAEMON_IMAGE)
    .description("print the milvus-onprem command of a VM, which runs this program from its image")
    .action((image: string) => {
      const wrong = checkImage(image);
      if (wrong !== undefined) throw new UsageError(wrong);
      process.stdout.write(hostWrapper(image));
    });
}
