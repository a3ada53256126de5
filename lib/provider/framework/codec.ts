import { decodeDynamic, encodeDynamic } from "../protocol/dynamic-value";
import type { DynamicValue, WireAttribute, WireSchema } from "../protocol/messages";
import { hasUnknown, type Type, type Value } from "../protocol/value";
import type { Attribute, Attributes, Fields, Schema } from "./schema";

/** Converts between the bytes of the protocol and the objects of one schema. */
export class Codec {
  readonly type: Type;

  constructor(readonly schema: Schema) {
    this.type = objectType(schema.attributes);
  }

  get attributes(): Attributes {
    return this.schema.attributes;
  }

  decode(value: DynamicValue | null): Fields | null {
    return decodeDynamic(value, this.type) as Fields | null;
  }

  encode(value: Fields | null): DynamicValue {
    return encodeDynamic(value, this.type);
  }

  /** For a state, which must be complete: an unknown value is a mistake in the provider. */
  encodeKnown(value: Fields): DynamicValue {
    const open = Object.keys(value).find((name) => hasUnknown(value[name] as Value));
    if (open !== undefined) throw new Error(`the provider left ${open} unknown; please report this`);
    return this.encode(value);
  }
}

/** Private state is a JSON object; Terraform keeps it as bytes. */
export const decodePrivate = (bytes: Uint8Array | null): Record<string, unknown> =>
  bytes?.length ? (JSON.parse(Buffer.from(bytes).toString("utf8")) as Record<string, unknown>) : {};

export const encodePrivate = (value: Record<string, unknown>): Uint8Array =>
  Buffer.from(JSON.stringify(value));

/** Type of a whole object of that schema. */
export function objectType(attributes: Attributes): Type {
  const types = Object.entries(attributes).map(([name, attribute]) => [name, typeOf(attribute)] as const);
  return ["object", Object.fromEntries(types)];
}

function typeOf({ shape }: Attribute): Type {
  switch (shape.kind) {
    case "list":
    case "map":
      return [shape.kind, shape.element];
    case "object":
      return objectType(shape.attributes);
    case "objects":
      return ["list", objectType(shape.attributes)];
    case "objectMap":
      return ["map", objectType(shape.attributes)];
    default:
      return shape.kind;
  }
}

/** The schema as Terraform reads it. Throws if it contradicts itself, which is a mistake in the provider. */
export function wireSchema(schema: Schema): WireSchema {
  const version = schema.version ?? 0;
  const attributes = Object.entries(schema.attributes).map(([name, a]) => wireAttribute(name, a, ""));
  return { version, block: { version, attributes, description: schema.description ?? "" } };
}

function wireAttribute(name: string, attribute: Attribute, parent: string): WireAttribute {
  const { options: o } = attribute;
  const path = parent + name;
  const hasDefault = o.default !== undefined;
  const optional = Boolean(o.optional) || hasDefault;
  const computed = Boolean(o.computed) || hasDefault;
  if (o.required ? optional || computed : !optional && !computed) {
    throw new Error(`schema: ${path} must be required, or optional, or computed`);
  }
  return {
    name,
    ...typing(attribute, path),
    description: o.description ?? "",
    required: Boolean(o.required),
    optional,
    computed,
    sensitive: Boolean(o.sensitive),
  };
}

const NESTING = { object: "SINGLE", objects: "LIST", objectMap: "MAP" } as const;

function typing(attribute: Attribute, path: string): Pick<WireAttribute, "type" | "nested_type"> {
  const { shape } = attribute;
  if (!("attributes" in shape)) {
    return { type: Buffer.from(JSON.stringify(typeOf(attribute))) };
  }
  const attributes = Object.entries(shape.attributes).map(([name, a]) => wireAttribute(name, a, `${path}.`));
  return { nested_type: { attributes, nesting: NESTING[shape.kind] } };
}
