/** Read-only tokens, login codes and console sessions, over HTTPS. */
import { CSRF_HEADER, type ConsoleSession } from "../../../lib/api/observability";
import { connectTcp } from "../../../lib/api/peers";
import { isPinned, newReadToken, tokenSha256 } from "../../../lib/api/token";
import { DaemonError, Transport } from "../../../lib/api/transport";
import { readTokenSeal } from "../../../lib/daemon/identity/secrets";
import { ConsoleServer } from "../../support/console-server";

const HOUR_MS = 3_600_000;
type Headers = Record<string, string>;

let server: ConsoleServer;
beforeEach(async () => void (server = await ConsoleServer.start()));
afterEach(() => {
  jest.restoreAllMocks();
  return server.close();
});

function transport(): Transport {
  const connect = () => connectTcp("127.0.0.1", server.port);
  return new Transport({ caPem: server.caPem, servername: "127.0.0.1", connect });
}

/** 200 stands for any success. */
function statusOf(request: string, headers: Headers, body?: object): Promise<unknown> {
  const [method, path] = request.split(" ") as [string, string];
  return transport()
    .text({ method, path, headers, body }, 10_000)
    .then(
      () => 200,
      (error: unknown) => (error instanceof DaemonError ? error.status : error),
    );
}

async function logIn(secret: string): Promise<{ headers: Headers; setCookie: string }> {
  const call = { method: "POST", path: "/console/login", body: { secret } };
  const { headers, body, close } = await transport().open(call, 10_000);
  const { csrfToken } = JSON.parse((await body.toArray().finally(close)).join("")) as ConsoleSession;
  const setCookie = headers["set-cookie"]![0]!;
  return { setCookie, headers: { cookie: `other=1; ${setCookie.split(";")[0]}`, [CSRF_HEADER]: csrfToken } };
}

const bearer = (token: string): Headers => ({ authorization: `Bearer ${token}` });
const later = (ms: number): void => void jest.spyOn(Date, "now").mockReturnValue(Date.now() + ms);
const FORBIDDEN = [
  "POST /jobs",
  "POST /teardown",
  "POST /read-token",
  "POST /console/codes",
  "GET /backups/a/files/b",
];

describe("a read-only token", () => {
  test("reads, but can't change anything, download a backup or create a credential", async () => {
    const { token } = await server.client().readToken();
    expect([isPinned(token, server.caPem), await statusOf("GET /status", bearer(token))]).toEqual([
      true,
      200,
    ]);
    for (const headers of [bearer(token), (await logIn(token)).headers])
      for (const request of [...FORBIDDEN, "POST /console/jobs", "POST /console/jobs/a/cancel"])
        expect([request, await statusOf(request, headers)]).toEqual([request, 403]);
  });

  test("expires with its sessions, and its expiry can't be edited", async () => {
    const { token } = await server.client().readToken(60);
    const { headers } = await logIn(token);
    expect(await statusOf("GET /status", bearer(token.replace(/\.\d+\./, ".0.")))).toBe(401);
    later(61_000);
    expect([await statusOf("GET /status", bearer(token)), await statusOf("GET /status", headers)]).toEqual([
      401, 401,
    ]);
  });

  test("ends when the cluster's token is replaced, and can't be made from that token's hash alone", async () => {
    const { token } = await server.client().readToken();
    const forged = newReadToken(
      server.caPem,
      readTokenSeal({ pulsarTokenKey: "x" }, tokenSha256(server.token)),
    );
    expect(await statusOf("GET /status", bearer(forged))).toBe(401);
    server.token = "another";
    expect(await statusOf("GET /status", bearer(token))).toBe(401);
  });
});

describe("a login code", () => {
  test("expires after five minutes, and is no bearer token", async () => {
    const { code } = await server.client().consoleCode();
    expect(await statusOf("GET /status", bearer(code))).toBe(401);
    later(301_000);
    await expect(logIn(code)).rejects.toMatchObject({ status: 401 });
  });

  test("can be read-only", async () => {
    const { headers } = await logIn((await server.client().consoleCode(true)).code);
    expect(await statusOf("POST /console/jobs", headers, { type: "smoke" })).toBe(403);
  });
});

describe("a session", () => {
  test("needs both its cookie and its own CSRF token", async () => {
    const [{ headers, setCookie }, other] = [await logIn(server.token), await logIn(server.token)];
    expect(setCookie).toMatch(/^__Host-[\w-]+=[\w-]{43}; Path=\/; Secure; HttpOnly; SameSite=Strict$/);
    const { cookie = "", ...csrf } = headers;
    const tries = [headers, { cookie }, csrf, { ...other.headers, cookie }];
    expect(await Promise.all(tries.map((sent) => statusOf("GET /status", sent)))).toEqual([
      200, 401, 401, 401,
    ]);
  });

  test("can't change the cluster, even if it began with the cluster's token", async () => {
    const { headers } = await logIn(server.token);
    for (const request of FORBIDDEN)
      expect([request, await statusOf(request, headers)]).toEqual([request, 403]);
    const pruning = { type: "create-backup", params: { name: "a", retain: { last: 0 } } };
    for (const job of [{ type: "stop" }, pruning])
      expect(await statusOf("POST /console/jobs", headers, job)).toBe(400);
  });

  test("gets the leader's rejection of a job as it is", async () => {
    const { headers } = await logIn(server.token);
    expect(await statusOf("POST /console/jobs", headers, { type: "smoke", params: { name: "a" } })).toBe(400);
  });

  test("ends on the server at logout", async () => {
    const { headers } = await logIn(server.token);
    await statusOf("POST /console/logout", headers);
    expect(await statusOf("GET /status", headers)).toBe(401);
  });

  test("ends after an idle hour, and after 12 hours in use", async () => {
    const [idle, used] = [await logIn(server.token), await logIn(server.token)];
    const statuses = [];
    for (let i = 0; i < 16; i++) {
      later(0.75 * HOUR_MS);
      statuses.push(await statusOf("GET /status", used.headers));
      if (i === 1) expect(await statusOf("GET /status", idle.headers)).toBe(401);
    }
    expect(statuses).toEqual([...Array<number>(15).fill(200), 401]);
  });
});
