import type { Command, Option } from "commander";
import { createProgram } from "../../../lib/cli/main";
import { forwarded } from "../../../lib/cli/forward";

/** What --ssh runs on the peer for a command line. The command itself doesn't run. */
function remote(...argv: string[]): string[] {
  const program = createProgram();
  let found: string[] = [];
  const note = (command: Command): void => {
    command.action(() => void (found = forwarded(command)));
    command.commands.forEach(note);
  };
  program.commands.forEach((c) => (c.commands.length > 0 ? c.commands.forEach(note) : note(c)));
  program.parse(argv, { from: "user" });
  return found;
}

test.each([
  [["smoke", "--ssh", "a@b", "--identity-file", "k", "--host-key", "h"], ["smoke"]],
  [
    ["status", "-o", "json", "--ssh", "a@b"],
    ["status", "--output", "json"],
  ],
  [
    ["jobs", "show", "--ssh", "a@b", "7"],
    ["jobs", "show", "7"],
  ],
  [
    ["logs", "proxy", "--peer", "peer-2", "-f", "--tail", "5", "--ssh", "a@b"],
    ["logs", "--peer", "peer-2", "--follow", "--tail", "5", "proxy"],
  ],
  [
    ["wait", "--timeout", "2m", "--ssh", "a@b"],
    ["wait", "--timeout", "2m"],
  ],
  [
    ["maintenance", "--apply", "--ssh", "a@b"],
    ["maintenance", "--apply"],
  ],
])("%j runs as %j on the peer", (argv, there) => {
  expect(remote(...argv)).toEqual(there);
});

const leaves = (command: Command, path: string[] = []): [string[], Command][] =>
  command.commands.flatMap((c) => [
    [[...path, c.name()], c] as [string[], Command],
    ...leaves(c, [...path, c.name()]),
  ]);

/** Options and arguments as a command gets them. */
function parsed(argv: string[]): { options: object; args: unknown[]; forwarded: string[] } {
  const program = createProgram();
  let found!: Command;
  for (const [, command] of leaves(program).filter(([, c]) => c.options.some((o) => o.long === "--ssh")))
    command.action(() => void (found = command));
  program.parse(argv, { from: "user" });
  const { ssh: _, ...options } = found.opts();
  return { options, args: found.processedArgs, forwarded: forwarded(found) };
}

/** The first of some awkward values that an option accepts. */
function valuesFor({ argChoices, parseArg }: Option): string[] {
  const accepts = (value: string): boolean => {
    try {
      return parseArg?.(value, undefined as never) !== null;
    } catch {
      return false;
    }
  };
  return (
    argChoices?.slice(-1) ??
    ["it's=a b,c", "d=e", "7", "2m", "a".repeat(64), "/a b"].filter(accepts).slice(0, 2)
  );
}

const LOCAL = /^--(ssh|context|identity-file|host-key|jump.*|passphrase-file|sudo-password-file)$/;
const remotes = leaves(createProgram()).filter(([, c]) => c.options.some((o) => o.long === "--ssh"));

test.each(remotes.map(([path, command]) => [path.join(" "), command] as const))(
  "every option of %s means the same on the peer",
  (path, command) => {
    const args = command.registeredArguments.map((a) => a.argChoices?.[0] ?? "7");
    const mandatory = command.options.filter((o) => o.mandatory).flatMap((o) => [o.long!, valuesFor(o)[0]!]);
    for (const option of command.options.filter((o) => !LOCAL.test(o.long!))) {
      const typed =
        option.isBoolean() || option.negate
          ? [option.long!]
          : valuesFor(option).flatMap((v) => [option.long!, v]);
      expect(typed).toContain(option.long);
      const here = parsed([...path.split(" "), ...args, ...mandatory, ...typed, "--ssh", "a@b"]);
      expect(parsed(here.forwarded)).toEqual(here);
    }
  },
);

test.each([
  ["restore-backup nightly --rename a=b --rename c=d", "restore-backup --rename a=b --rename c=d nightly"],
  ["reboot --peer peer-1 peer-2", "reboot --peer peer-1 --peer peer-2"],
  ["create-backup nightly -J u@j --passphrase-file p --sudo-password-file s", "create-backup nightly"],
])("%s runs as %s on the peer", (here, there) => {
  expect(remote(...here.split(" "), "--ssh", "a@b").join(" ")).toBe(there);
});

test("no option takes a secret, because other users can see arguments", () => {
  const options = (c: Command): string[] => [
    ...c.options.filter((o) => o.required || o.optional).map((o) => o.long!),
    ...c.commands.flatMap(options),
  ];
  const secretive = options(createProgram()).filter((o) => /token|password|secret|key/.test(o));
  expect(secretive.filter((o) => !/file|host-key/.test(o))).toEqual([]);
});
