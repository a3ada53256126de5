/**
 * Downtime after each fault, measured with the workload of `milvus-onprem failover-test`: `npx tsx bench/failover.ts [PATTERN]`. Exits
 * with 1 if a target is missed. It uses the tests' shared cluster, and leaves it running.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Lab, Vm } from "../lab";
import { MilvusAdapter } from "../lib/milvus/adapter";
import type { MilvusSession } from "../lib/milvus/interface";
import { createCollection, dropCollection, missingRows, Workload } from "../lib/milvus/workload";
import { hang } from "../test/support/partial-faults";
import { onPeer, rootPassword, untilHealthy } from "../test/support/peers";
import { sharedCluster, type SharedCluster, virtualIpOf } from "../test/support/shared-cluster";
import { median } from "./report";

/** Longer than a session lasts, so that late effects count too. */
const FAULT_MS = 20_000;
const COLLECTION = "failover_benchmark";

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
    ...(["proxy", "coord", "querynode", "nginx"] as const).map((role): Fault => ({
      name: `hung ${role}`,
      targetMs: 15_000,
      runs: role === "querynode" || role === "nginx" ? 3 : 2,
      begin: (run) => hang(lab, lab.vm([1, 3, 2][run]!), role).then(() => async () => undefined),
    })),
  ];
}

/** The longest time without a read or write, for any client. */
async function downtimeMs(cluster: SharedCluster, { begin, without }: Fault, run: number): Promise<number> {
  const { lab, deployment } = cluster;
  const hosts = [...lab.vms.filter((vm) => vm !== without?.(run)).map((vm) => vm.address), virtualIpOf(lab)];
  const addresses = hosts.map((host) => `${host}:19537`);
  const [milvus, password] = [new MilvusAdapter(), await rootPassword(deployment)];
  const withSession = async <T>(work: (s: MilvusSession) => Promise<T>): Promise<T> => {
    const session = await milvus.session(addresses[0]!, password);
    return work(session).finally(() => session.close());
  };
  await withSession((s) => createCollection(s, COLLECTION, 1));
  const workload = new Workload({ milvus, addresses, password, collection: COLLECTION });
  await workload.untilServing(120_000);
  workload.resetDowntime();
  const end = await begin(run);
  await sleep(FAULT_MS);
  await workload.untilServing(90_000).catch(() => undefined);
  const ms = Math.max(workload.downtimeMs("read"), workload.downtimeMs("write"));
  await end();
  await untilHealthy(lab, lab.vm(2));
  await workload.stop();
  const lost = await withSession((s) => missingRows(s, COLLECTION, workload.acknowledged));
  if (lost > 0) throw new Error(`${lost} acknowledged rows are lost`);
  await withSession((s) => dropCollection(s, COLLECTION));
  return ms;
}

async function main(pattern = ""): Promise<void> {
  const cluster = await sharedCluster();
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

main(process.argv[2]).then(
  () => process.exit(),
  (error: unknown) => (console.error(error), process.exit(1)),
);
