import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { createProgram } from "../../../lib/cli/main";

const ROOT = join(__dirname, "../../..");
const text = readFileSync(join(ROOT, "docs/reference/cli.md"), "utf8");
const byHand = readFileSync(join(ROOT, "docs/getting-started/without-terraform.md"), "utf8");
/** The docs describe these once for all commands. */
const COMMON = new Set([
  "--output",
  "--context",
  "--ssh",
  "--identity-file",
  "--host-key",
  "--jump",
  "--jump-host-key",
  "--passphrase-file",
  "--sudo-password-file",
  "--detach",
]);

/** The options of these commands may be in docs/getting-started/without-terraform.md. */
const BY_HAND = ["init", "join", "preflight", "teardown"];

/** Text below each heading of a command, to the next heading. */
const sections = new Map(
  text
    .split(/^#{2,3} /m)
    .map((part): [string, string] => [part.slice(0, part.indexOf("\n")), part.slice(part.indexOf("\n"))]),
);

/** Commands without subcommands, with their full names. */
function leaves(command: Command, path: string[] = []): [string, Command][] {
  if (command.commands.length === 0) return [[path.join(" "), command]];
  return command.commands.flatMap((c) => leaves(c, [...path, c.name()]));
}
const commands = leaves(createProgram());

/** The command's own section, or its row in a table. */
function aboutCommand(path: string): string | undefined {
  const isRow = (line: string): boolean => new RegExp(`^\\| \`${path}[ \`]`).test(line);
  return sections.get(path) ?? text.split("\n").find(isRow);
}

test.each(commands)("docs/reference/cli.md describes `%s` and names its options", (path, command) => {
  const about = aboutCommand(path);
  expect(about).toBeDefined();
  const told = BY_HAND.includes(path) ? about + byHand : about!;
  const options = command.options.map((o) => o.long!).filter((long) => !COMMON.has(long));
  expect(options.filter((long) => !told.includes(long))).toEqual([]);
});

test("docs/reference/cli.md describes the common options", () => {
  for (const option of COMMON) expect(text).toContain(option);
});

test("every command can print JSON, except daemon and wrapper", () => {
  const without = commands.filter(([, c]) => !c.options.some((o) => o.long === "--output"));
  expect(without.map(([path]) => path)).toEqual(["daemon", "wrapper"]);
});
