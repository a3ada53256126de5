import { type Command, Option } from "commander";
import { ALLOW_UNENCRYPTED, names, rename } from "../arguments";
import { confirmByName } from "../confirm";
import { jobCommand } from "../jobs/run";
import { tinted } from "../style";
import { table } from "../table";

interface RestoreOptions {
  readonly collections?: string[];
  readonly rename: Readonly<Record<string, string>>;
  readonly dropExisting?: boolean;
  readonly keepExisting?: boolean;
  readonly load: boolean;
  readonly dryRun?: boolean;
  readonly allowUnencrypted?: boolean;
  readonly force?: boolean;
}

export function addRestoreBackup(program: Command): void {
  const command = program
    .command("restore-backup")
    .description("restore collections from a backup; fails if one of them exists")
    .argument("<name>", "name of the backup")
    .option("--collections <names>", "only these: collection or database/collection, comma-separated", names)
    .option("--rename <from=to>", "restore one under another name; may be repeated", rename, {})
    .option("--drop-existing", "replace collections that exist, each once the restored one is complete")
    .addOption(
      new Option(
        "--keep-existing",
        "leave collections that exist as they are: to resume a restore",
      ).conflicts("dropExisting"),
    )
    .option("--no-load", "don't load any collection")
    .option("--allow-unencrypted", ALLOW_UNENCRYPTED)
    .option("--dry-run", "only show what a restore would do, and any conflicts")
    .option("--force", "with --drop-existing: skip the confirmation prompt");
  jobCommand<RestoreOptions>(command, {
    request: ({ collections, rename, dropExisting, keepExisting, load, dryRun, allowUnencrypted }, name) => ({
      type: "restore-backup",
      params: { name, collections, rename, dropExisting, keepExisting, load, dryRun, allowUnencrypted },
    }),
    confirm: async ({ o: { dropExisting, dryRun, force } }, name = "") => {
      if (!dropExisting || dryRun || force) return;
      await confirmByName(
        name,
        `Existing collections will be replaced by those of "${name}". This can't be undone.`,
        "--force",
      );
    },
    text: ({ result }) => reportText(result as Partial<Report> | undefined),
  });
}

/** What a restore did, or would do. */
interface Report {
  readonly dryRun: boolean;
  readonly steps: readonly string[];
  readonly warnings: readonly string[];
  readonly refusals: readonly string[];
  readonly rows: number;
}

/** Undefined if there is no report yet. */
export function reportText(report: Partial<Report> | undefined): string | undefined {
  if (report?.steps === undefined) return undefined;
  const { dryRun, steps, warnings = [], refusals = [], rows } = report;
  const lines = [
    ...(dryRun ? steps.map((step) => ["would be done", step]) : []),
    ...warnings.map((warning) => [tinted("warning"), warning]),
    ...refusals.map((refusal) => [tinted("rejected"), refusal]),
  ];
  const told = lines.length > 0 ? table(["", ""], lines) : "";
  return dryRun ? told : [told, `${rows} rows restored`].filter(Boolean).join("\n\n");
}
