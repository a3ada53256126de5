import type { Effect } from "../../plan/step";
import { count, namesText } from "../../plan/text";
import type { FileChange } from "./files";
import { code, fenced, folded, html, plain, table } from "./markdown-text";
import type { ObjectReview } from "./objects";
import type { PeerReview } from "./peers";
import type { ClusterReview, Review, Told } from "./review";
import type { Risk } from "./risks";
import type { StepRow } from "./steps";
import { clusterText, headline, isEmpty, NOTHING, riskText } from "./text";

/** Characters that are left for files. Those that don't fit are only mentioned. */
interface Room {
  left: number;
}

/** Limit for the lines that are shown of one file. */
const MOST_LINES = 400;

function filesMarkdown({ files, peers, fate }: ClusterReview, room: Room): string[] {
  if (files === undefined)
    return [
      "#### Files",
      "",
      "They contain values that are only known during the apply, so they can't be shown.",
    ];
  if (files.length === 0) return [];
  const shown = files.map((file) => ({ file, text: fileMarkdown(file, peers) }));
  const fitting = shown.filter(({ text }) => fits(text, room));
  const left = shown.filter((one) => !fitting.includes(one)).map(({ file }) => file);
  const what =
    fate === "changed"
      ? "Lines that change, secrets masked. A change that several peers have in common is shown once, as the first of them has it."
      : "All files, secrets masked, as the first of their peers has them; the others' differ in names and addresses.";
  return [
    "#### Files",
    "",
    what,
    "",
    ...fitting.flatMap(({ text }) => [...text, ""]),
    ...leftText(left, peers),
  ];
}

function fits(text: readonly string[], room: Room): boolean {
  const size = text.join("\n").length + 2;
  if (size > room.left) return false;
  room.left -= size;
  return true;
}

function fileMarkdown(file: FileChange, order: readonly string[]): string[] {
  const { name, peers, kind, lines } = file;
  const cut = lines.length - MOST_LINES;
  const body = cut > 0 ? [...lines.slice(0, MOST_LINES), `… ${count(cut, "more line")}`] : lines;
  const summary = `<code>${html(name)}</code> on ${html(namesText(peers, order))}: ${countsOf(file)}`;
  return folded(summary, fenced(kind === "new" ? "" : "diff", body));
}

function countsOf({ kind, added, removed }: FileChange): string {
  if (kind === "new") return `new, ${count(added, "line")}`;
  if (kind === "gone") return `gone, ${count(removed, "line")}`;
  return `${added} added, ${removed} removed`;
}

function leftText(left: readonly FileChange[], order: readonly string[]): string[] {
  if (left.length === 0) return [];
  const told = left.map(({ name, peers }) => `${name} on ${namesText(peers, order)}`);
  return [`Too long to be shown here, see the plan itself: ${plain(told.join("; "))}.`, ""];
}

/** The steps as a table. It only says what clients notice if the cluster has clients. */
function stepsMarkdown({ steps: { rows, presumed }, fate }: ClusterReview): string[] {
  if (fate === "destroyed" || fate === "forgotten") return [];
  if (rows.length === 0 && presumed) return ["The steps are only known during the apply."];
  if (rows.length === 0) return ["No step: nothing is restarted and no file is written."];
  const head = ["#### Steps", "", ...(fate in FORMING ? [FORMING[fate]!, ""] : [])];
  const note = presumed
    ? ["", "The plan leaves the steps open until addresses are known; these are computed from what is."]
    : [];
  return [...head, ...(fate === "changed" ? changing(rows) : forming(rows)), ...note];
}

const FORMING: Readonly<Record<string, string>> = {
  created: "There is nothing yet that clients could notice.",
  replaced: "The old cluster is gone before the first one.",
};

function forming(rows: readonly StepRow[]): string[] {
  return table(
    ["#", "step"],
    rows.map(({ title }, i) => [String(i + 1), plain(title)]),
  );
}

/** The last column is only there if a step can't be undone. */
function changing(rows: readonly StepRow[]): string[] {
  const lasting = rows.some(({ irreversible }) => irreversible !== undefined);
  return table(
    ["#", "step", "reads", "writes", "what is noticed", ...(lasting ? ["cannot be undone"] : [])],
    rows.map(({ title, impact, irreversible }, i) => [
      String(i + 1),
      plain(title),
      ...(impact
        ? [EFFECTS[impact.reads], EFFECTS[impact.writes], plain(impact.detail)]
        : ["?", "?", "not known to this release"]),
      ...(lasting ? [plain(irreversible ?? "")] : []),
    ]),
  );
}

