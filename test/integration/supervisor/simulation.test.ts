/** Seeded random fault schedules against whole supervisors. SEED repeats one, and SCHEDULES sets how many run. */
import { MILVUS_SESSIONS } from "../../../lib/milvus/sessions";
import { long } from "../../support/long";
import { Cluster, KEYS } from "../../unit/supervisor/simulation/cluster";
import type { Vm } from "../../unit/supervisor/simulation/vm";

const SCHEDULES = Number(process.env.SCHEDULES ?? (long ? 3_000 : 200));
const SEEDS = process.env.SEED
  ? [Number(process.env.SEED)]
  : Array.from({ length: SCHEDULES }, (_, i) => i + 1);
/** Two probes that time out, and the wait for the first. */
const STATUS_LAG_MS = 12_000;
/** A holder that resumes, or whose link returns, first has to notice the other one. */
const DUPLICATE_MS = 6_000;

jest.setTimeout(SEEDS.length * 3_000);

interface Fault {
  /** Within which clients must be served again while the fault is in place, if it is the only one. Undefined if they can't be. */
  readonly deadlineMs?: (vm: Vm) => number | undefined;
  /** Returns what ends it. */
  readonly begin: (cluster: Cluster, vm: Vm, other: Vm) => () => void;
}

const unlessPulsar = (ms: number) => (vm: Vm) => (vm.containers.has("pulsar") ? undefined : ms);
const none = (): void => undefined;

const FAULTS: Readonly<Record<string, Fault>> = {
  "power cut": { deadlineMs: unlessPulsar(6_000), begin: (c, vm) => (c.powerOff(vm), () => c.powerOn(vm)) },
  "VM pause": {
    deadlineMs: unlessPulsar(6_000),
    begin: (_, vm) => ((vm.state = "paused"), () => (vm.state = "on")),
  },
  partition: {
    deadlineMs: unlessPulsar(6_000),
    // Links don't return at the same moment.
    begin: (c, vm, other) => (c.cut(vm), () => (c.heal(vm, [other]), c.clock.after(1_500, () => c.heal(vm)))),
  },
  "cut link": {
    deadlineMs: () => 10_000,
    begin: (c, vm, other) => (c.cut(vm, [other]), () => c.heal(vm, [other])),
  },
  "one-way cut": {
    deadlineMs: () => 10_000,
    begin: (c, vm, other) => (c.lose(vm, other, 1), () => c.heal(vm, [other])),
  },
  "packet loss": {
    deadlineMs: () => 10_000,
    begin: (c, vm) => (c.vms.forEach((from) => c.lose(from, vm, 0.3)), () => c.heal(vm)),
  },
  "hung role": {
    deadlineMs: () => 12_000,
    begin: (c, vm) => (
      vm.frozen.add(
        c.random.pick(["proxy", "querynode", "coord", "nginx"].filter((s) => vm.containers.has(s))),
      ),
      none
    ),
  },
  "killed container": {
    begin: (c, vm) => (vm.exit(c.random.pick([...vm.containers.keys()]), 137, true), none),
  },
  "stalled daemon": {
    deadlineMs: () => 0,
    begin: (_, { daemon }) => ((daemon!.isStalled = true), () => (daemon!.isStalled = false)),
  },
  "killed daemon": {
    deadlineMs: () => 0,
    begin: (c, vm) => ((vm.daemon = undefined), () => c.startDaemon(vm)),
  },
};

