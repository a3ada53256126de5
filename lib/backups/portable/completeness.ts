import { inRange, literal, MAX_INT64, oneOf, type Key, type Range } from "./keys";
import { fullName } from "./names";
import { bytesOf, filterRows, type Page } from "./page";
import { countRows, keysOf, listKeys, type Source } from "./query";

/** Reads the rows of a range, in key order. The check doesn't trust it. */
export type Reader = (source: Source, range: Range) => AsyncIterable<Page>;

/** Concurrent writes can make two queries disagree. A difference that lasts this many attempts is real. */
const ATTEMPTS = 8;
/** Keys in one filter expression. */
const LOOKUP_KEYS = 1_024;
/** Saved keys are checked, and forgotten, when they reach this size. */
const UNCHECKED_BYTES = 512 * 1024;

/**
 * Checks what a backup reads against count(*) of its source. Equal counts settle a key range. Otherwise the source is queried for keys that
 * weren't saved: if there are none, the difference is due to duplicates or deletes.
 */
export class CompletenessCheck {
  /** Includes each copy of a duplicate key. */
  sourceRows = 0;
  /** Keys that Milvus counts, but that no query returns. */
  readonly unreadableKeys: string[] = [];

  constructor(private readonly source: Source) {}

  /** Adjacent ranges that cover all rows that exist now. They are fixed before the first read, so a backup ends under constant inserts. */
  async ranges(): Promise<Range[]> {
    const ranges: Range[] = [];
    const to = await this.readableUpTo();
    for (let misses = 0; ;) {
      const source = this.sourceFor(misses);
      const after = ranges.at(-1)?.to;
      if (after !== undefined && after === to) return ranges;
      const beyond = inRange(source.key, { after, to });
      const rows = await countRows(source, beyond);
      if (rows === 0) return ranges;
      const { keys, limit } = await listKeys(source, beyond);
      if (keys.length === 0) {
        if (++misses === ATTEMPTS)
          throw this.incomplete(`Milvus counts ${rows} rows with ${beyond}, but returns none`);
        continue;
      }
      const range = { after, to: keys.at(-1)! };
      ranges.push(range);
      if (rows <= limit / 2 && (await countRows(source, inRange(source.key, range))) >= rows) return ranges;
    }
  }

  /** Passes on the pages of a range, and adds rows that were written behind the reader. Throws if the reader skips a row. */
  async *read({ after, to }: Range, reader: Reader): AsyncGenerator<Page> {
    let [saved, bytes]: [Key[], number] = [[], 0];
    for await (const page of reader(this.source, { after, to })) {
      const keys = keysOf(this.source, page);
      saved.push(...keys);
      bytes += bytesOf({ columns: [keys] });
      yield page;
      if (bytes < UNCHECKED_BYTES) continue;
      yield* this.check({ after, to: saved.at(-1)! }, saved, reader);
      [after, saved, bytes] = [saved.at(-1), [], 0];
    }
    if (after !== to) yield* this.check({ after, to }, saved, reader);
  }

  /** Milvus merges results with 2^63-1 as a sentinel, and so drops that key (SelectMinPK in pkg/util/typeutil, 2.3 to 2.5). */
  private async readableUpTo(): Promise<Key | undefined> {
    const { source } = this;
    if (source.key.type !== "Int64") return undefined;
    const largest = oneOf(source.key, [MAX_INT64]);
    const rows = await countRows(source, largest);
    if (rows === 0 || (await listKeys(source, largest)).keys.length > 0) return undefined;
    this.sourceRows += rows;
    this.unreadableKeys.push(String(MAX_INT64));
    return MAX_INT64 - 1n;
  }

  private async *check(range: Range, saved: readonly Key[], reader: Reader): AsyncGenerator<Page> {
    const rows = await countRows(this.source, inRange(this.source.key, range));
    this.sourceRows += rows;
    if (rows === saved.length) return;
    const unsaved = new Set<Key>();
    for (let i = 0; i === 0 || i < saved.length; i += LOOKUP_KEYS) {
      const keys = saved.slice(i, i + LOOKUP_KEYS);
      const to = i + LOOKUP_KEYS < saved.length ? keys.at(-1)! : range.to;
      for (const key of await this.otherKeys({ after: saved[i - 1] ?? range.after, to }, keys))
        unsaved.add(key);
    }
    if (unsaved.size > 0) yield* this.readAgain(range, unsaved, reader);
  }

  /** The keys that the source has in a range, besides these. */
  private async otherKeys(range: Range, saved: readonly Key[]): Promise<Key[]> {
    const within = inRange(this.source.key, range);
    const known = [...saved];
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const source = this.sourceFor(attempt);
      const others = known.length === 0 ? within : `${within} && not ${oneOf(source.key, known)}`;
      const rows = await countRows(source, others);
      const { keys } = rows === 0 ? { keys: [] } : await listKeys(source, others);
      known.push(...keys);
      if ((await countKeys(source, keys)) >= rows) return known.slice(saved.length);
    }
    throw this.incomplete(`Milvus counts more rows with ${within} than it returns`);
  }

  /** A row that exists before and after a read, and isn't in its result, is no concurrent write. */
  private async *readAgain(range: Range, unsaved: Set<Key>, reader: Reader): AsyncGenerator<Page> {
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const source = this.sourceFor(attempt);
      for await (const page of reader(source, range)) {
        const wanted = keysOf(source, page).map((key) => unsaved.delete(key));
        if (wanted.includes(true)) yield filterRows(page, (row) => wanted[row]!);
        if (unsaved.size === 0) return;
      }
      if ((await countKeys(source, [...unsaved])) === 0) return;
    }
    const [first] = unsaved;
    throw this.incomplete(
      `at least ${unsaved.size} rows were not read, such as ${this.source.key.name} = ${literal(first!)}`,
    );
  }

  /** Two queries can go to different replicas, of which one lags. So retries are strongly consistent. */
  private sourceFor(attempt: number): Source {
    return attempt === 0 ? this.source : { ...this.source, from: undefined };
  }

  private incomplete(problem: string): Error {
    const { partition } = this.source;
    return new Error(
      `the backup of ${fullName(this.source)}${partition ? ` (partition ${partition})` : ""} is incomplete: ${problem}. ` +
        "Check that Milvus is healthy and retry; if it fails again, use the engine milvus-backup and report a bug",
    );
  }
}

async function countKeys(source: Source, keys: readonly Key[]): Promise<number> {
  return keys.length === 0 ? 0 : countRows(source, oneOf(source.key, keys));
}
