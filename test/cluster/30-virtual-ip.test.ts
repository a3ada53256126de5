/**
 * An ordinary pymilvus program only knows the virtual IP. Whatever happens to the peer that has it, the program continues after some seconds with its
 * automatic retries, and two running peers never have the address at the same time. 40-observability.test.ts has the power cut.
 */
import type { Lab } from "../../lab";
import { DELETE_TABLES } from "../support/accidents";
import { AddressWatch } from "../support/address-watch";
import type { Variation } from "../support/deployment";
import { eventually } from "../support/eventually";
import { type Fault, outage, PULSAR } from "../support/outage-observers";
import { onPeer, statusOf, untilHealthy } from "../support/peers";
import { sharedCluster, type SharedCluster, virtualIpOf } from "../support/shared-cluster";
import {
  accepts,
  AWAY_MS,
  holder,
  moveTo,
  observeVirtualIp,
  startClients,
  untilAccepting,
  WAIT_MS,
  watchClients,
} from "../support/virtual-ip";

jest.setTimeout(20 * 60_000);

let cluster: SharedCluster;
let lab: Lab;
let address: string;

beforeAll(async () => {
  cluster = await sharedCluster();
  ({ lab } = cluster);
  address = virtualIpOf(lab);
});

test("clients connect to it", async () => {
  expect(await cluster.deployment.output("endpoint")).toBe(`${address}:19537`);
  const status = await onPeer(lab, 1, "milvus-onprem status");
  expect(status).toMatch(new RegExp(`virtual IP +${address}, now on peer-\\d`));
});

test("a reload of the hosts' firewalls changes nothing, and a deleted address is restored", async () => {
  await Promise.all([1, 2, 3].map((n) => onPeer(lab, n, DELETE_TABLES)));
  expect(await accepts(lab)).toBe(true);
  await onPeer(lab, (await holder(lab))!.index, `ip address flush dev eth0 to ${address}`);
  await untilAccepting(lab);
});

test("all daemons are paused for longer than their leases last, and then restart: clients notice nothing", async () => {
  const before = await holder(lab);
  const clients = await startClients(cluster);
  const watch = await AddressWatch.start(address, lab.vms);
  const onAll = (what: string): Promise<unknown> =>
    Promise.all(lab.vms.map(({ index }) => onPeer(lab, index, `docker ${what} milvus-onprem`)));
  await onAll("pause");
  await new Promise((resolve) => setTimeout(resolve, AWAY_MS));
  await onAll("unpause");
  await onAll("restart");
  await untilHealthy(lab, lab.vm(1));
  const { holders } = await watch.stop();
  const { read, write, lost } = await clients.stop();
  expect([holders, read.failed, write.failed, lost]).toEqual([[before!.name], [], [], []]);
});

test("[long] the firewall of its peer drops it: status says so, and another peer takes it", async () => {
  const { index } = (await holder(lab))!;
  const rule = `INPUT --in-interface eth0 --destination ${address} --jump DROP`;
  await onPeer(lab, index, `iptables --append ${rule}`);
  const says = async (): Promise<boolean> => (await statusOf(lab, lab.vm(1))).virtualIp?.reachable === false;
  await eventually("status says that it is unreachable", 20_000, says, 200);
  await untilAccepting(lab, 30_000);
  await onPeer(lab, index, `iptables --delete ${rule}`);
});

test("[long] a network delivers nothing to a new address, as in most clouds: the deploy says so", async () => {
  const dead = address.replace(/\d+$/, "9");
  const rule = `INPUT --in-interface eth0 --destination ${dead} --jump DROP`;
  const onAll = (verb: string) =>
    Promise.all([1, 2, 3].map((n) => onPeer(lab, n, `iptables ${verb} ${rule}`)));
  await onAll("--append");
  const output = await apply({ virtualIp: `${dead}/24` }).finally(() => onAll("--delete"));
  await apply({});
  expect(output).toContain("Warning: The virtual IP of cluster vectors is unreachable");
});

test("[long] its peer loses its network", async () => {
  await survived({ begin: (vm) => lab.partition(vm), end: (vm) => lab.heal(vm) });
});

test("[long] its peer is paused", async () => {
  await survived({ begin: (vm) => lab.pause(vm), end: (vm) => lab.unpause(vm) });
});

test("[long] the load balancer of its peer dies, which also disconnects that peer from etcd", async () => {
  await survived(
    {
      begin: async (vm) => void (await onPeer(lab, vm.index, "docker kill milvus-nginx")),
      end: async () => undefined, // the watchdog restarts it
    },
    20_000,
  );
});

test("[long] a planned change of the load balancer moves the address first", async () => {
  const limit = { memoryMb: 2048 };
  await changed("a planned change", { cluster: { resources: { nginx: limit, proxy: limit } } });
});

test("[long] all roles of Milvus restart, as in an upgrade", async () => {
  await changed("a restart of all roles", { cluster: { sessionTtlSeconds: 12 } });
});

test("[long] its peer is removed", async () => {
  const fourth = await lab.addVm();
  const withFourth = { vms: [1, 2, 3, fourth.index], pools: [[1, 2, 3]] };
  await apply({ ...withFourth, peers: { [fourth.index]: { roles: ["query"] } } });
  await moveTo(lab, fourth);
  await changed("its peer is removed", {});
});

test("[long] the VM of its peer is lost for good, and replaced", async () => {
  const { address: place, hostKey, privateKeyFile } = await lab.addVm({ cpus: 0.6 });
  const lost = await moveTo(lab, lab.vm(3));
  const replaced = { peers: { 3: { address: place, ssh: { hostKey, privateKeyFile } } } };
  const clients = await startClients(cluster);
  await lab.kill(lost);
  await apply(replaced);
  const { read, write, lost: rows } = await clients.stop();
  const longestMs = Math.max(read.longestMs, write.longestMs);
  console.log(`${lost.name} replaced: longest call ${longestMs} ms`);
  expect([rows, read.failed, write.failed]).toEqual([[], [], []]);
  expect(longestMs).toBeLessThan(WAIT_MS);
  await lab.down(); // the other files need the first three VMs
});

async function survived(fault: Fault, waitMs?: number): Promise<void> {
  const found = await holder(lab);
  // Without Pulsar's host, nothing can be written anyway.
  const lost = found === undefined || found.index === PULSAR ? await moveTo(lab, lab.vm(3)) : found;
  await outage(lab, lost, fault, await observeVirtualIp(cluster, lost, waitMs));
}

/** Checks that clients continue while the program changes. */
async function changed(what: string, variation: Variation): Promise<void> {
  const report = await watchClients(cluster, what);
  await apply(variation);
  await report();
}

async function apply(variation: Variation): Promise<string> {
  const { deployment } = cluster;
  await deployment.synth(variation);
  const { output } = await deployment.apply();
  expect(output).toContain("Apply complete!");
  return output;
}
