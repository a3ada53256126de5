/**
 * An ordinary pymilvus program only knows the virtual IP. Whatever happens to the peer that has it, the program continues after some seconds with its
 * automatic retries, and two running peers never have the address at the same time.
 */
import type { Lab, Vm } from "../../lab";
import { tryConnect } from "../../lib/daemon/supervisor/network/connect";
import { DELETE_TABLES } from "../support/accidents";
import { AddressWatch } from "../support/address-watch";
import type { Variation } from "../support/deployment";
import { eventually } from "../support/eventually";
import { long, onlyLong } from "../support/long";
import { onPeer, rootPassword, statusOf, untilHealthy } from "../support/peers";
import { PymilvusClients } from "../support/pymilvus-clients";
import { sharedCluster, type SharedCluster, virtualIpOf } from "../support/shared-cluster";

jest.setTimeout(20 * 60_000);

const AWAY_MS = 15_000;
/** Limit for a client's longest call, including its retries. Only long runs check it, because short ones run other tests at the same time. */
const WAIT_MS = 8_000;
/** Error of a query coordinator of Milvus 2.3.5 that has just taken over. pymilvus doesn't retry after it. */
const NOT_LOADED = /collection not loaded/;
/** More time if the VM also had etcd's leader. */
const VACANT_MS = 4_000;
/** Number of the VM that runs Pulsar. Without it, nothing can be written anyway. */
const PULSAR = 2;
const { test: rarely } = onlyLong("a power cut shows the same in a short run");

let cluster: SharedCluster;
let lab: Lab;
let address: string;

beforeAll(async () => {
  cluster = await sharedCluster();
  ({ lab } = cluster);
  address = virtualIpOf(lab);
  await apply({});
  expect((await statusOf(lab, lab.vm(1))).virtualIp).toMatchObject({
    peer: expect.any(String),
    reachable: true,
  });
});

test("clients connect to it", async () => {
  expect(await cluster.deployment.output("endpoint")).toBe(`${address}:19537`);
  const status = await onPeer(lab, 1, "milvus-onprem status");
  expect(status).toMatch(new RegExp(`virtual IP +${address}, now on peer-\\d`));
});

test("a reload of the hosts' firewalls changes nothing, and a deleted address is restored", async () => {
  await Promise.all([1, 2, 3].map((n) => onPeer(lab, n, DELETE_TABLES)));
  expect(await accepts()).toBe(true);
  await onPeer(lab, (await holder())!.index, `ip address flush dev eth0 to ${address}`);
  await eventually("it accepts connections", 10_000, accepts, 200);
});

