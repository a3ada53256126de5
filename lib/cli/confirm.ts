import { createInterface } from "node:readline/promises";
import { UsageError } from "./exit";

/** Asks a person to type a name. Without a terminal it throws, and the error names the option for scripts. */
export async function confirmByName(name: string, question: string, option: string): Promise<void> {
  if (!process.stdin.isTTY)
    throw new UsageError(`this needs a confirmation, and there is no terminal to prompt on: use ${option}`);
  const line = createInterface({ input: process.stdin, output: process.stderr });
  const typed = await line.question(`${question} Type ${name} to continue: `);
  line.close();
  if (typed.trim() !== name) throw new Error("not confirmed; nothing has been changed");
}
