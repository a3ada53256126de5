/** The command line that --ssh runs on the peer. */
import type { Command } from "commander";
import { SSH_OPTIONS } from "./ssh-options";

/** Options about how to reach the peer, which the peer doesn't need. */
const LOCAL = new Set(["ssh", "context", ...SSH_OPTIONS]);

const typed = new WeakMap<Command, string[]>();

/** Records the options of a command and its subcommands as they are typed. Their parsed values can't be turned back into text. */
export function recordOptions(command: Command): void {
  const words: string[] = [];
  typed.set(command, words);
  for (const option of command.options.filter((o) => !LOCAL.has(o.attributeName()))) {
    command.on(`option:${option.name()}`, (value?: string | null) => {
      words.push(option.long!, ...(typeof value === "string" ? [value] : []));
    });
  }
  command.commands.forEach(recordOptions);
}

/** The command line as given, without how to reach the peer. */
export function forwarded(command: Command): string[] {
  const { args, options } = command;
  const isAmbiguous =
    args.some((arg) => arg.startsWith("-")) || options.some((o) => o.variadic || (o.optional && !o.required));
  return [
    ...pathOf(command),
    ...typed.get(command)!,
    ...(isAmbiguous && args.length > 0 ? ["--"] : []),
    ...args,
  ];
}

/** Names of a command and its parents, without the program's. */
function pathOf(command: Command): string[] {
  return command.parent ? [...pathOf(command.parent), command.name()] : [];
}
