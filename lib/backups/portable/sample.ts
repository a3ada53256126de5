import type { CollectionEntry } from "../manifest";
import { comparePage } from "./compare";
import type { EngineContext, Finding } from "./context";
import { inRange } from "./keys";
import { fullName } from "./names";
import type { Page } from "./page";
import { readParquet } from "./parquet";
import { countRows, keysOf, type Source } from "./query";
import { SelfSearch } from "./self-search";
import { fetchFile } from "./verify";

/** Files of a collection whose first page is compared: the first, the last, and some between. */
const SAMPLED_FILES = 8;
/** For each sampled page. */
const SEARCHES = 4;

/** Compares samples of restored collections with their backup, and collects the findings. */
export class Samples {
  /** Rows of which every value was compared. */
  compared = 0;
  /** Searches for a row by its own vector. */
  searches = 0;
  readonly findings: Finding[] = [];

  constructor(
    private readonly ctx: EngineContext,
    private readonly prefix: string,
  ) {}

  /** Rows with new keys can only be counted. */
  async add(entry: CollectionEntry, restored: Source, newKeys = false): Promise<void> {
    const { target, signal } = this.ctx;
    const name = fullName(entry);
    const rows = await countRows(restored, inRange(restored.key, {}));
    if (rows !== entry.rows)
      this.findings.push({ path: name, problem: `${rows} of ${entry.rows} rows were restored` });
    if (newKeys) return;
    const indexes = entry.indexes.map((index) => new SelfSearch(index));
    for (const i of evenly(entry.files.length, SAMPLED_FILES)) {
      const file = entry.files[i]!;
      const source = { ...restored, partition: file.partition };
      for await (const page of readParquet(
        source.fields,
        await fetchFile(target, this.prefix, file, signal),
      )) {
        const problem = await comparePage(source, page);
        if (problem !== undefined) this.findings.push({ path: file.path, problem: `${name}: ${problem}` });
        this.compared += page.rows;
        for (const index of indexes) await searchRows(index, source, page);
        break;
      }
    }
    for (const { index, searches, failures } of indexes) {
      this.searches += searches;
      for (const key of failures) {
        const problem = `${name}: a search by ${index.field} of the row ${restored.key.name} = ${key} does not find it`;
        this.findings.push({ path: entry.files[0]!.path, problem });
      }
    }
  }
}

async function searchRows(by: SelfSearch, source: Source, page: Page): Promise<void> {
  const at = source.fields.findIndex(({ name, type }) => name === by.index.field && type === "FloatVector");
  for (const row of evenly(page.rows, SEARCHES)) {
    const vector = page.columns[at]?.[row];
    if (vector) await by.search(source, keysOf(source, page)[row]!, vector as Uint8Array);
  }
}

/** Up to `most` of `count` positions, with the first and the last. */
function evenly(count: number, most: number): number[] {
  if (count <= most) return Array.from({ length: count }, (_, i) => i);
  return Array.from({ length: most }, (_, i) => Math.round((i * (count - 1)) / (most - 1)));
}
