import { Argument, type Command } from "commander";
import { bash, fish, zsh, type Script } from "../completion/scripts";
import { places } from "../completion/walk";
import { EXIT } from "../exit";
import { outputOption } from "../options";
import { type OutputFormat, print } from "../output";

const SHELLS: Readonly<Record<string, (script: Script) => string>> = { bash, zsh, fish };

export function addCompletion(program: Command): void {
  program
    .command("completion")
    .description("print a shell completion script")
    .addArgument(new Argument("<shell>").choices(Object.keys(SHELLS)))
    .addOption(outputOption())
    .action((shell: string, { output }: { output: OutputFormat }) => {
      const script = SHELLS[shell]!({ program: program.name(), places: places(program) });
      print(output, { shell, script }, () => script.trimEnd());
      process.exitCode = EXIT.ok;
    });
}
