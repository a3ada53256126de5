import { join } from "node:path";
import { readIfThere, writeAtomic } from "../../util/files";

/**
 * The components that the watchdog has stopped for a crash backoff. Without this record, the next watchdog would take them for stopped by an
 * operator, and never start them. A reboot empties the run directory, but then Docker starts them.
 */
export class Backoffs {
  private readonly file: string;
  private saved: string | undefined;

  constructor(runDir: string) {
    this.file = join(runDir, "backoff");
  }

  async load(): Promise<string[]> {
    this.saved = (await readIfThere(this.file)) ?? "";
    return this.saved.split("\n").filter(Boolean);
  }

  async save(services: readonly string[]): Promise<void> {
    const content = services.join("\n");
    if (content === this.saved) return;
    await writeAtomic(this.file, content, 0o600);
    this.saved = content;
  }
}