function checkInvariants(c: Cluster): void {
  const troubledMs = new Map<Vm, number>();
  let [servedMs, uniqueMs] = [c.clock.nowMs, c.clock.nowMs];
  const isMinority = (vm: Vm): boolean =>
    2 * c.vms.filter((other) => c.isLinked(vm, other)).length <= c.vms.length;
  c.onUpdate = () => {
    const { nowMs } = c.clock;
    const on = c.vms.filter(({ state }) => state === "on");
    for (const vm of c.vms)
      if (vm.state !== "on" || on.some((o) => c.lossOf(vm, o) + c.lossOf(o, vm) > 0))
        troubledMs.set(vm, nowMs);
    const [first, ...others] = c.holders;
    if (!others.some((vm) => c.isLinked(vm, first!) && (vm.daemon?.isRunning || first!.daemon?.isRunning)))
      uniqueMs = nowMs;
    if (nowMs - uniqueMs > DUPLICATE_MS) c.violation("two peers have the virtual IP");
    if (c.serves) servedMs = nowMs;
    const says =
      nowMs - servedMs > STATUS_LAG_MS &&
      on.find((vm) => vm.daemon?.isRunning && c.status(vm).health === "ok");
    if (says) c.violation(`${says.name} says ok, but clients can't read and write`);
  };
  c.onRevoke = (by, lease) => {
    const session = [...c.etcd.kv].find(
      ([key, kv]) => kv.lease === lease && key.startsWith(MILVUS_SESSIONS),
    )?.[1];
    const victim = c.vms.find(({ address }) => session?.value.includes(`${address}:`));
    if (!victim || victim === by) return;
    const isOut = c.etcd.kv.get(KEYS.outOfService)?.value.includes(victim.address);
    if (isMinority(by)) c.violation(`${by.name}, in a minority, has evicted ${victim.name}`);
    if (!isOut && c.clock.nowMs - (troubledMs.get(victim) ?? -Infinity) > 3_000)
      c.violation(`${by.name} has evicted the healthy ${victim.name}`);
  };
}

async function schedule(seed: number): Promise<void> {
  const c = await Cluster.start(3 + (seed % 3), seed);
  const { random } = c;
  checkInvariants(c);
  const untouched = [...c.vms];
  const inject = (): { end: () => void; deadlineMs?: number } => {
    const [vm] = untouched.splice(Math.floor(random.next() * untouched.length), 1) as [Vm];
    const other = random.pick(c.vms.filter((v) => v !== vm));
    const [name, { begin, deadlineMs }] = random.pick(Object.entries(FAULTS));
    c.trace(undefined, `${name}: ${vm.name} (${other.name})`);
    return { end: begin(c, vm, other), deadlineMs: deadlineMs?.(vm) };
  };
  await c.run(2_000 + random.next() * 2_000);
  const faults = [inject()];
  const { deadlineMs } = faults[0]!;
  if (deadlineMs !== undefined && random.chance(0.7)) {
    await c.run(deadlineMs);
    await c.until("clients are served while the fault is in place", 0, () => c.serves);
  }
  await c.run(random.next() * 10_000);
  if (random.chance(0.5)) faults.push(inject());
  for (const { end } of random.chance(0.5) ? faults : faults.reverse()) {
    await c.run(random.next() * 25_000);
    c.trace(undefined, "a fault ends");
    end();
  }
  // The end of one partition leaves a second one partial.
  const hasLinkFault = /---: (cut link|one-way cut|packet loss|partition.*---: partition)/s.test(
    c.log.join(),
  );
  const isWhole = (): boolean =>
    c.serves &&
    c.holders.length === 1 &&
    c.vms.every((vm) => [...vm.containers.keys()].every((s) => vm.serves(s)));
  await c.until("nothing stays stopped", 180_000, isWhole);
  await c.until("every alert ends, and the status is ok", 180_000, () => c.firing.size === 0 && c.isOk);
  if (!hasLinkFault && c.log.some((line) => line.includes("take-out-of-service ")))
    c.violation("a peer was taken out of service, although no link was broken");
  if (c.violations.length > 0)
    throw new Error(c.log.slice(0, c.log.findIndex((l) => l.includes("VIOLATION")) + 1).join("\n"));
}

test(`${SEEDS.length} fault schedules keep the deadlines and the invariants`, async () => {
  const failures: string[] = [];
  for (const seed of SEEDS)
    await schedule(seed).catch((error: Error) => failures.push(`SEED=${seed}: ${error.message}`));
  expect({ first: failures[0], others: failures.slice(1).map((text) => text.split("\n")[0]) }).toEqual({
    others: [],
  });
});
