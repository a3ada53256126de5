import { rm } from "node:fs/promises";
import type { z } from "zod";
import { readIfThere, writeAtomic } from "../../util/files";
import { Serial } from "../../util/serial";

export type Persisted<T> = Pick<StateFile<T>, "load" | "save" | "remove">;

/** State that survives a daemon restart. A missing or corrupt file counts as empty, because supervision must start anyway. */
export class StateFile<T> {
  private readonly writes = new Serial();
  private saved: string | undefined;

  constructor(
    private readonly path: string,
    private readonly schema: z.ZodType<T>,
  ) {}

  async load(): Promise<T | undefined> {
    try {
      return this.schema.parse(JSON.parse((await readIfThere(this.path)) ?? ""));
    } catch {
      return undefined;
    }
  }

  /** Only writes what has changed. */
  save(value: T): Promise<void> {
    const text = JSON.stringify(value);
    return this.writes.run(async () => {
      if (text !== this.saved) await writeAtomic(this.path, text, 0o600);
      this.saved = text;
    });
  }

  remove(): Promise<void> {
    return this.writes.run(() => rm(this.path, { force: true }));
  }
}