test("all daemons are paused for longer than their leases last, and then restart: clients notice nothing", async () => {
  const before = await holder();
  const clients = await client();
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

rarely("the firewall of its peer drops it: status says so, and another peer takes it", async () => {
  const { index } = (await holder())!;
  const rule = `INPUT --in-interface eth0 --destination ${address} --jump DROP`;
  await onPeer(lab, index, `iptables --append ${rule}`);
  const says = async (): Promise<boolean> => (await statusOf(lab, lab.vm(1))).virtualIp?.reachable === false;
  await eventually("status says that it is unreachable", 20_000, says, 200);
  await eventually("it accepts connections", 30_000, accepts, 200);
  await onPeer(lab, index, `iptables --delete ${rule}`);
});

rarely("a network delivers nothing to a new address, as in most clouds: the deploy says so", async () => {
  const dead = address.replace(/\d+$/, "9");
  const rule = `INPUT --in-interface eth0 --destination ${dead} --jump DROP`;
  const onAll = (verb: string) =>
    Promise.all([1, 2, 3].map((n) => onPeer(lab, n, `iptables ${verb} ${rule}`)));
  await onAll("--append");
  const output = await apply({ virtualIp: `${dead}/24` }).finally(() => onAll("--delete"));
  await apply({});
  expect(output).toContain("Warning: The virtual IP of cluster vectors is unreachable");
});

test("its peer loses power", async () => {
  await survived({ away: (vm) => lab.kill(vm), back: (vm) => lab.start(vm) });
});

rarely("its peer loses its network", async () => {
  await survived({ away: (vm) => lab.partition(vm), back: (vm) => lab.heal(vm) });
});

rarely("its peer is paused", async () => {
  await survived({ away: (vm) => lab.pause(vm), back: (vm) => lab.unpause(vm) });
});

rarely("the load balancer of its peer dies, which also disconnects that peer from etcd", async () => {
  await survived({
    away: async (vm) => void (await onPeer(lab, vm.index, "docker kill milvus-nginx")),
    back: async () => undefined, // the watchdog restarts it
    waitMs: 20_000,
  });
});

rarely("a planned change of the load balancer moves the address first", async () => {
  const limit = { memoryMb: 2048 };
  await changed("a planned change", { cluster: { resources: { nginx: limit, proxy: limit } } });
});

rarely("all roles of Milvus restart, as in an upgrade", async () => {
  await changed("a restart of all roles", { cluster: { sessionTtlSeconds: 12 } });
});

rarely("its peer is removed", async () => {
  const fourth = await lab.addVm();
  const withFourth = { vms: [1, 2, 3, fourth.index], pools: [[1, 2, 3]] };
  await apply({ ...withFourth, peers: { [fourth.index]: { roles: ["query"] } } });
  await moveTo(fourth);
  await changed("its peer is removed", {});
});

rarely("the VM of its peer is lost for good, and replaced", async () => {
  const { address: place, hostKey, privateKeyFile } = await lab.addVm({ cpus: 0.6 });
  const lost = await moveTo(lab.vm(3));
  const replaced = { peers: { 3: { address: place, ssh: { hostKey, privateKeyFile } } } };
  const clients = await client();
  await lab.kill(lost);
  await apply(replaced);
  const { read, write, lost: rows } = await clients.stop();
  const longestMs = Math.max(read.longestMs, write.longestMs);
  console.log(`${lost.name} replaced: longest call ${longestMs} ms`);
  expect([rows, read.failed, write.failed]).toEqual([[], [], []]);
  expect(longestMs).toBeLessThan(WAIT_MS);
  await lab.down(); // other tests need a cluster without a virtual IP
});

interface Accident {
  readonly away: (vm: Vm) => Promise<void>;
  readonly back: (vm: Vm) => Promise<void>;
  /** @default WAIT_MS */
  readonly waitMs?: number;
}

async function survived({ away, back, waitMs }: Accident): Promise<void> {
  const found = await holder();
  const lost = found === undefined || found.index === PULSAR ? await moveTo(lab.vm(3)) : found;
  const others = lab.vms.filter((vm) => vm !== lost);
  const clients = await client();
  const watch = await AddressWatch.start(address, lab.vms);
  await away(lost);
  await new Promise((resolve) => setTimeout(resolve, AWAY_MS));
  const isElsewhere = async (): Promise<boolean> => ![undefined, lost].includes(await holder(others[0]));
  await eventually("another peer has the address", 60_000, isElsewhere);
  const now = await holder(others[0]);
  await eventually("it accepts connections", 10_000, accepts, 200);
  await back(lost);
  await untilHealthy(lab, others[0]!);
  if (long) expect(await holder()).toBe(now); // it doesn't move back
  await report(`${lost.name} away`, clients, watch, waitMs);
}

/** Checks that clients continue while the program changes. */
async function changed(what: string, variation: Variation): Promise<void> {
  const clients = await client();
  const watch = await AddressWatch.start(address, lab.vms);
  await apply(variation);
  await report(what, clients, watch);
}

async function apply(variation: Variation): Promise<string> {
  const { deployment } = cluster;
  await deployment.synth({ virtualIp: `${address}/24`, ...variation });
  const { output } = await deployment.apply();
  expect(output).toContain("Apply complete!");
  return output;
}

async function report(
  what: string,
  clients: PymilvusClients,
  watch: AddressWatch,
  waitMs = WAIT_MS,
): Promise<void> {
  const { longestVacancyMs, doubles } = await watch.stop();
  const { read, write, lost } = await clients.stop();
  console.log(
    `${what}: nobody had the address for ${longestVacancyMs} ms; longest read ${read.longestMs} ms, write ${write.longestMs} ms`,
  );
  expect({ lost, doubles }).toEqual({ lost: [], doubles: [] });
  if (!long) return;
  expect([...read.failed, ...write.failed].filter((reason) => !NOT_LOADED.test(reason))).toEqual([]);
  expect(longestVacancyMs).toBeLessThan(VACANT_MS);
  expect(Math.max(read.longestMs, write.longestMs)).toBeLessThan(waitMs);
}

async function accepts(): Promise<boolean> {
  return (await tryConnect(address, 19537)) === "accepted";
}

async function client(): Promise<PymilvusClients> {
  await untilHealthy(lab, lab.vm(1));
  return PymilvusClients.start({
    endpoints: [`${address}:19537`],
    password: await rootPassword(cluster.deployment),
    collection: `address_${Date.now()}`,
    replicas: 1,
  });
}

/** The VM that has the address, according to the cluster's status. */
async function holder(via = lab.vm(1)): Promise<Vm | undefined> {
  const { virtualIp } = await statusOf(lab, via);
  return lab.vms.find(({ index }) => virtualIp?.peer === `peer-${index}`);
}

/** Moves the address to a peer by stopping all other daemons, and taking it from their VMs. */
async function moveTo(vm: Vm): Promise<Vm> {
  const others = [1, 2, 3].filter((number) => number !== vm.index);
  const onOthers = (what: string): Promise<unknown> =>
    Promise.all(others.map((number) => onPeer(lab, number, `docker ${what} milvus-onprem`)));
  await onOthers("stop");
  await Promise.all(others.map((number) => onPeer(lab, number, `ip address flush dev eth0 to ${address}`)));
  await eventually(`${vm.name} has the address`, 60_000, async () => (await holder(vm))?.index === vm.index);
  await onOthers("start");
  await untilHealthy(lab, vm);
  return vm;
}
