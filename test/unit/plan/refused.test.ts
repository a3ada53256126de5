import { planChange } from "../../../lib/plan/change";
import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { names, peers, pool as poolOf, spec } from "../cluster/fixture";

/** Refusals of a change from `before` to `after`, each as "path: message". */
function refusals(after: Partial<ClusterSpecInput>, before: Partial<ClusterSpecInput> = {}): string[] {
  const { steps, refusals: found } = planChange(spec(before), spec(after));
  expect(steps).toEqual([]);
  expect(found.filter((p) => p.severity !== "error")).toEqual([]);
  return found.map((p) => `${p.path}: ${p.message}`);
}

const pool = poolOf(names(1, 3));
const host = (name: string, more: object = {}): ClusterSpecInput["queue"] => ({
  pulsarSingleton: { host: name, ...more },
});
const back = "restore the old value";
const poolForLife = "a MinIO pool's hosts, drives and parity are immutable";
const otherQueue = "data that is only in the old queue would be lost; moving it is not supported yet";
const letIn = "changing authentication and TLS is not supported yet";
const reached = "changing how Milvus connects to its queue is not supported yet";
const olderLine =
  "an older release series can't read what a newer one has written. To roll back, create a new cluster of the older series, and restore a backup of data " +
  "that was made before the upgrade (docs/concepts/backup-data.md)";
const of = "of a formed cluster";
const drives = [1, 2, 3, 4].map((n) => `/mnt/disk${n}`);

const cases: [title: string, after: Partial<ClusterSpecInput>, expected: string[]][] = [
  [
    "the name",
    { name: "other" },
    [
      `name: cannot change name ${of} from "vectors" to "other": the name is part of etcd's bootstrap; ${back}`,
    ],
  ],
  [
    "an upgrade that skips a required version",
    { version: "v2.6.27" },
    [
      `version: cannot change version ${of} from "v2.3.5" to "v2.6.27": Milvus must be upgraded to v2.5.27 first; ${back}`,
    ],
  ],
  [
    "removing a peer that has drives",
    {
      peers: peers(3).slice(1),
      storage: poolOf(["peer-2", "peer-3"]),
      queue: host("peer-2"),
    },
    [
      `storage.pools[0].peers: cannot change storage.pools[0].peers ${of} from ["peer-1","peer-2","peer-3"] to ["peer-2","peer-3"]: ${poolForLife}; ${back}`,
    ],
  ],
  [
    "the order of peers",
    { peers: [...peers(3)].reverse(), storage: pool },
    [
      `peers: cannot reorder the peers of a formed cluster: MinIO identifies its drives by the order of peers, and the first peers are etcd's members; ${back}`,
    ],
  ],
  [
    "drives and parity",
    { storage: { ...poolOf(names(1, 3), 3), parity: 3 } },
    [
      `storage.parity: cannot change storage.parity ${of} from its default to 3: ${poolForLife}; ${back}`,
      `storage.pools[0].drivesPerPeer: cannot change storage.pools[0].drivesPerPeer ${of} from 4 to 3: ${poolForLife}; ${back}`,
    ],
  ],
  [
    "mount points, but not the size of drives",
    {
      storage: {
        pools: [{ peers: names(1, 3), drivesPerPeer: 4, mountPoints: drives, driveGib: 100 }],
      },
    },
    [
      `storage.pools[0].mountPoints: cannot change storage.pools[0].mountPoints ${of} from [] to ${JSON.stringify(drives)}: ${poolForLife}; ${back}`,
    ],
  ],
  [
    "a new pool on a single peer",
    { peers: peers(4), storage: { pools: [...pool.pools!, ...poolOf(["peer-4"], 8).pools!] } },
    [
      `storage.pools[1]: cannot add a pool of peer-4 alone: losing that one peer would stop all reads and writes; set acceptSingleHost on the pool if you want it anyway; ${back}`,
    ],
  ],
  [
    "S3 instead of pools",
    { storage: { s3: { endpoint: "https://s3.example" } } },
    [
      `storage: cannot change where objects are stored ${of} from "pools" to "s3": moving stored objects is not supported yet; ${back}`,
    ],
  ],
  [
    "authentication and TLS for clients, but not the firewall",
    {
      security: {
        authentication: false,
        clientTls: "server",
        firewall: { clients: ["10.0.0.0/8"], operators: [] },
      },
    },
    [
      `security.authentication: cannot change security.authentication ${of} from true to false: ${letIn}; ${back}`,
      `security.clientTls: cannot change security.clientTls ${of} from "off" to "server": ${letIn}; ${back}`,
    ],
  ],
  [
    "a data directory, but not a memory limit",
    { dataDirs: { etcd: "/fast/etcd" }, resources: { query: { memoryMb: 4096 } } },
    [
      `dataDirs.etcd: cannot change dataDirs.etcd ${of} from its default to "/fast/etcd": moving the data is not supported yet; ${back}`,
    ],
  ],
  [
    "another queue",
    { queue: { externalKafka: { brokers: ["kafka:9092"] } } },
    [
      `queue.externalKafka: cannot change the message queue ${of} from "pulsarSingleton" to "externalKafka": ${otherQueue}; ${back}`,
    ],
  ],
  [
    "a port",
    { ports: { etcdClient: 22379 } },
    [
      `ports.etcdClient: cannot change ports.etcdClient ${of} from 2379 to 22379: etcd's members and the daemons find each other by it; create the cluster with the port that you want; ${back}`,
    ],
  ],
  [
    "the data root",
    { dataRoot: "/srv/milvus" },
    [
      `dataRoot: cannot change dataRoot ${of} from "/var/lib/milvus-onprem" to "/srv/milvus": moving the data is not supported yet; ${back}`,
    ],
  ],
];

