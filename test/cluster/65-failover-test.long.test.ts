/** `milvus-onprem failover-test` on a cluster like the demo's: Milvus 2.3.5, a virtual IP, and Pulsar on the second VM. */
import type { Lab, Vm } from "../../lab";
import { run } from "../../lab/run";
import type { FaultResult } from "../../lib/api/wire";
import { tryConnect } from "../../lib/daemon/supervisor/network/connect";
import { MilvusAdapter } from "../../lib/milvus/adapter";
import { Daemons } from "../support/daemons";
import { eventually } from "../support/eventually";
import { clientsOf } from "../support/partial-faults";
import { onPeer, rootPassword, untilHealthy } from "../support/peers";
import { sharedCluster, type SharedCluster } from "../support/shared-cluster";

const TIMEOUT_MS = 20 * 60_000;
jest.setTimeout(TIMEOUT_MS);

const COMMAND = "milvus-onprem failover-test --yes --json";

let cluster: SharedCluster;
let lab: Lab;
beforeAll(async () => {
  cluster = await sharedCluster();
  ({ lab } = cluster);
});

const isReachable = async ({ address }: Vm): Promise<boolean> =>
  (await tryConnect(address, 19500, 2_000)) !== "failed";

const untilIsolated = (vm: Vm): Promise<void> =>
  eventually(`${vm.name} is isolated`, 180_000, async () => !(await isReachable(vm)));

function overSsh(vm: Vm, command: string): Promise<string> {
  const options = [`KnownHostsCommand=/bin/echo ${vm.address} ${vm.hostKey}`, "UserKnownHostsFile=/dev/null"];
  const login = ["-i", vm.privateKeyFile, ...options.flatMap((o) => ["-o", o]), `${vm.user}@${vm.address}`];
  return run("ssh", [...login, command], { timeoutMs: 10_000 });
}

/** Tables, databases and collections of the test. */
async function leftovers(): Promise<string[]> {
  const tables = await Promise.all(lab.vms.map(({ index }) => onPeer(lab, index, "nft list tables")));
  const password = await rootPassword(cluster.deployment);
  const session = await new MilvusAdapter().session(`${lab.vm(2).address}:19537`, password);
  const names = await Promise.all([session.databases(), session.collections()]).finally(() =>
    session.close(),
  );
  return [...tables, ...names.flat()].filter((name) => name.includes("failover"));
}

test("passes when it is run on a peer, and reports the downtime that another client sees", async () => {
  const witness = await clientsOf(cluster, []);
  const running = lab.exec(lab.vm(1), COMMAND, { timeoutMs: TIMEOUT_MS });
  const login = untilIsolated(lab.vm(1)).then(() => overSsh(lab.vm(1), "nft list tables"), String);
  const [{ code, stdout, stderr }, tables] = await Promise.all([running, login]);
  const seenMs = witness.longestGapMs("write");
  console.log(`${stderr}${stdout}another client: ${witness.noticed()}`);
  expect(await witness.stop(180_000)).toEqual([]);

  expect(code).toBe(0);
  expect(tables).toContain("milvus_onprem_failover_test");
  expect(stderr).toContain("peer-2 runs the only Pulsar broker: expect no service");
  const { faults } = JSON.parse(stdout) as { faults: FaultResult[] };
  const passed = { recovered: true, missingRows: 0, outageExpected: false };
  expect(faults).toMatchObject([
    { ...passed, fault: "kill-coordinator" },
    { ...passed, fault: "isolate", peer: "peer-1" },
    { ...passed, fault: "isolate", peer: "peer-3" },
    { ...passed, fault: "isolate", peer: "peer-2", outageExpected: true },
  ]);
  const { reads, writes } = faults[3]!.downtimeMs;
  expect(Math.min(reads, writes)).toBeGreaterThan(29_000);
  // The test also uses load balancers that may recover later than the virtual IP's.
  expect(writes).toBeGreaterThan(seenMs - 5_000);
  expect(writes).toBeLessThan(seenMs + 20_000);
  expect(await leftovers()).toEqual([]);
});

test("leaves nothing behind when the command is interrupted and the leader is killed during an isolation", async () => {
  const [isolated, runner, leader] = [lab.vm(1), lab.vm(2), lab.vm(3)];
  const daemons = new Daemons(lab, cluster.deployment);
  await eventually("peer-3 leads", 120_000, async () => {
    const current = await daemons.leader();
    if (current.index !== leader.index) await daemons.of(current).stepDown();
    return current.index === leader.index;
  });
  const running = lab.exec(runner, COMMAND, { timeoutMs: TIMEOUT_MS });
  await untilIsolated(isolated);
  expect(await leftovers()).toHaveLength(2);

  await onPeer(lab, isolated.index, "docker pause milvus-onprem");
  try {
    await daemons.crash(leader);
    const pid = "docker top milvus-onprem -eo pid,args | awk '/failover-test/ { print $1 }'";
    await onPeer(lab, runner.index, `kill -INT $(${pid})`);
    await eventually("the rules expire without the daemon", 40_000, () => isReachable(isolated));
  } finally {
    await onPeer(lab, isolated.index, "docker unpause milvus-onprem");
  }
  const { code, stdout, stderr } = await running;
  console.log(`${stderr}${stdout}`);
  expect([code, JSON.parse(stdout)]).toMatchObject([
    1,
    { state: "cancelled", faults: [{ recovered: true }] },
  ]);
  await untilHealthy(lab, runner);
  expect(await leftovers()).toEqual([]);
});
