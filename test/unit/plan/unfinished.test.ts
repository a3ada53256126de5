import { planChange } from "../../../lib/plan/change";
import { spec } from "../cluster/fixture";
import {
  ALL,
  change,
  CHECK,
  COMMIT,
  ON_ALL,
  restarted,
  ROLES,
  titles,
  UNFINISHED,
  VERIFY,
  warned,
  WARMER,
  work,
} from "./change-support";

describe("an unfinished change", () => {
  test("is rolled back by putting the old values back, which restarts what it changed", () => {
    const back = change({}, {}, WARMER);
    expect(titles(back)).toEqual([
      CHECK,
      `restart querynode on ${ALL}, one at a time (queryNode.cache.warmup: sync → nothing)`,
      VERIFY,
      COMMIT,
    ]);
    expect(warned(back)).toEqual([UNFINISHED]);
  });

  test("resumes on the next apply, with the same steps", () => {
    const again = change({}, WARMER, WARMER);
    expect(titles(again)).toEqual(titles(change({}, WARMER)));
    expect(warned(again)).toEqual([UNFINISHED]);
  });

  test("must be completed or rolled back before another change", () => {
    const third = planChange(spec(), spec({ resources: { nginx: { cpus: 1 } } }), spec(WARMER));
    expect(third.steps).toEqual([]);
    expect(third.refusals).toEqual([
      {
        severity: "error",
        path: "",
        message:
          "an earlier change stopped halfway: apply it again to finish it, or apply the old values to undo it, and then make this change",
      },
    ]);
  });

  test("of a file is rolled back, too", () => {
    expect(titles(change({}, {}, { loadBalancing: "spread" }))[1]).toBe(
      `write nginx.conf on ${ALL}, and reload nginx`,
    );
  });

  test("that changed no peer only needs a new record", () => {
    expect(titles(change({}, {}, { control: { jobRetentionDays: 3 } }))).toEqual([COMMIT]);
  });

  test("of the version is rolled back in reverse order, without a pull", () => {
    const [old, next] = [{ version: "v2.3.4" }, { version: "v2.3.5" }];
    const back = change(old, old, next);
    expect(work(back)).toEqual([`backup ${ON_ALL}`, ...[...ROLES].reverse().map(restarted)]);
    expect(warned(back)).toEqual([
      UNFINISHED,
      "warning version: Milvus is downgraded from v2.3.5 to v2.3.4: Milvus doesn't guarantee that this works",
    ]);
  });
});
