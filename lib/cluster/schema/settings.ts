import * as z from "zod";
import { LIMITS } from "../limits";
import { DEFAULT_DATA_ROOT } from "../paths";
import { checkDataRoot, checkImage, checkNetwork, checkPort, checkRegistry } from "../validators";
import { checked, forMilvus, oneOf, optional, whole } from "./field";

/** Only root may listen on lower ports, and our containers don't have that right. */
const FIRST_FREE_PORT = 1024;

export const port = z.number().int().min(1).max(65535);

const ownPort = (value: number): z.ZodDefault<typeof port> =>
  checked(
    port,
    (given) =>
      checkPort(given) ??
      (given >= FIRST_FREE_PORT
        ? undefined
        : `${given} is below ${FIRST_FREE_PORT}, where our containers may not listen; take a higher one, and redirect to it on the host`),
  ).default(value);

export const ports = z.strictObject({
  lb: ownPort(19537).describe("Load balancer, where clients connect."),
  milvus: ownPort(19530).describe("Milvus' proxy, behind the load balancer."),
  daemon: ownPort(19500).describe("API of the daemon."),
  etcdClient: ownPort(2379).describe("etcd, for its clients."),
  etcdPeer: ownPort(2380).describe("etcd, between its members."),
  minio: ownPort(9000).describe("S3 API of MinIO."),
  minioConsole: ownPort(9001).describe("MinIO web console, on loopback only."),
  minioLocal: ownPort(9002).describe("MinIO endpoint for Milvus on the same peer, on loopback only."),
  pulsar: ownPort(6650).describe("Pulsar."),
  pulsarHttp: ownPort(8080).describe("Pulsar admin API."),
  milvusMetricsBase: ownPort(9091).describe(
    "First of the consecutive ports, one for each Milvus role, that serve `/healthz` and `/metrics`.",
  ),
  milvusRest: ownPort(19533).describe(
    "Milvus REST API if `clientTls` is on. Otherwise REST uses the port `milvus`.",
  ),
});

const image = (what: string): z.ZodString =>
  checked(
    z.string().min(1).max(LIMITS.image),
    checkImage,
    "one that works with the version: see docs/guides/images.md",
  ).describe(what);

export const images = z.strictObject({
  milvus: image("Milvus, all roles."),
  etcd: image("etcd, which stores metadata."),
  minio: image("Object store on the peers."),
  pulsar: image("Pulsar, if the cluster runs its own."),
  nginx: image("nginx, the load balancer."),
  daemon: image("The daemon, which is this program."),
  milvusBackup: optional(
    image("milvus-backup, the second engine for backups."),
    "from the registry that Milvus' own image comes from",
  ),
});

/** An absolute path on a VM. */
export const directory = checked(z.string().regex(/^\/[^\0]+$/, "must be an absolute path"), checkDataRoot);

/** Components whose data may be on a separate disk. MinIO's drives belong to its pools. */
export const dataDirs = z.strictObject({
  etcd: optional(directory, "in `dataRoot`").describe("etcd data."),
  milvus: optional(directory, "in `dataRoot`").describe("Local Milvus data."),
  pulsar: optional(directory, "in `dataRoot`").describe("Pulsar data."),
});

/** Roles of Milvus. Which of them exist depends on the version. */
export const ROLES = ["coord", "proxy", "query", "data", "index", "streaming"] as const;
/** Components whose resources can be limited. */
export const COMPONENTS = [...ROLES, "standalone", "etcd", "minio", "pulsar", "nginx"] as const;

const MIN_CPUS = 0.1;

export const limits = z.strictObject({
  /** With less, no component starts. */
  memoryMb: optional(whole(64), "no limit").describe("Memory in MiB, at least 64."),
  cpus: optional(
    checked(z.number().positive(), (cpus) =>
      Number.isFinite(cpus) && cpus >= MIN_CPUS
        ? undefined
        : `${cpus} is not a number of CPUs of at least ${MIN_CPUS}`,
    ),
    "no limit",
  ).describe("CPUs, e.g. 1.5."),
});

const limited = optional(limits, "no limits").describe("Limits of this component on each peer that runs it.");
const resources = z.strictObject(
  Object.fromEntries(COMPONENTS.map((name) => [name, limited])) as {
    [C in (typeof COMPONENTS)[number]]: typeof limited;
  },
);

const networks = z.array(checked(z.string(), checkNetwork));

export const firewall = z.strictObject({
  clients: networks.describe("Networks (CIDR) from which clients may connect to the load balancers."),
  operators: networks
    .default([])
    .describe(
      "Networks (CIDR) from which operators may connect to the daemons. Going through SSH always works.",
    ),
});

export const security = z.strictObject({
  authentication: z
    .boolean()
    .default(true)
    .describe(
      "Require password authentication from clients. The password of Milvus' user `root` is generated.",
    ),
  clientTls: oneOf(["off", "server", "mutual"])
    .default("off")
    .describe(
      "TLS on the client port. With `server`, Milvus presents a certificate of the cluster's CA; with `mutual`, clients must present one, too. REST then has a port of its own, `ports.milvusRest`.",
    ),
  internalTls: z.boolean().default(false).describe("TLS between the Milvus roles, from 2.5 on."),
  internalPorts: optional(
    oneOf(["closed", "open"]),
    '`"closed"`; a cluster that was formed before 0.3.0 stays open until you set this, `firewall` or `metricsNetworks`',
  ).describe(
    "With `closed`, the daemons load and maintain nftables rules that only admit peers to the ports of Milvus' roles, etcd, MinIO and Pulsar. `open` opts out: see docs/guides/hardening.md.",
  ),
  metricsNetworks: optional(networks, "none").describe(
    "Networks (CIDR) that may scrape the metrics ports of Milvus and the daemons. Milvus also serves its unauthenticated management API on these ports.",
  ),
  firewall: optional(firewall, "the client ports and the daemons' port are open to all networks").describe(
    "Also restrict the client ports and the daemons' port, to the peers and these networks.",
  ),
});

