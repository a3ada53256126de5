import type { Arbitrary } from "fast-check";
import type { Json } from "../../../../lib/daemon/api/openapi";
import fc from "../../../support/property";

const TEXTS =
  "../../etc/passwd|%00|%2e%2e|\u0000|\ud83d\ude00|\u202e|'; DROP TABLE jobs;--|${7*7}|<script>|\r\nx: y";

/** What programs and people send by mistake, or on purpose. */
export const JUNK: Arbitrary<unknown> = fc.oneof(
  fc.constantFrom<unknown>(null, true, 0, -1, 1e308, 2 ** 53, 0.1, "", " ", "null", "-1", "NaN", [], {}),
  fc.constantFrom<unknown>(...TEXTS.split("|"), "a".repeat(300), "9".repeat(40), { toString: "x" }),
  fc.jsonValue(),
);

/** Strings that are valid somewhere. Tests add those that exist only while they run, such as ids of jobs. */
export const WORDS = [
  "peer-1",
  "etcd",
  "proxy",
  "noop",
  "daemon",
  "vectors",
  "/data",
  "127.0.0.1",
  "v2.3.5",
  "7",
];

/** A value for a JSON Schema. `wild`: percentage of values that don't fit it, halved at each level. */
export function valueOf(schema: Json, defs: Json, wild: number): Arbitrary<unknown> {
  const fitting = fittingOf(schema, defs, wild);
  const weight = Math.round(wild);
  return weight === 0
    ? fitting
    : fc.oneof({ weight: 100 - weight, arbitrary: fitting }, { weight, arbitrary: JUNK });
}

function fittingOf(schema: Json, defs: Json, wild: number): Arbitrary<unknown> {
  const within = (s: unknown): Arbitrary<unknown> => fittingOf(s as Json, defs, wild);
  if (typeof schema.$ref === "string") return within(defs[schema.$ref.split("/").at(-1)!]);
  if (schema.const !== undefined) return fc.constant(schema.const);
  if (schema.enum) return fc.constantFrom(...(schema.enum as unknown[]));
  const choices = (schema.anyOf ?? schema.oneOf) as Json[] | undefined;
  if (choices) return fc.oneof(...choices.map(within));
  return typed(schema, (s) => valueOf((s ?? {}) as Json, defs, wild / 2));
}

function typed(schema: Json, inner: (schema: unknown) => Arbitrary<unknown>): Arbitrary<unknown> {
  switch (schema.type) {
    case "object": {
      const properties = Object.entries((schema.properties ?? {}) as Record<string, Json>);
      const members = Object.fromEntries(properties.map(([name, s]) => [name, inner(s)]));
      return fc.record(members, { requiredKeys: (schema.required ?? []) as string[] });
    }
    case "array":
      return fc.array(inner(schema.items), { minLength: 1, maxLength: 3 });
    case "integer":
    case "number":
      return fc.integer({ min: Number(schema.minimum ?? 1), max: Number(schema.minimum ?? 1) + 10 });
    case "boolean":
      return fc.boolean();
    case "string":
      return text(schema.pattern as string | undefined);
    default:
      return JUNK;
  }
}

/** By pattern, because creating one takes longer than using it. */
const matching = new Map<string, Arbitrary<string>>();

function text(pattern: string | undefined): Arbitrary<string> {
  const rule = new RegExp(pattern ?? "");
  const known = WORDS.filter((word) => rule.test(word));
  const made = pattern === undefined ? fc.string({ unit: "binary" }) : matchingOf(pattern);
  return known.length > 0 ? fc.oneof({ weight: 4, arbitrary: fc.constantFrom(...known) }, made) : made;
}

function matchingOf(pattern: string): Arbitrary<string> {
  const found = matching.get(pattern) ?? fc.stringMatching(new RegExp(pattern));
  matching.set(pattern, found);
  return found;
}
