import { dataDir, dataDirsOf } from "../../../lib/cluster/disks";
import { ETCD_PEER_NAME, MILVUS_USER } from "../../../lib/cluster/paths";
import { clientAddress } from "../../../lib/cluster/host";
import { checkAddress, checkName, checkNetwork } from "../../../lib/cluster/validators";
import type { ClusterSpecInput, SecuritySpec } from "../../../lib/cluster/spec";
import { peers, problems, spec } from "./fixture";

const secured = (security: Partial<SecuritySpec>, version = "v2.5.27"): Partial<ClusterSpecInput> => ({
  version,
  security,
});
const firewall = (clients: string[], operators: string[] = []): Partial<ClusterSpecInput> =>
  secured({ firewall: { clients, operators } });
const standalone = { mode: "standalone", peers: peers(1), queue: undefined } as const;

const cases: [title: string, overrides: Partial<ClusterSpecInput>, expected: string[]][] = [
  ["TLS everywhere", secured({ clientTls: "mutual", internalTls: true }), []],
  ["a firewall", firewall(["10.0.0.0/8", "fd00::/16"], ["198.18.0.2/32"]), []],
  [
    "no password",
    secured({ authentication: false }),
    [
      "warning security.authentication: anyone who can reach the client port can read and write everything; leave authentication on",
    ],
  ],
  [
    "client certificates, and an etcd that can't restrict them",
    { ...secured({ clientTls: "mutual" }), images: { etcd: "registry.example:5000/etcd:3.5.9" } },
    [
      "warning images.etcd: by its tag, registry.example:5000/etcd:3.5.9 may give full access to a Milvus client whose certificate has " +
        'the name of a peer, or "root"; use an image of etcd 3.5.15 or later, tagged with its version',
    ],
  ],
  [
    "an unknown value of clientTls",
    secured({ clientTls: "on" as "server" }),
    ['error security.clientTls: "on" is not one of "off", "server", "mutual"'],
  ],
  [
    "TLS between roles, which Milvus 2.4 doesn't have",
    secured({ internalTls: true }, "v2.4.24"),
    [
      "error security.internalTls: Milvus 2.4 has no TLS between its roles; use 2.5 or later, or a separate network",
    ],
  ],
  [
    "TLS between the roles of a standalone process",
    { ...standalone, ...secured({ internalTls: true }) },
    [
      "warning peers: a single peer is a single point of failure; at least three are needed to survive the loss of one",
      "error security.internalTls: a standalone process has no connections to other roles; remove internalTls",
    ],
  ],
  [
    "a firewall that lets no client in",
    firewall([]),
    [
      "error security.firewall.clients: it is empty, so no client could connect to the load balancer; name a network, such as 10.0.0.0/8",
    ],
  ],
  [
    "invalid networks",
    firewall(["10.0.0.1", "10.0.0.0/33"], ["all"]),
    [
      'error security.firewall.clients[0]: "10.0.0.1" is not a network; write an address and its prefix length, such as 10.0.0.0/8',
      'error security.firewall.clients[1]: "10.0.0.0/33" is not a network; write an address and its prefix length, such as 10.0.0.0/8',
      'error security.firewall.operators[0]: "all" is not a network; write an address and its prefix length, such as 10.0.0.0/8',
    ],
  ],
  ["limits", { resources: { query: { memoryMb: 8192, cpus: 2.5 }, pulsar: { memoryMb: 1216 } } }, []],
  [
    "limits of an unknown component",
    { resources: { querynode: { cpus: 1 } } as ClusterSpecInput["resources"] },
    ['error resources.querynode: there is no component "querynode"'],
  ],
  [
    "limits of components that the cluster doesn't have",
    { resources: { streaming: { cpus: 1 }, standalone: { cpus: 1 } } },
    ["streaming", "standalone"].map(
      (name) =>
        `error resources.${name}: this cluster has no "${name}"; it has coord, proxy, query, data, index, etcd, minio, pulsar, nginx`,
    ),
  ],
  [
    "limits of MinIO and Pulsar, which the cluster doesn't run",
    {
      version: "v2.6.22",
      queue: undefined,
      storage: { s3: { endpoint: "https://s3.example" } },
      resources: { minio: { memoryMb: 512 }, pulsar: { memoryMb: 2048 } },
    },
    ["minio", "pulsar"].map(
      (name) =>
        `error resources.${name}: this cluster has no "${name}"; it has coord, proxy, query, data, streaming, etcd, nginx`,
    ),
  ],
  [
    "limits that are too low, or not valid numbers",
    { resources: { etcd: { memoryMb: 63, cpus: 0.05 }, coord: { memoryMb: 100.5, cpus: NaN } } },
    [
      "error resources.coord.memoryMb: 100.5 is not an integer of at least 64",
      "error resources.coord.cpus: NaN is not a number of CPUs of at least 0.1",
      "error resources.etcd.memoryMb: 63 is not an integer of at least 64",
      "error resources.etcd.cpus: 0.05 is not a number of CPUs of at least 0.1",
    ],
  ],
  [
    "less memory than Pulsar needs",
    { resources: { pulsar: { memoryMb: 1024 } } },
    [
      "error resources.pulsar.memoryMb: 1024 MiB are not enough for Pulsar's heap and direct memory, which need 1216; raise the limit, or lower heapMb and directMemoryMb",
    ],
  ],
  [
    "separate disks for etcd and Pulsar",
    { dataDirs: { etcd: "/mnt/ssd/etcd", pulsar: "/mnt/ssd/pulsar" } },
    [],
  ],
  [
    "a disk for an unknown component",
    { dataDirs: { minoi: "/mnt/a", etc: "/mnt/b" } as ClusterSpecInput["dataDirs"] },
    [
      'error dataDirs.minoi: there is no component "minoi" with its own directory',
      'error dataDirs.etc: there is no component "etc" with its own directory; did you mean "etcd"?',
    ],
  ],
  [
    "a disk for Pulsar, which the cluster doesn't run",
    { version: "v2.6.22", queue: undefined, dataDirs: { pulsar: "/mnt/log" } },
    ["error dataDirs.pulsar: no peer runs Pulsar; remove it"],
  ],
  [
    "/ as a data directory, and one inside another",
    { dataDirs: { etcd: "/", milvus: "/mnt/a", pulsar: "/mnt/a/pulsar" } },
    [
      `error dataDirs.etcd: "/" cannot be the data directory; use another directory`,
      "error dataDirs.pulsar: /mnt/a/pulsar and /mnt/a (dataDirs.milvus) overlap; use separate directories",
    ],
  ],
];

