/** A cluster that release 0.1.0 formed gets new images: MinIO's successor, and a newer etcd. */
import { planChange, type Change } from "../../../lib/plan/change";
import { spec } from "../cluster/fixture";
import { ALL, change, titles, UNFINISHED, warned, WARMER, type Overrides } from "./change-support";

const MINIO = "minio/minio:RELEASE.2025-09-07T16-13-09Z";
const BEFORE: Overrides = { images: { minio: MINIO, etcd: "quay.io/coreos/etcd:v3.5.21" } };
const { minio: SILO, etcd: ETCD } = spec().images;

const refusals = ({ refusals, steps }: Change): string[] => {
  if (refusals.length > 0) expect(steps).toEqual([]);
  return refusals.map(({ path, message }) => `${path}: ${message}`);
};

test("etcd restarts one member at a time, and then the object store on all peers at once", () => {
  const found = change(BEFORE, {});
  expect(titles(found).slice(1, -2)).toEqual([
    `pull ${ETCD} and ${SILO} on ${ALL}, before anything stops`,
    `take an etcd snapshot, to be kept on ${ALL}`,
    `restart etcd on ${ALL}, one at a time, its leader last (image: quay.io/coreos/etcd:v3.5.21 → ${ETCD})`,
    `restart minio on ${ALL}, all at once (image: ${MINIO} → ${SILO})`,
  ]);
  expect(warned(found)).toEqual([]);
});

test("refuses an older release of the object store, under either of its names", () => {
  const older = refusals(planChange(spec(), spec({ images: { minio: MINIO } })));
  expect(older).toEqual([
    `images.minio: cannot change images.minio of a formed cluster from "${SILO}" to "${MINIO}": an older release must not read what a newer one has written; restore the old value`,
  ]);
  const old = "registry.example:5000/pgsty/silo:RELEASE.2026-09-16T00-00-00Z";
  expect(refusals(planChange(spec(), spec({ images: { minio: old } })))).toHaveLength(1);
  expect(refusals(planChange(spec({ images: { minio: old } }), spec()))).toEqual([]);
});

test("accepts an image without a release in its tag", () => {
  expect(refusals(planChange(spec(), spec({ images: { minio: "registry.example/minio:ours" } })))).toEqual(
    [],
  );
});

describe("an unfinished change to a newer release", () => {
  const [from, unfinished] = [spec(BEFORE), spec(WARMER)];

  test("can't be undone for the object store, which may have written data already", () => {
    expect(refusals(planChange(from, from, unfinished))).toEqual([
      expect.stringMatching(
        `^images.minio: an earlier change may have started ${SILO} already, .*keep images.minio`,
      ),
    ]);
  });

  test("can be undone for everything else", () => {
    const back = planChange(from, spec({ images: { ...BEFORE.images, minio: SILO } }), unfinished);
    expect(refusals(back)).toEqual([]);
    expect(warned(back)).toEqual([UNFINISHED]);
    expect(titles(back).filter((title) => title.startsWith("restart "))).toEqual([
      expect.stringContaining(`(image: ${ETCD} → quay.io/coreos/etcd:v3.5.21)`),
      expect.stringMatching(/^restart minio .* all at once/),
      expect.stringMatching(/^restart querynode /),
    ]);
  });

  test("can be resumed", () => {
    expect(refusals(planChange(from, unfinished, unfinished))).toEqual([]);
  });
});
