import * as z from "zod";
import { canonicalJson } from "../canonical";

/** Properties of a field besides its type and description. */
interface Notes {
  /** Default in words, if it isn't a plain value: "no limit". */
  readonly otherwise?: string;
  /** Returns what is wrong with a value. Specs in API requests are not checked with it, only for type and size. */
  readonly check?: Check;
  /** The setting of Milvus that it sets. If a version doesn't have that setting, the field is refused. */
  readonly milvusKey?: string;
}

type Check = (value: never) => string | undefined;

const notes = z.registry<Notes>();

/** A field with a check of its value. `otherwise`: as for `optional`, if the whole object is made optional later. */
export function checked<S extends z.ZodType>(
  schema: S,
  check: (value: z.input<S>) => string | undefined,
  otherwise?: string,
): S {
  return noted(schema.clone() as S, { check: check as Check, otherwise });
}

/** A field that may be left out. `otherwise` says what then applies. */
export function optional<S extends z.ZodType>(schema: S, otherwise: string): z.ZodOptional<S> {
  return noted(z.optional(schema), { otherwise });
}

/** A field that sets a setting of Milvus. */
export function forMilvus<S extends z.ZodType>(milvusKey: string, schema: S): S {
  return noted(schema.clone() as S, { ...notes.get(schema), milvusKey });
}

function noted<S extends z.ZodType>(schema: S, about: Notes): S {
  notes.add(schema, about);
  return schema;
}

/** A whole number from `min` to `max`. */
export function whole(min: number, max = Number.MAX_SAFE_INTEGER): z.ZodNumber {
  const bounds = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  return checked(z.number().int().min(min).max(max), (value) =>
    Number.isInteger(value) && value >= min && value <= max
      ? undefined
      : `${value} is not an integer ${bounds}`,
  );
}

/** One of a few words. */
export function oneOf<const W extends readonly [string, ...string[]]>(
  words: W,
): z.ZodEnum<{ [K in W[number]]: K }> {
  return checked(z.enum(words), (value) =>
    words.includes(value) ? undefined : `"${value}" is not one of ${words.map((w) => `"${w}"`).join(", ")}`,
  ) as z.ZodEnum<{ [K in W[number]]: K }>;
}

/** A field's own type, without `optional` and `default` around it, and their meaning. */
interface Field extends Notes {
  readonly type: z.ZodType;
  readonly description?: string;
  /** Whether it may be left out. */
  readonly isOptional: boolean;
  /** The default, if it is a plain value. */
  readonly fallback?: unknown;
}

const fields = new WeakMap<z.ZodType, Field>();

/** Remembers each field, because every check of a cluster asks for all of them. */
export function fieldOf(schema: z.ZodType): Field {
  const field = fields.get(schema) ?? describedField(schema);
  fields.set(schema, field);
  return field;
}

function describedField(schema: z.ZodType): Field {
  const own = { ...notes.get(schema), ...(schema.description && { description: schema.description }) };
  if (schema instanceof z.ZodDefault || schema instanceof z.ZodPrefault) {
    const fallback = (schema.def as { readonly defaultValue: unknown }).defaultValue;
    return { ...fieldOf(schema.unwrap() as z.ZodType), ...own, isOptional: true, fallback };
  }
  if (schema instanceof z.ZodOptional)
    return { ...fieldOf(schema.unwrap() as z.ZodType), ...own, isOptional: true };
  return { ...own, type: schema, isOptional: false };
}

/** The type of `compiled`. */
type Compiled<S> = S extends z.ZodDefault<infer I> | z.ZodPrefault<infer I>
  ? Compiled<I>
  : S extends z.ZodOptional<infer I>
    ? z.ZodOptional<Compiled<I> & z.ZodType>
    : S extends z.ZodArray<infer E>
      ? z.ZodArray<Compiled<E> & z.ZodType>
      : S extends z.ZodObject<infer Shape>
        ? z.ZodObject<{ [K in keyof Shape]: Compiled<Shape[K]> & z.ZodType }, z.core.$strict>
        : S;

/** The same schema for a value with all defaults filled in: fields with a default are required. */
export function compiled<S extends z.ZodType>(schema: S): Compiled<S> {
  return strip(schema) as Compiled<S>;
}

function strip(schema: z.ZodType): z.ZodType {
  const { type, isOptional, fallback, description } = fieldOf(schema);
  const inner = stripped(type);
  const outer = isOptional && fallback === undefined ? inner.optional() : inner;
  return description === undefined ? outer : outer.describe(description);
}

