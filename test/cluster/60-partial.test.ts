/** Faults that leave all VMs running. Service must return while the fault is in place; bench/failover.ts measures how soon. */
import { parse } from "yaml";
import type { Lab, Vm } from "../../lab";
import { MILVUS_CA, RENDER_DIR } from "../../lib/cluster/paths";
import { eventually } from "../support/eventually";
import { actionsSince, clientsOf, hang } from "../support/partial-faults";
import { alertsOn, onPeer, statusOf, untilHealthy } from "../support/peers";
import { sharedCluster, type SharedCluster } from "../support/shared-cluster";

jest.setTimeout(15 * 60_000);

/** Shorter than Docker's health checks and the watchdog together would need to restart a hung role. */
const SERVICE_MS = 45_000;
/** Shorter than MinIO's own timeout for a node, 30 s. */
const STORAGE_MS = 15_000;

let cluster: SharedCluster;
let lab: Lab;
let since: string;

beforeAll(async () => {
  cluster = await sharedCluster({}, "2.3.5");
  ({ lab } = cluster);
});
beforeEach(() => void (since = new Date().toISOString()));
afterEach(() => Promise.all(lab.vms.map((vm) => lab.heal(vm))));

test("a proxy hangs: every load balancer serves again, and it is restarted", async () => {
  const clients = await clientsOf(cluster, lab.vms);
  await hang(lab, lab.vm(1), "proxy");
  await clients.settled(10, SERVICE_MS);
  console.log(clients.noticed());
  await untilHealthy(lab, lab.vm(1));
  expect(await clients.stop()).toEqual([]);
  expect(await actionsSince(lab, since)).toContain("peer-1 force-restart proxy");
});

test("a MinIO node hangs: every peer can write objects again within seconds, and it is restarted", async () => {
  await untilHealthy(lab, lab.vm(1));
  const writers = await Promise.all(lab.vms.map(objectWriter));
  await Promise.all(writers.map((put) => put()));
  await hang(lab, lab.vm(1), "minio");
  const start = Date.now();
  await Promise.all(writers.map((put, i) => eventually(`peer-${i + 1} writes an object`, STORAGE_MS, put)));
  console.log(`objects could be written again after ${Date.now() - start} ms`);
  await untilHealthy(lab, lab.vm(1));
  expect(await actionsSince(lab, since)).toContain("peer-1 force-restart minio");
});

test("the link between peer-1 and peer-3 is cut: one is out of service until it is repaired", async () => {
  const out = await outOfService(
    lab.vms,
    () => lab.partition(lab.vm(1), [lab.vm(3)]),
    async () => {
      expect(await onPeer(lab, 2, "milvus-onprem status || true")).toMatch(
        /network +peer-1 can't reach peer-3/,
      );
      const alerts = (): Promise<string[][]> =>
        Promise.all([1, 2, 3].map((n) => alertsOn(lab, n, "LINK_DOWN_ALERT")));
      const isNamed = async (): Promise<boolean> =>
        (await alerts()).join().includes("node=peer-1 peer=peer-3 loss=100%");
      await eventually("an alert names the link", 30_000, isNamed);
    },
  );
  expect(["peer-1", "peer-3"]).toContain(out);
});

test("[long] nginx hangs on Pulsar's host: it is restarted, and every load balancer serves again", async () => {
  const clients = await clientsOf(cluster, lab.vms);
  await hang(lab, lab.vm(2), "nginx");
  await clients.settled(10, SERVICE_MS);
  console.log(clients.noticed());
  await untilHealthy(lab, lab.vm(1));
  expect(await clients.stop()).toEqual([]);
  expect(await actionsSince(lab, since)).toContain("peer-2 force-restart nginx");
});

test("[long] Pulsar hangs: it is killed without its stop grace period, and no row is lost", async () => {
  const clients = await clientsOf(cluster, lab.vms);
  await hang(lab, lab.vm(2), "pulsar");
  const isKilled = async (): Promise<boolean> =>
    (await actionsSince(lab, since)).includes("peer-2 force-restart pulsar");
  await eventually("Pulsar is killed", SERVICE_MS, isKilled, 2_000);
  await clients.settled(10, 180_000);
  console.log(clients.noticed());
  await untilHealthy(lab, lab.vm(1));
  expect(await clients.stop(180_000)).toEqual([]);
});

test("[long] packets from Pulsar's host to peer-3 are dropped: peer-3 is taken out, not that host", async () => {
  expect(await outOfService(lab.vms, () => lab.loseIncoming(lab.vm(3), 1, [lab.vm(2)]))).toBe("peer-3");
});

