import { createInterface } from "node:readline/promises";
import { Writable } from "node:stream";
import { UsageError } from "./exit";

/** Prompts on the terminal without echo. */
export async function askSecret(
  question: string,
  input: NodeJS.ReadableStream = process.stdin,
): Promise<string> {
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const line = createInterface({ input, output: nowhere, terminal: true });
  const gone = new AbortController();
  // Without this, the question would stay open for ever after Ctrl-C or Ctrl-D.
  for (const event of ["SIGINT", "close"]) line.once(event, () => gone.abort());
  process.stderr.write(question);
  try {
    return await line.question("", { signal: gone.signal });
  } catch {
    throw new UsageError("nothing was entered; nothing has been changed");
  } finally {
    line.close();
    process.stderr.write("\n");
  }
}
