import { MinioAdapter } from "../../../lib/minio/adapter";
import { FakeMinio } from "../../../lib/minio/fake";
import type { HttpAnswer } from "../../../lib/util/http";
import { healItem, healStatus, SECRETS, specOf } from "./support";

jest.mock("node:timers/promises", () => ({ setTimeout: async () => undefined }));
afterEach(() => jest.restoreAllMocks());

const STARTED = { status: 200, body: JSON.stringify({ clientToken: "t" }) };
const FINISHED = healStatus("finished");

/** A heal in which 40 minutes pass before each response. */
function heal(...responses: HttpAnswer[]): Promise<string | undefined> {
  let now = 0;
  jest.spyOn(performance, "now").mockImplementation(() => now);
  const http = new FakeMinio(() => {
    now += 40 * 60_000;
    return responses.shift()!;
  });
  const spec = specOf({ peers: ["peer-1", "peer-2"], drivesPerPeer: 1 });
  return new MinioAdapter(http, spec, SECRETS).heal("peer-1", new AbortController().signal);
}

test("follows a scan for more than an hour while it makes progress", async () => {
  const scanning = healStatus("running", [healItem("a")]);
  await expect(heal(STARTED, scanning, scanning, FINISHED, FINISHED)).resolves.toBeUndefined();
});

test("times out after an hour without progress", async () => {
  const stalled = healStatus("running");
  await expect(heal(STARTED, stalled, stalled)).rejects.toThrow("heal: no progress for 3600 s");
});

test("waits for a heal that has no start time yet", async () => {
  const queued = healStatus("not started", null, { StartTime: "0001-01-01T00:00:00Z" });
  await expect(heal(STARTED, queued, FINISHED, FINISHED)).resolves.toBeUndefined();
});

test.each([
  ["an error", healItem("b", "missing", "drive path full"), "drive path full"],
  [
    "an error without drives",
    { ...healItem("b", "ok", "Operation timed out"), after: { drives: null } },
    "Operation timed out",
  ],
  ["a drive that went offline", healItem("b", "offline"), "offline on https://peer-2:9000/drive1"],
])("reports objects that a finished heal has left with %s", async (_, item, reason) => {
  const [first, last] = [healStatus("running", [healItem("a"), item]), healStatus("finished", [item])];
  expect(await heal(STARTED, first, last, FINISHED)).toBe(
    `2 object(s) could not be healed, such as vectors/b (${reason})`,
  );
});

test.each(["Object not found: vectors/a", "Version not found: vectors/a(null)"])(
  "ignores an object that was deleted during the scan: %s",
  async (detail) => {
    const last = healStatus("finished", [healItem("a", "missing", detail)]);
    await expect(heal(STARTED, last, FINISHED)).resolves.toBeUndefined();
  },
);

test("fails if the heal was cancelled, which MinIO reports as finished for a second", async () => {
  const forgotten = healStatus("finished", null, { StartTime: "0001-01-01T00:00:00Z" });
  await expect(heal(STARTED, FINISHED, forgotten)).rejects.toThrow("stopped by an administrator");
});

test("reports an error that MinIO sends with status 200, after its keep-alive spaces", async () => {
  const body = '  {"Code":"XMinioHealOverlappingPaths","Message":"overlaps with an existing heal path"}';
  await expect(heal({ status: 200, body })).rejects.toThrow("XMinioHealOverlappingPaths: overlaps");
});

test("fails if it can't read the results, because MinIO sends each only once", async () => {
  const unreadable = healStatus("running", [{ object: "a" }]);
  await expect(heal(STARTED, unreadable, FINISHED, FINISHED)).rejects.toThrow(
    /unexpected response to POST .*heal.*Items\[0\]/,
  );
});
