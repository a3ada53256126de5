/** The network part of a virtual IP, with the kernel's real network stack: IPv4 and IPv6, and a network card that is only for clients. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildDaemonImage } from "../../lab";
import { docker, run, tryRun } from "../../lab/run";
import { bundle } from "../../tools/bundle";
import { build } from "../../tools/build";
import { ROOT } from "../../tools/exec";
import { eventually } from "../support/eventually";

jest.setTimeout(5 * 60_000);

const NETWORKS = [
  { name: "vip-peers", v4: "198.18.251", v6: "fd00:251:" },
  { name: "vip-clients", v4: "198.18.252", v6: "fd00:252:" },
] as const;
const [PEERS, CLIENTS] = NETWORKS;
/** Two peers and a client. */
const MACHINES = ["vip-1", "vip-2", "vip-3"];
const PORT = 19537;
const SERVE = `require("http").createServer((_, r) => r.end(process.argv[1])).listen(${PORT}, process.argv[2])`;
const ASK = `require("http").get({ host: process.argv[1], port: ${PORT}, timeout: 2000 }, (r) => r.pipe(process.stdout))`;
/** A server that never responds, and a client that waits for it, and reconnects at once. */
const STALL = `require("net").createServer((c) => c.on("error", () => {})).listen(${PORT}, process.argv[1])`;
const WAIT = `const log = (line) => require("fs").appendFileSync("/tmp/client.log", line + "\\n");
const open = () => require("net").connect(${PORT}, process.argv[1], () => log("connected"))
  .on("error", ({ code }) => (code === "ECONNRESET" && log("reset"), open()));
open()`;
const dir = mkdtempSync(join(tmpdir(), "milvus-onprem-"));

beforeAll(async () => {
  await clean(); // from an interrupted run
  await build();
  const image = await buildDaemonImage(join(ROOT, "dist/milvus-onprem"));
  const program = join(dir, "address");
  await bundle(join(ROOT, "test/support/address-program.ts"), program);
  for (const { name, v4, v6 } of NETWORKS)
    await docker("network", "create", "--ipv6", "--subnet", `${v4}.0/24`, "--subnet", `${v6}:/64`, name);
  for (const [i, machine] of MACHINES.entries()) {
    const at = ({ name, v4, v6 }: (typeof NETWORKS)[number]): string[] => [
      "--ip",
      `${v4}.${11 + i}`,
      "--ip6",
      `${v6}:${11 + i}`,
      name,
    ];
    const [ip, v4, ip6, v6, network] = at(PEERS);
    await docker(
      ...["run", "--detach", "--name", machine, "--cap-add", "NET_ADMIN", "--network", network!],
      ...[ip!, v4!, ip6!, v6!, "--volume", `${program}:/address`, "--entrypoint", "sleep", image, "infinity"],
    );
    const [, clients4, , clients6] = at(CLIENTS);
    await docker("network", "connect", "--ip", clients4!, "--ip6", clients6!, CLIENTS.name, machine);
  }
});

afterAll(async () => {
  await clean();
  rmSync(dir, { recursive: true });
});

async function clean(): Promise<void> {
  await tryRun("docker", ["rm", "--force", ...MACHINES]);
  for (const { name } of NETWORKS) await tryRun("docker", ["network", "rm", name]);
}

test.each([
  ["IPv4", `${PEERS.v4}.10/24`, (i: number) => `${PEERS.v4}.${10 + i}`],
  ["IPv6", `${PEERS.v6}:10/64`, (i: number) => `${PEERS.v6}:${10 + i}`],
  ["on another card than the load balancer", `${CLIENTS.v4}.10/24`, (i: number) => `${PEERS.v4}.${10 + i}`],
])("%s", async (_, virtualIp, own) => {
  const address = virtualIp.split("/")[0]!;
  const ask = (): Promise<string> => on("vip-3", "node", "-e", ASK, address);
  const check = (machine: string): Promise<string> => on(machine, "node", "/address", "check", virtualIp);
  expect(await check("vip-3")).toBe("free");
  for (const i of [1, 2]) {
    // The first peer forwards the address, like a cluster of 0.2.0. The second one listens on it.
    const [listen, ...forward] = i === 1 ? [own(i), `${PORT}`, own(i)] : ["::"];
    await inBackground(`vip-${i}`, "server", "node", "-e", SERVE, `peer-${i}`, listen!);
    await on(`vip-${i}`, "node", "/address", "add", virtualIp, ...forward);
    await eventually(`peer-${i} answers`, 10_000, async () => (await ask()) === `peer-${i}`);
    expect([await check("vip-3"), await check(`vip-${i}`)]).toEqual(["taken", "free"]);
    await on("vip-3", "node", "/address", "add", virtualIp);
    expect(await check(`vip-${i}`)).toBe("taken");
    expect(await on("vip-3", "node", "/address", "yield", virtualIp)).toBe("removed");
    expect(await on(`vip-${i}`, "node", "/address", "yield", virtualIp)).toBe("kept");
    for (const machine of ["vip-3", `vip-${i}`]) await on(machine, "node", "/address", "remove", virtualIp);
    expect(await check("vip-3")).toBe("free");
    await signal(`vip-${i}`, "server", "KILL");
  }
});

test.each([
  ["IPv4", `${PEERS.v4}.9/24`, "0.0.0.0"],
  ["IPv6", `${PEERS.v6}:9/64`, "::"],
])("%s: releasing it resets a client that awaits a response", async (_, virtualIp, listen) => {
  const log = (): Promise<string> => on("vip-3", "cat", "/tmp/client.log");
  await on("vip-3", "truncate", "--size=0", "/tmp/client.log");
  await inBackground("vip-1", "server", "node", "-e", STALL, listen);
  await on("vip-1", "node", "/address", "add", virtualIp);
  await inBackground("vip-3", "client", "timeout", "60", "node", "-e", WAIT, virtualIp.split("/")[0]!);
  try {
    await eventually("the client connects", 10_000, async () => (await log()) === "connected");
    await on("vip-1", "node", "/address", "remove", virtualIp);
    await eventually("it is reset", 5_000, async () => (await log()) === "connected\nreset");
  } finally {
    await Promise.all([signal("vip-1", "server", "KILL"), signal("vip-3", "client", "TERM")]);
  }
});

test("refuses an address outside of all networks of a machine", async () => {
  await expect(on("vip-1", "node", "/address", "check", "198.19.0.10/24")).rejects.toThrow(
    "this VM has no network interface in the network of 198.19.0.10/24",
  );
});

const on = (machine: string, ...command: string[]): Promise<string> =>
  run("docker", ["exec", machine, ...command]);

/** A program that keeps running, and can get signals by that name. */
async function inBackground(machine: string, name: string, ...command: string[]): Promise<void> {
  const started = `echo $$ > /tmp/${name}; exec "$@"`;
  await docker("exec", "--detach", machine, "sh", "-c", started, name, ...command);
}

const signal = (machine: string, name: string, what: string): Promise<string> =>
  on(machine, "sh", "-c", `kill -${what} $(cat /tmp/${name})`);
