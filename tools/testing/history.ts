import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

interface Stored {
  /** The files that the last run has yet to pass. */
  pending: string[];
  files: Record<string, { passedAt?: string; failedAt?: string }>;
}

/** The commit at which each file last passed `npm run test:long`. It is saved after every file, so a run can be resumed. */
export class History {
  private readonly stored: Stored;

  constructor(
    private readonly path: string,
    private readonly commit: string,
  ) {
    this.stored = existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : { pending: [], files: {} };
  }

  /** Files of an earlier run stay pending, so that trying one file in between doesn't lose them. */
  begin(files: readonly string[]): void {
    this.stored.pending = [...new Set([...this.stored.pending, ...files])];
    this.save();
  }

  isPending(file: string): boolean {
    return this.stored.pending.includes(file);
  }

  record(file: string, passed: boolean): void {
    const { stored, commit } = this;
    stored.files[file] = passed ? { passedAt: commit } : { ...stored.files[file], failedAt: commit };
    if (passed) stored.pending = stored.pending.filter((other) => other !== file);
    this.save();
  }

  report(files: readonly string[]): string[] {
    return files.map((file) => {
      const { passedAt = "never", failedAt } = this.stored.files[file] ?? {};
      return `  ${passedAt.padEnd(16)}${file}${failedAt ? ` (failed at ${failedAt})` : ""}`;
    });
  }

  private save(): void {
    mkdirSync(dirname(this.path), { recursive: true });
    writeFileSync(`${this.path}.new`, JSON.stringify(this.stored, null, 2));
    renameSync(`${this.path}.new`, this.path);
  }
}
