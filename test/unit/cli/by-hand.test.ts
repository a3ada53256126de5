import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { type DaemonClient, DaemonError } from "../../../lib/api/client";
import { newJoinToken } from "../../../lib/api/token";
import { initText } from "../../../lib/cli/commands/init";
import { joinText } from "../../../lib/cli/commands/join";
import { joinLine } from "../../../lib/cli/commands/join-token";
import { UsageError } from "../../../lib/cli/exit";
import { main } from "../../../lib/cli/main";
import { createDraft, joinKeys, type JoinKeys, readDraft, removeDraft } from "../../../lib/cli/vm/admission";
import { openAdmission, refusal } from "../../../lib/cli/vm/admission-client";
import { readToken } from "../../../lib/cli/vm/read-token";
import {
  checkedSpec,
  secretSettings,
  settings,
  sizeOf,
  templateOf,
  type TemplateOptions,
} from "../../../lib/cli/vm/template";
import { describeVm, readPapers } from "../../../lib/cli/vm/this-vm";
import { pulsarHost } from "../../../lib/cluster/queue";
import { RECOMMENDED_VERSION } from "../../../lib/cluster/version";
import { hostWrapper, identityFiles, LocalHost, type PeerPapers } from "../../../lib/host";
import { readRequest, requestCert, requestCertFor } from "../../../lib/pki";
import { version } from "../../../package.json";
import { sharedCa } from "../../support/certificates";
import { type LocalHost as FakeVm, localHost } from "../host/support";

const SELF = { name: "vm1", address: "198.18.0.11" };
const IMAGE = "registry.example:5000/milvus-onprem:1.2.3";
const options = (o: Partial<TemplateOptions> = {}): TemplateOptions => ({
  mode: "distributed",
  clusterName: "vectors",
  ...o,
});