test.each(cases)("refused: %s", (_title, after, expected) => {
  expect(refusals(after).sort()).toEqual([...expected].sort());
});

test("refuses another S3 endpoint at its own attribute", () => {
  const s3 = (endpoint: string): Partial<ClusterSpecInput> => ({ storage: { s3: { endpoint } } });
  expect(refusals(s3("http://s3.example"), s3("https://s3.example"))).toEqual([
    `storage.s3.endpoint: cannot change storage.s3.endpoint ${of} from "https://s3.example:443" to "http://s3.example:80": moving stored objects is not supported yet; ${back}`,
  ]);
});

test("refuses other Kafka brokers, because the old ones may have data that isn't stored yet", () => {
  const kafka = (broker: string): Partial<ClusterSpecInput> => ({
    queue: { externalKafka: { brokers: [broker] } },
  });
  expect(refusals(kafka("b:9092"), kafka("a:9092"))).toEqual([
    `queue.externalKafka.brokers: cannot change queue.externalKafka.brokers ${of} from ["a:9092"] to ["b:9092"]: ${otherQueue}; ${back}`,
  ]);
});

test("refuses to turn a cluster into a standalone one", () => {
  const one = (mode: ClusterSpecInput["mode"]): Partial<ClusterSpecInput> => ({
    mode,
    peers: peers(1),
    storage: poolOf(["peer-1"]),
    queue: host("peer-1"),
  });
  expect(refusals(one("standalone"), one("cluster"))).toEqual([
    `mode: cannot change mode ${of} from "cluster" to "standalone": standalone and cluster keep their logs in different places; create another cluster, and move the collections; ${back}`,
  ]);
});

test("refuses to change how Milvus connects to an external queue", () => {
  const pulsar = (token: boolean): Partial<ClusterSpecInput> => ({
    queue: { externalPulsar: { serviceUrl: "pulsar://pulsar.example:6650", token } },
  });
  expect(refusals(pulsar(true), pulsar(false))).toEqual([
    `queue.externalPulsar.token: cannot change queue.externalPulsar.token ${of} from false to true: ${reached}; ${back}`,
  ]);
  const kafka = (protocol: "PLAINTEXT" | "SSL"): Partial<ClusterSpecInput> => ({
    queue: { externalKafka: { brokers: ["kafka:9092"], protocol } },
  });
  expect(refusals(kafka("SSL"), kafka("PLAINTEXT"))).toEqual([
    `queue.externalKafka.protocol: cannot change queue.externalKafka.protocol ${of} from "PLAINTEXT" to "SSL": ${reached}; ${back}`,
  ]);
});

test("Milvus can switch to its own log from v2.6.21 on, but not during an upgrade", () => {
  const log = { queue: undefined };
  const reason = "Milvus can do that from v2.6.21 on; upgrade it first";
  const refused = [
    `queue: cannot change the message queue ${of} from "pulsarSingleton" to "woodpecker": ${reason}; ${back}`,
  ];
  expect(refusals({ version: "v2.6.20", ...log }, { version: "v2.6.20" })).toEqual(refused);
  expect(refusals({ version: "v2.6.27", ...log }, { version: "v2.5.27" })).toEqual(refused);
  expect(planChange(spec({ version: "v2.6.21" }), spec({ version: "v2.6.21", ...log })).refusals).toEqual([]);
});

test("refuses to go back to an earlier minor version", () => {
  expect(refusals({ version: "v2.3.5" }, { version: "v2.4.24" })).toEqual([
    `version: cannot change version ${of} from "v2.4.24" to "v2.3.5": ${olderLine}; ${back}`,
  ]);
});

test("reports all refusals at once", () => {
  const found = refusals({ name: "other", dataRoot: "/srv/milvus", ports: { daemon: 6651 } });
  expect(found.map((line) => line.split(":")[0]).sort()).toEqual(["dataRoot", "name", "ports.daemon"]);
});

test("a single refusal stops the whole change", () => {
  expect(refusals({ name: "other", config: { "log.level": "warn" } })).toEqual([
    `name: cannot change name ${of} from "vectors" to "other": the name is part of etcd's bootstrap; ${back}`,
  ]);
});
