import { heal } from "../../../lib/daemon/jobs/converge/repair";
import type { ChangeStep } from "../../../lib/plan/step";
import type { HttpAnswer } from "../../../lib/util/http";
import { temporaryDir } from "../../unit/daemon/support";
import { FakeMinio } from "../../../lib/minio/fake";
import { healItem, healStatus } from "../../unit/minio/support";
import { changed, formed, jobOf } from "./converge-support";
import type { Peers } from "./peers-support";

const STEP = { kind: "heal", peers: ["peer-3"] } as unknown as ChangeStep;
const dir = temporaryDir();
let peers: Peers;

beforeEach(async () => {
  peers = await formed(dir.path());
});
afterEach(() => peers.stop());

const info = (offlineOn?: string, startedOn?: string): HttpAnswer => ({
  status: 200,
  body: JSON.stringify({
    servers: ["peer-1", "peer-2", "peer-3"].map((peer) => ({
      endpoint: `${peer}:9000`,
      uptime: peer === startedOn ? 20 : 100,
      drives: Array.from({ length: 4 }, () => ({ state: peer === offlineOn ? "offline" : "ok" })),
    })),
  }),
});

/** Runs the step against a MinIO with these answers. Returns the requests, and what the job showed meanwhile. */
async function run(...answers: HttpAnswer[]) {
  return runUntil(() => undefined, answers);
}

/** The same, but cancels the job as soon as `cancel` returns a reason. */
async function runUntil(cancel: (left: number) => Error | undefined, answers: HttpAnswer[]) {
  const told: string[] = [];
  const { spec: from } = peers;
  const to = changed(peers, { loadBalancing: "spread" });
  const stop = new AbortController();
  const job = jobOf(peers, { from, to });
  job.onSafePoint = () => {
    const why = cancel(answers.length);
    if (why) stop.abort(why);
  };
  const ctx = job.context(peers.elect("peer-1"), stop.signal);
  const http = new FakeMinio(() => answers.shift()!);
  await heal.run(
    { ...ctx, adapters: { ...ctx.adapters, http }, detail: (text) => void told.push(text) },
    STEP,
  );
  const asked = http.requests.map(({ url }) => /(info|heal)\/?(\?clientToken)?/.exec(url)![0]);
  return { asked, told };
}

const started = { status: 200, body: JSON.stringify({ clientToken: "t" }) };
const finished = healStatus("finished");
/** The second poll confirms the end. */
const COMPLETE_HEAL = ["heal/", "heal/?clientToken", "heal/?clientToken"];

test("waits until a replaced VM's drives are online, then until they are rebuilt", async () => {
  const { asked, told } = await run(info("peer-3"), info(), started, finished, finished);
  expect(asked).toEqual(["info", "info", ...COMPLETE_HEAL]);
  expect(told).toEqual(["the drives of peer-3, rebuilt by MinIO: drives of peer-3 are offline"]);
});

test("waits until the other nodes use the drives of a node that has just started", async () => {
  const { asked, told } = await run(info(undefined, "peer-3"), info(), started, finished, finished);
  expect(asked).toEqual(["info", "info", ...COMPLETE_HEAL]);
  expect(told).toEqual([
    "the drives of peer-3, rebuilt by MinIO: some MinIO nodes may not use the drives of peer-3 yet",
  ]);
});

test("waits for a heal that somebody else has started, then starts its own", async () => {
  const busy = { status: 409, body: '{"Code":"XMinioHealAlreadyRunning","Message":"already running"}' };
  const { asked, told } = await run(info(), busy, info(), started, finished, finished);
  expect(asked).toEqual(["info", "heal/", "info", ...COMPLETE_HEAL]);
  expect(told).toEqual([expect.stringContaining("XMinioHealAlreadyRunning")]);
});

test("starts its heal again if another one has replaced it", async () => {
  const mismatch = {
    status: 400,
    body: '{"Code":"XMinioHealInvalidClientToken","Message":"Client token mismatch"}',
  };
  const { asked, told } = await run(info(), started, mismatch, info(), started, finished, finished);
  expect(asked).toEqual(["info", "heal/", "heal/?clientToken", "info", ...COMPLETE_HEAL]);
  expect(told).toEqual([expect.stringContaining("XMinioHealInvalidClientToken")]);
});

test.each([
  ["has failed", { Summary: "stopped", Detail: "drive not found" }, "the heal failed: drive not found"],
  ["was lost in a restart", { Summary: "finished", StartTime: "0001-01-01T00:00:00Z" }, "was interrupted"],
])("starts its heal again if it %s", async (_, status, reason) => {
  const ended = healStatus("", null, status);
  const { asked, told } = await run(info(), started, ended, info(), started, finished, finished);
  expect(asked).toEqual(["info", "heal/", "heal/?clientToken", "info", ...COMPLETE_HEAL]);
  expect(told).toEqual([expect.stringContaining(reason)]);
});

const incompleteScan = [
  info(),
  started,
  healStatus("finished", [healItem("a", "missing", "drive path full")]),
  finished,
];

test("scans again if an object could not be healed", async () => {
  const { told } = await run(...incompleteScan, info(), started, finished, finished);
  expect(told).toEqual([expect.stringContaining("1 object(s) could not be healed, such as vectors/a")]);
}, 20_000);

test("fails if an object can't be healed in three scans", async () => {
  await expect(run(...incompleteScan, ...incompleteScan, ...incompleteScan)).rejects.toThrow(
    /did not rebuild the drives of peer-3 in 3 scans: .*vectors\/a \(drive path full\)/,
  );
}, 20_000);

test("can be cancelled while MinIO heals", async () => {
  const running = healStatus("running");
  const cancelled = (left: number): Error | undefined => (left === 1 ? new Error("cancelled") : undefined);
  await expect(runUntil(cancelled, [info(), started, running, running])).rejects.toThrow("cancelled");
});
