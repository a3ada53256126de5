/** A collection of 312 MiB is loaded into query nodes of 256 MiB. */
import { DataType, type MilvusClient } from "@zilliz/milvus2-sdk-node";
import { check, openMilvus } from "../../lib/milvus/client";
import { eventually } from "../support/eventually";
import { clientsOf } from "../support/partial-faults";
import { onPeer, rootPassword } from "../support/peers";
import { type SharedCluster, sharedCluster } from "../support/shared-cluster";

jest.setTimeout(15 * 60_000);

const collection_name = "oversized";
const DIM = 2_048;
let cluster: SharedCluster;
let milvus: MilvusClient | undefined;

afterAll(async () => {
  await milvus?.dropCollection({ collection_name });
  await milvus?.closeConnection();
});

test("Milvus rejects it with its own error, and nothing restarts", async () => {
  cluster = await sharedCluster(
    {
      cluster: {
        resources: { query: { memoryMb: 256 } },
        // One segment, and an error after 20 s instead of 10 minutes.
        config: { "dataCoord.segment.sealProportion": 1, "queryCoord.loadTimeoutSeconds": 20 },
      },
    },
    "2.3.5",
  );
  const { lab, deployment } = cluster;
  milvus = await openMilvus(`${lab.vm(1).address}:19537`, await rootPassword(deployment), {
    connectMs: 120_000,
  });
  await fill(milvus);
  await createIndex(milvus, "IVF_FLAT");
  const clients = await clientsOf(cluster, lab.vms);
  const before = await starts();
  check(await milvus.loadCollectionAsync({ collection_name }));
  const isRejected = async (): Promise<boolean> =>
    /OOM if load|memory limit exceeded/.test(
      (await milvus!.getLoadingProgress({ collection_name })).status.reason,
    );
  await eventually("Milvus rejects it", 180_000, isRejected, 1_000);
  await clients.settled(10, 45_000);
  expect([await starts(), await clients.stop()]).toEqual([before, []]);
});

// The memory estimate of Milvus 2.3.5 leaves out vectors with a FLAT index.
test("if Milvus underestimates it, only query nodes are killed, until it is released", async () => {
  check(await milvus!.dropIndex({ collection_name, field_name: "v" }));
  await createIndex(milvus!, "FLAT");
  const clients = await clientsOf(cluster, cluster.lab.vms);
  const before = await starts();
  const restarted = async (): Promise<string[]> => (await starts()).filter((line) => !before.includes(line));
  check(await milvus!.loadCollectionAsync({ collection_name }));
  await eventually("a query node is killed", 180_000, async () => (await restarted()).length > 0, 2_000);
  check(await milvus!.releaseCollection({ collection_name }));
  await clients.settled(10, 120_000);
  expect((await restarted()).filter((line) => !line.includes("querynode"))).toEqual([]);
  expect(await clients.stop()).toEqual([]);
});

async function fill(client: MilvusClient): Promise<void> {
  const fields = [
    { name: "id", data_type: DataType.Int64, is_primary_key: true, autoID: true },
    { name: "v", data_type: DataType.FloatVector, dim: DIM },
  ];
  check(await client.createCollection({ collection_name, fields }));
  const data = Array.from({ length: 2_000 }, () => ({ v: Array.from({ length: DIM }, Math.random) }));
  for (let i = 0; i < 20; i++) check((await client.insert({ collection_name, data })).status);
  await client.flushSync({ collection_names: [collection_name] });
}

async function createIndex(client: MilvusClient, index_type: string): Promise<void> {
  const index = { collection_name, field_name: "v" };
  const params = index_type === "FLAT" ? {} : { nlist: 4 };
  check(await client.createIndex({ ...index, index_type, metric_type: "L2", params }));
  const isBuilt = async (): Promise<boolean> =>
    (await client.describeIndex(index)).index_descriptions[0]?.state === "Finished";
  await eventually("the index is built", 300_000, isBuilt, 1_000);
}

/** One line for each container of the cluster, with its name and start time. */
async function starts(): Promise<string[]> {
  const script = "docker inspect --format '{{.Name}} {{.State.StartedAt}}' $(docker ps -aq) | sort";
  const lists = await Promise.all([1, 2, 3].map((n) => onPeer(cluster.lab, n, script)));
  return lists.flatMap((list) => list.split("\n"));
}
