import {
  type BackupTargetProps,
  DataMilvusStatus,
  ExternalKafka,
  ExternalPulsar,
  ExternalS3,
  MilvusCluster,
  type MilvusClusterProps,
  MinioHostPools,
  MinioWidePool,
  Peer,
  PulsarSingleton,
  type SshProps,
  VirtualIp,
  Woodpecker,
} from "../../../constructs";
import { COMPONENTS } from "../../../lib/cluster/schema/settings";
import type { Component } from "../../../lib/cluster/spec";
import type { Attributes } from "../../../lib/provider/framework";
import { clusterAttributes } from "../../../lib/provider/resources/cluster/schema";
import { credentials } from "../../../lib/provider/resources/credentials";
import { peerAttributes } from "../../../lib/provider/resources/peer/schema";
import { status } from "../../../lib/provider/resources/status";
import { newCluster, newStack, synth } from "./support";

const login: Required<Omit<SshProps, "jump" | "sudo" | "sudoPassword" | "timeoutSeconds">> = {
  user: "ops",
  host: "198.18.8.1",
  port: 22,
  privateKeyFile: "/keys/id",
  privateKey: "k",
  passphrase: "p",
  agent: true,
  password: "p",
  hostKey: "ssh-ed25519 AAAA",
};
const limits = Object.fromEntries(COMPONENTS.map((name) => [name, { memoryMb: 4096, cpus: 2 }]));
/** importFrom is not an attribute, and the flat names replace the groups. */
const everyProp: Required<
  Omit<MilvusClusterProps, "version" | "importFrom" | "ssh" | "security" | "timeouts">
> = {
  name: "vectors",
  mode: "cluster",
  resourceShares: false,
  registry: "registry.example:5000",
  registryAuth: { username: "u", password: "p" },
  images: {
    milvus: "m:1",
    etcd: "e:1",
    minio: "m:1",
    pulsar: "p:1",
    nginx: "n:1",
    daemon: "d:1",
    milvusBackup: "b:1",
  },
  ports: {
    lb: 1001,
    milvus: 1002,
    daemon: 1003,
    etcdClient: 1004,
    etcdPeer: 1005,
    minio: 1006,
    minioConsole: 1007,
    minioLocal: 1008,
    pulsar: 1009,
    pulsarHttp: 1010,
    milvusMetricsBase: 1011,
    milvusRest: 1012,
  },
  dataRoot: "/data",
  dataDirs: { etcd: "/fast/etcd", milvus: "/fast/milvus", pulsar: "/fast/pulsar" },
  resources: limits as Record<Component, (typeof limits)[string]>,
  authentication: false,
  clientTls: "mutual",
  internalTls: true,
  firewall: { clients: ["10.0.0.0/8"], operators: ["10.1.0.0/16"] },
  config: { "log.level": "debug" },
  secretConfig: { "credential.openai.apikey": "k" },
  sessionTtlSeconds: 5,
  etcdQuotaMb: 2048,
  loadBalancing: "spread",
  replicaNumber: 2,
  drainTimeoutSeconds: 600,
  backups: {
    schedule: "30 2 * * *",
    timeZone: "Europe/Berlin",
    keep: { last: 3, daily: 7, weekly: 4, monthly: 6 },
    drillSchedule: "0 5 * * 0",
    target: {
      s3: {
        endpoint: "https://backups.example",
        bucket: "backups",
        prefix: "vectors",
        region: "r",
        pathStyle: false,
        caPem: "PEM",
        accessKey: "a",
        secretKey: "s",
      },
    },
    encryption: { ageIdentity: "AGE-SECRET-KEY-1" },
    engine: "milvus-backup",
  },
  control: {
    leaderTtlSeconds: 5,
    jobRetentionDays: 7,
    watchdog: "monitor",
    alertFormat: "slack",
    backupBeforeUpgrade: true,
  },
  restoreFrom: { backup: "latest", allowUnencrypted: true },
  alertWebhookUrl: "https://hooks.example/T0/B0",
  installDocker: true,
  allowReboot: true,
  imageArchive: "/images.tar",
  deletionProtection: false,
  onDestroy: "delete_data",
  tokenGeneration: 2,
  secretsGeneration: 2,
  createTimeoutSeconds: 1,
  updateTimeoutSeconds: 1,
  deleteTimeoutSeconds: 1,
};

const firewallProps = { internalPorts: "closed", metricsNetworks: ["10.2.0.0/16"] } as const;

type Part = (cluster: MilvusCluster, peer: Peer) => unknown;

