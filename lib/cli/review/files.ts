import { structuredPatch } from "diff";

/** Diffing takes quadratic time in the number of edits. Beyond the limit, all lines are replaced. */
const DIFF_OPTIONS = { context: 3, maxEditLength: 2_000 };

/** A unified diff without its file names; empty for equal texts. */
export function unifiedDiff(before: string, after: string): string[] {
  const [old, next] = [split(before), split(after)];
  const text = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join("");
  const range = (start: number, count: number): string => `${count === 0 ? start - 1 : start},${count}`;
  const patch = structuredPatch("", "", text(old), text(next), "", "", DIFF_OPTIONS);
  if (!patch)
    return [
      `@@ -${range(1, old.length)} +${range(1, next.length)} @@`,
      ...old.map((line) => `-${line}`),
      ...next.map((line) => `+${line}`),
    ];
  return patch.hunks.flatMap((h) => [
    `@@ -${range(h.oldStart, h.oldLines)} +${range(h.newStart, h.newLines)} @@`,
    ...h.lines,
  ]);
}

function split(text: string): string[] {
  return text === "" ? [] : text.replace(/\n$/, "").split("\n");
}

/** How a rendered file changes, with all peers where it changes in the same way. */
export interface FileChange {
  readonly name: string;
  /** Peers with this change. The lines are those of the first one. */
  readonly peers: readonly string[];
  readonly kind: "new" | "gone" | "changed";
  readonly added: number;
  readonly removed: number;
  /** A unified diff, or all lines of a new file. */
  readonly lines: readonly string[];
}

type Files = ReadonlyMap<string, string>;

/** Compares the files before and after a change, by "peer/file". */
export function fileChanges(before: Files, after: Files): FileChange[] {
  const paths = [...new Set([...before.keys(), ...after.keys()])];
  const found = paths.flatMap((path) => changeOf(path, before.get(path), after.get(path)));
  const alike = new Map<string, FileChange>();
  for (const file of found) {
    const key = keyOf(file);
    const first = alike.get(key);
    alike.set(key, first ? { ...first, peers: [...first.peers, ...file.peers] } : file);
  }
  return [...alike.values()].sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
}

function changeOf(path: string, before: string | undefined, after: string | undefined): FileChange[] {
  if (before === after) return [];
  const [peer, ...rest] = path.split("/");
  const diff = unifiedDiff(before ?? "", after ?? "");
  const count = (mark: string): number => diff.filter((line) => line.startsWith(mark)).length;
  const kind = before === undefined ? "new" : after === undefined ? "gone" : "changed";
  const lines = kind === "new" ? diff.slice(1).map((line) => line.slice(1)) : diff;
  return [{ name: rest.join("/"), peers: [peer!], kind, added: count("+"), removed: count("-"), lines }];
}

/** Files with the same key change alike. For new files the name is enough, because they only differ in names and addresses. */
function keyOf({ name, kind, lines }: FileChange): string {
  const changes = kind === "changed" ? lines.filter((line) => /^[-+]/.test(line)) : [];
  return JSON.stringify([name, kind, changes]);
}
