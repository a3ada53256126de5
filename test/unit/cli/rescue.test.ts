/** Runs `milvus-onprem rescue …` against a daemon's real routes, with fake actions behind them. */
import { DaemonClient } from "../../../lib/api/client";
import { connectTcp } from "../../../lib/api/peers";
import type { NospaceReport, ReformPlan } from "../../../lib/api/rescue";
import { newToken, tokenSha256 } from "../../../lib/api/token";
import { listen } from "../../../lib/daemon/api/listen";
import { type RescueActions, rescueRoutes } from "../../../lib/daemon/api/routes/rescue";
import { RescueService } from "../../../lib/daemon/rescue/service";
import { type CertifiedKey, createCa, issuePeerCert } from "../../../lib/pki";
import { BadRequest } from "../../../lib/util/errors";
import { createLog } from "../../../lib/util/log";
import { Redactor } from "../../../lib/util/redact";
import { freePort } from "../../support/free-port";
import { Terminal } from "./terminal";

const FULL: NospaceReport = {
  cluster: "vectors",
  raisedBy: ["peer-2"],
  databases: [{ peer: "peer-2", isLeader: true, bytes: 4 * 2 ** 30, bytesInUse: 2 ** 20 }],
  silent: [{ peer: "peer-3", error: "no connection" }],
};
const LOST: ReformPlan = {
  cluster: "vectors",
  peers: [
    { peer: "peer-1", etcd: "alone", revision: 90 },
    { peer: "peer-2", etcd: "down", snapshot: { file: "s.db", sha256: "ab", bytes: 1, revision: 70 } },
  ],
  silent: [],
  source: { kind: "member", peer: "peer-1", revision: 90 },
  warnings: ["the last moments are lost"],
};

let ca: CertifiedKey;
let token: string;
let port: number;
let terminal: Terminal;
let close: () => Promise<void>;
let asked: unknown[];
let fails: Error | undefined;
let full: NospaceReport;
let lost: ReformPlan;

const work = (request: unknown, result: object) => async (say: (sentence: string) => void) => {
  asked.push(request);
  say("half of it is done");
  if (fails) throw fails;
  return result;
};
const actions: RescueActions = {
  nospace: async () => full,
  freeSpace: async (r) => {
    if (r.cluster !== "vectors") throw new BadRequest("another cluster is meant");
    return work(r, {
      compactedTo: "7",
      silent: [],
      disarmed: ["peer-2"],
      advice: "defragment peer-3 later",
      databases: [{ peer: "peer-2", bytesBefore: 4 * 2 ** 30, bytesAfter: 2 ** 20 }],
    });
  },
  plan: async (o) => ({ ...lost, warnings: [...lost.warnings, JSON.stringify(o)] }),
  reform: async (r) =>
    work(r, {
      source: LOST.source,
      members: ["peer-1"],
      without: ["peer-3"],
      file: "run.db",
      putAside: "member.old-run",
      movedLog: { segments: 3, bytes: 2 ** 20, folder: "bucket/files/wp-moved/run" },
    }),
  evidence: async () => LOST.peers[0]!,
  step: async () => ({}),
};

beforeEach(async () => {
  [asked, fails, full, lost] = [[], undefined, FULL, LOST];
  ca = await createCa("vectors CA");
  token = newToken(ca.certPem);
  port = await freePort();
  const { certPem: cert, keyPem: key } = await papers();
  const redactor = new Redactor();
  close = await listen({
    routes: rescueRoutes(actions),
    leadership: { leads: () => false, address: async () => undefined },
    tokenSha256: () => tokenSha256(token),
    isMember: async () => true,
    redactor,
    log: createLog(redactor, () => undefined),
    tls: { ca: ca.certPem, cert, key },
    addresses: ["127.0.0.1"],
    port,
  });
  terminal = new Terminal();
  await terminal.learn({ ca, token }, `127.0.0.1:${port}`);
});
afterEach(async () => {
  terminal.close();
  await close();
});

const papers = () => issuePeerCert(ca, { name: "peer-1", address: "127.0.0.1", days: 1 });
const rescue = (...argv: string[]) => terminal.run("rescue", ...argv);

describe("nospace", () => {
  test("shows the full members, the progress and the result", async () => {
    const { code, stdout, stderr } = await rescue("nospace", "--yes");
    expect(code).toBe(0);
    expect(stderr).toMatch(/peer-2 +leader +4\.0 GiB +1\.0 MiB +NOSPACE/);
    expect(stderr).toMatch(/peer-3 is unreachable: no connection[\s\S]*half of it is done/);
    expect(stdout).toMatch(/peer-2 +4\.0 GiB +1\.0 MiB[\s\S]*defragment peer-3 later/);
    expect(asked).toEqual([{ cluster: "vectors" }]);
  });

  test("does nothing without an alarm, unless --force is given", async () => {
    full = { ...FULL, raisedBy: [] };
    expect(await rescue("nospace", "--yes")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("etcd has free space") as string,
    });
    expect(asked).toEqual([]);
    expect((await rescue("nospace", "--yes", "--force")).code).toBe(0);
    expect(asked).toEqual([{ cluster: "vectors", force: true }]);
  });

  test("--output json prints only the result", async () => {
    const { stdout } = await rescue("nospace", "--yes", "--output", "json");
    expect(JSON.parse(stdout)).toMatchObject({ compactedTo: "7", disarmed: ["peer-2"] });
  });
});

