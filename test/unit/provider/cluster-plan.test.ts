import { UNKNOWN } from "../../../lib/provider/framework";
import type { Fields } from "../../../lib/provider/framework/schema";
import { cluster } from "../../../lib/provider/resources/cluster/cluster";
import { CONFIG, peer, pool } from "./cluster-config";
import { planResource, type Planned } from "./plan-resource";

const plan = (change: object = {}): Promise<Planned> =>
  planResource(cluster, { prior: null, config: { ...CONFIG, ...change } as unknown as Fields });

const S3 = { storage: { s3: { endpoint: "https://s3.example" } } };
const kafka = (protocol: string): object => ({
  queue: {
    external_kafka: {
      brokers: ["kafka.example:9093"],
      protocol,
      sasl_mechanism: protocol.startsWith("SASL") ? "PLAIN" : null,
    },
  },
});
const pulsar = (token: boolean): object => ({
  queue: { external_pulsar: { service_url: "pulsar+ssl://pulsar.example:6651", token } },
});

describe("secrets of external services", () => {
  const KEYS = { s3_access_key: "sesame-1", s3_secret_key: "sesame-2" };
  const LOGIN = { kafka_user: "sesame-1", kafka_password: "sesame-2" };

  test.each<[string, object]>([
    ["keys", { ...S3, ...KEYS }],
    ["keys that are known only at apply", { ...S3, s3_access_key: UNKNOWN, s3_secret_key: UNKNOWN }],
    ["no keys with a VM's role", { storage: { s3: { endpoint: "https://s3.example", auth: "iam" } } }],
    ["a login", { ...kafka("SASL_SSL"), ...LOGIN }],
    ["no login without SASL", kafka("SSL")],
    ["a token", { ...pulsar(true), external_pulsar_token: "sesame" }],
    ["no token", pulsar(false)],
    ["any secret while the storage is unknown", { storage: UNKNOWN, ...KEYS, ...LOGIN }],
  ])("are accepted if they match the layout: %s", async (_title, change) => {
    expect((await plan(change)).errors).toEqual([]);
  });

  test.each<[string, object, string[]]>([
    [
      "missing keys",
      S3,
      [
        's3_access_key is missing: storage.s3.auth is "keys"; give it as a sensitive value.',
        's3_secret_key is missing: storage.s3.auth is "keys"; give it as a sensitive value.',
      ],
    ],
    [
      "one missing key",
      { ...S3, ...KEYS, s3_secret_key: "" },
      ['s3_secret_key is missing: storage.s3.auth is "keys"; give it as a sensitive value.'],
    ],
    [
      "keys with a VM's role",
      { storage: { s3: { endpoint: "https://s3.example", auth: "iam" } }, ...KEYS, s3_secret_key: UNKNOWN },
      ['s3_access_key is not needed: storage.s3.auth is "iam"; remove it.'],
    ],
    [
      "keys without S3",
      KEYS,
      [
        "s3_access_key is not needed: There is no storage.s3; remove it.",
        "s3_secret_key is not needed: There is no storage.s3; remove it.",
      ],
    ],
    [
      "a missing login",
      kafka("SASL_PLAINTEXT"),
      [
        'kafka_user is missing: queue.external_kafka.protocol is "SASL_PLAINTEXT"; give it as a sensitive value.',
        'kafka_password is missing: queue.external_kafka.protocol is "SASL_PLAINTEXT"; give it as a sensitive value.',
      ],
    ],
    [
      "a missing token",
      pulsar(true),
      [
        "external_pulsar_token is missing: queue.external_pulsar.token is true; give it as a sensitive value.",
      ],
    ],
    [
      "a token that isn't needed",
      { ...pulsar(false), external_pulsar_token: "sesame" },
      ["external_pulsar_token is not needed: queue.external_pulsar.token is false; remove it."],
    ],
  ])("are refused if they don't match the layout: %s", async (_title, change, expected) => {
    const { errors } = await plan(change);
    expect(errors).toEqual(expected);
    expect(errors.join()).not.toContain("sesame");
  });
});

describe("addresses that are not known yet", () => {
  const unknown = (names: string[], drives = 4): object => ({
    peers: names.map((name) => peer(name, UNKNOWN)),
    storage: pool(names, drives),
    queue: { pulsar_singleton: { host: names[0] } },
  });
  const many = (count: number): string[] => Array.from({ length: count }, (_, i) => `peer-${i + 1}`);

  test("hide only what depends on them", async () => {
    const { values, errors } = await plan(unknown(many(3)));
    expect(errors).toEqual([]);
    expect(values.resilience).toEqual(expect.arrayContaining(["etcd: 3 members, survives the loss of 1"]));
    expect(values.rollout).not.toBe(UNKNOWN);
    expect([values.endpoint, values.rendered]).toEqual([UNKNOWN, UNKNOWN]);
  });

  test("hide resilience and steps if MinIO's layout depends on them", async () => {
    const { values, errors } = await plan(unknown(many(6), 3));
    expect(errors).toEqual([]);
    expect([values.resilience, values.rollout]).toEqual([UNKNOWN, UNKNOWN]);
    expect(values.links).not.toBe(UNKNOWN);
  });

  test("don't hide other errors", async () => {
    const roles = {
      ...unknown(many(3)),
      peers: many(3).map((name) => ({ ...peer(name, UNKNOWN), roles: ["query"] })),
    };
    expect((await plan(roles)).errors).toContainEqual(expect.stringMatching(/^No peer has the role "coord"/));
  });
});

test("every plan warns of known security holes, not only the first", async () => {
  const config = CONFIG as unknown as Fields;
  const created = await planResource(cluster, { prior: null, config });
  const prior = {
    ...created.values,
    id: "c1",
    context: "{}",
    leader: "peer-1",
    generation: 1,
    status: "ok",
  };
  const unchanged = await planResource(cluster, { prior, config });
  for (const { errors, warnings } of [created, unchanged]) {
    expect(errors).toEqual([]);
    expect(warnings.join("\n")).toMatch(/Milvus 2\.3\.5 has known vulnerabilities: .*CVE-2025-64513/);
  }
});
