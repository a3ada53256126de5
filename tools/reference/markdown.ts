/** One line of a table: a property, or an attribute. */
export interface Row {
  readonly name: string;
  /** Markdown. */
  readonly type: string;
  /** Undefined if it must be given. */
  readonly default?: string;
  readonly text: string;
}

/** Required properties first. */
export function requiredFirst(rows: readonly Row[]): Row[] {
  const isRequired = (row: Row): boolean => row.default === undefined;
  return [...rows.filter(isRequired), ...rows.filter((row) => !isRequired(row))];
}

/** Table of values that users can set. */
export function inputTable(rows: readonly Row[]): string {
  const cells = rows.map((row) => [code(row.name), row.type, valueText(row.default ?? "required"), row.text]);
  return table(["Name", "Type", "Default", "Meaning"], cells);
}

/** Table of values that users can read. */
export function outputTable(rows: readonly Row[]): string {
  const cells = rows.map((row) => [code(row.name), row.type, row.text]);
  return table(["Output", "Type", "Meaning"], cells);
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [head, head.map(() => "---"), ...rows.map((row) => row.map(cell))];
  return lines.map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

/** Lines and pipes would end a cell. */
const cell = (text: string): string => withLinks(text).replace(/\s+/g, " ").replace(/\|/g, "\\|");

/** Makes links of the names of other pages. */
export const withLinks = (text: string): string =>
  text.replace(
    /docs\/([a-z-]+)\/([a-z-]+)\.md/g,
    (_, folder: string, page: string) => `[${page.replaceAll("-", " ")}](../${folder}/${page}.md)`,
  );

export const code = (text: string): string => `\`${text}\``;

/** A link to a heading of the same page. */
export const linkTo = (heading: string, text = code(heading)): string => `[${text}](#${anchorOf(heading)})`;

/** GitHub's anchor for a heading. */
export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\w -]/g, "")
    .replace(/ /g, "-");
}

/** Formats values as code, and leaves other text as it is. */
const valueText = (text: string): string => (valueOf(text) === undefined ? text : code(text));

/** The value that a default states; undefined if it is described in words. */
export function valueOf(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}
