/**
 * How long clients wait after each fault: `npx tsx bench/failover.ts [PATTERN]`. Exits with 1 if a target is missed. It uses the tests'
 * shared cluster, and leaves it running.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab, Vm } from "../lab";
import { clientsOf, hang, withVirtualIp } from "../test/support/partial-faults";
import { onPeer, untilHealthy } from "../test/support/peers";
import type { SharedCluster } from "../test/support/shared-cluster";
import { median } from "./report";

/** Longer than a session lasts, so that late effects count too. */
const FAULT_MS = 20_000;

interface Fault {
  readonly name: string;
  readonly targetMs: number;
  readonly runs?: number;
  /** Returns what ends it. */
  readonly begin: (run: number) => Promise<() => Promise<unknown>>;
  /** The VM that clients can't use, whatever the cluster does. */
  readonly without?: (run: number) => Vm;
}

function faultsOf(lab: Lab): Fault[] {
  const heal = async (): Promise<void> => {
    await Promise.all(lab.vms.map((vm) => lab.heal(vm)));
    // Skips the wait before a peer returns to service, which doubles with each run.
    const etcdctl = "docker exec milvus-etcd etcdctl";
    await sleep(8_000); // until the daemons have measured good links
    await onPeer(
      lab,
      2,
      `${etcdctl} get --prefix --keys-only /milvus-onprem/ | grep out-of-service | xargs -r ${etcdctl} del`,
    );
  };
  const network = (name: string, begin: () => Promise<void>): Fault => ({
    name,
    targetMs: 15_000,
    begin: () => begin().then(() => heal),
  });
  /** Not Pulsar's host, without which nothing can be written. */
  const victim = (run: number): Vm => lab.vm(run % 2 === 0 ? 3 : 1);
  const pairs = [
    [1, 3],
    [2, 1],
    [3, 2],
  ] as const;
  return [
    {
      name: "dead VM",
      targetMs: 6_000,
      runs: 10,
      without: victim,
      begin: (run) => lab.kill(victim(run)).then(() => () => lab.start(victim(run))),
    },
    ...pairs.map(([a, b]) => network(`cut link ${a}-${b}`, () => lab.partition(lab.vm(a), [lab.vm(b)]))),
    ...pairs.map(([a, b]) =>
      network(`one-way cut ${a} to ${b}`, () => lab.loseIncoming(lab.vm(b), 1, [lab.vm(a)])),
    ),
    { ...network("30 % packet loss to 3", () => lab.loseIncoming(lab.vm(3), 0.3)), without: () => lab.vm(3) },
    // On each VM that runs it, so that the one that serves is among them.
    ...(["proxy", "coord", "querynode"] as const).map((role): Fault => ({
      name: `hung ${role}`,
      targetMs: 15_000,
      runs: role === "querynode" ? 3 : 2,
      begin: (run) => hang(lab, lab.vm([1, 3, 2][run]!), role).then(() => async () => undefined),
    })),
  ];
}

/** The longest time without a read or write, for any client. */
async function downtimeMs(cluster: SharedCluster, { begin, without }: Fault, run: number): Promise<number> {
  const { lab } = cluster;
  const clients = await clientsOf(
    cluster,
    lab.vms.filter((vm) => vm !== without?.(run)),
  );
  const end = await begin(run);
  await sleep(FAULT_MS);
  await clients.settled(3, 90_000).catch(() => undefined);
  const ms = Math.max(clients.longestGapMs("read"), clients.longestGapMs("write"));
  await end();
  await untilHealthy(lab, lab.vm(2));
  const lost = await clients.stop();
  if (lost.length > 0) throw new Error(`${lost.length} acknowledged rows are lost`);
  return ms;
}

async function main(pattern = ""): Promise<void> {
  const cluster = await withVirtualIp();
  for (const fault of faultsOf(cluster.lab).filter(({ name }) => new RegExp(pattern).test(name))) {
    const all: number[] = [];
    while (all.length < (fault.runs ?? 1)) all.push(await downtimeMs(cluster, fault, all.length));
    const ms = all.length >= 10 ? median(all) : Math.max(...all);
    const seconds = (n: number): string => (n / 1000).toFixed(1);
    const verdict = `target ${fault.targetMs / 1000} s${ms > fault.targetMs ? ": MISSED" : ""}`;
    console.log(`${fault.name}: ${seconds(ms)} s (runs: ${all.map(seconds).join(", ")}); ${verdict}`);
    if (ms > fault.targetMs) process.exitCode = 1;
  }
}

void main(process.argv[2]).then(() => process.exit());
