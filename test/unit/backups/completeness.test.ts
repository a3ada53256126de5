/** The check catches a reader that skips rows, and raises no false alarm. */
import type { Reader } from "../../../lib/backups/portable/completeness";
import { filterRows } from "../../../lib/backups/portable/page";
import { keysOf } from "../../../lib/backups/portable/query";
import { scanUntilShortPage } from "../../support/paging-bug";
import { Random } from "../../support/random";
import { read, respond, scanner, sorted, sourceWith, upTo } from "./segments";

test("catches the paging bug of 0.2.0", async () => {
  const source = sourceWith((request) => respond([[...upTo(3_000), 7]], request));
  await expect(read(source, scanUntilShortPage)).rejects.toThrow(
    "the backup of default/c is incomplete: at least 2001 rows were not read, such as id = 999",
  );
});

test.each([0, 1_023, 1_024, 1_025, 2_999])(
  "catches the loss of row %i among duplicates and concurrent inserts",
  async (lost) => {
    const keys = [...upTo(3_000), ...upTo(500)];
    const source = sourceWith((request) => (keys.push(-keys.length), respond([keys], request)));
    const lossy: Reader = async function* (from, range) {
      for await (const page of scanner(source)(from, range))
        yield filterRows(page, (row) => keysOf(source, page)[row] !== BigInt(lost));
    };
    await expect(read(source, lossy)).rejects.toThrow(`such as id = ${lost}.`);
  },
);

test.each([0, 50, 99])("fails if Milvus counts row %i, but never returns it", async (hidden) => {
  const source = sourceWith((request) =>
    respond([upTo(100).filter((key) => key !== hidden || request.output_fields[0] === "count(*)")], request),
  );
  await expect(read(source)).rejects.toThrow("is incomplete: Milvus counts");
});

test("saves rows that one response left out", async () => {
  let pages = 0;
  const source = sourceWith((request) =>
    respond([request.output_fields.length > 1 && ++pages === 2 ? [] : upTo(500)], request),
  );
  expect(sorted(await read(source))).toEqual(upTo(500));
});

test.each(upTo(20))("a replica that lags behind causes no alarm (seed %i)", async (seed) => {
  const stable = upTo(200).map((i) => i * 2);
  // Since the start, one row was deleted, and two were inserted: only a strongly consistent query makes the second replica see that.
  const [current, stale] = [
    [...stable, 7, 1_001],
    [...stable, 9],
  ];
  const random = new Random(seed);
  const source = sourceWith((request) => {
    const isCount = request.output_fields[0] === "count(*)";
    const isStale = seed < 2 ? isCount === (seed === 0) : random.chance(0.5);
    return respond([isStale && request.consistency_level !== "Strong" ? stale : current], request);
  }, 64);
  expect(sorted((await read(source)).filter((key) => key % 2 === 0))).toEqual(stable);
});

test.each(upTo(30))(
  "random writes between all queries cause no alarm and no loss (seed %i)",
  async (seed) => {
    const random = new Random(seed);
    const stable = upTo(200).map((i) => i * 2);
    let changing: number[] = [];
    const source = sourceWith((request) => {
      const [inserted, deleted] = [random.pick(stable) + 1, random.pick(stable) + 1];
      changing = [...changing.filter((key) => key !== deleted), inserted, random.pick(stable)];
      return respond([stable, changing], request);
    }, 64);
    const found = await read(source);
    expect(sorted(found.filter((key) => key % 2 === 0))).toEqual(stable);
    expect(found).toHaveLength(new Set(found).size);
  },
);
