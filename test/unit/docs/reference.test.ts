import { readFileSync } from "node:fs";
import type { Attributes } from "../../../lib/provider/framework";
import { clusterAttributes } from "../../../lib/provider/resources/cluster/schema";
import { sshAttribute } from "../../../lib/provider/resources/ssh";
import { compileSpec } from "../../../lib/cluster/compile";
import type { ClusterSpecInput } from "../../../lib/cluster/spec";
import { PAGE, reference } from "../../../tools/reference";
import { describe as described } from "../../../tools/reference/attributes";
import { declared } from "../../../tools/reference/constructs";
import type { Declared } from "../../../tools/reference/declarations";
import { valueOf } from "../../../tools/reference/markdown";

// The compiler takes some seconds, and a busy machine several times as long.
jest.setTimeout(180_000);

let constructs: Declared[];
beforeAll(() => {
  constructs = declared();
});

/** Properties of a section whose default is a plain value, not a sentence. */
function statedIn(section: string): [string, unknown][] {
  const { properties } = constructs.find(({ name }) => name === section)!;
  const all = properties.map((p): [string, unknown] => [p.name, valueOf(p.default ?? "")]);
  return all.filter(([, value]) => value !== undefined);
}

test("docs/reference/properties.md is up to date: `npx tsx tools/reference.ts` writes it", () => {
  expect(readFileSync(PAGE, "utf8")).toBe(reference(constructs));
});

describe("doc comments state the defaults that the code fills in", () => {
  const peers = ["a", "b", "c"].map((name, i) => ({ name, address: `198.18.0.${i}` }));
  const pools = [{ peers: ["a", "b", "c"], drivesPerPeer: 4 }];
  const spec = (more: Partial<ClusterSpecInput>) => {
    const queue = { pulsarSingleton: { host: "a" } };
    const input = {
      name: "c",
      version: "v2.3.5",
      peers,
      storage: { pools },
      queue,
      backups: { schedule: "0 0 * * *" },
    };
    return compileSpec({ ...input, ...more }).spec!;
  };
  const own = spec({});
  const outside = spec({
    storage: { s3: { endpoint: "https://s3.example" } },
    queue: { externalPulsar: { serviceUrl: "pulsar+ssl://pulsar.example:6651" } },
  });
  const kafka = spec({ queue: { externalKafka: { brokers: ["kafka.example:9092"] } } });

  test.each<[string, object]>([
    ["MilvusCluster", own],
    ["SecurityProps", own.security],
    ["Ports", own.ports],
    ["ControlSpec", own.control],
    ["BackupsProps", own.backups!],
    ["KeepSpec", own.backups!.keep],
    ["MinioWidePool", own.storage],
    ["PulsarSingleton", own.queue],
    ["ExternalS3", outside.storage],
    ["ExternalPulsar", outside.queue],
    ["ExternalKafka", kafka.queue],
  ])("%s", (section, filled) => {
    const stated = statedIn(section).filter(([name]) => name in filled);
    expect(stated).not.toEqual([]);
    expect(Object.fromEntries(stated)).toEqual(
      Object.fromEntries(stated.map(([name]) => [name, filled[name as keyof typeof filled]])),
    );
  });
});

/** `etcdQuotaMb` is `etcd_quota_mb` in HCL. */
const snake = (name: string): string => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
const inside = (attribute: Attributes[string]): Attributes =>
  "attributes" in attribute.shape ? attribute.shape.attributes : {};

test.each<[string, Attributes]>([
  ["MilvusCluster", clusterAttributes],
  ["SecurityProps", inside(clusterAttributes.security)],
  ["Ports", inside(clusterAttributes.ports)],
  ["ControlSpec", inside(clusterAttributes.control)],
  ["BackupsProps", inside(clusterAttributes.backups)],
  ["SshProps", inside(sshAttribute)],
])("%s: the provider's descriptions state the same defaults", (section, attributes) => {
  const stated = statedIn(section).filter(([name]) => snake(name) in attributes);
  expect(stated).not.toEqual([]);
  for (const [name, value] of stated)
    expect([name, valueOf(described(attributes[snake(name)]!).stated ?? "")]).toEqual([name, value]);
});

test("descriptions in the provider's schema state the schema's own defaults", () => {
  for (const [name, attribute] of Object.entries<Attributes[string]>(clusterAttributes)) {
    const { default: filled } = attribute.options;
    if (filled !== undefined) expect([name, valueOf(described(attribute).stated!)]).toEqual([name, filled]);
  }
});
