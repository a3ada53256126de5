import { readFileSync } from "node:fs";
import path from "node:path";
import { checkConfig } from "../../../lib/cluster/checks/settings";
import { checkCommonValue, type MilvusConfig } from "../../../lib/cluster/common-config";
import { COMMON_KEYS, type CommonKey } from "../../../lib/cluster/common-keys";
import { checkConfigKey, isKnownKey } from "../../../lib/cluster/config-keys";
import { configValue } from "../../../lib/cluster/config-value";
import { families } from "../../../lib/cluster/families";
import { checkSecretConfig } from "../../../lib/cluster/limits";
import { OWNED } from "../../../lib/cluster/owned-keys";
import type { ConfigValue } from "../../../lib/cluster/spec";

const common = Object.entries<CommonKey>(COMMON_KEYS);
const family = (line: string) => families.find((f) => f.line === line)!;

test.each<[string, ConfigValue]>([
  ["log.level", "warn"],
  ["quotaAndLimits.dml.insertRate.max", -1],
  ["quotaAndLimits.dml.insertRate.max", 0.5],
  ["dataCoord.segment.maxSize", 2048],
  ["queryNode.mmap.vectorField", false],
  ["woodpecker.logstore.retentionPolicy.ttl", "72h"],
  ["woodpecker.logstore.segmentSyncPolicy.maxInterval", "0.5s"],
  ["rootCoord.maxGeneralCapacity", "anything: not one of the common keys"],
  ["toString", "not one of them either"],
])("%s may be %p", (key, value) => {
  expect(checkCommonValue(key, value)).toBeUndefined();
});

test.each<[string, ConfigValue, string]>([
  ["log.level", "loud", '"loud" is not one of "debug", "info", "warn", "error", "panic", "fatal"'],
  ["log.level", true, 'true is not one of "debug", "info", "warn", "error", "panic", "fatal"'],
  ["dataCoord.segment.maxSize", 0, "0 is not an integer of MB, at least 1"],
  ["dataCoord.segment.maxSize", 10.5, "10.5 is not an integer of MB, at least 1"],
  ["dataCoord.segment.maxSize", "10", '"10" is not an integer of MB, at least 1'],
  ["queryNode.maxDiskUsagePercentage", 120, "120 is not a number of percent from 1 to 100"],
  ["quotaAndLimits.dml.insertRate.max", -2, "-2 is not a number of MB a second, at least -1 (no limit)"],
  ["dataCoord.segment.sealProportion", 12, "12 is not a number from 0.01 to 1"],
  ["queryNode.mmap.vectorField", "yes", '"yes" is neither true nor false'],
  [
    "woodpecker.logstore.retentionPolicy.ttl",
    72,
    '72 is not a duration: a number with ms, s, m or h, such as "200ms"',
  ],
])("%s may not be %p", (key, value, message) => {
  expect(checkCommonValue(key, value)).toBe(message);
});

test("reads numbers and booleans that Terraform passes as text", () => {
  expect(checkCommonValue("dataCoord.gc.interval", configValue("30"))).toBeUndefined();
  expect(checkCommonValue("queryNode.mmap.vectorIndex", configValue("true"))).toBeUndefined();
  expect(checkCommonValue("dataCoord.gc.interval", configValue("soon"))).toMatch('"soon" is not an integer');
});

test("reports one problem for each key, at its path, and checks the key before its value", () => {
  const config = { "log.level": "loud", "woodpecker.logstore.retentionPolicy.ttl": 72, "mq.type": "kafka" };
  expect(checkConfig({ config, version: "v2.5.27" }, family("2.5"))).toEqual([
    { severity: "error", path: 'config["log.level"]', message: expect.stringMatching("not one of") },
    {
      severity: "error",
      path: 'config["woodpecker.logstore.retentionPolicy.ttl"]',
      message: expect.stringMatching("unknown config key"),
    },
    {
      severity: "error",
      path: 'config["mq.type"]',
      message: expect.stringMatching("follows from the message queue"),
    },
  ]);
});

test("every common key exists in some Milvus version, and users can set it there", () => {
  for (const [key] of common) {
    const lines = families.filter((f) => isKnownKey(key, f));
    expect([key, lines.map((f) => checkConfigKey(key, f))]).toEqual([key, lines.map(() => undefined)]);
    expect([key, lines.length]).not.toEqual([key, 0]);
  }
});

test("docs/reference/configuration.md lists every common key, with its values and Milvus versions", () => {
  expect(documented("Typed keys")).toEqual(common.map(([key, k]) => rowOf(key, k)));
});

test("docs/reference/configuration.md says what to use instead of each key that users can't set", () => {
  const code = (patterns: string): string =>
    patterns
      .split(" ")
      .map((key) => `\`${key}\``)
      .join(", ");
  const rows = OWNED.map(([patterns, instead]) => `| ${code(patterns)} | ${instead} |`);
  expect(documented("Managed keys")).toEqual(rows);
});

