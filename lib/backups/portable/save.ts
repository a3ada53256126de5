import type { RowFile } from "../manifest";
import { inParallel } from "../parallel";
import { CompletenessCheck } from "./completeness";
import type { EngineContext } from "./context";
import { bytesOf, PageSize, type Page } from "./page";
import { writeParquet } from "./parquet";
import type { Source } from "./query";
import { scanRange } from "./scan";

/** Readers of one collection, each with a page or two in memory. More don't make Milvus faster. */
const READERS = 4;
/** A restore has as many files in memory as it has writers. */
const FILE_BYTES = 8 * 2 ** 20;

/** Reads the rows of a source in parallel, and adds the files that it writes to `files`. */
export async function saveRows(
  ctx: EngineContext,
  source: Source,
  prefix: string,
  files: RowFile[],
  onPage: () => void,
): Promise<CompletenessCheck> {
  const check = new CompletenessCheck(source);
  // All readers share one iterator, so each range is taken once.
  const ranges = (await check.ranges()).values();
  async function* readRanges(signal: AbortSignal): AsyncGenerator<Page, undefined> {
    const size = new PageSize(source.fields);
    for (const range of ranges)
      for await (const page of check.read(range, (from, part) => scanRange(from, part, size))) {
        signal.throwIfAborted();
        yield page;
      }
  }
  await inParallel(READERS, ctx.signal, async (signal) => {
    const pages = readRanges(signal);
    for (let first = await pages.next(); !first.done; first = await pages.next()) {
      const number = String(files.length + 1).padStart(6, "0");
      const path = `data/${source.database}/${source.name}/${number}.parquet`;
      const file = { path, partition: source.partition, rows: 0, bytes: 0, sha256: "" };
      files.push(file);
      const content = writeParquet(source.fields, upToAFile(first.value, pages, file, onPage));
      Object.assign(file, await ctx.target.put(`${prefix}/${path}`, content, signal));
    }
  });
  return check;
}

async function* upToAFile(
  first: Page,
  pages: AsyncGenerator<Page, undefined>,
  file: { rows: number },
  onPage: () => void,
): AsyncGenerator<Page> {
  let bytes = 0;
  for (let page: Page | undefined = first; page;) {
    bytes += bytesOf(page);
    file.rows += page.rows;
    onPage();
    yield page;
    page = bytes < FILE_BYTES ? (await pages.next()).value : undefined;
  }
}
