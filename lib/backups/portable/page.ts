import type { FieldEntry } from "../manifest";
import type { Value } from "./types";

/** Some rows, by column. The columns are in the order of the fields. */
export interface Page {
  readonly rows: number;
  readonly columns: readonly (readonly Value[])[];
}

/** A page takes about ten times that in memory, with JavaScript's numbers and the message. Larger ones are not faster. */
const PAGE_BYTES = 512 * 1024;
/** Before the size of a row is known. */
const FIRST_ROWS = 64;
/** An array element can take 1 byte in a response and 100 on the heap, so the response size doesn't bound these. */
const MAX_ELEMENTS = 2 ** 18;

/** How many rows to request, so that a page has about PAGE_BYTES. */
export class PageSize {
  rows: number;
  private readonly maxRows: number;

  constructor(fields: readonly FieldEntry[]) {
    const elements = fields.reduce((sum, { params }) => sum + Number(params.max_capacity ?? 1), 0);
    this.maxRows = Math.ceil(MAX_ELEMENTS / elements);
    this.rows = Math.min(FIRST_ROWS, this.maxRows);
  }

  /** Shrinks at once, but grows gradually: small rows say little about the next ones. */
  seen(page: Page): void {
    if (page.rows === 0) return;
    const fitting = Math.floor((PAGE_BYTES * page.rows) / bytesOf(page));
    this.rows = Math.max(1, Math.min(fitting, this.rows * 4, this.maxRows));
  }

  /** A response with this many rows was rejected. */
  tooLarge(rows: number): void {
    this.rows = Math.min(FIRST_ROWS, Math.ceil(rows / 4));
  }
}

export function filterRows(page: Page, keep: (row: number) => boolean): Page {
  const columns = page.columns.map((column) => column.filter((_, row) => keep(row)));
  return { rows: columns[0]!.length, columns };
}

export function joinPages(pages: readonly Page[]): Page {
  const columns = pages[0]!.columns.map((_, i) => pages.flatMap((page) => page.columns[i]!));
  return { rows: columns[0]!.length, columns };
}

/** Splits a page that is too large for one request. Backups of 0.2.0 and earlier can have pages of 100 MB. */
export function* splitPage(page: Page): Generator<Page> {
  if (page.rows === 1 || bytesOf(page) <= 2 * PAGE_BYTES) return yield page;
  yield* splitPage(filterRows(page, (row) => row < page.rows / 2));
  yield* splitPage(filterRows(page, (row) => row >= page.rows / 2));
}

export function bytesOf({ columns }: Pick<Page, "columns">): number {
  let sum = 0;
  for (const column of columns) for (const value of column) sum += sizeOf(value);
  return sum;
}

function sizeOf(value: Value): number {
  if (typeof value === "string" || value instanceof Uint8Array) return Buffer.byteLength(value) + 4;
  return Array.isArray(value) ? value.reduce((sum: number, v: Value) => sum + sizeOf(v), 4) : 8;
}