/** Every storage and every queue. A cluster has only one of each, so it takes several to set every attribute. */
const parts: [storage: Part, queue: Part, target?: BackupTargetProps][] = [
  [
    (c, peer) => {
      const drives = { drivesPerPeer: 1, mountPoints: ["/mnt/disk1"], driveGib: 100 };
      return new MinioWidePool(c, "storage", { peers: [peer], ...drives, parity: 1, bucket: "bucket" });
    },
    (c, host) => {
      const memory = { heapMb: 512, directMemoryMb: 512 };
      return new PulsarSingleton(c, "queue", {
        host,
        lostHost: "peer-9",
        failover: { host, afterSeconds: 60 },
        ...memory,
        retentionMinutes: 60,
        retentionMb: 1,
      });
    },
  ],
  [
    (c) =>
      new ExternalS3(c, "storage", {
        endpoint: "https://s3.example",
        bucket: "bucket",
        rootPath: "files",
        region: "r",
        pathStyle: false,
        auth: "keys",
        provider: "aws",
        accessKey: "a",
        secretKey: "s",
        caPem: "PEM",
      }),
    (c) =>
      new ExternalPulsar(c, "queue", {
        serviceUrl: "pulsar+ssl://pulsar.example:6651",
        adminPort: 8080,
        tenant: "t",
        namespace: "n",
        token: "t",
        caPem: "PEM",
      }),
  ],
  [
    (c) => new ExternalS3(c, "storage", { endpoint: "https://s3.example" }),
    (c) =>
      new ExternalKafka(c, "queue", {
        brokers: ["kafka.example:9093"],
        protocol: "SASL_SSL",
        saslMechanism: "PLAIN",
        username: "u",
        password: "p",
        caPem: "PEM",
      }),
  ],
  [
    (c, p) => new MinioHostPools(c, "storage", { peers: [p], drivesPerPeer: 2, acceptSingleHost: true }),
    (c) => new Woodpecker(c, "queue"),
    { directory: "/mnt/backups", prefix: "vectors" },
  ],
];

/** A stack with every property, one storage and one queue. */
function everything([storage, queue, target]: (typeof parts)[number]) {
  const stack = newStack();
  const backups = { ...everyProp.backups, ...(target && { target }) };
  const cluster = newCluster(stack, { ...everyProp, backups, security: firewallProps });
  const ssh = { ...login, sudo: true, sudoPassword: "p", timeoutSeconds: 10, jump: login };
  const proxy = "http://proxy.example:3128";
  const peer = new Peer(cluster, "peer-1", { address: "198.18.0.11", ssh, roles: ["query"], proxy });
  storage(cluster, peer);
  queue(cluster, peer);
  new VirtualIp(cluster, "vip", { address: "198.18.0.10/24" });
  const { caCertPem, token } = cluster.credentials;
  new DataMilvusStatus(stack, "status", { peers: [peer.reference], caCertPem, token, daemonPort: 1003 });
  return stack;
}

/** Paths of attributes that a user may set: `ssh.jump.host`. */
function settable(attributes: Attributes, prefix = ""): string[] {
  return Object.entries(attributes).flatMap(([name, { shape, options }]) => {
    if (options.computed) return [];
    const nested = "attributes" in shape ? settable(shape.attributes, `${prefix}${name}.`) : [];
    return [`${prefix}${name}`, ...nested];
  });
}

function emitted(value: object, attributes: Attributes, prefix = ""): string[] {
  return Object.entries(value).flatMap(([name, inner]) => {
    const shape = attributes[name]?.shape;
    const below =
      shape && "attributes" in shape ? emitted([inner].flat()[0], shape.attributes, `${prefix}${name}.`) : [];
    return [`${prefix}${name}`, ...below];
  });
}

/** The provider knows every attribute that constructs write, and constructs can write every attribute of the provider. */
it.each<[string, Attributes]>([
  ["milvus_credentials", credentials.schema.attributes],
  ["milvus_peer", peerAttributes],
  ["milvus_cluster", clusterAttributes],
  ["milvus_status", status.schema.attributes],
])("constructs can set every attribute of %s, and no others", (type, attributes) => {
  const said = parts.flatMap((of) => {
    const { resource, data } = synth(everything(of));
    const [block] = Object.values({ ...resource, ...data }[type] ?? {});
    // lifecycle belongs to Terraform, not to the provider.
    const own = Object.entries(block ?? {}).filter(([name]) => name !== "lifecycle");
    return emitted(Object.fromEntries(own), attributes);
  });
  expect([...new Set(said)].sort()).toEqual(settable(attributes).sort());
});