function stripped(type: z.ZodType): z.ZodType {
  if (type instanceof z.ZodArray) return z.array(strip(type.element as z.ZodType));
  if (!(type instanceof z.ZodObject)) return type;
  const members = Object.entries(type.shape as z.ZodRawShape);
  return z.strictObject(
    Object.fromEntries(members.map(([name, field]) => [name, strip(field as z.ZodType)])),
  );
}

/** Fills in all defaults. Doesn't check anything. */
export function filled<S extends z.ZodType>(schema: S, given: z.input<S>): z.output<S> {
  return fill(schema, given) as z.output<S>;
}

function fill(schema: z.ZodType, given: unknown): unknown {
  const { type, fallback } = fieldOf(schema);
  const value = given ?? fallback;
  if (Array.isArray(value))
    return value.map((item) => (type instanceof z.ZodArray ? fill(type.element as z.ZodType, item) : item));
  if (typeof value !== "object" || value === null) return value;
  const shape = type instanceof z.ZodObject ? (type.shape as Record<string, z.ZodType>) : {};
  const names = new Set([...Object.keys(shape), ...Object.keys(value)]);
  const members = [...names].map((name) => {
    const member = (value as Record<string, unknown>)[name];
    const field = memberOf(type, name);
    return [name, field ? fill(field, member) : member];
  });
  return Object.fromEntries(members.filter(([, member]) => member !== undefined));
}

/** Schema of a member of an object, or of a map of objects. */
function memberOf(type: z.ZodType, name: string): z.ZodType | undefined {
  if (isMapOfObjects(type)) return type.valueType;
  return type instanceof z.ZodObject ? (type.shape as Record<string, z.ZodType>)[name] : undefined;
}

export function isMapOfObjects(type: z.ZodType): type is z.ZodRecord<z.ZodString, z.ZodObject> {
  return type instanceof z.ZodRecord && type.valueType instanceof z.ZodObject;
}

/** The reverse of `filled`: leaves out everything that is equal to its default. */
export function unfilled<S extends z.ZodType>(schema: S, value: unknown): z.input<S> {
  return (lean(schema, value) ?? {}) as z.input<S>;
}

function lean(schema: z.ZodType, value: unknown): unknown {
  const { type, fallback } = fieldOf(schema);
  if (canonicalJson(value) === canonicalJson(fallback)) return undefined;
  if (isMapOfObjects(type) && value)
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, lean(type.valueType, item)]));
  if (!(type instanceof z.ZodObject) || value === undefined) return value;
  const members = Object.entries(type.shape as Record<string, z.ZodType>)
    .map(([name, field]) => [name, lean(field, (value as Record<string, unknown>)[name])])
    .filter(([, member]) => member !== undefined);
  return members.length === 0 && fallback !== undefined ? undefined : Object.fromEntries(members);
}

interface FieldProblem {
  /** E.g. `pools[0].peers`. */
  readonly path: string;
  readonly message: string;
}

/** Runs the checks of all fields. The value must have its defaults filled in. */
export function fieldProblems(schema: z.ZodType, value: unknown, path = ""): FieldProblem[] {
  const { type, check } = fieldOf(schema);
  if (value === undefined) return [];
  const message = check?.(value as never);
  if (message !== undefined) return [{ path, message }];
  if (type instanceof z.ZodArray)
    return (value as unknown[]).flatMap((item, i) =>
      fieldProblems(type.element as z.ZodType, item, `${path}[${i}]`),
    );
  if (isMapOfObjects(type))
    return Object.entries(value as object).flatMap(([key, item]) =>
      fieldProblems(type.valueType, item, `${path}.${key}`),
    );
  if (!(type instanceof z.ZodObject)) return [];
  return Object.entries(type.shape as Record<string, z.ZodType>).flatMap(([name, field]) =>
    fieldProblems(field, (value as Record<string, unknown>)[name], path === "" ? name : `${path}.${name}`),
  );
}

/** Read-only at all levels. */
export type Frozen<T> = T extends readonly (infer E)[]
  ? readonly Frozen<E>[]
  : T extends object
    ? { readonly [K in keyof T]: Frozen<T[K]> }
    : T;

/** For input: lists of words and numbers may be read-only. */
export type Open<T> = T extends readonly (infer E)[]
  ? [E] extends [object]
    ? Open<E>[]
    : readonly E[]
  : T extends object
    ? { [K in keyof T]: Open<T[K]> }
    : T;
