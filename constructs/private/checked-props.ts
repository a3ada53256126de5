import { Annotations, Token } from "cdktf";
import { Construct, type IConstruct } from "constructs";
import * as z from "zod";
import { fieldOf, isMapOfObjects } from "../../lib/cluster/schema/field";
import { nearMiss } from "./near-miss";
import type { Shape } from "./prop-schemas";

/**
 * Checks names and types of a construct's properties, and returns them normalised: without nulls (JSON and YAML have no `undefined`) and
 * unknown keys, with scalars converted as Terraform would convert them, and with nested settings flattened. Throws with all errors.
 */
export function checkedProps<P extends object>(construct: IConstruct, shape: Shape<P>, given: P): P {
  const checker = new Checker();
  const props = checker.value(z.object(shape), given ?? {}, "");
  for (const path of checker.unknown)
    Annotations.of(construct).addWarning(`${path}: unknown property; it is ignored`);
  if (checker.errors.length === 0) return props as P;
  throw new Error(checker.errors.map((error) => `[${construct.node.path}] ${error}`).join("\n"));
}

type Members = Readonly<Record<string, unknown>>;

class Checker {
  readonly errors: string[] = [];
  readonly unknown: string[] = [];

  value(schema: z.ZodType, given: unknown, path: string): unknown {
    const { type } = fieldOf(schema);
    if (isAbsent(given)) return this.fail(path, `is required, but is ${given}; expected ${expected(type)}`);
    if (type instanceof z.ZodCustom)
      return type.safeParse(given).success ? given : this.mistyped(type, given, path);
    if (Token.isUnresolved(given)) return given;
    if (type instanceof z.ZodObject && isObject(given)) return this.object(type.shape, given, path);
    if (isMapOfObjects(type) && isObject(given))
      return this.object(
        Object.fromEntries(Object.keys(given).map((key) => [key, type.valueType.optional()])),
        given,
        path,
      );
    if (type instanceof z.ZodRecord && isObject(given))
      return Object.fromEntries(this.settings(type.valueType as z.ZodType, given, path));
    if (type instanceof z.ZodArray && Array.isArray(given))
      return Array.from(given, (item, i) => this.value(type.element as z.ZodType, item, `${path}[${i}]`));
    return converted(type, given) ?? this.mistyped(type, given, path);
  }

  private object(shape: Readonly<Record<string, z.ZodType>>, given: Members, path: string): Members {
    const at = (name: string): string => (path === "" ? name : `${path}.${name}`);
    const absent = Object.keys(shape).filter((name) => isAbsent(given[name]));
    const unknownNames = Object.keys(given).filter(
      (name) => !Object.hasOwn(shape, name) && !isAbsent(given[name]),
    );
    const misspelt = unknownNames.map((name) => {
      const meant = nearMiss(name, absent);
      if (meant === undefined) this.unknown.push(at(name));
      else this.fail(at(name), `unknown property; did you mean "${meant}"?`);
      return meant;
    });
    const checked = Object.entries(shape)
      .filter(
        ([name, field]) => !absent.includes(name) || !(fieldOf(field).isOptional || misspelt.includes(name)),
      )
      .map(([name, field]) => [name, this.value(field, given[name], at(name))]);
    return Object.fromEntries(checked) as Members;
  }

  /** Milvus' settings by dotted key. Milvus reads a list in its YAML as its items joined by commas. */
  private settings(type: z.ZodType, given: Members, path: string): Map<string, unknown> {
    const flat = new Map<string, unknown>();
    for (const [key, value] of leaves(given)) {
      const at = `${path}["${key}"]`;
      if (flat.has(key)) this.fail(at, "is given twice, nested and with dots; remove one of them");
      const isList = Array.isArray(value) && !Token.isUnresolved(value) && value.every(isScalar);
      flat.set(key, this.value(type, isList ? value.join(",") : value, at));
    }
    return flat;
  }

  private mistyped(type: z.ZodType, given: unknown, path: string): undefined {
    return this.fail(path || "properties", `expected ${expected(type)}, but got ${kindOf(given)}`);
  }

  private fail(path: string, message: string): undefined {
    this.errors.push(`${path}: ${message}`);
  }
}

const isAbsent = (value: unknown): value is null | undefined => value === undefined || value === null;
const isAnyScalar = (type: z.ZodType): boolean => type instanceof z.ZodUnknown || type instanceof z.ZodUnion;
const isScalar = (value: unknown): boolean => ["string", "number", "boolean"].includes(typeof value);

/** Instances of the program's own classes count; a Map, a Promise or a construct would look like an object without properties. */
function isObject(value: unknown): value is Members {
  return Object.prototype.toString.call(value) === "[object Object]" && !Construct.isConstruct(value);
}

function leaves(section: Members, prefix = ""): [key: string, value: unknown][] {
  return Object.entries(section).flatMap(([name, value]): [string, unknown][] => {
    if (isAbsent(value)) return [];
    const isSection = isObject(value) && !Token.isUnresolved(value);
    return isSection ? leaves(value, `${prefix}${name}.`) : [[prefix + name, value]];
  });
}

/** Undefined if the value doesn't fit. Environment variables are always strings, and YAML makes a number of a password of digits. */
function converted(type: z.ZodType, given: unknown): unknown {
  if (!isScalar(given)) return undefined;
  const text = String(given);
  if (isAnyScalar(type)) return given;
  if (type instanceof z.ZodBoolean) return text === "true" || text === "false" ? text === "true" : undefined;
  if (typeof given === "boolean") return undefined;
  if (type instanceof z.ZodNumber)
    return typeof given === "number" || /^-?\d+(\.\d+)?$/.test(text) ? Number(given) : undefined;
  return type instanceof z.ZodString || type instanceof z.ZodEnum ? text : undefined;
}

function expected(type: z.ZodType): string {
  if (type instanceof z.ZodCustom) return type.description!;
  if (type instanceof z.ZodEnum) return `one of ${type.options.map((word) => `"${word}"`).join(", ")}`;
  if (type instanceof z.ZodObject) return `an object with ${Object.keys(type.shape).join(", ")}`;
  if (isMapOfObjects(type)) return "an object with one entry for each name";
  if (type instanceof z.ZodRecord) return "an object with Milvus settings";
  if (type instanceof z.ZodArray) return "a list";
  return isAnyScalar(type) ? "a string, a number or a boolean" : `a ${type.def.type}`;
}

/** Never the value itself, which may be a secret. */
function kindOf(value: unknown): string {
  if (Construct.isConstruct(value)) return `the construct ${value.node.path}`;
  if (Array.isArray(value)) return "a list";
  if (typeof value !== "object") return `a ${typeof value}`;
  return isObject(value) ? "an object" : `a ${Object.prototype.toString.call(value).slice(8, -1)}`;
}
