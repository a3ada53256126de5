/** The daemons must accept every spec that the plan accepts. Otherwise an apply fails halfway. */
import { BODY_LIMIT } from "../../../lib/daemon/api/registry";
import { jobRoutes } from "../../../lib/daemon/api/routes/jobs";
import { clusterSpec, formRequest } from "../../../lib/api/schemas/requests";
import { compileSpec } from "../../../lib/cluster/compile";
import { checkSecret, LIMITS } from "../../../lib/cluster/limits";
import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { checkWebhookUrl } from "../../../lib/cluster/validators";
import { CA_PEM as caPem, input, problems } from "./fixture";

type Path = readonly string[];
type Json = Record<string, unknown>;

const s3 = { endpoint: "https://s3.example", region: "eu", caPem };
const everything = {
  version: "v2.5.27",
  registry: "registry.example:5000",
  images: { milvus: "x/milvus:1" },
  dataRoot: "/data",
  dataDirs: { etcd: "/etcd" },
  resources: { etcd: { memoryMb: 512, cpus: 1 } },
  sessionTtlSeconds: 10,
  etcdQuotaMb: 2048,
  loadBalancing: "local",
  virtualIp: "198.18.0.10/24",
  config: { "common.security.superUsers": "a" },
  security: { clientTls: "server", firewall: { clients: ["10.0.0.0/8"], operators: ["10.0.0.0/8"] } },
  control: { leaderTtlSeconds: 10, jobRetentionDays: 30, watchdog: "auto", alertFormat: "slack" },
  secretsGeneration: 2,
  backups: {
    schedule: "0 0 * * *",
    drillSchedule: "0 0 * * *",
    timeZone: "UTC",
    keep: { last: 7, daily: 1 },
    encryption: "age",
    engine: "portable",
    target: { s3: { ...s3, bucket: "abc", prefix: "p" } },
  },
} as Partial<ClusterSpecInput>;

const failover = { host: "peer-2", afterSeconds: 600 };
const singleton = { host: "peer-1", lostHost: "x", failover, heapMb: 512, directMemoryMb: 512 };
const pulsar = {
  serviceUrl: "pulsar+ssl://p.example:6651",
  adminPort: 80,
  tenant: "t",
  namespace: "n",
  caPem,
};
const layouts: Record<string, Partial<ClusterSpecInput>> = {
  "its own MinIO and Pulsar": {
    storage: {
      parity: 2,
      pools: [{ peers: ["peer-1", "peer-2", "peer-3"], drivesPerPeer: 4, driveGib: 100 }],
    },
    queue: { pulsarSingleton: { ...singleton, retentionMinutes: 100, retentionMb: -1 } },
  },
  "an external S3 and Pulsar": {
    storage: { bucket: "bucket", s3: { ...s3, rootPath: "x", auth: "keys", provider: "aws" } },
    queue: { externalPulsar: pulsar },
  },
  "an external Kafka, and backups in a directory": {
    queue: {
      externalKafka: { brokers: ["k.example:9093"], protocol: "SASL_SSL", saslMechanism: "PLAIN", caPem },
    },
    backups: { target: { directory: "/mnt/x", prefix: "p" } },
  },
};

const TEXTS = ["", "a|b\n", "__proto__", "x".repeat(1_000), `${"x".repeat(600)}:1`];
const NUMBERS = [-1, 0.5, 1e12, NaN];

function leaves(value: unknown, path: Path = []): Path[] {
  if (typeof value !== "object" || value === null) return [path];
  return Object.entries(value).flatMap(([name, member]) => leaves(member, [...path, name]));
}

const at = (value: unknown, path: Path): unknown => path.reduce((v, name) => (v as Json)[name], value);

function replaced(value: unknown, [name, ...rest]: Path, by: unknown): unknown {
  const copy = (Array.isArray(value) ? [...(value as unknown[])] : { ...(value as Json) }) as Json;
  copy[name!] = rest.length === 0 ? by : replaced(copy[name!], rest, by);
  return copy;
}

function oddValues(value: unknown): unknown[] {
  if (value === caPem) return [caPem.repeat(Math.ceil(LIMITS.caPem / caPem.length))];
  return typeof value === "string" ? TEXTS : typeof value === "number" ? NUMBERS : [];
}

test.each(Object.entries(layouts))(
  "the daemons accept every value that the plan accepts, with %s",
  (_title, layout) => {
    const given = input({ ...everything, ...layout });
    expect(compileSpec(given).problems.filter(({ severity }) => severity === "error")).toEqual([]);
    const late = leaves(given).flatMap((path) =>
      oddValues(at(given, path))
        .filter((odd) => {
          const { spec } = compileSpec(replaced(given, path, odd) as ClusterSpecInput);
          return spec && !clusterSpec.safeParse(JSON.parse(JSON.stringify(spec))).success;
        })
        .map((odd) => `${path.join(".")}: ${JSON.stringify(odd).slice(0, 40)}`),
    );
    expect(late).toEqual([]);
  },
);

test("refuses a bundle of all CAs of a machine, and says which one is needed", () => {
  const storage = { bucket: "bucket", s3: { ...s3, caPem: caPem.repeat(1_000) } };
  expect(problems({ storage })).toContainEqual(
    expect.stringMatching(/^error storage.s3.caPem: it has \d+ characters, and at most 65536.*only the CA/),
  );
});

test("refuses a spec that doesn't fit into a request", () => {
  const config = { "common.security.superUsers": "x".repeat(LIMITS.spec) };
  expect(problems({ config })).toContainEqual(expect.stringMatching(/^error config: .*at most 327680/));
});

test("a change between the largest specs fits into one request", () => {
  const submit = jobRoutes({ types: new Map(), cluster: () => undefined as never }).find(
    ({ method, path }) => method === "POST" && path === "/jobs",
  );
  // The old spec, the new one, and the target of an earlier change.
  expect(3 * LIMITS.spec).toBeLessThan((submit!.bodyLimit ?? BODY_LIMIT) - 32_768);
});

test.each([
  [
    "a JSON key as a registry's password",
    { registryAuth: { username: "_json_key", password: "x".repeat(2_400) } },
  ],
  ["a webhook", { alertWebhookUrl: "https://hooks.example/services/T0/B0?x=1" }],
])("forming a cluster accepts %s", (_title, more) => {
  const { spec } = compileSpec(input());
  const own = { minioRootUser: "a", minioRootPassword: "a", milvusRootPassword: "a", minioUser: "a" };
  const secrets = { ...own, minioPassword: "a", pulsarTokenKey: "a", pulsarToken: "a" };
  expect(formRequest.safeParse({ spec, secrets, ...more }).error).toBeUndefined();
});

test("errors don't repeat an invalid webhook URL, or a secret that is too long", () => {
  expect(checkWebhookUrl("https://[hook")).toMatch(/^it is not the URL of a webhook/);
  expect(checkSecret("x".repeat(LIMITS.secret + 1))).toBe(
    "it has 8193 characters, and at most 8192 are accepted",
  );
});