/** Rows of the table in a section of the page, without the padding. */
function documented(heading: string): string[] {
  const docs = readFileSync(path.join(__dirname, "../../../docs/reference/configuration.md"), "utf8");
  const section = docs.split("\n## ").find((part) => part.startsWith(heading)) ?? "";
  const rows = section.split("\n").filter((line) => line.startsWith("| `"));
  return rows.map((row) => row.replace(/ +/g, " ").trim());
}

function rowOf(key: string, k: CommonKey): string {
  const lines = families.filter((f) => isKnownKey(key, f)).map((f) => f.line);
  return `| \`${key}\` | ${valuesOf(k)} | ${k.meaning} | ${lines.length === families.length ? "all" : lines.join(", ")} |`;
}

function valuesOf(k: CommonKey): string {
  if (k.type === "boolean") return "true, false";
  if (k.type === "word") return k.words.join(", ");
  if (k.type === "duration") return "duration";
  const bounds = k.max === undefined ? `≥ ${k.min}` : `${k.min} to ${k.max}`;
  return `${k.type === "whole" ? "integer" : "number"} ${bounds}${k.unit === undefined ? "" : `, ${k.unit}`}`;
}

test("tsc checks the values of common keys, and accepts any value for other keys", () => {
  const good: MilvusConfig = {
    "log.level": "debug",
    "queryNode.mmap.vectorField": true,
    "dataCoord.segment.maxSize": 512,
    "woodpecker.logstore.retentionPolicy.ttl": "72h",
    "rootCoord.maxGeneralCapacity": 65536,
  };
  // @ts-expect-error: no such level
  const word: MilvusConfig = { "log.level": "loud" };
  // @ts-expect-error: not a boolean
  const flag: MilvusConfig = { "queryNode.mmap.vectorField": "true" };
  // @ts-expect-error: not a number
  const size: MilvusConfig = { "dataCoord.segment.maxSize": "512" };
  // @ts-expect-error: no unit
  const time: MilvusConfig = { "woodpecker.logstore.retentionPolicy.ttl": "72" };
  // @ts-expect-error: a setting is one value
  const list: MilvusConfig = { "rootCoord.maxGeneralCapacity": [1] };
  const plain: Readonly<Record<string, ConfigValue>> = good;
  expect(checkConfig({ config: plain, version: "v2.6.22" }, family("2.6"))).toEqual([]);
  for (const config of [word, flag, size, time])
    expect(checkConfig({ config, version: "v2.6.22" }, family("2.6"))).toHaveLength(1);
  expect(Object.keys(list)).toHaveLength(1);
});

describe("settings with secret values", () => {
  const check = (spec: Omit<Parameters<typeof checkConfig>[0], "version">) =>
    checkConfig({ ...spec, version: "v2.6.22" }, family("2.6")).map(({ path, message }) => [path, message]);

  test("belong in secretConfig, under any name", () => {
    expect(check({ config: {}, secretConfig: ["credential.openai.apikey", "trace.otlp.headers"] })).toEqual(
      [],
    );
    const exposed = { "Credential.openai.apikey": "k", "credential.openai.apikey": "k", "log.level": "warn" };
    expect(check({ config: exposed })).toEqual([
      ['config["Credential.openai.apikey"]', expect.stringContaining("unknown config key")],
      ['config["credential.openai.apikey"]', expect.stringContaining("set it in secretConfig instead")],
    ]);
  });

  test("need a value that the daemons accept, which no error quotes", () => {
    expect(checkSecretConfig({ "credential.a.apikey": "k" })).toBeUndefined();
    for (const none of ["", null])
      expect(checkSecretConfig({ "credential.a.apikey": none })).toBe("credential.a.apikey: it has no value");
    expect(checkSecretConfig({ "credential.a.apikey": "k".repeat(8193) })).toMatch(
      /^credential.a.apikey: it has 8193/,
    );
    expect(check({ config: { "credential.a.apikey": NaN } })).toEqual([
      ['config["credential.a.apikey"]', expect.stringContaining("is not a number")],
    ]);
  });

  test("have the same keys as others, and each is set only once", () => {
    const secretConfig = ["credential.a.apikey", "minio.secretAccessKey", "querynode.secret"];
    expect(check({ config: { "credential.a.apikey": "k" }, secretConfig })).toEqual([
      ['config["credential.a.apikey"]', expect.stringContaining("anyone who sees a plan")],
      ['secretConfig["credential.a.apikey"]', "config has the same key; remove it there"],
      ['secretConfig["minio.secretAccessKey"]', expect.stringContaining("cannot be set")],
      ['secretConfig["querynode.secret"]', expect.stringContaining("unknown config key")],
    ]);
  });
});