test.each(cases)("%s", (_title, overrides, expected) => {
  expect(problems(overrides)).toEqual(expected);
});

test("a component's data is below dataRoot, or in its own directory", () => {
  const compiled = spec({ dataDirs: { etcd: "/mnt/ssd", pulsar: "/mnt/log" } });
  expect(dataDir(compiled, "etcd")).toBe("/mnt/ssd");
  expect(dataDir(compiled, "milvus")).toBe("/var/lib/milvus-onprem/milvus");
  expect([dataDirsOf(compiled, "peer-1"), dataDirsOf(compiled, "peer-2")]).toEqual([
    ["/mnt/ssd"],
    ["/mnt/ssd", "/mnt/log"],
  ]);
});

test("a client address starts with https:// if the port uses TLS", () => {
  expect(clientAddress(spec(), "198.18.0.11", 1)).toBe("198.18.0.11:1");
  const tls = spec({ security: { clientTls: "server" } });
  expect(clientAddress(tls, "fd00::1", 1)).toBe("https://[fd00::1]:1");
});

test("no peer or address can have the name of Milvus' user or of etcd's members", () => {
  expect([MILVUS_USER, ETCD_PEER_NAME].map(checkName)).not.toContain(undefined);
  expect([MILVUS_USER, ETCD_PEER_NAME].map(checkAddress)).not.toContain(undefined);
});

test.each(["10.0.0.0/8", "0.0.0.0/0", "::/0", "fd00::1/128"])("%s is a network", (network) => {
  expect(checkNetwork(network)).toBeUndefined();
});

test.each(["10.0.0.0", "10.0.0/8", "10.0.0.0/8/8", "10.0.0.0/-1", "::/129", "host/8"])(
  "%s is not a network",
  (network) => {
    expect(checkNetwork(network)).toMatch("is not a network");
  },
);
