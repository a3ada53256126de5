import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";

export const ROOT = join(__dirname, "..");

export interface ExecOptions {
  cwd?: string;
  env?: NodeJS.ProcessEnv;
  /** Gets each line of its standard output, which then isn't shown. */
  onLine?: (line: string) => void;
}

/** Runs a program, shows its output, and returns its exit code. */
export function run(command: string, args: string[], options: ExecOptions = {}): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: options.cwd ?? ROOT,
      env: { ...process.env, ...options.env },
      stdio: ["ignore", options.onLine ? "pipe" : "inherit", "inherit"],
    });
    if (options.onLine) createInterface(child.stdout!).on("line", options.onLine);
    child.on("error", reject);
    child.on("exit", (code, signal) => resolve(code ?? (signal ? 1 : 0)));
  });
}

/** Like `run`, but throws if the exit code isn't 0. */
export async function must(command: string, args: string[], options: ExecOptions = {}): Promise<void> {
  const code = await run(command, args, options);
  if (code !== 0)
    throw new Error(`${[command, ...args].join(" ")} ended with exit code ${code}; its output is above`);
}

/** A program from node_modules/.bin. */
export const bin = (name: string): string => join(ROOT, "node_modules/.bin", name);

/** The compiler for this project. node_modules/.bin/tsc may be another version, which the tests of the package need. */
export const TSC = join(ROOT, "node_modules/typescript/bin/tsc");
