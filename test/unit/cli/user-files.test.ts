/** Files as users' editors, shells and consoles save them. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { twoKeys } from "../../../lib/cli/backups/store";
import { readPlan } from "../../../lib/cli/review";
import { readToken } from "../../../lib/cli/vm/read-token";
import { settings } from "../../../lib/cli/vm/template";
import { LocalHost } from "../../../lib/host";
import { readStream, readText } from "../../../lib/util/user-text";

const dir = mkdtempSync(join(tmpdir(), "files-"));
afterAll(() => rmSync(dir, { recursive: true }));
const machine = new LocalHost({ enter: [] });

function saved(content: string | Buffer): string {
  writeFileSync(join(dir, "file"), content);
  return join(dir, "file");
}

describe.each<[string, (text: string) => Buffer]>([
  ["UTF-8", (text) => Buffer.from(text)],
  ["a BOM", (text) => Buffer.from(`\uFEFF${text}`)],
  ["CRLF", (text) => Buffer.from(text.replaceAll("\n", "\r\n"))],
  ["CR", (text) => Buffer.from(text.replaceAll("\n", "\r"))],
  ["UTF-16 of PowerShell", (text) => Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`, "utf16le")],
  ["UTF-16 without a BOM", (text) => Buffer.from(text, "utf16le")],
  ["big-endian UTF-16", (text) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16()],
])("with %s", (_, encoded) => {
  test("a file, a file on a VM and standard input give the same text", async () => {
    const text = "# schlüssel\nb=2\n";
    const file = saved(encoded(text));
    const read = [readText(file), machine.readFile(file), readStream(Readable.from([encoded(text)]))];
    expect(await Promise.all(read)).toEqual([text, text, text]);
  });

  test("a plan is read", async () => {
    const file = saved(encoded('{\n"format_version": "1.2", "errored": true\n}\n'));
    expect((await readPlan(file, Readable.from([]))).errored).toBe(true);
  });
});

test("another encoding is rejected with its cause", async () => {
  await expect(readText(saved(Buffer.from("schlüssel", "latin1")))).rejects.toThrow(
    "is not text in UTF-8 or UTF-16",
  );
});

test("settings may have quotes, comments and spaces, as in a .env file", async () => {
  const configFile = saved(`a="sk-1"\nb=sk-2 # prod\nc = 'x # y' # z\nd=a#b\ne=\nf=say "hi"\n`);
  expect(await settings(machine, { configFile })).toEqual([
    "a=sk-1",
    "b=sk-2",
    "c=x # y",
    "d=a#b",
    "e=",
    'f=say "hi"',
  ]);
});

test("a token may have the quotes that terraform output prints", async () => {
  jest.spyOn(process.stderr, "write").mockReturnValueOnce(true);
  expect(await readToken({ machine } as never, undefined, saved('"abc"\n'))).toBe("abc");
});

test.each([
  ["two lines", "AKIA1\nse/c+r=t"],
  ["quotes", '"AKIA1"\n"se/c+r=t"\n'],
  ["the CSV of an access key", "Access key ID,Secret access key\nAKIA1,se/c+r=t\n"],
  [
    "the CSV of a new user",
    "User name,Password,Access key ID,Secret access key,Console login link\nu,,AKIA1,se/c+r=t,https://x\n",
  ],
  ["the CSV of root keys", "AWSAccessKeyId=AKIA1\nAWSSecretKey=se/c+r=t\n"],
  ["a profile", "[default]\naws_secret_access_key = se/c+r=t\naws_access_key_id = AKIA1\n"],
  ["variables", "export AWS_ACCESS_KEY_ID=AKIA1\nexport AWS_SECRET_ACCESS_KEY='se/c+r=t'\n"],
])("S3 keys are read from %s", (_, text) => {
  expect(twoKeys("--s3-key-file", text)).toEqual({ accessKey: "AKIA1", secretKey: "se/c+r=t" });
});

test("S3 keys of several users are rejected", () => {
  expect(() => twoKeys("--s3-key-file", "Access key ID,Secret access key\na,b\nc,d")).toThrow(
    "must have two lines",
  );
});

test.each<[string, object, string]>([
  [
    "a number as text",
    { after: { etcd_quota_mb: "4096" } },
    "after.etcd_quota_mb: expected number, received string",
  ],
  [
    "a nested one",
    { before: { storage: { pools: [{ drives_per_peer: "4" }] } } },
    "before.storage.pools.0.drives_per_peer",
  ],
  [
    "a boolean as text",
    { after: { deletion_protection: "false" } },
    "after.deletion_protection: expected bool",
  ],
  ["an unknown action", { actions: ["Delete"] }, "change.actions.0"],
  ["no values", { after: null }, "an update needs before and after"],
])("a review fails on a plan with %s", async (_, edit, message) => {
  const marks = { after_unknown: {}, before_sensitive: {}, after_sensitive: {} };
  const change = { actions: ["update"], before: {}, after: {}, ...marks, ...edit };
  const resource_changes = [{ address: "milvus_cluster.c", mode: "managed", type: "milvus_cluster", change }];
  const file = saved(JSON.stringify({ format_version: "1.2", resource_changes }));
  await expect(readPlan(file, Readable.from([]))).rejects.toThrow(message);
});
