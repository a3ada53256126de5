/** The commands of docs/guides/migrating-data.md, from a real Milvus 2.3.5 with mutual TLS and users of its own, into Milvus Lite. */
import { join } from "node:path";
import { RbacObjects } from "@zilliz/milvus2-sdk-node";
import { Engine, ID, ok, rows, TEXT, VECTOR } from "../support/engine";
import { MilvusLite } from "../support/milvus-lite";
import { StandaloneMilvus } from "../support/standalone-milvus";
import { Terminal, type Run } from "../unit/cli/terminal";

jest.setTimeout(3 * 60_000);

const PASSWORD = "reader-Secret-1";
const FILMS = rows(300, (id) => ({ id: String(id), text: `film ${id}` }));

const terminal = new Terminal();
let servers: [StandaloneMilvus, MilvusLite];
let old: Engine;
let fresh: Engine;
let url: string;
let tls: string[];
let login: string[];

beforeAll(async () => {
  servers = await Promise.all([StandaloneMilvus.start({ tlsMode: 2 }), MilvusLite.start()]);
  [old, fresh] = [await Engine.on(servers[0]), await Engine.on(servers[1])];
  await old.create("films", [ID, VECTOR, TEXT], [...FILMS, ...FILMS.slice(0, 5)]);
  const { client } = old;
  await ok(client.createUser({ username: "reader", password: PASSWORD }));
  await ok(client.createRole({ roleName: "export" }));
  const grant = { roleName: "export", object: RbacObjects.Collection, objectName: "*" };
  for (const privilegeName of ["Query", "GetStatistics", "ShowPartitions", "Load"])
    await ok(client.grantPrivilege({ ...grant, privilegeName }));
  await ok(client.grantPrivilege({ ...grant, object: RbacObjects.Global, privilegeName: "ListDatabases" }));
  await ok(client.addUserToRole({ username: "reader", roleName: "export" }));

  const { rootCertPath, certChainPath, privateKeyPath } = servers[0].tls!;
  url = `https://${servers[0].address}`;
  tls = ["--ca-file", rootCertPath!, "--cert-file", certChainPath!, "--key-file", privateKeyPath!];
  login = ["--user", "reader", "--password-file", terminal.write("password", `${PASSWORD}\n`)];
});
afterAll(async () => {
  await Promise.all([old?.close(), fresh?.close()]);
  await Promise.all(servers.map((server) => server.stop()));
  terminal.close();
});

const exported = (name: string, address: string, ...options: string[]): Promise<Run> =>
  terminal.run("export-milvus", address, "--to", terminal.home, "--name", name, ...options);
const compared = (address: string, ...options: string[]): Promise<Run> =>
  terminal.run("compare-export", join(terminal.home, "old"), "--with", address, ...options);

test("a read-only user exports over mutual TLS, and both sides compare as equal", async () => {
  expect(await exported("old", url, ...tls, ...login)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("roles and grants are not in the backup"),
  });
  const into = `http://${servers[1].address}`;
  expect(await terminal.run("restore-export", join(terminal.home, "old"), "--into", into)).toMatchObject({
    code: 0,
  });
  expect(await fresh.query("films", "id >= 0")).toEqual(FILMS);
  expect([await compared(url, ...tls, ...login), await compared(into)]).toMatchObject([
    { code: 0, stdout: expect.stringMatching(/default\/films +300 +305 +300 +equal/) },
    { code: 0, stdout: expect.stringMatching(/default\/films +300 +300 +300 +equal/) },
  ]);
});

test("a comparison fails for an added, a changed, and a missing row", async () => {
  const { client } = fresh;
  const collection_name = "films";
  const fails = async (problem: string): Promise<void> =>
    expect(await compared(servers[1].address)).toMatchObject({
      code: 1,
      stdout: expect.stringContaining(problem),
    });
  await fresh.insert("films", [{ ...FILMS[0], id: "1000" }]);
  await fails("1 rows are not in the backup");
  // As many rows as the source counted, with its duplicates.
  await fresh.insert(
    "films",
    ["1001", "1002", "1003", "1004"].map((id) => ({ ...FILMS[0], id })),
  );
  await fails("5 rows are not in the backup");
  await ok(client.upsert({ collection_name, data: [{ ...FILMS[7], text: "changed" }] } as never));
  await fails("text of the row id = 7 differs");
  await ok(client.deleteEntities({ collection_name, filter: "id in [7]" }));
  await fails("63 of 64 rows are there");
});

test("a token logs in, and the server's name can be given", async () => {
  const token = ["--token-file", terminal.write("token", `reader:${PASSWORD}\n`)];
  expect(await exported("by-token", url, ...tls, ...token, "--server-name", "milvus")).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("default/films: 300 rows"),
  });
});

test.each<[string, () => string[], string]>([
  ["no TLS", () => [servers[0].address, ...login], "use https:// if the server has TLS"],
  ["an unknown CA", () => [url, ...tls.slice(2), ...login], "--ca-file"],
  ["no client certificate", () => [url, ...tls.slice(0, 2), ...login], "--cert-file"],
  ["another server name", () => [url, ...tls, ...login, "--server-name", "other"], "--server-name"],
  ["another user's password", () => [url, ...tls, ...login.slice(2)], "Check --user and --password-file"],
])("with %s, the export fails and says what to check", async (_, args, hint) => {
  const { code, stderr } = await exported("none", ...(args() as [string]));
  expect([code, stderr]).toEqual([1, expect.stringContaining(hint)]);
  expect(stderr).not.toContain(PASSWORD);
});
