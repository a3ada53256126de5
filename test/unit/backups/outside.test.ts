import { createServer, type AddressInfo, type Server } from "node:net";
import { outside } from "../../../lib/daemon/forming/outside";
import type { StepContext } from "../../../lib/daemon/forming/step";
import type { BackupsSpec } from "../../../lib/cluster/spec";
import { FakeHost, identityOf, SECRETS, specOf, temporaryDir } from "../daemon/support";

const dir = temporaryDir();
let server: Server;
beforeEach(async () => {
  server = createServer().listen(0, "127.0.0.1");
  await new Promise((resolve) => server.once("listening", resolve));
});
afterEach(() => server.close());

function context(refusal?: Error): { ctx: StepContext; host: FakeHost } {
  const host = new FakeHost(dir.path());
  const { port } = server.address() as AddressInfo;
  const backups: BackupsSpec = {
    timeZone: "UTC",
    keep: { last: 7, daily: 0, weekly: 0, monthly: 0 },
    target: {
      kind: "s3",
      host: "127.0.0.1",
      port,
      tls: true,
      bucket: "b",
      prefix: "vectors",
      pathStyle: true,
    },
  };
  const spec = { ...specOf(dir.path()), backups };
  const adapters = host.adapters(spec);
  const target: typeof adapters.backups.target = (...asked) => {
    const found = adapters.backups.target(...asked);
    return refusal ? Object.assign(found, { put: () => Promise.reject(refusal) }) : found;
  };
  const ctx = {
    spec,
    specDigest: "",
    secrets: SECRETS,
    identity: identityOf(dir.path()),
    detail: () => undefined,
    adapters: { ...adapters, backups: { ...adapters.backups, target } },
    signal: new AbortController().signal,
  };
  return { ctx, host };
}

test("is done once the peer can write to the backups' target", async () => {
  expect(await outside.isDone(context().ctx)).toBe(true);
  expect(await outside.isDone(context(new Error("AccessDenied")).ctx)).toBe(false);
});

test("reports the target's error while it waits", async () => {
  const { ctx } = context(new Error("write .probe-peer-1: AccessDenied"));
  const abort = new AbortController();
  const told: string[] = [];
  const detail = (text: string): void => {
    told.push(text);
    abort.abort();
  };
  await expect(outside.run({ ...ctx, detail, signal: abort.signal })).rejects.toThrow("aborted");
  expect(told[0]).toContain("the backups' target rejects peer-1: write .probe-peer-1: AccessDenied");
});

test("reports the target's address if nobody answers there", async () => {
  const { ctx } = context();
  server.close();
  const told: string[] = [];
  const abort = new AbortController();
  const detail = (text: string): void => {
    told.push(text);
    abort.abort();
  };
  await expect(outside.run({ ...ctx, detail, signal: abort.signal })).rejects.toThrow("aborted");
  expect(told[0]).toMatch(/the backups' S3 at 127\.0\.0\.1:\d+ does not respond to peer-1/);
});
