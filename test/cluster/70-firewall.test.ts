/** The daemons' firewall, as seen from this machine, which is not a peer. */
import type { Lab } from "../../lab";
import { connectTcp } from "../../lib/api/peers";
import { ruleset } from "../../lib/daemon/supervisor/network/barrier";
import { expectDoneAsShown, startedAt } from "../support/changes";
import type { Deployment } from "../support/deployment";
import { eventually } from "../support/eventually";
import { alertsOn, onPeer, statusOf, untilHealthy } from "../support/peers";
import { sharedCluster } from "../support/shared-cluster";

jest.setTimeout(20 * 60_000);

const [SSH, DAEMON, CLIENTS] = [22, 19500, 19537];
const PUBLIC = [SSH, DAEMON, CLIENTS];
const AS_DAEMON = "docker exec milvus-onprem";

let lab: Lab;
let deployment: Deployment;

beforeAll(async () => {
  ({ lab, deployment } = await sharedCluster());
});

/** Tries every port that the VM's kernel lists, not only those that the product knows. */
async function openPorts(vm: number): Promise<number[]> {
  const listed = await onPeer(lab, vm, "ss -ltnH | awk '{ print $4 }'");
  const ports = [...new Set(listed.split("\n").map((at) => Number(at.split(":").at(-1))))].sort(
    (a, b) => a - b,
  );
  const accepts = (port: number): Promise<boolean> =>
    connectTcp(lab.vm(vm).address, port, 5_000).then(
      (socket) => Boolean(socket.destroy()),
      () => false,
    );
  const open = await Promise.all(ports.map(accepts));
  return ports.filter((_, i) => open[i]);
}

const untilClosed = (vm: number): Promise<void> =>
  eventually("closed ports", 30_000, async () => (await openPorts(vm)).join() === PUBLIC.join());

test("by default, only SSH, the client port and the daemon's port accept connections, on Debian 12 and 13", async () => {
  const releases = await Promise.all([1, 3].map((vm) => onPeer(lab, vm, "cut -d. -f1 /etc/debian_version")));
  expect(releases).toEqual(["12", "13"]);
  for (const vm of [1, 2, 3]) expect(await openPorts(vm)).toEqual(PUBLIC);
});

test("status and an alert report rules that can't be loaded, and the daemon restores them", async () => {
  await onPeer(
    lab,
    3,
    `${AS_DAEMON} mv /usr/sbin/nft /usr/sbin/nft.off && nft delete table inet milvus_onprem`,
  );
  try {
    expect(await openPorts(3)).toContain(21123);
    await eventually(
      "an alert",
      60_000,
      async () => (await alertsOn(lab, 3, "FIREWALL_DOWN_ALERT")).length > 0,
      2_000,
    );
    const { health, peers } = await statusOf(lab, lab.vm(1));
    expect([health, peers.map(({ firewallError }) => firewallError !== undefined)]).toEqual([
      "degraded",
      [false, false, true],
    ]);
    expect(await onPeer(lab, 1, "milvus-onprem status || :")).toMatch(/^firewall +not loaded on peer-3: /m);
    const { output } = await deployment.plan();
    expect(output).toContain("The firewall of cluster vectors is not loaded on every peer");
    expect(output).toContain("CVE-2026-26190");
  } finally {
    await onPeer(lab, 3, `${AS_DAEMON} mv /usr/sbin/nft.off /usr/sbin/nft`);
  }
  await untilClosed(3);
  await untilHealthy(lab, lab.vm(1));
});

test("the daemon restores flushed rules, also beside a named set of Debian 13's nft, such as fail2ban's", async () => {
  const banned =
    "add table inet f2b-table; add set inet f2b-table banned { type ipv4_addr; elements = { 198.18.255.1 } }";
  await onPeer(lab, 3, `nft '${banned}; flush table inet milvus_onprem'`);
  await untilClosed(3);
  await onPeer(lab, 3, "nft delete table inet f2b-table");
});

test("Debian 12's nft can list the sets that a daemon loads to block a dead peer", async () => {
  const rules = ruleset({
    ports: [9000],
    proxyPort: 19530,
    unreachable: ["198.18.255.1"],
    isolated: [],
    local: [1],
    avoided: [2],
  });
  const { code, stdout } = await lab.exec(
    lab.vm(1),
    `docker exec -i milvus-onprem nft -f - && nft list ruleset`,
    { input: rules },
  );
  expect([code, stdout]).toEqual([0, expect.stringContaining("set peers4")]);
});

test("security.firewall and metricsNetworks are enforced by a planned step that restarts nothing", async () => {
  const before = await startedAt(lab, [1, 2, 3]);
  const security = {
    firewall: { clients: ["198.18.255.0/24"] },
    metricsNetworks: [`${lab.host.address}/32`],
  };
  await deployment.synth({ cluster: { security } });
  expect((await deployment.apply()).output).toContain("Apply complete!");
  expect(await openPorts(1)).toEqual([SSH, 9091, 9092, 9093, 9094, 9095, DAEMON]);
  await expectDoneAsShown(lab, deployment);
  expect(await startedAt(lab, [1, 2, 3])).toEqual(before);
});
