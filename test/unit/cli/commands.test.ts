import type { StatusReply } from "../../../lib/api/wire";
import { smokeText } from "../../../lib/cli/commands/smoke";
import { serviceText, statusExit, statusText } from "../../../lib/cli/commands/status";
import { main } from "../../../lib/cli/main";
import { parseSshTarget, sshTargets } from "../../../lib/cli/ssh-options";

const STATUS: StatusReply = {
  cluster: { id: "c1", name: "vectors", version: "v2.3.5", generation: 1 },
  leader: { peer: "peer-2", term: "681" },
  endpoints: ["198.18.0.11:19537", "198.18.0.12:19537"],
  resilience: [],
  health: "degraded",
  peers: [
    {
      name: "peer-1",
      address: "198.18.0.11",
      reachable: true,
      state: "member",
      components: [
        { name: "etcd", health: "healthy", detail: "leader" },
        { name: "proxy", health: "stopped", detail: "Exited (1) 3 seconds ago" },
      ],
    },
    {
      name: "peer-2",
      address: "198.18.0.12",
      reachable: false,
      components: [],
      error: "connect EHOSTUNREACH",
    },
  ],
};

test("status prints the cluster, and a table of its components", () => {
  expect(statusText(STATUS)).toMatchInlineSnapshot(`
   "cluster    vectors, Milvus v2.3.5, generation 1
   health     degraded
   service    not checked yet
   leader     peer-2 (term 681)
   endpoints  198.18.0.11:19537, 198.18.0.12:19537

   PEER    ADDRESS      STATE        COMPONENT  HEALTH   DETAIL
   peer-1  198.18.0.11  member       etcd       healthy  leader
                                     proxy      stopped  Exited (1) 3 seconds ago
   peer-2  198.18.0.12  unreachable                      connect EHOSTUNREACH"
  `);
});

describe("the service line of status", () => {
  const NOW = Date.parse("2026-03-01T12:03:58Z");
  const OK = { ok: true };
  const since = (time: string) => ({ ok: false, since: `2026-03-01T${time}.000Z` });
  test.each([
    [OK, OK, "clients can read and write"],
    [OK, since("12:03:10"), "clients can't write since 12:03:10 UTC (48 s); they can read"],
    [since("12:03:10"), OK, "clients can't read since 12:03:10 UTC (48 s); they can write"],
    [since("12:03:10"), since("12:03:10"), "clients can't read or write since 12:03:10 UTC (48 s)"],
    [
      since("12:03:10"),
      since("12:03:48"),
      "clients can't read since 12:03:10 UTC (48 s) or write since 12:03:48 UTC (10 s)",
    ],
    [
      OK,
      { ok: false, since: "2026-02-27T12:00:00.000Z" },
      "clients can't write since 2026-02-27 12:00:00 UTC (2 d); they can read",
    ],
  ] as const)("for reads %j and writes %j: %s", (reads, writes, text) => {
    expect(serviceText({ peers: [], service: { reads, writes } }, NOW)).toBe(text);
  });

  test("names a load balancer that doesn't serve", () => {
    const peers = STATUS.peers.map((p, i) => ({ ...p, service: { reads: OK, writes: { ok: i === 0 } } }));
    expect(serviceText({ peers, service: { reads: OK, writes: OK } })).toBe(
      "clients can read and write, but not through the load balancer of peer-2",
    );
  });

  test("comes after the health, and is missing if no peer reports it", () => {
    const service = { reads: OK, writes: OK };
    expect(statusText({ ...STATUS, service })).toContain(
      "health     degraded\nservice    clients can read and write\nleader",
    );
    expect(statusText(STATUS)).not.toContain("clients");
  });
});

test.each([
  ["ok", 0],
  ["degraded", 3],
  ["down", 1],
  ["unformed", 1],
] as const)("status of a cluster that is %s exits with %i", (health, code) => {
  expect(statusExit({ ...STATUS, health })).toBe(code);
});

test("smoke prints a table of its checks", () => {
  const checks = [
    { name: "connect", ok: true, ms: 12 },
    { name: "load", ok: false, ms: 120000, detail: "load: timed out after 120 s: 0 %" },
  ];
  expect(smokeText({ ok: false, checks })).toMatchInlineSnapshot(`
   "CHECK    RESULT  TIME   DETAIL
   connect  ok      12 ms
   load     FAILED  2 min  load: timed out after 120 s: 0 %

   smoke test FAILED"
  `);
});

describe("--ssh", () => {
  test.each([
    ["root@198.18.0.11", { user: "root", host: "198.18.0.11", port: undefined }],
    ["ops@vm.example:2222", { user: "ops", host: "vm.example", port: 2222 }],
    ["root@[2001:db8::1]:22", { user: "root", host: "2001:db8::1", port: 22 }],
    ["root@[2001:db8::1]", { user: "root", host: "2001:db8::1", port: undefined }],
    ["root@2001:db8::1", { user: "root", host: "2001:db8::1", port: undefined }],
  ])("takes %s", (text, target) => {
    expect(parseSshTarget(text)).toEqual(target);
  });
  test.each(["198.18.0.11", "root@", "root@a:0", "root@a:70000", "root@a:b"])("refuses %s", (text) => {
    expect(() => parseSshTarget(text)).toThrow(`--ssh ${text}: expected user@host`);
  });
  test("gives each VM the host key at the same position, and refuses too few keys", async () => {
    const ssh = ["root@a", "root@b"];
    expect((await sshTargets({ ssh, hostKey: ["SHA256:x", "SHA256:y"] })).map((t) => t.hostKey)).toEqual([
      "SHA256:x",
      "SHA256:y",
    ]);
    await expect(sshTargets({ ssh, hostKey: ["SHA256:x"] })).rejects.toThrow(
      "--host-key is given 1 times for 2 --ssh",
    );
  });
});

describe("the command line", () => {
  let said: string[];
  beforeEach(() => {
    process.env.XDG_CONFIG_HOME = "/nonexistent";
    said = [];
    const hear = (...words: unknown[]) => void said.push(words.join(" "));
    jest.spyOn(console, "log").mockImplementation(hear);
    jest.spyOn(console, "error").mockImplementation(hear);
    jest.spyOn(process.stderr, "write").mockImplementation((text) => said.push(String(text)) > 0);
    jest.spyOn(process.stdout, "write").mockImplementation((text) => said.push(String(text)) > 0);
  });
  afterEach(() => {
    delete process.env.XDG_CONFIG_HOME;
    jest.restoreAllMocks();
  });

  test("version prints the version", async () => {
    expect(await main(["version"])).toBe(0);
    expect(said).toEqual([expect.stringMatching(/^\d+\.\d+\.\d+/)]);
  });

  test("--version exits with 0", async () => {
    jest.spyOn(process.stdout, "write").mockReturnValue(true);
    expect(await main(["--version"])).toBe(0);
  });

  test.each([
    [["status", "--bogus"], "unknown option"],
    [["status", "--output", "xml"], "Allowed choices are table, json"],
    [["nonsense"], "unknown command"],
    [["status", "--ssh", "nobody"], "expected user@host"],
    [["smoke", "--identity-file", "k"], "need --ssh"],
  ])("%j is wrong usage", async (argv, words) => {
    expect(await main(argv)).toBe(2);
    expect(said.join("")).toContain(words);
  });

  test("explains that this host is not a peer and has no context", async () => {
    expect(await main(["status"])).toBe(2);
    expect(said.join("")).toMatch(
      /this host is not a peer \(there is no .*identity\.json\), and no context is known/,
    );
  });
});
