import { Readable, type Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { RunOptions, RunResult } from "./machine";

/** The command was still running at its deadline. */
export class DeadlineExceeded extends Error {}

/** Bytes that are kept of standard output, and of standard error. */
const OUTPUT_LIMIT = 1024 * 1024;

/** Starts reading a command's output. Call the result to get what was kept of it. */
export function collectOutput(
  stdout: Readable,
  stderr: Readable,
  { onFirstOutput, onOutput }: RunOptions,
): () => Pick<RunResult, "stdout" | "stderr"> {
  const out = new BoundedText(OUTPUT_LIMIT);
  const err = new BoundedText(OUTPUT_LIMIT);
  if (onFirstOutput) stdout.once("data", onFirstOutput);
  stdout.on("data", (chunk: Buffer) => {
    out.add(chunk);
    onOutput?.(chunk, "stdout");
  });
  stderr.on("data", (chunk: Buffer) => {
    err.add(chunk);
    onOutput?.(chunk, "stderr");
  });
  return () => ({ stdout: out.toString(), stderr: err.toString() });
}

/** Sends the input. `fail` is called only if the input can't be read: a command may end before it has read everything. */
export function sendInput(stdin: Writable, input: RunOptions["input"], fail: (error: Error) => void): void {
  if (!(input instanceof Readable)) return void stdin.end(input);
  input.once("error", fail);
  pipeline(input, stdin).catch(() => input.destroy());
}

/** Keeps the last part of a stream: endless output must not fill our memory, and the reason of a failure is at the end. */
export class BoundedText {
  #chunks: Buffer[] = [];
  #length = 0;
  #dropped = 0;

  constructor(private readonly limit: number) {}

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    while (this.#chunks.length > 1 && this.#length - this.#chunks[0]!.length >= this.limit) {
      const { length } = this.#chunks.shift()!;
      this.#length -= length;
      this.#dropped += length;
    }
  }

  toString(): string {
    const kept = Buffer.concat(this.#chunks);
    const over = Math.max(0, kept.length - this.limit);
    const cut = this.#dropped + over;
    return (cut > 0 ? `[${cut} bytes truncated]\n` : "") + kept.subarray(over).toString("utf8");
  }
}
