/** A daemon's VM loses power or its network in the middle of an answer: the connection stays open, but nothing arrives any more. */
import { Readable } from "node:stream";
import { DaemonClient } from "../../../lib/api/client";
import type { Job } from "../../../lib/api/wire";
import { EventStream } from "../../../lib/daemon/api/event-stream";
import { listen } from "../../../lib/daemon/api/listen";
import { route, type Route } from "../../../lib/daemon/api/route";
import { connectTcp } from "../../../lib/api/peers";
import { createCa, issuePeerCert } from "../../../lib/pki";
import { fakeSeconds } from "../../support/fake-seconds";
import { freePort } from "../../support/free-port";
import { Link } from "../../support/link";
import { quietApp, TOKEN } from "../daemon/api-support";

const LOST = "peer-1: its daemon cannot be reached: it has not responded for 30 s";
const { pass, stop } = fakeSeconds();
let link: Link;
let client: DaemonClient;
let close: () => Promise<void>;

/** Sends one line, then nothing more, and never ends. */
const begun = (): Readable => {
  const stream = new Readable({ read: () => undefined });
  stream.push("one\n");
  return stream;
};

const download = route({
  method: "GET",
  path: "/backups/{name}/files/{path}",
  summary: "x",
  tag: "backups",
  access: "member",
  replies: { 200: { description: "x", contentType: "application/octet-stream" } },
  handle: async () => ({ headers: { "content-length": "1000" }, stream: begun() }),
});
const upload = route({
  method: "PUT",
  path: "/backups/{name}/files/{path}",
  summary: "x",
  tag: "backups",
  access: "member",
  streams: true,
  replies: { 200: { description: "x" } },
  handle: () => new Promise(() => undefined),
});
const jobLog = route({
  method: "GET",
  path: "/jobs/{id}/log",
  summary: "x",
  tag: "jobs",
  access: "member",
  replies: { 200: { description: "x", contentType: "text/event-stream" } },
  handle: async ({ signal, headers }) => {
    const events = new EventStream(signal);
    if (headers["last-event-id"] === "1") events.send("end", { id: "j1", state: "succeeded" } as Job);
    else events.send("line", { seq: 1, at: "", level: "info", text: "begun" }, 1);
    return { stream: events.stream };
  },
});

beforeEach(async () => {
  const ca = await createCa("test");
  const { certPem: cert, keyPem: key } = await issuePeerCert(ca, {
    name: "peer-1",
    address: "127.0.0.1",
    days: 1,
  });
  const port = await freePort();
  const app = quietApp({ logs: async () => begun(), teardown: () => new Promise(() => undefined) });
  const tls = { ca: ca.certPem, cert, key };
  const routes: Route[] = [...app.routes, download, upload, jobLog];
  close = await listen({ ...app, routes, tls, addresses: ["127.0.0.1"], port });
  link = await Link.to(port);
  const connect = () => connectTcp("127.0.0.1", link.port);
  client = new DaemonClient({ caPem: ca.certPem, servername: "peer-1", token: TOKEN, connect });
});
afterEach(async () => {
  link.close();
  const closed = close();
  await pass(3);
  await closed;
});
afterAll(stop);

/** How the work has ended, or "under way". */
function outcomeOf(work: Promise<unknown>): { is: string } {
  const outcome = { is: "under way" };
  work.then(
    (value) => (outcome.is = `done: ${JSON.stringify(value)}`),
    (error: Error) => (outcome.is = error.message),
  );
  return outcome;
}

async function rest(stream: AsyncIterable<unknown>): Promise<string> {
  let text = "";
  for await (const chunk of stream) text += String(chunk);
  return text;
}

test.each([
  ["a component's log", () => client.logs("proxy", { follow: true })],
  ["a file of a backup", async () => (await client.backups.open("b", "f")).body],
])("gives up reading %s within 30 s", async (_what, open) => {
  const outcome = outcomeOf(rest(await open()));
  await pass(60);
  expect(outcome.is).toBe("under way");
  link.cut();
  await pass(31);
  expect(outcome.is).toBe(LOST);
});

test("gives up a teardown within 30 s, although it may take minutes", async () => {
  const outcome = outcomeOf(client.teardown({ deleteData: false } as never));
  await pass(60);
  expect(outcome.is).toBe("under way");
  link.cut();
  await pass(31);
  expect(outcome.is).toBe(LOST);
});

test("lets an upload take its time, but gives up within 30 s when the daemon is gone", async () => {
  const outcome = outcomeOf(client.backups.put("b", "f", { stream: begun(), bytes: 1_000 }));
  await pass(400);
  expect(outcome.is).toBe("under way");
  link.cut();
  await pass(31);
  expect(outcome.is).toBe(LOST);
});

test("continues a job's log over a new connection within 30 s", async () => {
  const log = client.jobLog("j1");
  expect(await log.next()).toMatchObject({ value: { text: "begun" } });
  const outcome = outcomeOf(log.next());
  link.cut();
  link.reopen();
  await pass(31);
  expect(link.open).toBe(0);
  // Before it connects again, the client waits for a second of real time.
  await pass(120);
  expect(outcome.is).toMatch(/^done: .*"succeeded"/);
});