describe("etcd-quorum", () => {
  test("first shows the source and what may be lost, and at the end what to do next", async () => {
    const { code, stdout, stderr } = await rescue(
      "etcd-quorum",
      "--without",
      "peer-3",
      "--from",
      "peer-1",
      "--yes",
    );
    expect(code).toBe(0);
    expect(stderr).toMatch(/peer-1 +alone +90[\s\S]*peer-2 +down +no data +s\.db \(revision 70\)/);
    expect(stderr).toMatch(
      /best source: the data of peer-1 \(revision 90\)\nnote: the last moments are lost/,
    );
    expect(stderr).toContain('{"from":"peer-1","rejoin":false,"without":["peer-3"]}');
    expect(stdout).toMatch(/members +peer-1\n[\s\S]*member\.old-run[\s\S]*Once peer-3 .*--rejoin/);
    expect(asked).toEqual([{ cluster: "vectors", from: "peer-1", without: ["peer-3"] }]);
  });

  test("fails with the daemon's reason if it refuses, and changes nothing", async () => {
    lost = { ...LOST, refusal: "etcd has a majority" };
    expect(await rescue("etcd-quorum", "--yes")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("error: etcd has a majority") as string,
    });
    expect(asked).toEqual([]);
  });

  test("shows the progress and the error if it fails halfway", async () => {
    fails = new Error("swap failed: peer-2: no room");
    const { code, stderr } = await rescue("etcd-quorum", "--yes");
    expect(code).toBe(1);
    expect(stderr).toMatch(/half of it is done\n[\s\S]*error: swap failed: peer-2: no room/);
  });
});

describe("restore-etcd", () => {
  test("shows what is lost before it starts, and then where the old data and the log segments are", async () => {
    const { code, stdout, stderr } = await rescue(
      "restore-etcd",
      "backups/etcd/s.db",
      "--without",
      "peer-3",
      "--yes",
    );
    expect(code).toBe(0);
    expect(stderr).toMatch(
      /note: the last moments are lost\n.*"restore":true,"from":"s.db".*\nhalf of it is done/,
    );
    expect(stdout).toMatch(
      /member\.old-run.*\nlog segments +3 \(1\.0 MiB\) moved to bucket\/files\/wp-moved\/run/,
    );
    expect(asked).toEqual([{ cluster: "vectors", restore: true, from: "s.db", without: ["peer-3"] }]);
  });

  test("needs the name of a snapshot", async () => {
    expect((await rescue("restore-etcd", "--yes")).code).toBe(2);
    expect(asked).toEqual([]);
  });
});

test.each(["nospace", "etcd-quorum", "restore-etcd s.db"])(
  "%s does nothing without a confirmation",
  async (command) => {
    const { code, stderr } = await rescue(...command.split(" "));
    expect([code, stderr]).toEqual([
      2,
      expect.stringContaining("this needs a confirmation, and there is no terminal to prompt on: use --yes"),
    ]);
    expect(asked).toEqual([]);
  },
);

describe("the API", () => {
  const post = (body: object, bearer?: string) =>
    client(bearer)
      .rescue.freeSpace(body as { cluster: string })
      .then(
        () => 200,
        (error: { status?: number }) => error.status,
      );
  const client = (bearer: string | undefined) =>
    new DaemonClient({
      caPem: ca.certPem,
      servername: "127.0.0.1",
      token: bearer,
      timeoutMs: 5_000,
      connect: () => connectTcp("127.0.0.1", port),
    });

  test("needs a valid token and the name of the cluster", async () => {
    expect(await post({ cluster: "vectors" }, "wrong")).toBe(401);
    expect(await post({}, token)).toBe(400);
    expect(await post({ cluster: "another" }, token)).toBe(400);
    expect(asked).toEqual([]);
    expect(await post({ cluster: "vectors" }, token)).toBe(200);
  });

  test("refuses a rescue on a peer that doesn't belong to a cluster yet", async () => {
    const redactor = new Redactor();
    const log = createLog(redactor, () => undefined);
    const service = new RescueService({ log, redactor, cluster: () => undefined });
    await expect(service.reform({ cluster: "vectors" })).rejects.toThrow(
      "this peer doesn't belong to a cluster yet",
    );
    await expect(service.step("swap", { run: "20260102T030405Z-rescue-00000000" })).rejects.toThrow(
      /cluster yet/,
    );
    expect(() => service.step("swap", { run: "../../etc" })).toThrow();
  });
});
