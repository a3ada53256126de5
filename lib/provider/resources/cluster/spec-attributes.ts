import * as z from "zod";
import { snake } from "../../../cluster/objects/attributes";
import { clusterInput } from "../../../cluster/schema/cluster";
import { fieldOf, isMapOfObjects } from "../../../cluster/schema/field";
import type { Attribute, Attributes, Shape } from "../../framework/schema";

/** `sessionTtlSeconds` is `session_ttl_seconds` in Terraform. */
type Snake<S extends string> = S extends `${infer Head}${infer Tail}`
  ? `${Head extends Lowercase<Head> ? Head : `_${Lowercase<Head>}`}${Snake<Tail>}`
  : S;

/** A value from Terraform: null if it is left out, and any text even if the schema allows only some words. */
type Given<T> = undefined extends T
  ? Given<Exclude<T, undefined>> | null
  : T extends string
    ? string
    : T extends readonly (infer E)[]
      ? readonly Given<E>[]
      : T extends object
        ? string extends keyof T
          ? Readonly<Record<string, string>>
          : { [K in keyof T & string as Snake<K>]-?: Given<T[K]> }
        : T;

type AttributesOf<T> = { readonly [K in keyof T & string as Snake<K>]-?: Attribute<Given<T[K]>> };

export function attributesOf(schema: z.ZodObject): Attributes {
  const fields = Object.entries(schema.shape as Record<string, z.ZodType>);
  return Object.fromEntries(fields.map(([name, field]) => [snake(name), attributeOf(field)]));
}

/** The same schema always gets the same object, so that docs/reference/properties.md describes it only once. */
const known = new Map<z.ZodType, Shape>();

function attributeOf(schema: z.ZodType): Attribute {
  const { type, isOptional } = fieldOf(schema);
  const shape = known.get(type) ?? shapeOf(type);
  known.set(type, shape);
  const description = describe(schema, shape);
  return { shape, options: isOptional ? { optional: true, description } : { required: true, description } };
}

function shapeOf(type: z.ZodType): Shape {
  if (type instanceof z.ZodObject) return { kind: "object", attributes: attributesOf(type) };
  if (isMapOfObjects(type)) return { kind: "objectMap", attributes: attributesOf(type.valueType) };
  if (type instanceof z.ZodRecord) return { kind: "map", element: "string" };
  if (type instanceof z.ZodArray) {
    const element = shapeOf(type.element as z.ZodType);
    return element.kind === "object"
      ? { kind: "objects", attributes: element.attributes }
      : { kind: "list", element: element.kind as "string" };
  }
  if (type instanceof z.ZodNumber) return { kind: "number" };
  return { kind: type instanceof z.ZodBoolean ? "bool" : "string" };
}

/** Adds the default, and converts names of other attributes to Terraform's. */
function describe(schema: z.ZodType, shape: Shape): string {
  const { description = "", isOptional, fallback, otherwise } = fieldOf(schema);
  const isPlain = fallback !== undefined && shape.kind !== "object" && shape.kind !== "map";
  const stated = otherwise ?? (isPlain ? JSON.stringify(fallback) : undefined);
  const text = isOptional && stated !== undefined ? `${description} Default: ${stated}.` : description;
  return text.replace(/`[^`"]*`/g, snake);
}

const specSchema = clusterInput.omit({ peers: true });

/** Attributes of the specification, without the peers, which refer to other resources. */
export const specAttributes = attributesOf(specSchema) as AttributesOf<z.input<typeof specSchema>>;
