/** Observers of a VM's outage. Several can attach to one fault, because each recovery takes a minute or two. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab, Vm } from "../../lab";
import { long } from "./long";
import { onPeer, rootPassword, untilHealthy } from "./peers";
import { Probe } from "./probe";
import type { SharedCluster } from "./shared-cluster";

/** Only long runs check it. docs/concepts/failover.md has the usual times, but here, all VMs share two cores. */
const GAP_MS = 10_000;
/** Time for clients to recover while the VM is gone. By default, Linux would keep the dead connections for 16 minutes. */
export const FAILOVER_MS = 90_000;
const AWAY_MS = 20_000;
const CALL_MS = 2_000;
/** After the loss of Pulsar, strong queries of Milvus 2.3.5 can miss rows for a minute. */
export const LATE_MS = 180_000;
/** Number of the VM that runs Pulsar. */
export const PULSAR = 2;

export interface Fault {
  readonly begin: (vm: Vm) => Promise<unknown>;
  readonly end: (vm: Vm) => Promise<unknown>;
}

export interface OutageObserver {
  /** Asserts that service returns while the fault is in place. */
  readonly during: () => Promise<void>;
  /** Asserts the rest once the cluster is healthy. `endedAt`: when the fault ended. */
  readonly after: (endedAt: number) => Promise<void>;
}

/** Ends the fault even if an observer fails. */
export async function outage(lab: Lab, vm: Vm, fault: Fault, observer: OutageObserver): Promise<void> {
  await fault.begin(vm);
  await observer.during().finally(() => fault.end(vm));
  const endedAt = Date.now();
  await untilHealthy(lab, othersOf(lab, vm)[0]!);
  await observer.after(endedAt);
}

/** Clients of the other load balancers recover, no acknowledged row is lost, and nothing restarts on the other VMs. */
export async function observeSurvivors(cluster: SharedCluster, lost: Vm): Promise<OutageObserver> {
  const { lab } = cluster;
  const hasPulsar = lost.index === PULSAR;
  const probe = await clientsWithout(cluster, lost);
  const before = await startsOn(lab, othersOf(lab, lost));
  probe.forget();
  return {
    during: async () => {
      const serves = hasPulsar ? probe.settled(5, FAILOVER_MS, "eventual") : probe.settled(50, FAILOVER_MS);
      await Promise.all([serves, sleep(AWAY_MS)]);
      console.log(`without ${lost.name}: ${probe.noticed()}`);
    },
    after: async (endedAt) => {
      await probe.settled(5, 120_000);
      console.log(`and until it was back: ${probe.noticed()}`);
      const gaps = hasPulsar
        ? [probe.longestGapMs("eventual"), probe.outageMs("read", endedAt), probe.outageMs("write", endedAt)]
        : [probe.longestGapMs("read"), probe.longestGapMs("write")];
      expect(await probe.stop(hasPulsar ? LATE_MS : 0)).toEqual([]);
      expect(probe.acknowledgedIds).toBeGreaterThan(20);
      // On a busy machine, a data node of Milvus 2.3.5 may fail to subscribe to Pulsar for so long that it exits and restarts.
      if (long || !hasPulsar) expect(await startsOn(lab, othersOf(lab, lost))).toEqual(before);
      if (long) for (const gap of gaps) expect(gap).toBeLessThan(GAP_MS);
    },
  };
}

/** Clients of all load balancers except for that of one VM. */
export async function clientsWithout({ lab, deployment }: SharedCluster, lost: Vm): Promise<Probe> {
  const others = othersOf(lab, lost);
  await untilHealthy(lab, others[0]!);
  const probe = await Probe.start({
    endpoints: others.map(({ address }) => `${address}:19537`),
    username: "root",
    password: await rootPassword(deployment),
    collection: `away_${Date.now()}`,
    replicas: lost.index === PULSAR ? 2 : 1,
    eventual: lost.index === PULSAR,
    callMs: CALL_MS,
  });
  await probe.settled(20, 120_000);
  return probe;
}

export const othersOf = (lab: Lab, lost: Vm): Vm[] => lab.vms.filter((vm) => vm !== lost);

/** When the containers of some VMs were started. */
async function startsOn(lab: Lab, vms: readonly Vm[]): Promise<string[]> {
  const list = "docker inspect --format '{{.Name}} {{.State.StartedAt}}' $(docker ps --all --quiet) | sort";
  return Promise.all(vms.map(({ index }) => onPeer(lab, index, list)));
}