export const WATCHDOG_MODES = ["auto", "monitor"] as const;
export const ALERT_FORMATS = ["alertmanager", "slack"] as const;

export const control = z.strictObject({
  /** Below 3 s, one lost keep-alive ends a leadership; above 60 s, a dead leader leaves the cluster unattended. */
  leaderTtlSeconds: whole(3, 60)
    .default(10)
    .describe("Seconds, from 3 to 60, after which another daemon takes over from a dead leader."),
  jobRetentionDays: whole(1, 3650).default(30).describe("Days that finished jobs stay in the list."),
  watchdog: oneOf(WATCHDOG_MODES)
    .default("auto")
    .describe(
      "`auto` restarts unhealthy containers, and isolates peers that are dead or badly connected. `monitor` only reports them: see docs/concepts/automatic-actions.md.",
    ),
  alertFormat: oneOf(ALERT_FORMATS)
    .default("alertmanager")
    .describe("Format of the alerts that are posted to the webhook."),
  backupBeforeUpgrade: z
    .boolean()
    .default(false)
    .describe("Back up all data before a Milvus upgrade. An etcd snapshot is taken in any case."),
});

/** Settings that are the same in a program, in Terraform and in the cluster's specification. */
export const settings = z.strictObject({
  mode: oneOf(["cluster", "standalone"])
    .default("cluster")
    .describe(
      "`cluster` runs a process for each role. `standalone` runs one process with all roles, on a single peer.",
    ),
  ports: ports.prefault({}).describe("Overrides for individual default ports."),
  dataRoot: directory
    .default(DEFAULT_DATA_ROOT)
    .describe("Absolute path of the directory that holds all data, on every VM."),
  dataDirs: dataDirs
    .prefault({})
    .describe("Absolute paths of directories, on every VM, for components that have their own disk."),
  resources: resources
    .prefault({})
    .describe(
      "Limits on memory and CPUs, e.g. `{ query: { memoryMb: 8192, cpus: 2 } }`. A limit holds for the component on each peer that runs it.",
    ),
  resourceShares: optional(
    z.boolean(),
    "`true`; `false` for a cluster that was formed before 0.3.0",
  ).describe(
    "Limits each Milvus role to a share of its VM's memory, unless `resources` has a limit for it, and gives etcd and nginx priority for CPU time and against the OOM killer: see docs/concepts/sizing.md.",
  ),
  security: security
    .prefault({})
    .describe("How connections of clients and between roles are protected: see docs/guides/hardening.md."),
  /** Below 3 s, one lost keep-alive ends a session; above 300 s, a dead coordinator blocks its standby for minutes. */
  sessionTtlSeconds: whole(3, 300)
    .default(10)
    .describe(
      "Seconds, from 3 to 300, that the etcd session of a dead Milvus process stays valid. Until it ends, no standby coordinator takes over. If a process exits or a VM dies, the daemons end its sessions earlier.",
    ),
  /**
   * The default is from Milvus' compose files (milvus-io/milvus deployments/docker/standalone/docker-compose.yml). With less than 64, even
   * the metadata of a small Milvus doesn't fit. etcd advises against more than 8 GiB (etcd-io/website v3.5 dev-guide/limit.md).
   */
  etcdQuotaMb: whole(64, 8192)
    .default(4096)
    .describe(
      "Size limit of etcd's database in MiB, from 64 to 8192. When it is reached, etcd rejects writes and Milvus stalls: see docs/guides/rescue.md.",
    ),
  loadBalancing: oneOf(["local", "spread"])
    .default("local")
    .describe(
      "Where a peer's load balancer sends clients. `local`: to the Milvus proxy on its own peer, and to the others only while that one is down. `spread`: to the proxy with the fewest connections, on any peer.",
    ),
  replicaNumber: optional(
    forMilvus("queryCoord.clusterLevelLoadReplicaNumber", whole(1, 1024)),
    "2 if a lost VM then leaves one of them, otherwise 1",
  ).describe(
    "Replicas of a collection that a client loads without a number. Each takes its own query node, and as much memory again. With fewer query nodes, there are fewer replicas. From Milvus 2.4 on.",
  ),
  /** The maximum is Milvus' own default for a graceful stop. */
  drainTimeoutSeconds: optional(whole(5, 1800), "120 for the drain, and 25 for the graceful stop").describe(
    "Seconds, from 5 to 1800, that a query or streaming node may take to hand over its data in a rolling change. Sets the drain before the stop, `queryNode.gracefulStopTimeout`, and the containers' stop grace period. Raise it for large collections.",
  ),
  control: control.prefault({}).describe("How the daemons run the cluster."),
});

const registry = checked(z.string(), checkRegistry).describe(
  "Registry, such as `registry.example:5000`, from which all default images come.",
);

/** Images that replace default ones. */
export const ownImages = images.partial();

/** Properties of a cluster in a program, without its parts. */
export const clusterSettings = settings.extend({
  registry: optional(registry, "each image comes from the registry where its project publishes it"),
  images: ownImages
    .prefault({})
    .describe("Full image references that override individual default images: see docs/guides/images.md."),
});
