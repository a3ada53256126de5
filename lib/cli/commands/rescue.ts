import { basename } from "node:path";
import type { Command } from "commander";
import type {
  NospaceReport,
  NospaceResult,
  ReformPlan,
  ReformResult,
  RescueSource,
  Progress,
} from "../../api/rescue";
import { clusterCommand, type Asked } from "../cluster-command";
import { confirmByName } from "../confirm";
import { EXIT } from "../exit";
import { bytes } from "../format";
import { note, print } from "../output";
import { facts, table } from "../table";

/** Problems of etcd itself cannot be solved by jobs, because jobs are stored in etcd. */
export function addRescue(program: Command): void {
  const rescue = program.command("rescue").description("repair etcd when it can't recover automatically");
  const nospace = rescue
    .command("nospace")
    .description("free space in an etcd that accepts no writes: compact, defragment, and clear the alarm")
    .option("--force", "run it even if there is no alarm")
    .option("--yes", "skip the confirmation prompt");
  clusterCommand<NospaceOptions>(nospace, freeSpace);
  const quorum = rescue
    .command("etcd-quorum")
    .description("rebuild etcd from the surviving data, after a majority of its members are permanently lost")
    .option("--from <peer-or-snapshot>", "peer or snapshot to rebuild it from; default: the newest data")
    .option("--without <peers>", WITHOUT, names)
    .option("--rejoin", "rejoin peers that are not part of the majority")
    .option("--yes", "skip the confirmation prompt");
  clusterCommand<QuorumOptions>(quorum, reform);
  const restoreEtcd = rescue
    .command("restore-etcd")
    .description("replace etcd's data with a snapshot, with or without quorum; the old data is kept")
    .argument("<snapshot>", "name of a file in backups/etcd on any peer")
    .option("--without <peers>", WITHOUT, names)
    .option("--yes", "skip the confirmation prompt");
  clusterCommand<QuorumOptions>(restoreEtcd, restore);
}

const WITHOUT = "peers that are unreachable and powered off or gone, e.g. a,b";

interface NospaceOptions {
  readonly force?: boolean;
  readonly yes?: boolean;
}

async function freeSpace({ cluster, o }: Asked<NospaceOptions>): Promise<number> {
  const report = await cluster.ask((client) => client.rescue.nospace());
  note(nospaceText(report));
  if (report.raisedBy.length === 0 && !o.force) {
    throw new Error(
      "etcd has free space, so there is nothing to do; --force compacts and defragments anyway",
    );
  }
  if (!o.yes) await confirmByName(report.cluster, FREE_SPACE, "--yes");
  const request = { cluster: report.cluster, force: o.force };
  const result = await follow(await cluster.ask((client) => client.rescue.freeSpace(request)));
  print(o.output, result, freedText);
  return EXIT.ok;
}

const FREE_SPACE =
  "The history of all keys is compacted. Then the members are defragmented one at a time; each one is unavailable for a few seconds. " +
  "No key is lost.";

function nospaceText({ raisedBy, databases, silent }: NospaceReport): string {
  const rows = databases.map((d) => [
    d.peer,
    d.isLeader ? "leader" : "follower",
    bytes(d.bytes),
    bytes(d.bytesInUse),
    raisedBy.includes(d.peer) ? "NOSPACE" : "",
  ]);
  const others = raisedBy.filter((name) => !databases.some((d) => d.peer === name));
  return [
    table(["peer", "etcd", "size", "in use", "alarm"], rows),
    ...silent.map(({ peer, error }) => `${peer} is unreachable: ${error}`),
    ...(others.length > 0 ? [`NOSPACE was raised by ${others.join(", ")} as well`] : []),
  ].join("\n");
}

function freedText({ databases, advice }: NospaceResult): string {
  const rows = databases.map((d) => [d.peer, bytes(d.bytesBefore), bytes(d.bytesAfter)]);
  return [table(["peer", "before", "after"], rows), ...(advice ? [`\n${advice}`] : [])].join("\n");
}

interface QuorumOptions {
  readonly from?: string;
  readonly without?: readonly string[];
  readonly rejoin?: boolean;
  readonly yes?: boolean;
}

async function reform({ cluster, o }: Asked<QuorumOptions>): Promise<number> {
  const options = { from: o.from, rejoin: o.rejoin, without: o.without && [...o.without] };
  const plan = await cluster.ask((client) => client.rescue.plan(options));
  await confirm(plan, o);
  const request = { cluster: plan.cluster, ...options };
  const result = await follow(await cluster.ask((client) => client.rescue.reform(request)));
  print(o.output, result, reformedText);
  return EXIT.ok;
}

async function restore({ cluster, o }: Asked<QuorumOptions>, file = ""): Promise<number> {
  const options = { snapshot: basename(file), without: o.without && [...o.without] };
  const plan = await cluster.ask((client) => client.rescue.planRestore(options));
  await confirm(plan, o);
  const request = { cluster: plan.cluster, ...options };
  print(o.output, await follow(await cluster.ask((client) => client.rescue.restore(request))), reformedText);
  return EXIT.ok;
}

async function confirm(plan: ReformPlan, { yes }: QuorumOptions): Promise<void> {
  note(planText(plan));
  if (plan.refusal !== undefined) throw new Error(plan.refusal);
  if (!yes) await confirmByName(plan.cluster, question(plan), "--yes");
}

function planText({ peers, silent, source, warnings }: ReformPlan): string {
  const rows = peers.map((p) => [
    p.peer,
    p.etcd,
    p.revision?.toString() ?? (p.problem ? "unreadable" : "no data"),
    p.snapshot ? `${p.snapshot.file} (revision ${p.snapshot.revision})` : "",
  ]);
  return [
    table(["peer", "etcd", "revision", "snapshot"], rows),
    ...silent.map(({ error }) => `unreachable: ${error}`),
    ...(source ? [`best source: ${sourceText(source)}`] : []),
    ...warnings.map((w) => `note: ${w}`),
  ].join("\n");
}

function question({ peers, source }: ReformPlan): string {
  const names = peers.flatMap((p) => (p.etcd === "none" ? [] : [p.peer])).join(", ");
  return `etcd is rebuilt on ${names} from ${sourceText(source!)}; their old data is kept.`;
}

function sourceText({ kind, peer, revision, file }: RescueSource): string {
  return `${kind === "snapshot" ? `snapshot ${file} of ${peer}` : `the data of ${peer}`} (revision ${revision})`;
}

function reformedText({ members, without, source, file, putAside, movedLog: log }: ReformResult): string {
  const rejoin = `\nOnce ${without.join(", ")} can be reached again: milvus-onprem rescue etcd-quorum --rejoin`;
  return [
    facts([
      ["members", members.join(", ")],
      ["rebuilt from", sourceText(source)],
      ["copy", file],
      ["old data", `${putAside}, in the etcd directory of each peer: delete it once everything works`],
      ...(log?.segments
        ? [["log segments", `${log.segments} (${bytes(log.bytes)}) moved to ${log.folder}`] as const]
        : []),
    ]),
    ...(without.length > 0 ? [rejoin] : []),
    "\ncheck that it works: milvus-onprem status && milvus-onprem smoke",
  ].join("\n");
}

const names = (text: string): string[] =>
  text
    .split(",")
    .map((name) => name.trim())
    .filter(Boolean);

/** Shows each line of progress; returns the result. Throws when the work fails. */
async function follow<R>(progress: Progress<R>): Promise<R> {
  for (;;) {
    const next = await progress.next();
    if (next.done) return next.value;
    note(next.value);
  }
}