describe("init", () => {
  const specOf = (
    o: Partial<TemplateOptions> = {},
    warnings: string[] = [],
  ): ReturnType<typeof checkedSpec> => {
    const given = options(o);
    return checkedSpec(templateOf(given, SELF.name, IMAGE), sizeOf(given), SELF, (line) =>
      warnings.push(line),
    );
  };

  test("by default, plans three peers with four drives each, and the recommended version", () => {
    const spec = specOf();
    expect(spec).toMatchObject({
      version: RECOMMENDED_VERSION,
      mode: "cluster",
      storage: { pools: [{ peers: spec.peers.map((p) => p.name), drivesPerPeer: 4 }] },
      queue: { kind: "woodpecker" },
    });
    expect(spec.peers).toHaveLength(3);
    expect(spec.images.daemon).toBe(IMAGE);
  });

  test("checks the virtual IP", () => {
    expect(specOf({ vip: "198.18.0.10/24" })).toMatchObject({ virtualIp: "198.18.0.10/24" });
    expect(() => specOf({ vip: "198.18.0.10" })).toThrow(
      /virtualIp: "198\.18\.0\.10" is not an address with/,
    );
  });

  test("plans one peer with one drive in standalone mode, with a warning", () => {
    const warnings: string[] = [];
    expect(specOf({ mode: "standalone" }, warnings)).toMatchObject({
      mode: "standalone",
      peers: [SELF],
      storage: { pools: [{ peers: [SELF.name], drivesPerPeer: 1 }] },
    });
    expect(warnings.join()).toMatch(/a single peer is a single point of failure/);
  });

  test("plans a pool for each VM with --pool-per-host, with a warning", () => {
    const warnings: string[] = [];
    const { peers, storage } = specOf({ poolPerHost: true }, warnings);
    expect(storage).toMatchObject({ pools: peers.map(({ name }) => ({ peers: [name] })) });
    expect(warnings.join()).toMatch(/lost|loss/);
  });

  test("puts Pulsar on this peer if the version needs it", () => {
    expect(specOf({ milvusVersion: "v2.5.27" }).queue).toMatchObject({
      kind: "pulsarSingleton",
      host: "vm1",
    });
  });

  test("uses the given settings, ports and images", () => {
    const spec = specOf({
      milvusVersion: "v2.5.27",
      config: ["queryNode.gracefulStopTimeout=60", "common.security.superUsers=a=b"],
      port: ["lb=20000", "milvus=20001"],
      daemonPort: 20002,
      image: ["pulsar=registry.example:5000/pulsar:1"],
      pulsarHost: "vm3",
      watchdog: "monitor",
    });
    expect(spec.config).toMatchObject({
      "queryNode.gracefulStopTimeout": 60,
      "common.security.superUsers": "a=b",
    });
    expect(spec.ports).toMatchObject({ lb: 20000, milvus: 20001, daemon: 20002 });
    expect(spec.images.pulsar).toBe("registry.example:5000/pulsar:1");
    expect([pulsarHost(spec), spec.control.watchdog]).toEqual(["vm3", "monitor"]);
  });

  test("keeps keys of other services out of the spec", () => {
    const config = ["credential.openai.apikey=k=1", "log.level=warn"];
    expect(specOf({ config })).toMatchObject({
      config: { "log.level": "warn" },
      secretConfig: ["credential.openai.apikey"],
    });
    expect(JSON.stringify(specOf({ config }))).not.toContain("k=1");
    expect(secretSettings(config)).toEqual([["credential.openai.apikey", "k=1"]]);
  });

  test.each<[string, Partial<TemplateOptions>, RegExp]>([
    [
      "a standalone cluster of three",
      { mode: "standalone", haClusterSize: 3 },
      /leave --ha-cluster-size out/,
    ],
    ["a distributed cluster of one", { haClusterSize: 1 }, /--mode standalone/],
    ["an unknown port", { port: ["milvos=1"] }, /--port: there is no "milvos"; did you mean "milvus"\?/],
    ["a setting without a value", { config: ["queryNode"] }, /--config queryNode: expected NAME=VALUE/],
    ["an unknown version", { milvusVersion: "v9.9.9" }, /version: "v9\.9\.9" is not a Milvus version/],
  ])("refuses %s", (_title, o, why) => {
    expect(() => specOf(o)).toThrow(why);
    expect(() => specOf(o)).toThrow(UsageError);
  });

  test("reports all errors at once", () => {
    expect(() => specOf({ milvusVersion: "v2.3", dataRoot: "/", vip: "10.0.0.300/24" })).toThrow(
      /version: [\s\S]*dataRoot: [\s\S]*virtualIp/,
    );
  });
});

test("init reads settings from a file, and warns about keys on the command line", async () => {
  const machine = { readFile: async () => "# of the embedding service\n\ncredential.apikey1.apikey=k=1\n" };
  const stderr = jest.spyOn(process.stderr, "write").mockReturnValue(true);
  const file = { config: ["a=b"], configFile: "f" };
  expect(await settings(machine, file)).toEqual(["a=b", "credential.apikey1.apikey=k=1"]);
  expect(stderr).not.toHaveBeenCalled();
  const damaged = { readFile: async () => "a=b\nsesame" };
  await expect(settings(damaged, file)).rejects.toThrow("--config-file: line 2 is not key=value");
  await settings(machine, { config: ["credential.apikey1.apikey=k"] });
  expect(stderr).toHaveBeenCalledWith(expect.stringMatching(/process list.*--config-file/));
  stderr.mockRestore();
});