/** Every property of every construct, with the arguments that the program above gives. */
describe("every property is checked at run time", () => {
  type Props = Record<string, unknown>;
  type Constructor = new (scope: never, id: string, props: never) => { node: { path: string } };
  const stack = newStack();
  const cluster = newCluster(stack);
  const peer = new Peer(cluster, "peer", { address: "198.18.0.11" });
  const ssh = { ...login, sudo: true, sudoPassword: "p", timeoutSeconds: 10, jump: login };
  const drives = {
    peers: [peer],
    drivesPerPeer: 1,
    mountPoints: ["/mnt/a"],
    driveGib: 1,
    parity: 1,
    bucket: "b",
  };
  const s3 = {
    ...everyProp.backups.target!.s3,
    prefix: undefined,
    rootPath: "r",
    auth: "keys",
    provider: "aws",
  };
  const { authentication, clientTls, internalTls, firewall } = everyProp;
  const grouped = {
    ssh,
    security: { authentication, clientTls, internalTls, firewall, ...firewallProps },
    timeouts: { create: 1, update: 1, delete: 1 },
    importFrom: { tokenFile: "/t", caKeyFile: "/k" },
  };
  const failover = { host: peer, afterSeconds: 60 };
  const programs: [Constructor, Props, required: string[]][] = [
    [
      MilvusCluster,
      { version: "2.6.27", ...everyProp, ...grouped },
      ["version", "ssh.jump.user", "registryAuth.username", "registryAuth.password", "restoreFrom.backup"]
        .concat(
          "firewall.clients",
          "security.firewall.clients",
          "importFrom.tokenFile",
          "backups.encryption.ageIdentity",
        )
        .concat(["endpoint", "bucket", "accessKey", "secretKey"].map((name) => `backups.target.s3.${name}`)),
    ],
    [
      Peer,
      {
        address: "a",
        name: "n",
        ssh,
        roles: ["query"],
        installDocker: true,
        allowReboot: true,
        proxy: "p",
        imageArchive: "/i",
      },
      ["address", "ssh.jump.user"],
    ],
    [MinioWidePool, drives, ["peers"]],
    [MinioHostPools, { ...drives, acceptSingleHost: true }, ["peers"]],
    [ExternalS3, s3, ["endpoint"]],
    [
      PulsarSingleton,
      {
        host: peer,
        lostHost: peer,
        failover,
        heapMb: 1,
        directMemoryMb: 1,
        retentionMinutes: 1,
        retentionMb: 1,
      },
      ["host", "failover.host", "failover.afterSeconds"],
    ],
    [
      ExternalPulsar,
      { serviceUrl: "u", adminPort: 1, tenant: "t", namespace: "n", token: "t", caPem: "c" },
      ["serviceUrl"],
    ],
    [
      ExternalKafka,
      { brokers: ["b"], protocol: "SSL", saslMechanism: "PLAIN", username: "u", password: "p", caPem: "c" },
      ["brokers"],
    ],
    [VirtualIp, { address: "a" }, ["address"]],
  ];

  const isPlain = (value: unknown): value is Props => (value as object | undefined)?.constructor === Object;

  /** The properties, once for each of them at any depth, where `change` has replaced that one. */
  function* mutated(
    props: Props,
    change: (name: string, value: unknown) => Props,
  ): Generator<[string, Props]> {
    for (const [name, value] of Object.entries(props).filter(([, v]) => v !== undefined)) {
      const { [name]: _, ...others } = props;
      yield [name, { ...others, ...change(name, value) }];
      if (!isPlain(value) || /^(secretC|c)onfig$/.test(name)) continue;
      for (const [path, inner] of mutated(value, change))
        yield [`${name}.${path}`, { ...others, [name]: inner }];
    }
  }

  /** The error of the constructor, without the construct's path, which it must begin with. */
  function errorOf(Made: Constructor, props: unknown): string | undefined {
    const scope = (Made as unknown) === MilvusCluster ? stack : cluster;
    try {
      new Made(scope as never, "x", props as never);
      return undefined;
    } catch (error) {
      const prefix = `[${scope.node.path}/x] `;
      expect((error as Error).message.slice(0, prefix.length)).toBe(prefix);
      return (error as Error).message.slice(prefix.length);
    } finally {
      scope.node.tryRemoveChild("x");
    }
  }

  describe.each(programs.map(([Made, ...rest]) => [Made.name, Made, ...rest] as const))(
    "%s",
    (_, Made, props, required) => {
      it.each<[string, (name: string) => string]>([
        ["in capitals", (name) => name.toUpperCase()],
        ["with a doubled letter", (name) => name + name.at(-1)],
        ["with two letters swapped", (name) => name[1]! + name[0]! + name.slice(2)],
      ])("rejects each name %s, and suggests the right one", (_, misspell) => {
        expect(errorOf(Made, props)).toBeUndefined();
        for (const [path, changed] of mutated(props, (name, value) => ({ [misspell(name)]: value }))) {
          const name = path.split(".").at(-1)!;
          if (misspell(name) === name) continue;
          const given = path.slice(0, -name.length) + misspell(name);
          expect(errorOf(Made, changed)).toBe(`${given}: unknown property; did you mean "${name}"?`);
        }
      });

      it.each<[string, (value: unknown) => unknown]>([
        ["a function", () => () => 1],
        ["a promise", (value) => Promise.resolve(value)],
        [
          "a list in place of a single value, and the reverse",
          (value) => (Array.isArray(value) ? value[0] : [value]),
        ],
      ])("rejects %s as each value", (_, wrong) => {
        for (const [path, changed] of mutated(props, (name, value) => ({ [name]: wrong(value) })))
          expect(errorOf(Made, changed)?.split(": expected ")[0]).toBe(path);
      });

      it.each([undefined, null])("rejects %s for exactly the required ones", (nothing) => {
        const errors = [...mutated(props, (name) => ({ [name]: nothing }))].flatMap(
          ([, p]) => errorOf(Made, p) ?? [],
        );
        expect(errors.map((error) => error.split(": is required")[0]).sort()).toEqual([...required].sort());
        expect(errorOf(Made, nothing)).toContain(`${required[0]}: is required`);
      });
    },
  );
});
