/** Command lines for a Milvus outside of our clusters. test/services/move-in.test.ts runs them against a real one. */
import { ProtocolStub } from "../backups/protocol-stub";
import { Terminal } from "./terminal";

let terminal: Terminal;
beforeEach(() => {
  terminal = new Terminal();
});
afterEach(() => terminal.close());

test.each<[string[], string]>([
  [["restore-export", "x", "--into", "nowhere"], "expected host:port"],
  [["restore-export", "x"], "--into <host:port>"],
  [["restore-export", "x", "--into", "h:1", "--drop-existing", "--keep-existing"], "cannot be used with"],
  [["export-milvus", "h:1", "--to", "."], "--name <name>"],
  [["export-milvus", "h:1", "--to", ".", "--name", "../x"], '"../x" is not a valid name of a backup'],
  [["compare-export", "x", "--with", "https://h/db"], "a URL without a path"],
  [["compare-export", "x", "--with", "h:1", "--user", "ops"], "--user needs --password-file"],
  [["compare-export", "x", "--with", "h:1", "--user", "ops", "--token-file", "t"], "cannot be used with"],
  [["compare-export", "x", "--with", "h:1", "--ca-file", "ca"], "use https://h:1"],
  [["compare-export", "x", "--with", "https://h", "--cert-file", "c"], "must be given together"],
])("%j is refused", async (argv, message) => {
  const { code, stderr } = await terminal.run(...argv);
  expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
});

test("a password in a URL is rejected, and isn't printed", async () => {
  const { code, stderr } = await terminal.run("compare-export", "x", "--with", "https://ops:hunter2@h:1");
  expect([code, stderr]).toEqual([2, expect.stringContaining("must not contain credentials")]);
  expect(stderr).not.toContain("hunter2");
});

test("export-milvus rejects Milvus 2.2 before it reads anything", async () => {
  const stub = await ProtocolStub.start("v2.2.16");
  const { code, stderr } = await terminal
    .run("export-milvus", `http://${stub.address}`, "--to", terminal.home, "--name", "old")
    .finally(() => stub.stop());
  expect([code, stderr]).toEqual([1, expect.stringMatching(/v2.2.16 is not supported.*Upgrade it to 2.3/)]);
  expect(stub.requests.map(([method]) => method).filter((method) => method !== "Connect")).toEqual([
    "GetVersion",
  ]);
});

test("restore-export reports a missing backup before it connects to Milvus", async () => {
  const { code, stderr } = await terminal.run("restore-export", "/nonexistent", "--into", "127.0.0.1:1");
  expect([code, stderr]).toEqual([1, expect.stringContaining("no backup in /nonexistent")]);
});