describe("the name and address of a VM", () => {
  const vm = (programs: string): LocalHost =>
    new LocalHost({ enter: ["sh", "-c", `${programs}\neval "$6"`, "sh"] });

  test("come from its host name and its default route, unless they are given", async () => {
    const machine = vm(
      'uname() { echo VM7.example; }; ip() { echo "198.51.100.1 via 198.18.0.1 dev eth0 src 198.18.0.17 uid 0"; }',
    );
    expect(await describeVm(machine, {})).toMatchObject({
      name: "vm7",
      address: "198.18.0.17",
      hostname: "VM7.example",
    });
    expect(await describeVm(machine, { name: "blue", advertiseAddress: "198.18.0.99" })).toMatchObject({
      name: "blue",
      address: "198.18.0.99",
    });
  });

  test("are refused if they are not valid, with the options that set them", async () => {
    const machine = vm("uname() { echo my_vm; }; ip() { false; }");
    await expect(describeVm(machine, {})).rejects.toThrow(
      /no default route; give its address with --advertise-address/,
    );
    await expect(describeVm(machine, { advertiseAddress: "10/8" })).rejects.toThrow(
      /--name: "my_vm"[\s\S]*--advertise-address: /,
    );
  });
});

describe("the draft of a join", () => {
  const KEYS = { keyPem: "key\n", milvusKeyPem: "key-of-milvus\n" };
  const DRAFT = { endpoint: "198.18.0.11:19500", name: "vm2", address: "198.18.0.12", ...KEYS };
  let vm: FakeVm;
  beforeEach(async () => {
    vm = await localHost();
  });
  afterEach(() => vm.stop());

  test("is created only once, can't be read by other users, and is removed completely", async () => {
    expect(await readDraft(vm.host)).toBeUndefined();
    const made = await Promise.all([createDraft(vm.host, DRAFT), createDraft(vm.host, DRAFT)]);
    expect(made.sort()).toEqual([false, true]);
    const file = join(vm.dir, "etc/milvus-onprem/joining.json");
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(await readDraft(vm.host)).toEqual(DRAFT);
    expect(vm.server.commands.join()).not.toContain("key");
    await removeDraft(vm.host);
    expect(existsSync(join(vm.dir, "etc/milvus-onprem"))).toBe(false);
  });

  test("is reported if it is damaged, without showing its key", async () => {
    await createDraft(vm.host, DRAFT);
    writeFileSync(join(vm.dir, "etc/milvus-onprem/joining.json"), '{"keyPem":"secret');
    const error = await readDraft(vm.host).catch((e: Error) => e.message);
    expect(error).toMatch(/joining\.json is damaged: remove it/);
    expect(error).not.toContain("secret");
  });
});

describe("the keys of a join", () => {
  const of = async ({ own, milvus }: JoinKeys): Promise<string[]> =>
    Promise.all([own, milvus].map(async ({ csrPem }) => (await readRequest(csrPem)).keySha256));

  test("are new at first, and stay the same when the join is resumed", async () => {
    const keys = await joinKeys({});
    const [own, milvus] = await of(keys);
    expect(own).not.toBe(milvus);
    const keyPems = { keyPem: keys.own.keyPem, milvusKeyPem: keys.milvus.keyPem };
    const draft = { endpoint: "198.18.0.11:19500", ...SELF, ...keyPems };
    expect(await of(await joinKeys({ draft }))).toEqual([own, milvus]);
    const papers = { keyPem: keys.own.keyPem, milvus: { certPem: "", keyPem: keys.milvus.keyPem } };
    expect(await of(await joinKeys({ papers: papers as PeerPapers, draft }))).toEqual([own, milvus]);
  });

  test("get one for Milvus if an earlier release began the join, and keep the VM's own", async () => {
    const { keyPem } = await requestCert();
    const draft = { endpoint: "198.18.0.11:19500", ...SELF, keyPem };
    const [own, milvus] = await of(await joinKeys({ draft }));
    expect(own).toBe((await readRequest((await requestCertFor(keyPem)).csrPem)).keySha256);
    expect(milvus).not.toBe(own);
  });
});

