/**
 * A VM disappears without closing its connections. Clients of the other load balancers must recover within seconds, whatever the VM was leading, and
 * nothing may restart on the other VMs. 40-observability.test.ts does the same for a power cut.
 */
import type { Lab } from "../../lab";
import { leadOn } from "../support/leading";
import {
  clientsWithout,
  FAILOVER_MS,
  type Fault,
  LATE_MS,
  observeSurvivors,
  outage,
  PULSAR,
} from "../support/outage-observers";
import { untilHealthy } from "../support/peers";
import { type SharedCluster, sharedCluster } from "../support/shared-cluster";

jest.setTimeout(15 * 60_000);

let cluster: SharedCluster;
let lab: Lab;

beforeAll(async () => {
  cluster = await sharedCluster();
  ({ lab } = cluster);
});

test("[long] a VM loses its network, and ends no sessions when it is back", async () => {
  await withoutOne(1, { begin: (vm) => lab.partition(vm), end: (vm) => lab.heal(vm) });
});

test("[long] a VM that leads everything is paused", async () => {
  await leadOn(lab, lab.vm(3));
  await withoutOne(3, { begin: (vm) => lab.pause(vm), end: (vm) => lab.unpause(vm) });
});

/** Coordinators and a copy of the data are on other VMs, so reads that don't need Pulsar continue. */
test("the VM with Pulsar loses its network, and only operations that need Pulsar wait", async () => {
  await withoutOne(PULSAR, { begin: (vm) => lab.partition(vm), end: (vm) => lab.heal(vm) });
});

test("[long] the VM with Pulsar loses power, and no acknowledged row is lost", async () => {
  const probe = await clientsWithout(cluster, lab.vm(PULSAR));
  await lab.kill(lab.vm(PULSAR));
  await probe.settled(5, FAILOVER_MS, "eventual");
  await lab.start(lab.vm(PULSAR));
  await untilHealthy(lab, lab.vm(1));
  await probe.settled(20, 300_000);
  console.log(`without Pulsar: ${probe.noticed()}`);
  expect(await probe.stop(LATE_MS)).toEqual([]);
});

async function withoutOne(number: number, fault: Fault): Promise<void> {
  await outage(lab, lab.vm(number), fault, await observeSurvivors(cluster, lab.vm(number)));
}
