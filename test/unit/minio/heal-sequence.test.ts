import type { MinioClient } from "../../../lib/minio/client";
import { healAll } from "../../../lib/minio/heal-sequence";
import type { Http } from "../../../lib/util/http";

afterEach(() => jest.restoreAllMocks());

/** A heal in which 40 minutes pass before each status. */
function heal(statuses: object[]): Promise<void> {
  let now = 0;
  jest.spyOn(performance, "now").mockImplementation(() => now);
  const root = {
    call: async () => JSON.stringify({ clientToken: "t" }),
    send: async () => {
      now += 40 * 60_000;
      return { status: 200, body: JSON.stringify(statuses.shift()) };
    },
  } as unknown as MinioClient;
  return healAll({ http: {} as Http, root, via: "peer-1", signal: new AbortController().signal });
}

test("follows a scan for more than an hour while it makes progress", async () => {
  const scanning = { Summary: "running", Items: [{ object: "a" }] };
  await expect(heal([scanning, scanning, { Summary: "finished" }])).resolves.toBeUndefined();
}, 15_000);

test("times out after an hour without progress", async () => {
  const stalled = { Summary: "running", Items: null };
  await expect(heal([stalled, stalled])).rejects.toThrow("heal: no progress for 3600 s");
}, 15_000);
