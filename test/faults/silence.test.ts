/**
 * A VM disappears without closing its connections. Clients of the other load balancers must recover within seconds, whatever the VM was leading, and
 * nothing may restart on the other VMs.
 */
import type { Lab, Vm } from "../../lab";
import { leadOn } from "../support/leading";
import { long, onlyLong } from "../support/long";
import { onPeer, rootPassword, untilHealthy } from "../support/peers";
import { Probe } from "../support/probe";
import { sharedCluster } from "../support/shared-cluster";

jest.setTimeout(15 * 60_000);

/**
 * docs/concepts/failover.md has the usual times, but here, all VMs share two cores. Only long runs measure, because short ones run other tests at
 * the same time.
 */
const GAP_MS = 10_000;
/** Time for clients to recover while the VM is gone. By default, Linux would keep the dead connections for 16 minutes. */
const WITHOUT_MS = 90_000;
const AWAY_MS = 20_000;
const CALL_MS = 2_000;
/** After the loss of Pulsar, strong queries of Milvus 2.3.5 can miss rows for a minute. */
const LATE_MS = 180_000;
/** Number of the VM that runs Pulsar. */
const PULSAR = 2;
const { test: rarely } = onlyLong("two accidents show the same in a short run");

let lab: Lab;
let password: string;

beforeAll(async () => {
  const cluster = await sharedCluster();
  ({ lab } = cluster);
  password = await rootPassword(cluster.deployment);
});

test("a VM that leads everything loses power", async () => {
  await leadOn(lab, lab.vm(3));
  await withoutOne(3, { away: (vm) => lab.kill(vm), back: (vm) => lab.start(vm) });
});

rarely("a VM loses its network, and ends no sessions when it is back", async () => {
  await withoutOne(1, { away: (vm) => lab.partition(vm), back: (vm) => lab.heal(vm) });
});

rarely("a VM that leads everything is paused", async () => {
  await leadOn(lab, lab.vm(3));
  await withoutOne(3, { away: (vm) => lab.pause(vm), back: (vm) => lab.unpause(vm) });
});

/** Coordinators and a copy of the data are on other VMs, so reads that don't need Pulsar continue. */
test("the VM with Pulsar loses its network, and only operations that need Pulsar wait", async () => {
  await withoutOne(PULSAR, { away: (vm) => lab.partition(vm), back: (vm) => lab.heal(vm) });
});

rarely("the VM with Pulsar loses power, and no acknowledged row is lost", async () => {
  const probe = await clients(PULSAR);
  await lab.kill(lab.vm(PULSAR));
  await probe.settled(5, WITHOUT_MS, "eventual");
  await lab.start(lab.vm(PULSAR));
  await healthy(lab.vm(1));
  await probe.settled(20, 300_000);
  console.log(`without Pulsar: ${probe.noticed()}`);
  expect(await probe.stop(LATE_MS)).toEqual([]);
});

interface Accident {
  readonly away: (vm: Vm) => Promise<void>;
  readonly back: (vm: Vm) => Promise<void>;
}

async function withoutOne(number: number, { away, back }: Accident): Promise<void> {
  const lost = lab.vm(number);
  const others = lab.vms.filter((vm) => vm !== lost);
  const hasPulsar = number === PULSAR;
  const probe = await clients(number);
  const before = await startsOn(others);
  probe.forget();
  await away(lost);
  const gone = Date.now();
  await probe.settled(5, WITHOUT_MS, hasPulsar ? "eventual" : undefined);
  await new Promise((resolve) => setTimeout(resolve, gone + AWAY_MS - Date.now()));
  console.log(`without vm${number}: ${probe.noticed()}`);
  await back(lost);
  const returned = Date.now();
  await healthy(others[0]!);
  await probe.settled(5, 120_000);
  console.log(`and until it was back: ${probe.noticed()}`);
  const gaps = hasPulsar
    ? [probe.longestGapMs("eventual"), probe.outageMs("read", returned), probe.outageMs("write", returned)]
    : [probe.longestGapMs("read"), probe.longestGapMs("write")];
  // On a busy machine, a data node of Milvus 2.3.5 may fail to subscribe to Pulsar for so long that it exits and restarts.
  if (long || !hasPulsar) expect(await startsOn(others)).toEqual(before);
  expect(await probe.stop(hasPulsar ? LATE_MS : 0)).toEqual([]);
  if (long) for (const gap of gaps) expect(gap).toBeLessThan(GAP_MS);
}

/** Clients of all load balancers except for that of one VM. */
async function clients(without: number): Promise<Probe> {
  const others = lab.vms.filter(({ index }) => index !== without);
  await healthy(others[0]!);
  const probe = await Probe.start({
    endpoints: others.map(({ address }) => `${address}:19537`),
    username: "root",
    password,
    collection: `away_${Date.now()}`,
    replicas: without === PULSAR ? 2 : 1,
    eventual: without === PULSAR,
    callMs: CALL_MS,
  });
  await probe.settled(20, 120_000);
  return probe;
}

function healthy(vm: Vm): Promise<unknown> {
  return untilHealthy(lab, vm);
}

/** When the containers of some VMs were started. */
async function startsOn(vms: readonly Vm[]): Promise<string[]> {
  const look = "docker inspect --format '{{.Name}} {{.State.StartedAt}}' $(docker ps --all --quiet)";
  const found = await Promise.all(vms.map(({ index }) => onPeer(lab, index, look)));
  return found.map((lines) => lines.split("\n").sort().join("\n"));
}
