import type { Arbitrary } from "fast-check";
import { openApi, type Json } from "../../../../lib/daemon/api/openapi";
import type { Route } from "../../../../lib/daemon/api/route";
import fc from "../../../support/property";
import { JUNK, valueOf } from "./values";

export interface FuzzRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: Record<string, string>;
  readonly body?: string;
}

interface Operation {
  parameters: { name: string; in: string; required: boolean; schema: Json }[];
  requestBody?: { content: Record<string, { schema: Json }> };
}

/** Percentages of values that don't fit the schema. */
const WILD = [0, 20, 60];

/** Generates valid, almost valid and invalid requests for a route from the API's own document. */
export class Requests {
  private readonly document: Json;

  constructor(routes: readonly Route[]) {
    this.document = openApi(routes);
  }

  for({ method, path }: Route): Arbitrary<FuzzRequest> {
    const paths = this.document.paths as Record<string, Record<string, Operation>>;
    const operation = paths[path]![method.toLowerCase()]!;
    const made = WILD.map((wild) =>
      fc.record({
        method: fc.constant(method),
        path: this.path(path, operation, wild),
        ...this.content(operation, wild),
      }),
    );
    return fc.oneof(...made);
  }

  private path(path: string, { parameters }: Operation, wild: number): Arbitrary<string> {
    const values = (where: string): Arbitrary<Record<string, unknown>> => {
      const found = parameters.filter((p) => p.in === where);
      const made = found.map(({ name, schema }) => [name, this.value(schema, wild)] as const);
      const requiredKeys = found.filter(({ required }) => required).map(({ name }) => name);
      return fc.record(Object.fromEntries(made), { requiredKeys });
    };
    return fc.tuple(values("path"), values("query")).map(([segments, query]) => {
      const filled = path.replace(/\{(\w+)\}/g, (_, name: string) => encode(segments[name]) || "x");
      const given = Object.entries(query).map(([name, value]) => `${name}=${encode(value)}`);
      return [filled, ...(given.length > 0 ? [given.join("&")] : [])].join("?");
    });
  }

  private content(
    { requestBody }: Operation,
    wild: number,
  ): { headers: Arbitrary<Record<string, string>>; body: Arbitrary<string | undefined> } {
    if (!requestBody) return { headers: HEADERS, body: fc.constant(undefined) };
    const [{ schema }] = Object.values(requestBody.content) as [{ schema: Json }];
    const type = fc.constantFrom(...Array<string>(8).fill("application/json"), "text/plain", "x");
    return {
      headers: fc.tuple(HEADERS, type).map(([headers, given]) => ({ ...headers, "content-type": given })),
      body: bodies(this.value(schema, wild)),
    };
  }

  private value(schema: Json, wild: number): Arbitrary<unknown> {
    return valueOf(schema, (this.document.components as { schemas: Json }).schemas, wild);
  }
}

/** Complete, truncated, deeply nested and very long bodies. */
function bodies(value: Arbitrary<unknown>): Arbitrary<string> {
  const whole = value.map((v) => JSON.stringify(v) ?? "");
  const cut = fc.tuple(whole, fc.nat(1_000)).map(([text, end]) => text.slice(0, end));
  const deep = fc.nat(400_000).map((levels) => "[".repeat(levels) + "]".repeat(levels));
  const long = fc.nat(2 << 20).map((length) => `"${"x".repeat(length)}"`);
  return fc.oneof(
    { weight: 85, arbitrary: whole },
    ...[cut, deep, long].map((arbitrary) => ({ weight: 5, arbitrary })),
  );
}

const HEADERS: Arbitrary<Record<string, string>> = fc.dictionary(
  fc.constantFrom("x-request-id", "last-event-id", "milvus-onprem-term", "accept", "range"),
  fc.oneof(
    fc.constant("5"),
    JUNK.map((value) => text(value).replace(/[^\x20-\x7e]/g, "?")),
  ),
  { maxKeys: 2 },
);

function text(value: unknown): string {
  return typeof value === "string" ? value : (JSON.stringify(value) ?? "");
}

/** A lone surrogate can't be encoded, so an invalid escape is sent instead. */
function encode(value: unknown): string {
  try {
    return encodeURIComponent(text(value));
  } catch {
    return "%ff";
  }
}