describe("a peer's identity and certificates", () => {
  let vm: FakeVm;
  beforeEach(async () => {
    vm = await localHost();
  });
  afterEach(() => vm.stop());

  const identity = { clusterId: "c1", ...SELF, daemonPort: 19500, dataRoot: "/data", tokenSha256: "0" };
  const papers = { identity, caPem: "ca\n", certPem: "cert\n", keyPem: "key\n" };
  const milvus = { certPem: "milvus cert\n", keyPem: "milvus key\n" };
  const write = (all: Required<PeerPapers>, without = ""): Promise<string[]> =>
    vm.host.putFiles(
      identityFiles(all)
        .filter((f) => without === "" || !f.path.includes(without))
        .map((f) => ({ ...f, path: `${vm.dir}${f.path}` })),
    );

  test("are read as they were written, with or without Milvus' certificate", async () => {
    expect(await readPapers(vm.host)).toBeUndefined();
    await write({ ...papers, milvus }, "milvus-tls");
    expect(await readPapers(vm.host)).toEqual(papers);
    await write({ ...papers, milvus });
    expect(await readPapers(vm.host)).toEqual({ ...papers, milvus });
  });
});

describe("the token", () => {
  const vm = { machine: new LocalHost({ enter: ["env"] }), image: IMAGE };
  const stdin = (text: string): NodeJS.ReadableStream => new PassThrough().end(text);
  let joinToken: string;
  let said = "";
  beforeEach(async () => {
    said = "";
    jest.spyOn(process.stderr, "write").mockImplementation((text) => Boolean((said += String(text))));
    const { certPem } = await sharedCa("vectors CA");
    const seal = { key: Buffer.from("key"), tokenSha256: "0" };
    joinToken = newJoinToken(certPem, seal, new Date(Date.now() + 60_000));
  });
  afterEach(() => jest.restoreAllMocks());

  test("comes from standard input, from a file, or from a hidden prompt", async () => {
    expect(await readToken(vm, "-", undefined, stdin(`${joinToken}\n`))).toBe(joinToken);
    expect(await readToken(vm, undefined, "-", stdin(joinToken))).toBe(joinToken);
    const typed = Object.assign(stdin(`${joinToken}\r`), { isTTY: true });
    expect(await readToken(vm, undefined, undefined, typed)).toBe(joinToken);
    expect(said).toBe("Token (it is not shown): \n");
    expect(await readToken(vm, undefined, "/etc/hostname")).toBe(
      readFileSync("/etc/hostname", "utf8").trim(),
    );
  });

  test("works with a warning if it is an argument, or the cluster's own token", async () => {
    expect(await readToken(vm, joinToken, undefined)).toBe(joinToken);
    expect(said).toMatch(/^warning: every user of this VM can see the token.*--token-file\n$/);
    said = "";
    expect(await readToken(vm, "-", undefined, stdin("mop1.x.y"))).toBe("mop1.x.y");
    expect(said).toMatch(/^warning: this is the cluster's own token.*join-token.*\n$/);
  });

  test.each<[string | undefined, string | undefined, string]>([
    [undefined, undefined, "give the token"],
    ["t", "/file", "give the token only once"],
    ["-", undefined, "the token is empty"],
  ])("is refused as argument %s with --token-file %s: %s", async (given, file, why) => {
    await expect(readToken(vm, given, file, stdin(" \n"))).rejects.toThrow(why);
  });

  test("is not sent to an address without a port", async () => {
    await expect(openAdmission("198.18.0.11", "t")).rejects.toThrow(/"198\.18\.0\.11" is not host:port/);
  });

  test("is refused with the reason, and what to do", async () => {
    const why = async (status: number, token: string, theirs = version): Promise<string> => {
      const problem = { type: "", title: "x", status, detail: "the reason" };
      const daemon = { version: async () => ({ version: theirs }) } as unknown as DaemonClient;
      return (await refusal(new DaemonError("198.18.0.11:19500", status, problem), { daemon, token }))
        .message;
    };
    expect(await why(401, "mop1.x.y")).toMatch(/rejects this token: it was rotated, or mistyped/);
    expect(await why(409, "mop1.x.y")).toBe("198.18.0.11:19500: the reason");
    expect(await why(404, "mop1.x.y")).toMatch(/runs an earlier release.*upgrade all peers first/);
    expect(await why(401, joinToken)).toMatch(/own token was rotated since; create another one.*join-token/);
    expect(await why(401, joinToken, "0.1.0")).toMatch(/runs release 0\.1\.0, and this command/);
    const old = joinToken.replace(/\d{10}/, "1767323045");
    expect(await why(401, old)).toMatch(/expired at 2026-01-02 03:04:05Z \(.*ago\); create another one/);
  });
});

describe("the join command for other VMs", () => {
  const made = { token: "mopj1.x.y", endpoint: "[2001:db8::1]:19500" };
  afterEach(() => delete process.env.SUDO_USER);

  test("passes the token through standard input, not as an argument", async () => {
    const vm = await localHost();
    const program = `#!/bin/sh\necho "$@" with "$(cat)"\n`;
    writeFileSync(join(vm.dir, "milvus-onprem"), program, { mode: 0o755 });
    const env = { PATH: `${vm.dir}:${process.env.PATH}` };
    expect(execFileSync("sh", ["-c", `${joinLine(made)} --no-wait`], { env }).toString()).toBe(
      "join [2001:db8::1]:19500 - --no-wait with mopj1.x.y\n",
    );
    await vm.stop();
  });

  test("has sudo if this command was run with it", () => {
    process.env.SUDO_USER = "ops";
    expect(joinLine(made)).toMatch(/^echo mopj1\.x\.y \| sudo milvus-onprem join /);
  });
});

test("init prints the join command, and says that secrets are shown only once", () => {
  const join = "echo mopj1.x.y | milvus-onprem join 198.18.0.11:19500 -";
  const cluster = { id: "vectors-1", name: "vectors", version: "v2.3.5", size: 3 };
  const result = {
    cluster,
    peer: SELF,
    token: "mop1.x.y",
    join,
    joinExpiresAt: "an hour from now",
    waitingFor: "2 more VMs to join",
    milvusRootPassword: "pw",
  };
  expect(initText(result)).toMatchInlineSnapshot(`
   "cluster    vectors (vectors-1), Milvus v2.3.5, 3 VMs
   this peer  vm1 at 198.18.0.11
   Milvus     user root, password pw
   token      mop1.x.y (for \`milvus-onprem context add\` on your own machine)
   waits for  2 more VMs to join

   On each of the other VMs, once they have the milvus-onprem command, run:

     echo mopj1.x.y | milvus-onprem join 198.18.0.11:19500 -

   This works until an hour from now. Later, \`milvus-onprem join-token\` prints another command.

   The token and the password are shown only once. Store both safely."
  `);
});

test("join prints how many VMs are missing", () => {
  const joined = { cluster: "vectors", clusterId: "c1", peer: SELF, expected: 3, joined: 2 };
  expect(joinText(joined)).toMatch(/2 of 3 peers\nrun the same command on 1 more VM;/);
  expect(joinText({ ...joined, joined: 3 })).toMatch(/the cluster is forming now/);
});

describe("the command line", () => {
  test("wrapper prints the milvus-onprem command for the given image", async () => {
    let printed = "";
    const write = jest
      .spyOn(process.stdout, "write")
      .mockImplementation((text) => Boolean((printed += String(text))));
    await main(["wrapper", IMAGE]);
    write.mockRestore();
    expect(printed).toBe(hostWrapper(IMAGE));
    expect(execFileSync("sh", ["-n"], { input: printed }).toString()).toBe("");
  });

  test.each([
    ["init", "--ha-cluster-size", "none"],
    ["init", "--mode", "cloud"],
    ["join"],
    ["wrapper", "an image"],
    ["init"], // not on a VM, or not through the wrapper
    ["teardown"],
  ])("%s %s %s is refused with exit code 2", async (...argv) => {
    const silent = [jest.spyOn(console, "error"), jest.spyOn(process.stderr, "write")].map((s) =>
      s.mockReturnValue(true as never),
    );
    expect(await main(argv.filter((word) => word !== undefined))).toBe(2);
    silent.forEach((s) => s.mockRestore());
  });
});
