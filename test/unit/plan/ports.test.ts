import { planChange } from "../../../lib/plan/change";
import { spec } from "../cluster/fixture";
import { change, COMMIT, titles, warned, work, type Overrides } from "./change-support";

const ports = (moved: Record<string, number>): Overrides => ({ ports: moved });
const servicesOf = (moved: Record<string, number>): readonly string[] =>
  change({}, ports(moved)).steps.find(({ kind }) => kind === "movePorts")!.services!;
const MOVE = "move ports on peer-1,peer-2,peer-3";
const ROLES = ["coord", "datanode", "indexnode", "proxy", "querynode"];

test("services that use a changed port stop and start together, in one step", () => {
  const found = change({}, ports({ pulsar: 6655 }));
  expect(work(found)).toEqual([MOVE]);
  expect([...servicesOf({ pulsar: 6655 })].sort()).toEqual([...ROLES, "pulsar"].sort());
  expect(titles(found)[1]).toMatch(
    /^move ports \(pulsar: 6650 → 6655\): stop .*, reload nginx, and start all at once$/,
  );
  expect(warned(found)).toEqual([
    expect.stringMatching(/^warning : while "move ports .* reads and writes stop/),
  ]);
});

test("services that don't use the port keep running", () => {
  expect(servicesOf({ minio: 9005 })).toEqual(["minio"]);
  expect(servicesOf({ minioConsole: 9006 })).toEqual(["minio"]);
  expect([...servicesOf({ milvusMetricsBase: 29100 })].sort()).toEqual(ROLES);
  expect(servicesOf({ milvus: 19600 })).toContain("proxy");
});

test("a new MinIO port doesn't stop reads or writes, only delays them", () => {
  const [, step] = change({}, ports({ minio: 9005 })).steps;
  expect(step!.impact).toMatchObject({ reads: "stall", writes: "stall" });
});

test("a port change that stopped halfway resumes, or is undone, with the same step", () => {
  const moved = ports({ milvus: 19600 });
  expect(work(change({}, moved, moved))).toEqual([MOVE]);
  expect(work(change({}, {}, moved))).toEqual([MOVE]);
});

test("a new load balancer port needs no such step, and a port that nobody uses is only recorded", () => {
  expect(work(change({}, ports({ lb: 29537 }))).join()).not.toContain("move ports");
  expect(titles(change({}, ports({ milvusRest: 19999 })))).toEqual([COMMIT]);
});

test("refuses other changes along with a port change", () => {
  const found = planChange(spec(), spec({ ports: { milvus: 19600 }, version: "v2.3.4" })).refusals;
  expect(found.map(({ path, message }) => `${path}: ${message}`)).toEqual([
    "ports: cannot change ports together with anything else: change the ports first, or last; restore the old value",
  ]);
});
