/**
 * Sends random requests, generated from the API's own schemas, over real sockets. No answer may be a 5xx except 503, every error must be
 * a problem document, every success must match its schema, and the daemon must survive.
 */
import * as https from "node:https";
import { listen } from "../../../../lib/daemon/api/listen";
import { problemReply } from "../../../../lib/api/schemas/replies";
import type { Route } from "../../../../lib/daemon/api/route";
import { withDocs } from "../../../../lib/daemon/api/routes/docs";
import { jobRoutes } from "../../../../lib/daemon/api/routes/jobs";
import { jobTypes } from "../../../../lib/daemon/jobs/types";
import { createCa, issuePeerCert, type CertifiedKey } from "../../../../lib/pki";
import { freePort } from "../../../support/free-port";
import { quietApp } from "../../../unit/daemon/api-support";
import { Cluster, typeOf } from "../../../unit/daemon/jobs-support";
import { temporaryDir } from "../../../unit/daemon/support";
import { unjoined } from "../../../unit/daemon/unjoined";
import fc from "../../../support/property";
import { Requests, type FuzzRequest } from "./requests";
import { WORDS } from "./values";

/** Requests per route. */
const EACH = 40;
/** How long to read an answer that never ends. */
const LOOK_MS = 300;

jest.setTimeout(120_000);

const dir = temporaryDir();
let ca: CertifiedKey;
let own: CertifiedKey;
let agent: https.Agent;

beforeAll(async () => {
  ca = await createCa("vectors");
  own = await issuePeerCert(ca, { name: "peer-1", address: "127.0.0.1", days: 1 });
  agent = new https.Agent({ keepAlive: true, ca: ca.certPem, cert: own.certPem, key: own.keyPem });
});
afterAll(() => agent.destroy());

test("a peer in no cluster gives a valid answer to any request", async () => {
  const daemon = await unjoined(dir.path());
  await fuzz(daemon.routes());
  await daemon.close();
});

test("a leader with jobs gives a valid answer to any request", async () => {
  const cluster = new Cluster();
  const noop = typeOf("noop", { one: () => undefined });
  const peer = cluster.add("peer-1", [noop]);
  cluster.elect(peer);
  const jobs = jobRoutes({
    types: jobTypes([noop]),
    cluster: () => ({ jobs: peer.engine, records: peer.records }),
  });
  const { job } = await peer.engine.submit({ type: "noop" });
  WORDS.push(job.id);
  await fuzz([...quietApp().routes, ...jobs]);
  await cluster.ended(job.id);
  await cluster.close();
});

async function fuzz(routes: readonly Route[]): Promise<void> {
  const port = await freePort();
  const tls = { ca: ca.certPem, cert: own.certPem, key: own.keyPem };
  const close = await listen({ ...quietApp(), routes, tls, addresses: ["127.0.0.1"], port });
  const requests = new Requests(withDocs(routes));
  try {
    for (const route of withDocs(routes)) {
      const answered = fc.asyncProperty(requests.for(route), async (request) => {
        expect(wrongIn(route, await send(port, request))).toBeUndefined();
      });
      await fc.assert(answered, { numRuns: EACH });
    }
    expect((await send(port, { method: "GET", path: "/health", headers: {} })).status).toBe(200);
  } finally {
    await close();
  }
}

interface Answer {
  readonly status: number;
  readonly headers: Record<string, string | string[] | undefined>;
  readonly text: string;
}

/** What is wrong with an answer. */
function wrongIn(route: Route, { status, headers, text }: Answer): string | undefined {
  if (status >= 500 && status !== 503) return `answered ${status}: ${text}`;
  if (status < 300) return shapeOf(route, status, text);
  if (!String(headers["content-type"]).startsWith("application/problem+json"))
    return `not a problem document: ${text}`;
  const problem = problemReply.safeParse(JSON.parse(text));
  if (!problem.success) return `an invalid problem document: ${text}`;
  if (problem.data.status !== status || problem.data.detail === "")
    return `a problem document with another status or without detail: ${text}`;
  return undefined;
}

function shapeOf(route: Route, status: number, text: string): string | undefined {
  const reply = route.replies[status];
  if (!reply) return `the API's document doesn't have ${status}`;
  if (!reply.schema || reply.contentType) return undefined;
  const found = reply.schema.safeParse(JSON.parse(text));
  return found.success ? undefined : `${text.slice(0, 500)} doesn't match its schema: ${found.error.message}`;
}

function send(port: number, fuzz: FuzzRequest): Promise<Answer> {
  const { method, path, headers, body } = fuzz;
  return new Promise((resolve, reject) => {
    const host = "127.0.0.1";
    const request = https.request(
      { host, port, servername: "", method, path, headers, agent },
      (response) => {
        let text = "";
        const done = (): void => {
          resolve({ status: response.statusCode ?? 0, headers: response.headers, text });
          response.destroy();
        };
        const enough = setTimeout(done, LOOK_MS);
        response.on("data", (chunk: Buffer) => (text += chunk.toString("latin1")));
        response.on("end", () => (clearTimeout(enough), done()));
      },
    );
    // The server may close an idle connection just when it is used again.
    request.on("error", (error) => (request.reusedSocket ? resolve(send(port, fuzz)) : reject(error)));
    request.end(body);
  });
}