const EFFECTS: Readonly<Record<Effect, string>> = { none: "–", stall: "wait", stop: "**stop**" };

/** Invisible in every comment. Workflows use it to find the comment that they replace. */
export const MARKER = "<!-- milvus-onprem review -->";

/** GitHub accepts comments of 65,536 characters; a workflow may add a line of its own. */
const MOST_CHARACTERS = 64_000;

/** The review as a comment on a pull request. */
export function markdown(review: Review): string {
  if (isEmpty(review)) return `${NOTHING} ${MARKER}`;
  const bare = comment(review, { left: 0 });
  const room = { left: Math.max(0, MOST_CHARACTERS - bare.length) };
  return comment(review, room);
}

function comment(review: Review, room: Room): string {
  const { clusters, risks, others } = review;
  const blocks = [
    [MARKER],
    [`## Milvus: ${headline(review)}`],
    ...alert(
      "CAUTION",
      risks.filter(({ level }) => level === "error"),
    ),
    ...alert(
      "WARNING",
      risks.filter(({ level }) => level === "warning"),
    ),
    peersMarkdown(review.peers),
    objectsMarkdown(review.objects),
    ...clusters.flatMap((cluster) => clusterMarkdown(cluster, room)),
    others > 0 ? [`Resources of other providers that change: ${others}. They are not reviewed here.`] : [],
  ];
  return blocks
    .filter((block) => block.length > 0)
    .map((block) => block.join("\n").trim())
    .join("\n\n");
}

function alert(kind: string, risks: readonly Risk[]): string[][] {
  if (risks.length === 0) return [];
  const told = risks.map(
    (risk) => `> - ${risk.address ? `${code(risk.address)}: ` : ""}${plain(riskText(risk))}`,
  );
  return [[`> [!${kind}]`, ...told]];
}

function peersMarkdown(peers: readonly PeerReview[]): string[] {
  const rows = peers
    .filter(({ fate }) => fate !== "unchanged")
    .map(({ resource, name, address, fate }) => [
      code(resource),
      plain(name),
      plain(address ?? "only known during the apply"),
      fate === "replaced" || fate === "destroyed" ? `**${fate}**` : fate,
    ]);
  return rows.length === 0 ? [] : table(["resource", "peer", "address", "is"], rows);
}

function objectsMarkdown(objects: readonly ObjectReview[]): string[] {
  const rows = objects
    .filter(({ fate }) => fate !== "unchanged")
    .map(({ kind, name, fate, steps }) => [`${kind} ${code(name)}`, fate, steps.map(plain).join("<br>")]);
  return rows.length === 0 ? [] : table(["in Milvus", "is", "steps"], rows);
}

function clusterMarkdown(cluster: ClusterReview, room: Room): string[][] {
  const head = [`### ${code(cluster.address)}: ${plain(clusterText(cluster))}`];
  const { fate, changed } = cluster;
  if (fate === "unchanged") return [head];
  return [
    head,
    changed.length > 0 ? [`Attributes with another value: ${changed.map(code).join(", ")}.`] : [],
    stepsMarkdown(cluster),
    pictureMarkdown(cluster),
    ...(fate === "destroyed" || fate === "forgotten"
      ? []
      : [
          toldMarkdown("What the layout survives", cluster.survives),
          toldMarkdown("How links are protected", cluster.links),
        ]),
    filesMarkdown(cluster, room),
  ];
}

function pictureMarkdown({ picture }: ClusterReview): string[] {
  if (picture.length === 0) return [];
  const colours = LEGEND.filter(([mark]) => picture.some((line) => line.startsWith(`  classDef ${mark} `)));
  const legend = colours.length === 0 ? [] : ["", `Colours: ${colours.map(([, text]) => text).join(", ")}.`];
  return ["#### Picture", "", ...fenced("mermaid", picture), ...legend];
}

const LEGEND = [
  ["added", "green: added"],
  ["removed", "red, dashed: removed"],
  ["changed", "yellow: changed or restarted"],
] as const;

/** All lines of a new cluster, or only those that change. */
function toldMarkdown(title: string, { before, after }: Told): string[] {
  if (!after) return [];
  if (!before)
    return folded(
      title,
      after.map((line) => `- ${plain(line)}`),
    );
  const gone = before.filter((line) => !after.includes(line)).map((line) => `- ${line}`);
  const come = after.filter((line) => !before.includes(line)).map((line) => `+ ${line}`);
  if (gone.length + come.length === 0) return [];
  return [`#### ${title}`, "", ...fenced("diff", [...gone, ...come])];
}