test("[long] 30 % of the packets to peer-3 are lost: nothing restarts on the healthy peers", async () => {
  expect(await outOfService(lab.vms.slice(0, 2), () => lab.loseIncoming(lab.vm(3), 0.3))).toBe("peer-3");
  expect((await actionsSince(lab, since)).filter((action) => /^peer-[12] .*restart/.test(action))).toEqual(
    [],
  );
});

test("[long] all VMs are starved of CPU: the pressure is reported, and etcd, MinIO, nginx and Pulsar keep running", async () => {
  await untilHealthy(lab, lab.vm(1));
  const burn = "for i in $(seq 24); do timeout 240 sh -c 'while :; do :; done' & done; wait";
  const burning = lab.vms.map(({ index }) => onPeer(lab, index, burn, 400_000));
  await Promise.all(burning);
  await untilHealthy(lab, lab.vm(1), 600_000);
  expect(await alertsOn(lab, 1, "PRESSURE_ALERT")).not.toEqual([]);
  const actions = await actionsSince(lab, since);
  console.log(actions.join("\n"));
  expect(actions.filter((action) => /restart (etcd|minio|nginx|pulsar)/.test(action))).toEqual([]);
});

test("[long] while automatic actions are paused, nothing is restarted; afterwards it is", async () => {
  await untilHealthy(lab, lab.vm(1));
  since = new Date().toISOString();
  await onPeer(lab, 1, "milvus-onprem pause --reason 'a test'");
  await onPeer(lab, 3, "docker kill milvus-indexnode && docker restart milvus-onprem");
  await new Promise((resolve) => setTimeout(resolve, 70_000));
  expect((await statusOf(lab, lab.vm(3))).paused).toMatchObject({ reason: "a test" });
  expect(await actionsSince(lab, since)).toEqual([]);
  await onPeer(lab, 3, "milvus-onprem unpause");
  await untilHealthy(lab, lab.vm(1));
  expect(await actionsSince(lab, since)).toEqual(["peer-3 start indexnode"]);
});

/** Returns the peer that was taken out of service. `vms`: those whose load balancers must serve. */
async function outOfService(
  vms: readonly Vm[],
  fault: () => Promise<void>,
  meanwhile?: () => Promise<void>,
): Promise<string> {
  const clients = await clientsOf(cluster, vms);
  await fault();
  const status = () => statusOf(lab, lab.vm(2));
  await eventually(
    "a peer is out of service",
    SERVICE_MS,
    async () => (await status()).outOfService !== undefined,
    2_000,
  );
  await clients.settled(20, SERVICE_MS);
  console.log(`with the fault: ${clients.noticed()}`);
  const { outOfService: out, health } = await status();
  expect(health).toBe("degraded");
  await meanwhile?.();
  await Promise.all(lab.vms.map((vm) => lab.heal(vm)));
  await untilHealthy(lab, lab.vm(2), 600_000);
  await clients.settled(10, 120_000);
  console.log(`and until it was back: ${clients.noticed()}`);
  expect(await clients.stop()).toEqual([]);
  const moves = (await actionsSince(lab, since)).filter((action) => action.includes("-service"));
  expect(moves.map((move) => move.replace(/^\S+ /, ""))).toEqual([
    `take-out-of-service ${out!.peer}`,
    `return-to-service ${out!.peer}`,
  ]);
  return out!.peer;
}

/** Writes an empty object as Milvus on this VM would: with its credentials, through its load balancer. */
async function objectWriter(vm: Vm): Promise<() => Promise<boolean>> {
  const { minio } = parse(await onPeer(lab, vm.index, `cat ${RENDER_DIR}/milvus.yaml`)) as {
    minio: Record<"address" | "port" | "bucketName" | "accessKeyID" | "secretAccessKey", string>;
  };
  const url = `https://${minio.address}:${minio.port}/${minio.bucketName}/partial-test/${vm.name}`;
  const put = `curl -fsS --max-time 2 --config - --cacert ${MILVUS_CA} --aws-sigv4 aws:amz:us-east-1:s3 -X PUT -d '' ${url}`;
  return async () => {
    const { code, stderr } = await lab.exec(vm, put, {
      input: `user = "${minio.accessKeyID}:${minio.secretAccessKey}"`,
    });
    if (code !== 0) throw new Error(`can't write ${url} on ${vm.name}: ${stderr}`);
    return true;
  };
}
