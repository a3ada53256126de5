import { FakeMilvus } from "../../../lib/milvus/fake";
import type { MilvusSession } from "../../../lib/milvus/interface";
import { createCollection, missingRows, Workload } from "../../../lib/milvus/workload";

jest.mock("node:timers/promises", () => jest.requireActual("../../support/fakeable-sleep"));

let milvus: FakeMilvus;
let session: MilvusSession;
let workload: Workload;
const pass = (seconds: number): Promise<void> => jest.advanceTimersByTimeAsync(seconds * 1_000);
const downtime = (): number[] => [workload.downtimeMs("read"), workload.downtimeMs("write")];

beforeEach(async () => {
  jest.useFakeTimers();
  milvus = new FakeMilvus();
  session = await milvus.session("lb-1", "pw");
  await createCollection(session, "rows", 1);
  workload = new Workload({ milvus, addresses: ["lb-1", "lb-2"], password: "pw", collection: "rows" });
  await pass(5);
});

afterEach(async () => {
  await Promise.all([workload.stop(), pass(3)]);
  jest.useRealTimers();
  expect(milvus.open).toBe(1);
});

test("counts an outage that hasn't ended, and only for the operation that hangs", async () => {
  milvus.hanging.add("insert");
  await pass(20);
  expect(downtime()).toEqual([250, 20_000]);
  expect(workload.failingSince(performance.now() - 5_000)).toMatch(/^can't write through lb-1: /);
});

test("reports the worst load balancer, and reconnects at most every 2 s", async () => {
  const connect = jest.spyOn(milvus, "session");
  milvus.onCall = (_, address) => {
    if (address === "lb-2") throw new Error("unavailable");
  };
  await pass(10);
  milvus.onCall = () => undefined;
  await pass(5);
  expect(downtime()).toEqual([10_250, 10_250]);
  expect(connect.mock.calls.map(([address]) => address)).toEqual(Array(10).fill("lb-2"));
  expect(workload.failingSince(performance.now() - 1_000)).toBeUndefined();
});

test("counts a read that misses an acknowledged row as failed", async () => {
  milvus.losesRow = true;
  await pass(10);
  expect(downtime()).toEqual([10_000, 250]);
});

test("finds missing rows among the acknowledged ones, and expects no row of a failed insert", async () => {
  milvus.errors.set("insert", [new Error("unavailable"), new Error("unavailable")]);
  await pass(300);
  const rows = milvus.collections.get("rows")!;
  expect(workload.acknowledged.reduce((sum, { count }) => sum + count, 0)).toBe(rows.size);
  expect(await missingRows(session, "rows", workload.acknowledged)).toBe(0);
  for (const id of [[...rows.keys()][0]!, [...rows.keys()].at(-1)!]) rows.delete(id);
  expect(await missingRows(session, "rows", workload.acknowledged)).toBe(2);
});

test("finds the rows that Milvus 2.3.5 cuts off a result because others were stored twice", async () => {
  const query = async (name: string, ids: readonly number[]): Promise<number[]> =>
    (await session.query(name, ids)).slice(0, 15);
  expect(await missingRows({ ...session, query }, "rows", workload.acknowledged)).toBe(0);
});

test("names the reason if the SDK rejects with Milvus' response instead of an error", async () => {
  const response = { status: { error_code: "UnexpectedError", reason: "rootcoord is not serving" } };
  milvus.errors.set("insert", Array(100).fill(response));
  await pass(5);
  expect(workload.failingSince(performance.now() - 1_000)).toMatch(/: rootcoord is not serving$/);
});
