import type { Command } from "commander";
import type { BackupList, BackupReply, BackupSummary, Job } from "../../api/wire";
import { ALLOW_UNENCRYPTED } from "../arguments";
import { clusterCommand } from "../cluster-command";
import { confirmByName } from "../confirm";
import { EXIT } from "../exit";
import { bytes, moment } from "../format";
import { jobCommand } from "../jobs/run";
import { print } from "../output";
import { tinted } from "../style";
import { facts, table } from "../table";

export function addBackups(program: Command): void {
  const backups = program.command("backups").description("list, show, verify, test and delete backups");
  for (const add of [addList, addShow, addVerify, addDrill, addDelete]) add(backups);
}

function addList(backups: Command): void {
  const command = backups.command("list").description("list backups, newest first");
  clusterCommand(command, async ({ cluster, o }) => {
    print(o.output, await cluster.ask((client) => client.backups.list()), listText);
    return EXIT.ok;
  });
}

function addShow(backups: Command): void {
  const command = named(backups.command("show").description("show a backup's contents and creation time"));
  clusterCommand(command, async ({ cluster, o }, name = "") => {
    print(o.output, await cluster.ask((client) => client.backups.get(name)), showText);
    return EXIT.ok;
  });
}

function addVerify(backups: Command): void {
  const command = named(
    backups.command("verify").description("read a complete backup, and check every file"),
  );
  jobCommand(command, {
    request: (_, name) => ({ type: "verify-backup", params: { name } }),
    text: verifyText,
  });
}

function addDrill(backups: Command): void {
  const command = backups
    .command("drill")
    .description("restore a backup into a scratch database, compare the restored data, and drop the database")
    .argument("[name]", "name of the backup; by default the newest")
    .option("--allow-unencrypted", ALLOW_UNENCRYPTED);
  jobCommand<{ allowUnencrypted?: boolean }>(command, {
    request: ({ allowUnencrypted }, name) => ({ type: "drill-backup", params: { name, allowUnencrypted } }),
    text: verifyText,
  });
}

function addDelete(backups: Command): void {
  const command = named(backups.command("delete").description("delete a backup permanently"));
  command.option("--force", "skip the confirmation prompt");
  jobCommand<{ force?: boolean }>(command, {
    request: (_, name) => ({ type: "delete-backup", params: { name } }),
    confirm: async ({ o: { force } }, name = "") => {
      if (!force)
        await confirmByName(name, `The backup "${name}" will be deleted. This can't be undone.`, "--force");
    },
  });
}

function named(command: Command): Command {
  return command.argument("<name>", "name of the backup");
}

function listText({ target, backups, oldVersionBytes }: BackupList): string {
  const kept = oldVersionBytes
    ? `, which also keeps ${bytes(oldVersionBytes)} of deleted ones as old versions`
    : "";
  if (backups.length === 0) return `no backups in ${target}${kept}`;
  const rows = backups.map((b) => [
    b.name,
    tinted(b.state),
    moment(b.createdAt),
    b.engine ?? "",
    b.milvus ?? "",
    String(b.collections ?? ""),
    String(b.rows ?? ""),
    bytes(b.bytes),
    detailOf(b),
  ]);
  const head = ["name", "state", "created", "engine", "milvus", "collections", "rows", "size", "detail"];
  return `${table(head, rows)}\n\nin ${target}${kept}`;
}

function detailOf({ problem, state, checked, warnings = [], unencrypted }: BackupSummary): string {
  if (state !== "complete") return problem ?? "";
  const details = [
    unencrypted && "not encrypted",
    !checked && "completeness not checked",
    checked && warnings.length > 0 && "lacks rows: see backups show",
  ];
  return details.filter(Boolean).join(", ");
}

function showText({
  name,
  createdAt,
  engine,
  cluster,
  read,
  collections,
  checked,
  warnings = [],
}: BackupReply): string {
  const about = facts([
    ["name", name],
    ["created", moment(createdAt)],
    ["engine", engine],
    [
      "cluster",
      `${cluster.name} (${cluster.id}), Milvus ${cluster.milvus}, generation ${cluster.generation}`,
    ],
    ["from", `${read.from} to ${read.to}`],
    ["completeness", checked ? "checked against the source" : "not checked"],
    ...warnings.map((warning): [string, string] => ["warning", warning]),
  ]);
  const rows = collections.map((c) => [
    c.name,
    String(c.sourceRows ?? "unknown"),
    String(c.rows),
    bytes(c.bytes),
    c.read.from,
    c.read.to,
  ]);
  return `${about}\n\n${table(["collection", "source rows", "saved rows", "size", "from", "to"], rows)}`;
}

/** The job's result. */
interface Verified {
  readonly findings: readonly { readonly path: string; readonly problem: string }[];
}

function verifyText({ result }: Job): string | undefined {
  const { findings = [] } = (result ?? {}) as Partial<Verified>;
  return findings.length === 0
    ? undefined
    : table(
        ["file", "problem"],
        findings.map(({ path, problem }) => [path, problem]),
      );
}
