/** Rows are read page by page, each of them exactly once, whatever Milvus does meanwhile. */
import { PageSize, splitPage } from "../../../lib/backups/portable/page";
import { keysOf, MAX_ROWS } from "../../../lib/backups/portable/query";
import fc from "../../support/property";
import { Broken, field, refusal } from "./fake-server";
import { read, respond, scanner, sorted, sourceWith, upTo, type Query } from "./segments";

const answer = (keys: readonly number[], request: Query) => respond([keys], request);

test("reads every key without the check's help, however duplicates are spread over segments", async () => {
  const segment = fc.array(fc.nat(30), { maxLength: 60, size: "max" });
  const holds = fc.asyncProperty(
    fc.array(segment, { maxLength: 4 }),
    fc.integer({ min: 1, max: 12 }),
    async (segments, limit) => {
      const source = sourceWith((request) => respond(segments, request), limit);
      const found: number[] = [];
      for await (const page of scanner(source)(source, { to: 99n }))
        found.push(...keysOf(source, page).map(Number));
      expect(found).toEqual(sorted(new Set(segments.flat())));
    },
  );
  await fc.assert(holds, { numRuns: 300 });
});

test.each([0, 1, 64, 65, MAX_ROWS, MAX_ROWS + 1, 3 * MAX_ROWS])(
  "reads each of %i rows once",
  async (count) => {
    const keys = upTo(count);
    const scan = sourceWith((request) => answer(keys, request));
    expect(await read(scan)).toEqual(keys);
  },
);

test("every query sees all rows from before the start, in the order of their keys", async () => {
  const asked: Query[] = [];
  await read(sourceWith((request) => (asked.push(request), answer(upTo(100), request))));
  expect(new Set(asked.map((q) => q.guarantee_timestamp))).toEqual(new Set(["77"]));
  for (const { query_params } of asked.filter((q) => q.output_fields[0] !== "count(*)")) {
    expect(query_params).toContainEqual({ key: "iterator", value: "False" });
  }
});

test("misses no row, and comes to an end, while others are being inserted", async () => {
  const keys = upTo(500).map((i) => i * 1000);
  const before = [...keys];
  let next = 0;
  const scan = sourceWith((request) => {
    // Each query adds a row between the others, and one above them.
    keys.push(next++ * 1000 + 1, 1_000_000 + next);
    return answer(keys, request);
  });
  const found = await read(scan);
  expect(before.filter((key) => !found.includes(key))).toEqual([]);
  expect(found).toHaveLength(new Set(found).size);
});

test.each([
  "query results exceed the maxOutputSize Limit 104857600",
  "query results exceed the limit size",
  "Received message larger than max (3000000 vs 2097152)",
])("reads smaller pages after: %s", async (reason) => {
  const scan = sourceWith((request) => {
    const response = answer(upTo(300), request);
    const texts = response.fields_data[0]!.scalars.string_data?.data ?? [];
    return texts.length <= 20 ? response : refusal("UnexpectedError", reason);
  });
  expect(await read(scan)).toEqual(upTo(300));
});

test.each([
  ["IllegalArgument", "invalid parameter", "invalid parameter"],
  ["CollectionNotExists", "collection not found", "not found"],
  ["UnexpectedError", "cannot parse expression: x", "cannot parse"],
  ["UnexpectedError", "field text is not loaded", "Load the collection with all fields"],
])("doesn't retry %s: %s", async (code, reason, message) => {
  const query = jest.fn(() => refusal(code, reason));
  await expect(read(sourceWith(query))).rejects.toThrow(message);
  expect(query).toHaveBeenCalledTimes(1);
});

test("reports Milvus' limit if a single row is too large", async () => {
  const scan = sourceWith((request) =>
    request.output_fields.length === 1
      ? answer(upTo(3), request)
      : refusal("UnexpectedError", "query results exceed the maxOutputSize Limit 104857600"),
  );
  await expect(read(scan)).rejects.toThrow("read default/c: query results exceed the maxOutputSize Limit");
});

test("retries a read that fails", async () => {
  let calls = 0;
  const scan = sourceWith((request) => {
    calls++;
    if (calls === 2) throw new Broken("14 UNAVAILABLE: gone");
    return calls === 3 ? refusal("UnexpectedError", "collection not loaded") : answer(upTo(10), request);
  });
  expect(await read(scan)).toEqual(upTo(10));
});

test("refuses rows that are out of order, because others could be missing", async () => {
  const backwards = (request: Query) => {
    const { fields_data } = answer(upTo(10), request);
    for (const { scalars } of fields_data) scalars.long_data?.data.reverse();
    return { fields_data };
  };
  await expect(read(sourceWith(backwards))).rejects.toThrow(/not in the order of their primary keys/);
});

test("fails if Milvus leaves out a column", async () => {
  const without = (request: Query) => {
    const { fields_data } = answer(upTo(10), request);
    return { fields_data: fields_data.filter(({ field_name }) => field_name !== "text") };
  };
  await expect(read(sourceWith(without))).rejects.toThrow("read default/c: Milvus sent no values of text");
});

test("pages shrink at once, and grow gradually to as many rows as fit", () => {
  const size = new PageSize([field("text", "VarChar")]);
  const seen = (length: number) => {
    size.seen({ rows: 1, columns: [["x".repeat(length - 4)]] });
    return size.rows;
  };
  expect([512, 512, 512, 8192, 4, 10_000_000].map(seen)).toEqual([256, 1024, 1024, 64, 256, 1]);
});

test("an oversized page of an old backup is split without losing a row", () => {
  const texts = upTo(101).map((i) => String(i).padEnd(60_000));
  const pages = [...splitPage({ rows: 101, columns: [texts] })];
  expect(Math.max(...pages.map(({ rows }) => rows)) * 60_000).toBeLessThan(2 ** 20);
  expect(pages.flatMap(({ columns }) => columns[0])).toEqual(texts);
});
