import { Option, type Command } from "commander";
import type { Job } from "../../api/wire";
import { STRATEGIES } from "../../cluster/milvus-backup";
import { BACKUP_ENGINES } from "../../cluster/spec";
import { names } from "../arguments";
import { UsageError } from "../exit";
import { jobCommand } from "../jobs/run";
import { facts } from "../table";

interface CreateOptions {
  readonly name?: string;
  readonly collections?: string[];
  readonly databases?: string[];
  readonly engine?: string;
  readonly strategy?: string;
}

export function addCreateBackup(program: Command): void {
  const command = program
    .command("create-backup")
    .description("back up Milvus' data, with an etcd snapshot and the cluster's spec")
    .argument("[name]", "name of the backup; default: the time and the id of the job")
    .option("--name <name>", "the same as the argument")
    .option("--collections <names>", "only these: collection or database/collection, comma-separated", names)
    .option("--databases <names>", "only these, comma-separated", names)
    .addOption(
      new Option(
        "--engine <engine>",
        "engine that creates the backup; default: the one of backups.engine",
      ).choices(BACKUP_ENGINES),
    )
    .addOption(
      new Option(
        "--strategy <strategy>",
        "only for milvus-backup: how Milvus writes the rows in memory to its object store; default: the tool's own choice",
      ).choices(STRATEGIES),
    );
  jobCommand<CreateOptions>(command, {
    request: ({ name, collections, databases, engine, strategy }, given = name) => {
      if (name !== undefined && given !== name)
        throw new UsageError("give the name once: as the argument, or with --name");
      return { type: "create-backup", params: { name: given, collections, databases, engine, strategy } };
    },
    text: resultText,
  });
}

/** The job's result. */
interface Created {
  readonly name: string;
  readonly collections?: number;
  readonly rows?: number;
}

function resultText({ result }: Job): string | undefined {
  const found = result as Created | undefined;
  if (found?.rows === undefined) return undefined;
  return facts([
    ["backup", found.name],
    ["collections", String(found.collections)],
    ["rows", String(found.rows)],
  ]);
}
