import { createServer, type Server } from "node:net";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { ClusterSpec } from "../../../lib/cluster/spec";
import { freePort } from "../../support/free-port";
import { changed, committed, events, formed, jobOf } from "./converge-support";
import type { Peers } from "./peers-support";
import { temporaryDir } from "../../unit/daemon/support";

jest.setTimeout(60_000);

const dir = temporaryDir();
let peers: Peers;
let from: ClusterSpec;
let to: ClusterSpec;
beforeEach(async () => {
  peers = await formed(dir.path());
  from = peers.spec;
  to = changed(peers, { ports: { ...from.ports, pulsar: await freePort() } });
});
afterEach(() => peers.stop());

const on = (peer: string): string[] => peers.of(peer).host.events;

test("stops everything before nginx gets the new ports, then starts Pulsar first", async () => {
  await jobOf(peers, { from, to }).run(peers.elect("peer-1"));
  const done = on("peer-2").filter((event) => /^(remove|SIGHUP|recreate)/.test(event));
  const reload = done.indexOf("SIGHUP nginx");
  expect(done.slice(0, reload).every((event) => event.startsWith("remove "))).toBe(true);
  expect(done.slice(0, reload)).toContain("remove pulsar");
  expect(done.slice(reload + 1)).toEqual(["recreate pulsar", expect.stringMatching(/^recreate proxy /)]);
  const { configDir } = peers.of("peer-1").config;
  const nginx = await readFile(join(configDir, "rendered", "nginx.conf"), "utf8");
  expect(nginx).toContain(String(to.ports.pulsar));
  expect(committed(peers).spec).toEqual(to);
});

test("a new leader doesn't stop anything again", async () => {
  const job = jobOf(peers, { from, to });
  await job.run(peers.elect("peer-1"), { until: "move ports" });
  job.done.delete("move ports");
  for (const { host } of peers.all) host.events.length = 0;
  await job.run(peers.elect("peer-3"));
  expect(
    events(peers)
      .flat()
      .filter((event) => event.startsWith("remove")),
  ).toEqual([]);
  expect(committed(peers).spec).toEqual(to);
});

test("stops nothing if a new port is already in use", async () => {
  const other: Server = createServer();
  other.listen(to.ports.pulsar, "127.0.0.1");
  await once(other, "listening");
  try {
    await expect(jobOf(peers, { from, to }).run(peers.elect("peer-1"))).rejects.toThrow(
      new RegExp(
        `already in use: port ${to.ports.pulsar} of peer-1, .*\\. Choose other ports; nothing was changed`,
      ),
    );
    expect(
      events(peers)
        .flat()
        .filter((event) => /^(remove|recreate)/.test(event)),
    ).toEqual([]);
  } finally {
    other.close();
  }
});

test("refuses a load balancer's port that is in use, which the firewall would block", async () => {
  const lb = await freePort();
  const other: Server = createServer().listen(lb, "127.0.0.1");
  await once(other, "listening");
  const job = jobOf(peers, { from, to: changed(peers, { ports: { ...from.ports, lb } }) });
  await expect(job.run(peers.elect("peer-1")).finally(() => other.close())).rejects.toThrow(
    `already in use: port ${lb} of peer-1`,
  );
});

test("doesn't commit closed ports while a peer can't load the firewall", async () => {
  const closed = changed(peers, { security: { ...from.security, internalPorts: "closed" } });
  const job = jobOf(peers, { from, to: closed });
  peers.of("peer-3").host.firewallError = "nft failed";
  await expect(job.run(peers.elect("peer-1"))).rejects.toThrow(/peer-3.*nft failed/);
  expect(committed(peers).spec).toEqual(from);
  peers.of("peer-3").host.firewallError = undefined;
  await job.run(peers.elect("peer-1"));
  expect(committed(peers).spec).toEqual(closed);
});
