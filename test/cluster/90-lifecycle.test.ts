/** The shared cluster is changed and grows under load, and is destroyed. The tests build on each other. */
import type { Lab } from "../../lab";
import { expectDoneAsShown, restarted, startedAt } from "../support/changes";
import type { Deployment, Variation } from "../support/deployment";
import { clientsOf } from "../support/partial-faults";
import { etcdMembers, onPeer, rootPassword, statusOf } from "../support/peers";
import { pymilvus } from "../support/pymilvus";
import { sharedCluster } from "../support/shared-cluster";

jest.setTimeout(15 * 60_000);

const CHANGED: Variation = { cluster: { resources: { query: { memoryMb: 2048 } } } };
const GROWN: Variation = {
  ...CHANGED,
  vms: [1, 2, 3, 4],
  pools: [[1, 2, 3]],
  peers: { 4: { roles: ["query"] } },
};

let lab: Lab;
let deployment: Deployment;

beforeAll(async () => {
  ({ lab, deployment } = await sharedCluster());
});

/** Returns the services that have restarted on the first three peers. */
async function appliedUnderLoad(what: string, variation: Variation): Promise<string[]> {
  const before = await startedAt(lab, [1, 2, 3]);
  await deployment.synth(variation);
  const clients = await clientsOf({ lab, deployment }, lab.vms.slice(0, 3));
  const began = Date.now();
  expect((await deployment.apply()).output).toContain("Apply complete!");
  const seconds = Math.round((Date.now() - began) / 1000);
  await clients.settled(10, 120_000);
  console.log(`${what}: ${seconds} s, ${clients.noticed()}`);
  expect(await clients.stop()).toEqual([]);
  await expectDoneAsShown(lab, deployment);
  return restarted(before, await startedAt(lab, [1, 2, 3]));
}

test("a rolling change restarts only the query nodes, as planned, and loses no row", async () => {
  expect(await appliedUnderLoad("a rolling change", CHANGED)).toEqual(["querynode"]);
  for (const n of [1, 2, 3])
    expect(await onPeer(lab, n, "docker inspect -f '{{.HostConfig.Memory}}' milvus-querynode")).toBe(
      `${2 ** 31}`,
    );
});

test("a fourth peer joins without restarting anything, and serves clients", async () => {
  const { address } = await lab.addVm();
  expect(await appliedUnderLoad("a fourth peer", GROWN)).toEqual([]);
  expect(await etcdMembers(lab)).toEqual(["peer-1", "peer-2", "peer-3", "peer-4"]);
  expect(await pymilvus(`${address}:19537`, await rootPassword(deployment))).toContain("found 5 of 5");
});

describe("the end", () => {
  afterAll(() => lab.down());

  test("the plan refuses to destroy the cluster while deletion protection is on", async () => {
    const { code, output } = await deployment.destroy();
    expect(code).toBe(1);
    expect(output).toMatch(/deletion_protection/);
    expect((await statusOf(lab, lab.vm(1))).health).toBe("ok");
  });

  test("destroying the cluster removes all containers and the firewall, and keeps the data", async () => {
    await deployment.synth({ ...GROWN, cluster: { ...GROWN.cluster, deletionProtection: false } });
    expect((await deployment.apply()).code).toBe(0);
    const { code, output } = await deployment.destroy();
    expect(output).toContain("Destroy complete!");
    expect(code).toBe(0);
    for (const n of [1, 2, 3]) {
      expect(await onPeer(lab, n, "docker ps -aq | wc -l; ls /etc/milvus-onprem 2>/dev/null | wc -l")).toBe(
        "0\n0",
      );
      expect(await onPeer(lab, n, "ls /var/lib/milvus-onprem")).toMatch(/etcd[\s\S]*minio/);
      expect(await onPeer(lab, n, "nft list tables")).not.toMatch(/^table inet milvus_onprem$/m);
    }
  });
});
