import { inRange, type Range } from "../../lib/backups/portable/keys";
import type { Page } from "../../lib/backups/portable/page";
import { keysOf, queryRows, type Source } from "../../lib/backups/portable/query";

/** Pages as 0.2.0 did: a short page is taken for the last one. */
export async function* scanUntilShortPage(source: Source, { after, to }: Range): AsyncGenerator<Page> {
  const limit = 1_000;
  while (after !== to) {
    const page = await queryRows({ ...source, limit }, inRange(source.key, { after, to }));
    if (page.rows > 0) yield page;
    if (page.rows < limit) return;
    after = keysOf(source, page).at(-1);
  }
}
