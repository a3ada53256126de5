import { Command, CommanderError } from "commander";
import { version } from "../../package.json";
import { addBackupEtcd } from "./commands/backup-etcd";
import { addBackups } from "./commands/backups";
import { addBundle } from "./commands/bundle";
import { addChange, addUnfinished } from "./commands/change";
import { addCompletion } from "./commands/completion";
import { addConsole } from "./commands/console";
import { addContext } from "./commands/context";
import { addCreateBackup } from "./commands/create-backup";
import { addDiagnose } from "./commands/diagnose";
import { addElsewhere } from "./commands/elsewhere";
import { addEvents } from "./commands/events";
import { addExportBackup } from "./commands/export-backup";
import { addFailoverTest } from "./commands/failover-test";
import { addImportBackup } from "./commands/import-backup";
import { addInit } from "./commands/init";
import { addInstall } from "./commands/install";
import { addJobs } from "./commands/jobs";
import { addJoin } from "./commands/join";
import { addJoinToken } from "./commands/join-token";
import { addLogs } from "./commands/logs";
import { addMaintenance } from "./commands/maintenance";
import { addMonitoring } from "./commands/monitoring";
import { addPause } from "./commands/pause";
import { addPreflight } from "./commands/preflight";
import { addReadToken } from "./commands/read-token";
import { addRenewCertificates } from "./commands/renew-certificates";
import { addRescue } from "./commands/rescue";
import { addRestoreBackup } from "./commands/restore-backup";
import { addReview } from "./commands/review";
import { addRotateToken } from "./commands/rotate-token";
import { addSmoke } from "./commands/smoke";
import { addPs, addStatus } from "./commands/status";
import { addStepDown } from "./commands/step-down";
import { addReboot, addStart, addStop } from "./commands/stop";
import { addTeardown } from "./commands/teardown";
import { addUrls } from "./commands/urls";
import { addDaemon, addVersion, addWrapper } from "./commands/version";
import { addWait } from "./commands/wait";
import { EXIT, UsageError } from "./exit";
import { recordOptions } from "./forward";

/** One program: the CLI on a laptop or a peer, and the daemon in its container. */
export function createProgram(): Command {
  const program = new Command("milvus-onprem")
    .description("A highly available Milvus cluster on plain Linux VMs")
    .version(version, "-V, --version", "print the version of this program")
    .exitOverride();
  for (const add of COMMANDS) add(program);
  recordOptions(program);
  return program;
}

/** In the order in which the help lists them. */
const COMMANDS = [
  addInstall,
  addInit,
  addJoinToken,
  addJoin,
  addPreflight,
  addTeardown,
  addBundle,
  addStatus,
  addConsole,
  addWait,
  addSmoke,
  addFailoverTest,
  addUrls,
  addPs,
  addLogs,
  addEvents,
  addDiagnose,
  addMonitoring,
  addJobs,
  addReview,
  addChange,
  addUnfinished,
  addRenewCertificates,
  addCreateBackup,
  addBackups,
  addExportBackup,
  addImportBackup,
  addRestoreBackup,
  addElsewhere,
  addStop,
  addStart,
  addReboot,
  addPause,
  addBackupEtcd,
  addRotateToken,
  addReadToken,
  addMaintenance,
  addStepDown,
  addRescue,
  addContext,
  addCompletion,
  addVersion,
  addDaemon,
  addWrapper,
];

/** Runs a command line; returns the exit code. */
export async function main(argv: readonly string[]): Promise<number> {
  try {
    await createProgram().parseAsync([...argv], { from: "user" });
    return Number(process.exitCode ?? EXIT.ok);
  } catch (error) {
    // Commander has already said what is wrong, or printed the help that was asked for.
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
    console.error(`error: ${(error as Error).message}`);
    return error instanceof UsageError ? EXIT.usage : EXIT.failed;
  }
}

if (require.main === module) {
  // The reader has closed the pipe, as `head` does.
  process.stdout.on("error", (error: NodeJS.ErrnoException) => process.exit(error.code === "EPIPE" ? 0 : 1));
  void main(process.argv.slice(2)).then((code) => {
    process.exitCode = code;
  });
}
