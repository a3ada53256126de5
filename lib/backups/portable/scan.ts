import { isTooLarge } from "./errors";
import { inRange, type Key, type Range } from "./keys";
import type { Page, PageSize } from "./page";
import { countRows, listKeys, queryRows, type Source } from "./query";

/**
 * Reads the rows of a range, in key order. Each page is a key range that is known to fit into the limit: a result that Milvus has cut off
 * can't be told from a complete one (see listKeys).
 */
export async function* scanRange(source: Source, { after, to }: Range, size: PageSize): AsyncGenerator<Page> {
  while (after !== to) {
    let keys = await nextKeys(source, { after, to });
    if (keys.length === 0) return;
    while (keys.length > 0) {
      const rows = Math.min(size.rows, keys.length);
      const page = await readPage(source, { after, to: keys[rows - 1]! }, rows, size);
      if (!page) continue;
      if (page.rows > 0) yield page;
      [after, keys] = [keys[rows - 1], keys.slice(rows)];
    }
  }
}

/** The lowest keys of a range, without gaps. */
async function nextKeys(source: Source, range: Range): Promise<readonly Key[]> {
  const { keys, limit } = await listKeys(source, inRange(source.key, range));
  for (let length = keys.length; length > 1; length = Math.ceil(length / 2)) {
    const stored = await countRows(source, inRange(source.key, { ...range, to: keys[length - 1] }));
    if (stored <= limit) return keys.slice(0, length);
  }
  return keys.slice(0, 1);
}

/** Returns undefined if the page is too large: the next ones are smaller. */
async function readPage(
  source: Source,
  range: Range,
  rows: number,
  size: PageSize,
): Promise<Page | undefined> {
  try {
    const page = await queryRows(source, inRange(source.key, range), rows === 1);
    size.seen(page);
    return page;
  } catch (error) {
    if (!isTooLarge(error) || rows === 1) throw error;
    size.tooLarge(rows);
    return undefined;
  }
}
