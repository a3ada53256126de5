/** A daemon works with any content of etcd: it leaves out invalid records, and reports them. */
import type { Arbitrary } from "fast-check";
import { z } from "zod";
import type { Json } from "../../../../lib/daemon/api/openapi";
import { clusterSpec } from "../../../../lib/api/schemas/requests";
import { keys } from "../../../../lib/daemon/store/keys";
import { atBeginning } from "../../../../lib/milvus/checkpoints";
import { Parser } from "../../../../lib/daemon/store/snapshot";
import {
  certificateRecord,
  jobRecord,
  peerRecord,
  stopRecord,
  tokenRecord,
} from "../../../../lib/daemon/store/records";
import { snapshotOf } from "../../../../lib/daemon/store/snapshot";
import fc from "../../../support/property";
import { valueOf } from "./values";

const KEYS = keys("c1");
const spec = z.object({ generation: z.int().min(1), digest: z.string(), spec: clusterSpec });

const RECORDS: Record<string, z.ZodType> = {
  [KEYS.spec]: spec,
  [KEYS.change]: spec.extend({ job: z.string() }),
  [KEYS.stopped]: stopRecord,
  [KEYS.token]: tokenRecord,
  [KEYS.peer("peer-1")]: peerRecord,
  [KEYS.job("one")]: jobRecord,
  [KEYS.job("two")]: jobRecord,
  [KEYS.certificate("1f")]: certificateRecord,
};

/** A record that is valid, almost valid, truncated or deeply nested. */
function textOf(schema: z.ZodType): Arbitrary<string> {
  const made = z.toJSONSchema(schema, { unrepresentable: "any", io: "input" }) as Json;
  const value = fc.oneof(...[0, 5, 40].map((wild) => valueOf(made, (made.$defs ?? {}) as Json, wild)));
  const whole = value.map((v) => JSON.stringify(v));
  const cut = fc.tuple(whole, fc.nat(300)).map(([text, end]) => text.slice(0, end));
  const deep = fc.tuple(whole, fc.nat(20_000)).map(([text, levels]) => {
    return text.replace(/\}$/, `,"more":${"[".repeat(levels)}${"]".repeat(levels)}}`);
  });
  return fc.oneof({ weight: 6, arbitrary: whole }, cut, deep);
}

const entries = fc.record(
  Object.fromEntries(Object.entries(RECORDS).map(([key, schema]) => [key, textOf(schema)])),
  { requiredKeys: [] },
);

test("each record is used or reported, and those that are used can be serialized", () => {
  let counted = 0;
  const holds = fc.property(entries, (texts) => {
    const reported: string[] = [];
    const found = Object.entries(texts).map(([key, value = ""]) => {
      return [key, { key, value, createRevision: "1", modRevision: "1", version: "1" }] as const;
    });
    const parser = new Parser((sentence) => reported.push(sentence));
    const { peers, certificates, jobs, ...one } = snapshotOf(KEYS, new Map(found), "1", parser);
    const maps = [peers, certificates, jobs].flatMap((records) => [...records.values()]);
    const counting = [one.spec, one.change, one.stopped, one.token, ...maps];
    expect(counting.filter(Boolean).length + reported.length).toBe(found.length);
    expect(() => JSON.stringify(counting)).not.toThrow();
    counted += counting.filter(Boolean).length;
  });
  fc.assert(holds, { numRuns: 300 });
  expect(counted).toBeGreaterThan(100);
});

test("any checkpoint of Milvus is reset to the beginning, or refused", () => {
  const holds = fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
    let changed: Buffer;
    try {
      changed = atBeginning(Buffer.from(bytes));
    } catch (error) {
      return expect(String(error)).toMatch("can't read a Milvus checkpoint in etcd");
    }
    expect(atBeginning(changed)).toEqual(changed);
  });
  fc.assert(holds, { numRuns: 2_000 });
});
