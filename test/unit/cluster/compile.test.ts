import { compileSpec } from "../../../lib/cluster/compile";
import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { input, names, peers, pool, problems, spec } from "./fixture";

const host = (name: string): ClusterSpecInput["queue"] => ({ pulsarSingleton: { host: name } });
const three = pool(names(1, 3)).pools!;
const all = ["coord", "proxy", "query", "data", "index"];

describe("backups", () => {
  const of = (backups: object) => compileSpec(input({ backups: { schedule: "30 2 * * *", ...backups } }));

  test("use UTC and keep seven by default", () => {
    expect(of({}).spec!.backups).toEqual({
      schedule: "30 2 * * *",
      timeZone: "UTC",
      keep: { last: 7, daily: 0, weekly: 0, monthly: 0 },
    });
    expect(spec()).not.toHaveProperty("backups");
  });

  const s3 = (more: object) => ({
    target: { s3: { endpoint: "https://s3.example", bucket: "backups", ...more } },
  });

  test("go to a folder with the cluster's name in an external S3, also without a schedule", () => {
    expect(of({ ...s3({}), schedule: undefined }).spec!.backups).toEqual({
      timeZone: "UTC",
      keep: { last: 7, daily: 0, weekly: 0, monthly: 0 },
      target: {
        kind: "s3",
        host: "s3.example",
        port: 443,
        tls: true,
        bucket: "backups",
        prefix: "vectors",
        pathStyle: true,
      },
    });
    const storage = { s3: { endpoint: "https://s3.example" }, bucket: "backups" };
    expect(problems({ storage, backups: s3({}) })).toEqual([
      expect.stringMatching("^warning backups.target.s3.bucket: Milvus' data is in the same bucket"),
    ]);
    const keyless = { s3: { endpoint: "https://s3.example", auth: "iam" as const } };
    expect(problems({ storage: keyless, backups: s3({}) })).toEqual([]);
    expect(problems({ storage: keyless, backups: { schedule: "30 2 * * *" } })).toEqual([
      expect.stringMatching("^error backups: .* or set backups.target"),
    ]);
  });

  test.each([
    [
      { schedule: "30 2 * *" },
      /^error backups.schedule: "30 2 \* \*" is not a valid schedule \(.*five cron fields/,
    ],
    [{ schedule: "0 0 31 2 *" }, /^error backups.schedule: "0 0 31 2 \*" is never due/],
    [{ timeZone: "Mars/Olympus" }, /^error backups.timeZone: "Mars\/Olympus" is not a time zone/],
    [{ keep: { last: 0 } }, /^error backups.keep.last: 0 is not an integer from 1 to 1000/],
    [{ keep: { weekly: -1 } }, /^error backups.keep.weekly: -1 is not/],
    [{ schedule: undefined }, /^error backups: it is empty; set a schedule/],
    [{ target: {} }, /^error backups.target: it has neither s3 nor directory/],
    [{ target: { ...s3({}).target, directory: "/mnt/b" } }, /^error backups.target: it has both/],
    [{ target: { ...s3({}).target, prefix: "a" } }, /^error backups.target.prefix: .* use s3.prefix/],
    [{ target: { directory: "/srv/b" } }, /^error backups.target.directory: "\/srv\/b" is not below \/mnt/],
    [{ target: { directory: "/mnt" } }, /^error backups.target.directory: "\/mnt" is not below \/mnt/],
    [{ target: { directory: "/mnt/../etc" } }, /^error backups.target.directory: .*"\.\." parts/],
    [{ target: { directory: "/mnt/b", prefix: "../c" } }, /^error backups.target.prefix: "\.\.\/c" is not/],
    [s3({ endpoint: "s3.example" }), /^error backups.target.s3.endpoint: "s3.example" is not an endpoint/],
    [
      s3({ endpoint: "https://s3.example:99999" }),
      /^error backups.target.s3.endpoint: 99999 is not a valid port/,
    ],
    [s3({ bucket: "No" }), /^error backups.target.s3.bucket: "No" is not a bucket name/],
    [s3({ prefix: "../a" }), /^error backups.target.s3.prefix: "..\/a" is not a valid prefix/],
    [s3({ caPem: "x" }), /^error backups.target.s3.caPem: it is not a certificate/],
    [s3({ endpoint: "http://s3.example" }), /^warning backups.target.s3.endpoint: .* are sent unencrypted/],
    [
      s3({ endpoint: "https://198.18.0.11:9000" }),
      /^warning backups.target.s3.endpoint: .* cluster's own MinIO/,
    ],
  ])("reports what is wrong with %j", (backups, message) => {
    expect(of(backups).problems.map((p) => `${p.severity} ${p.path}: ${p.message}`)).toEqual([
      expect.stringMatching(message),
    ]);
  });

  test.each([
    [{ encryption: "age" }, /^error backups.engine: .*cannot encrypt/],
    [{ drillSchedule: "0 5 * * 0" }, /^error backups.drillSchedule: .*only Milvus can read/],
    [s3({ pathStyle: false }), /^error backups.engine: .*uses path-style URLs for s3.example/],
    [{ version: "v2.3.5" }, /^warning backups.engine: .*restores them into Milvus 2.4 or newer only/],
  ])("by milvus-backup: reports the limits of %j", (more: object, message) => {
    const { version = "v2.4.24", ...rest } = more as { version?: string };
    const backups = { engine: "milvus-backup" as const, ...rest };
    expect(problems({ version, backups })).toEqual([expect.stringMatching(message)]);
    expect(problems({ version: "v2.4.24", backups: { engine: "milvus-backup" } })).toEqual([]);
  });
});

describe("defaults", () => {
  test("a cluster needs only a name, a version, peers, drives and a queue host", () => {
    expect(spec()).toEqual({
      name: "vectors",
      version: "v2.3.5",
      mode: "cluster",
      peers: peers(3).map((peer) => ({ ...peer, roles: all })),
      storage: {
        kind: "minio",
        pools: [{ peers: ["peer-1", "peer-2", "peer-3"], drivesPerPeer: 4, mountPoints: [] }],
        bucket: "milvus-bucket",
      },
      queue: {
        kind: "pulsarSingleton",
        host: "peer-2",
        heapMb: 512,
        directMemoryMb: 512,
        retentionMinutes: 10080,
        retentionMb: -1,
      },
      security: { authentication: true, clientTls: "off", internalTls: false },
      ports: {
        lb: 19537,
        milvus: 19530,
        daemon: 19500,
        etcdClient: 2379,
        etcdPeer: 2380,
        minio: 9000,
        minioConsole: 9001,
        minioLocal: 9002,
        pulsar: 6650,
        pulsarHttp: 8080,
        milvusMetricsBase: 9091,
        milvusRest: 19533,
      },
      images: {
        milvus: "milvusdb/milvus:v2.3.5",
        etcd: "quay.io/coreos/etcd:v3.5.36",
        minio: "docker.io/pgsty/silo:RELEASE.2026-11-12T00-00-00Z",
        pulsar: "apachepulsar/pulsar:3.0.7",
        nginx: "nginx:1.28.0",
        daemon: expect.stringMatching(/^milvus-onprem:\d+\.\d+\.\d+$/) as string,
      },
      dataRoot: "/var/lib/milvus-onprem",
      dataDirs: {},
      resources: {},
      config: {},
      sessionTtlSeconds: 10,
      etcdQuotaMb: 4096,
      loadBalancing: "local",
      control: {
        leaderTtlSeconds: 10,
        jobRetentionDays: 30,
        watchdog: "auto",
        alertFormat: "alertmanager",
        backupBeforeUpgrade: false,
      },
    });
  });

  test("three peers with four drives and defaults raise no warning", () => {
    expect(problems({})).toEqual([]);
  });

  test("a value replaces only its own default, and undefined keeps the default", () => {
    const { ports } = spec({ ports: { lb: 1234, milvus: undefined } });
    expect(ports).toMatchObject({ lb: 1234, milvus: 19530, daemon: 19500 });
  });

  test("registry applies to default images, but not to images that the user has set", () => {
    const { images } = spec({
      registry: "registry.example:5000",
      images: { nginx: "other.example/nginx:1" },
    });
    expect(images).toMatchObject({
      milvus: "registry.example:5000/milvusdb/milvus:v2.3.5",
      etcd: "registry.example:5000/coreos/etcd:v3.5.36",
      nginx: "other.example/nginx:1",
    });
  });

  test("changing the input afterwards doesn't change the compiled spec", () => {
    const given = input({ config: { "log.level": "warn" } });
    const compiled = compileSpec(given).spec!;
    (given.storage.pools![0]!.peers as string[]).push("peer-9");
    given.storage.pools!.push({ peers: ["peer-9"] });
    given.peers[0] = { name: "peer-1", address: "198.18.9.9" };
    given.config!["log.level"] = "error";
    expect(compiled).toEqual(spec({ config: { "log.level": "warn" } }));
  });
});

const cases: [title: string, overrides: Partial<ClusterSpecInput>, expected: string[]][] = [
  [
    "a name that is not a DNS label",
    { name: "My_Cluster" },
    [
      'error name: "My_Cluster" is not a DNS label: use 1 to 63 of a-z, 0-9 and "-", with a letter or digit at both ends',
    ],
  ],
  [
    "no peers",
    { peers: [], storage: pool([]), queue: host("peer-1") },
    [
      "error peers: a cluster needs at least one peer; three survive the loss of one",
      "error storage.pools[0].peers: a pool needs peers; name one or more",
      'error queue.pulsarSingleton.host: "peer-1" is not a peer of this cluster',
    ],
  ],
  [
    "a name and an address that other peers already have",
    {
      peers: [...peers(2), { name: "peer-1", address: "198.18.0.12" }],
      storage: pool(["peer-1", "peer-2"]),
      queue: host("peer-2"),
    },
    [
      'error peers[2].name: "peer-1" is also the name of peers[0]; each peer needs its own',
      'error peers[2].address: "198.18.0.12" is also the address of peers[1]; each peer needs its own',
      "warning storage.pools[0]: reads continue but writes stop when any one of the pool's 2 peers is lost; use 3 peers or more",
    ],
  ],
  [
    "a network instead of an address",
    {
      peers: [{ name: "peer-1", address: "198.18.0.0/24" }, ...peers(3).slice(1)],
    },
    ['error peers[0].address: "198.18.0.0/24" is a network, not the address of a host; leave out "/…"'],
  ],
  [
    "a loopback address",
    {
      peers: [{ name: "peer-1", address: "127.0.0.1" }, ...peers(3).slice(1)],
    },
    ['warning peers[0].address: "127.0.0.1" is a loopback address; no other host reaches the peer there'],
  ],
  [
    "an even number of peers",
    { peers: peers(4), storage: pool(names(1, 3)) },
    ["warning peers: 4 peers survive the loss of 1, as 3 would: etcd needs a majority; use 3 or 5"],
  ],
  [
    "a single peer",
    { peers: peers(1), queue: host("peer-1") },
    [
      "warning peers: a single peer is a single point of failure; at least three are needed to survive the loss of one",
    ],
  ],
  [
    "a pool with only one of three peers",
    { storage: pool(["peer-1"]) },
    [
      'warning storage.pools[0]: reads and writes of the whole cluster stop when "peer-1" is lost, because it is a pool on its own; a wide pool of at least 3 peers survives that',
    ],
  ],
  ["nine peers: no warning, because etcd has at most five members", { peers: peers(9) }, []],
  [
    "a pool with an unknown peer, and with the same peer twice",
    { storage: pool(["peer-1", "per-2", "peer-1"]) },
    [
      'error storage.pools[0].peers[1]: "per-2" is not a peer of this cluster; did you mean "peer-2"?',
      'error storage.pools[0].peers[2]: "peer-1" is in this pool already; name each peer once',
    ],
  ],
  [
    "a pool with more peers than the cluster",
    { storage: pool(["peer-1", "peer-2", "peer-3", "db"]) },
    ['error storage.pools[0].peers[3]: "db" is not a peer of this cluster'],
  ],
  [
    "a fraction of a drive",
    { storage: pool(names(1, 3), 1.5) },
    ["error storage.pools[0].drivesPerPeer: 1.5 is not an integer from 1 to 64"],
  ],
  [
    "more parity than a set allows",
    { storage: { ...pool(names(1, 3), 1), parity: 2 } },
    ["error storage.parity: parity 2 is more than half of an erasure set of 3 drives; at most 1 fits"],
  ],
  [
    "a pool that can't lose a peer with MinIO's default parity",
    { storage: pool(names(1, 3), 5) },
    [
      "warning storage.pools[0]: reads and writes stop when any one of the pool's 3 peers is lost; set storage.parity to 5",
    ],
  ],
  [
    "a bucket name with capitals",
    { storage: { pools: three, bucket: "Milvus" } },
    [
      'error storage.bucket: "Milvus" is not a bucket name: use 3 to 63 of a-z, 0-9, "." and "-", with a letter or digit at both ends',
    ],
  ],
  [
    "no queue",
    { queue: undefined },
    [
      "error queue: Milvus 2.3 needs a message queue; add one of a Pulsar singleton, an external Pulsar, an external Kafka",
    ],
  ],
  [
    "Pulsar on an unknown peer, with too little memory",
    { queue: { pulsarSingleton: { host: "peer-22", heapMb: 64 } } },
    [
      'error queue.pulsarSingleton.host: "peer-22" is not a peer of this cluster; did you mean "peer-2"?',
      "error queue.pulsarSingleton.heapMb: 64 is not an integer of at least 256",
    ],
  ],
  [
    "invalid ports",
    { ports: { lb: 0, daemon: 70000, milvus: 443 } },
    [
      "error ports.lb: 0 is not a valid port: use an integer from 1 to 65535",
      "error ports.milvus: 443 is below 1024, where our containers may not listen; take a higher one, and redirect to it on the host",
      "error ports.daemon: 70000 is not a valid port: use an integer from 1 to 65535",
    ],
  ],
  [
    "two components on one port, reported once for all peers",
    { ports: { lb: 19530 } },
    [
      "error ports.milvus: port 19530 is used by the load balancer and Milvus proxy (proxy.port); choose another port for Milvus proxy (proxy.port)",
    ],
  ],
  [
    "a port that Milvus uses internally",
    { ports: { daemon: 19529 } },
    [
      "error ports.daemon: port 19529 is used by the daemon and Milvus proxy (proxy.internalPort); choose another port for the daemon",
    ],
  ],
  [
    "a metrics port that MinIO uses",
    { ports: { milvusMetricsBase: 8996 } },
    [
      "error ports.minio: port 9000 is used by Milvus indexnode (metrics) and MinIO; choose another port for MinIO",
    ],
  ],
  [
    "metrics ports above 65535",
    { ports: { milvusMetricsBase: 65534 } },
    ["error ports.milvusMetricsBase: the last metrics port would be 65538; choose a lower base"],
  ],
  [
    "a relative data root",
    { dataRoot: "data" },
    ['error dataRoot: "data" is not an absolute path; start it with "/"'],
  ],
  [
    "/ as dataRoot",
    { dataRoot: "/" },
    ['error dataRoot: "/" cannot be the data directory; use another directory'],
  ],
  [
    "a session that ends after one lost keep-alive",
    { sessionTtlSeconds: 1 },
    ["error sessionTtlSeconds: 1 is not an integer from 3 to 300"],
  ],
  [
    "a quota that etcd warns about",
    { etcdQuotaMb: 16_384 },
    ["error etcdQuotaMb: 16384 is not an integer from 64 to 8192"],
  ],
  [
    "invalid settings of the daemons",
    {
      control: {
        leaderTtlSeconds: 2,
        jobRetentionDays: 0,
        watchdog: "off" as "auto",
        alertFormat: "x" as "slack",
      },
    },
    [
      "error control.leaderTtlSeconds: 2 is not an integer from 3 to 60",
      "error control.jobRetentionDays: 0 is not an integer from 1 to 3650",
      'error control.watchdog: "off" is not one of "auto", "monitor"',
      'error control.alertFormat: "x" is not one of "alertmanager", "slack"',
    ],
  ],
  [
    "a registry with a scheme",
    { registry: "https://registry.example" },
    [
      'error registry: "https://registry.example" is not a registry: use "host", "host:port" or "host:port/prefix", without "https://"',
    ],
  ],
  [
    "a registry that Docker mistakes for a user of Docker Hub",
    { registry: "harbor/mirror" },
    [
      'warning registry: Docker looks for "harbor" on Docker Hub, because it has neither a dot nor a port; write its full name, or harbor:443',
    ],
  ],
  [
    "an image without a tag",
    { images: { nginx: "registry.example:5000/nginx" } },
    [
      'error images.nginx: "registry.example:5000/nginx" has neither a tag nor a digest; add one, such as ":1.2.3"',
    ],
  ],
  [
    "a misspelt config key",
    { config: { "rootCoord.dmlChanelNum": 8 } },
    [
      'error config["rootCoord.dmlChanelNum"]: unknown config key "rootCoord.dmlChanelNum" for Milvus 2.3; did you mean "rootCoord.dmlChannelNum"?',
    ],
  ],
  [
    "config keys that follow from other settings",
    { config: { "etcd.endpoints": "198.18.0.9:2379", "proxy.port": 1 } },
    [
      'error config["etcd.endpoints"]: "etcd.endpoints" cannot be set: etcd\'s endpoints and certificates follow from peers, ports.etcdClient and the cluster\'s CA',
      'error config["proxy.port"]: "proxy.port" cannot be set: set ports.milvus',
    ],
  ],
  [
    "NaN as a config value",
    { config: { "proxy.maxTaskNum": NaN } },
    ['error config["proxy.maxTaskNum"]: NaN is not a number that YAML can hold'],
  ],
];

describe("errors and warnings", () => {
  test.each(cases)("%s", (_title, overrides, expected) => {
    expect(problems(overrides)).toEqual(expected);
  });

  test("all problems are reported at once, also for a Milvus patch that is newer than this release", () => {
    const found = problems({
      name: "",
      version: "v2.3.99",
      dataRoot: "x",
      config: { "log.levle": 1, nonsense: 1 },
      ports: { lb: 9091 },
      sessionTtlSeconds: 0,
    }).map((line) => line.split(":")[0]);
    expect(found).toEqual([
      "error name",
      "warning version",
      "error dataRoot",
      "error sessionTtlSeconds",
      "error ports.milvusMetricsBase",
      'error config["log.levle"]',
      'warning config["nonsense"]',
    ]);
  });

  test("a cluster with warnings gets a spec, one with errors doesn't", () => {
    expect(compileSpec(input({ peers: peers(4) })).spec).toBeDefined();
    expect(compileSpec(input({ dataRoot: "/" })).spec).toBeUndefined();
  });
});
