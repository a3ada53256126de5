/** The shared cluster's virtual IP, and an ordinary pymilvus program that only knows this address. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab, Vm } from "../../lab";
import { tryConnect } from "../../lib/daemon/supervisor/network/connect";
import { AddressWatch } from "./address-watch";
import { eventually } from "./eventually";
import { long } from "./long";
import { othersOf, type OutageObserver } from "./outage-observers";
import { onPeer, rootPassword, statusOf, untilHealthy } from "./peers";
import { PymilvusClients } from "./pymilvus-clients";
import { type SharedCluster, virtualIpOf } from "./shared-cluster";

export const AWAY_MS = 15_000;
/** Limit for a client's longest call, including its retries. Only long runs check it. */
export const WAIT_MS = 8_000;
/** Error of a query coordinator of Milvus 2.3.5 that has just taken over. pymilvus doesn't retry after it. */
const NOT_LOADED = /collection not loaded/;
/** More time if the VM also had etcd's leader. */
const VACANT_MS = 4_000;

/** Another peer takes the address from the lost one, and keeps it. */
export async function observeVirtualIp(
  cluster: SharedCluster,
  lost: Vm,
  waitMs?: number,
): Promise<OutageObserver> {
  const { lab } = cluster;
  const [via] = othersOf(lab, lost);
  const report = await watchClients(cluster, `${lost.name} away`, waitMs);
  expect(await holder(lab)).toBe(lost);
  let next: Vm | undefined;
  return {
    during: async () => {
      await sleep(AWAY_MS);
      const isElsewhere = async (): Promise<boolean> =>
        ![undefined, lost].includes((next = await holder(lab, via)));
      await eventually("another peer has the address", 60_000, isElsewhere);
      await untilAccepting(lab);
    },
    after: async () => {
      await report();
      if (long) expect(await holder(lab)).toBe(next);
    },
  };
}

/** Returns a function that stops the clients, and asserts that no row was lost and that the address was never on two VMs. */
export async function watchClients(
  cluster: SharedCluster,
  what: string,
  waitMs = WAIT_MS,
): Promise<() => Promise<void>> {
  const clients = await startClients(cluster);
  const watch = await AddressWatch.start(virtualIpOf(cluster.lab), cluster.lab.vms);
  return async () => {
    const { longestVacancyMs, doubles } = await watch.stop();
    const { read, write, lost } = await clients.stop();
    console.log(
      `${what}: the address was unassigned for ${longestVacancyMs} ms; longest read ${read.longestMs} ms, write ${write.longestMs} ms`,
    );
    expect({ lost, doubles }).toEqual({ lost: [], doubles: [] });
    if (!long) return;
    expect([...read.failed, ...write.failed].filter((reason) => !NOT_LOADED.test(reason))).toEqual([]);
    expect(longestVacancyMs).toBeLessThan(VACANT_MS);
    expect(Math.max(read.longestMs, write.longestMs)).toBeLessThan(waitMs);
  };
}

export async function accepts(lab: Lab): Promise<boolean> {
  return (await tryConnect(virtualIpOf(lab), 19537)) === "accepted";
}

export function untilAccepting(lab: Lab, withinMs = 10_000): Promise<void> {
  return eventually("the virtual IP accepts connections", withinMs, () => accepts(lab), 200);
}

export async function startClients({ lab, deployment }: SharedCluster): Promise<PymilvusClients> {
  await untilHealthy(lab, lab.vm(1));
  return PymilvusClients.start({
    endpoints: [`${virtualIpOf(lab)}:19537`],
    password: await rootPassword(deployment),
    collection: `address_${Date.now()}`,
    replicas: 1,
  });
}

/** The VM that has the address, according to the cluster's status. */
export async function holder(lab: Lab, via = lab.vm(1)): Promise<Vm | undefined> {
  const { virtualIp } = await statusOf(lab, via);
  return lab.vms.find(({ index }) => virtualIp?.peer === `peer-${index}`);
}

/** Moves the address to a peer by stopping all other daemons, and taking it from their VMs. */
export async function moveTo(lab: Lab, vm: Vm): Promise<Vm> {
  if ((await holder(lab)) === vm) return vm;
  const others = [1, 2, 3].filter((number) => number !== vm.index);
  const onOthers = (what: string): Promise<unknown> =>
    Promise.all(others.map((number) => onPeer(lab, number, `docker ${what} milvus-onprem`)));
  await onOthers("stop");
  await Promise.all(
    others.map((number) => onPeer(lab, number, `ip address flush dev eth0 to ${virtualIpOf(lab)}`)),
  );
  await eventually(
    `${vm.name} has the address`,
    60_000,
    async () => (await holder(lab, vm))?.index === vm.index,
  );
  await onOthers("start");
  await untilHealthy(lab, vm);
  return vm;
}
