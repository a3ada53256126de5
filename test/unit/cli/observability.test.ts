/** With a context. test/cluster/40-observability.test.ts has these commands over SSH. */
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { strFromU8, unzipSync } from "fflate";
import { ConsoleServer } from "../../support/console-server";
import { thirtyPeers } from "../../support/console-statuses";
import { Terminal } from "./terminal";

let server: ConsoleServer;
let terminal: Terminal;
beforeEach(async () => {
  [server, terminal] = [await ConsoleServer.start(), new Terminal()];
  await useToken(server.token);
});
afterEach(async () => {
  await server.close();
  terminal.close();
});

const useToken = (token: string): Promise<void> =>
  terminal.learn({ ca: { certPem: server.caPem, keyPem: "" }, token }, `127.0.0.1:${server.port}`);
const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8);

test("console prints only the link to standard output", async () => {
  const { stdout, stderr } = await terminal.run("console");
  expect(stdout).toMatch(new RegExp(`^${server.origin}/#code=[\\w-]{43}\n$`));
  expect(stderr).toMatch(/fingerprint is\n([0-9A-F]{2}:){31}/);
});

test("a context with a read-only token shows the status, and says why it can't do more", async () => {
  await useToken((await terminal.run("read-token", "--valid", "1h")).stdout.trim());
  expect((await terminal.run("status")).code).toBe(0);
  expect(await terminal.run("smoke")).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("read-only"),
  });
});

test("monitoring export writes a read-only token that only its owner can read", async () => {
  const to = join(terminal.home, "new/folder");
  expect((await terminal.run("monitoring", "export", "--to", to, "--directory", "/etc/m")).code).toBe(0);
  expect([readFileSync(join(to, "token"), "utf8"), modeOf(join(to, "token"))]).toEqual([
    (await server.client().readToken()).token,
    "600",
  ]);
  expect(readFileSync(join(to, "scrape.yml"), "utf8")).toContain('credentials_file: "/etc/m/token"');
});

test("diagnose collects what it can, lists the rest, and overwrites no file", async () => {
  server.status = { ...thirtyPeers(), peers: thirtyPeers().peers.slice(15, 17) };
  const { id } = await server.client().jobs.submit({ type: "smoke" });
  const file = join(terminal.home, "bundle.zip");
  const { code, stderr } = await terminal.run("diagnose", "--since", "2h", "--file", file);
  server.smoke.open();
  const files = unzipSync(readFileSync(file));
  const missing = JSON.parse(strFromU8(files["missing.json"]!)) as { path: string }[];
  expect([code, modeOf(file)]).toEqual([0, "600"]);
  expect(missing.map(({ path }) => path)).toEqual(["peers/peer-16/datanode.log", "peers/peer-17/"]);
  expect(stderr).toContain("peers/peer-17/: unreachable");
  expect(strFromU8(files["peers/peer-16/proxy.log"]!)).toBe("first line of proxy on peer-16\n");
  expect(strFromU8(files[`jobs/${id}.log`]!)).toContain("Do test");
  const size = statSync(file).size;
  expect([(await terminal.run("diagnose", "--file", file)).code, statSync(file).size]).toEqual([1, size]);
});

test("diagnose lists a log that was cut off", async () => {
  server.status = { ...thirtyPeers(), peers: thirtyPeers().peers.slice(0, 1) };
  server.cutLog = "proxy";
  const { stderr } = await terminal.run("diagnose", "--file", join(terminal.home, "bundle.zip"));
  expect(stderr).toContain("missing or incomplete: peers/peer-1/proxy.log");
});
