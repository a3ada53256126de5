import { readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import type * as z from "zod";
import * as backups from "../lib/cluster/schema/backups";
import * as cluster from "../lib/cluster/schema/cluster";
import { fieldOf } from "../lib/cluster/schema/field";
import * as objects from "../lib/cluster/schema/objects";
import * as queue from "../lib/cluster/schema/queue";
import * as settings from "../lib/cluster/schema/settings";
import * as storage from "../lib/cluster/schema/storage";
import * as spec from "../lib/cluster/spec";
import { ROOT } from "./exec";

export const SPEC = "lib/cluster/spec";

/** Whether fields with a default are optional (`Given`) or not (`Compiled`). */
type Form = "Given" | "Compiled";

const MODULES: Readonly<Record<string, object>> = { backups, cluster, objects, queue, settings, storage };
const DERIVED = /(Given|Compiled)<typeof (\w+)\.(\w+)>/;

/**
 * lib/cluster/spec.ts with all types written out, and a description of each member. Editors show these, docs/reference/properties.md is made from
 * them, and users don't need zod's types.
 */
export function specDeclarations(): string {
  const source = readFileSync(join(ROOT, `${SPEC}.ts`), "utf8");
  const { statements } = ts.createSourceFile(SPEC, source, ts.ScriptTarget.ES2022, true);
  const writer = new TypeWriter(source);
  return statements
    .map((statement) => statement.getText())
    .filter((text) => text.startsWith("export "))
    .map((text) => (DERIVED.test(text) ? writer.derived(text) : constants(text)))
    .join("\n\n");
}

/** Writes out `export const { ROLES } = …` as lists of words. */
function constants(text: string): string {
  const names = /^export const (?:\{ (.+?) \}|(\w+)) =/.exec(text);
  if (!names) return text;
  const values = spec as unknown as Readonly<Record<string, unknown>>;
  return (names[1] ?? names[2]!)
    .split(", ")
    .map((name) => `export declare const ${name}: readonly ${JSON.stringify(values[name])};`)
    .join("\n");
}

class TypeWriter {
  /** Names of types, by their schema. */
  private readonly names = { Given: new Map<z.ZodType, string>(), Compiled: new Map<z.ZodType, string>() };

  constructor(source: string) {
    for (const [, name, form, module, member] of source.matchAll(
      /export type (\w+) = (?:Frozen<)?(Given|Compiled)<typeof (\w+)\.(\w+)>/g,
    ))
      this.names[form as Form].set(schemaOf(module!, member!), name!);
  }

  derived(text: string): string {
    const [, name] = /export (?:type|interface) (\w+)/.exec(text)!;
    const [, form, module, member] = DERIVED.exec(text)!;
    const schema = schemaOf(module!, member!);
    const body = this.members(schema as z.ZodObject, form as Form);
    // An interface may have more members than the type that it extends.
    const own = /^export interface [^{]*\{\n(.*)\}$/s.exec(text)?.[1] ?? "";
    return `export interface ${name} {\n${body}${own}}`;
  }

  private members(schema: z.ZodObject, form: Form): string {
    return Object.entries(schema.shape as Record<string, z.ZodType>)
      .map(([name, field]) => `${comment(field)}  readonly ${name}${this.type(field, form)};\n`)
      .join("\n");
  }

  /** `?: number`, or `: string`. */
  private type(field: z.ZodType, form: Form): string {
    const { type, isOptional, fallback } = fieldOf(field);
    const mayMiss = isOptional && (form === "Given" || fallback === undefined);
    return `${mayMiss ? "?" : ""}: ${this.text(type, form)}`;
  }

  private text(type: z.ZodType, form: Form): string {
    const name = this.names[form].get(type);
    if (name !== undefined) return name;
    const full = this.names.Compiled.get(type);
    if (full !== undefined) return `Partial<${full}>`;
    const { def } = type as unknown as { readonly def: Definition };
    switch (def.type) {
      case "enum":
        return Object.values(def.entries!)
          .map((word) => JSON.stringify(word))
          .join(" | ");
      case "literal":
        return JSON.stringify(def.values![0]);
      case "array": {
        const element = this.text(fieldOf(def.element!).type, form);
        return `readonly ${element.includes(" ") ? `(${element})` : element}[]`;
      }
      case "union":
        return def.options!.map((option) => this.text(option, form)).join(" | ");
      case "record":
        return `Readonly<Record<string, ${this.text(def.valueType!, form)}>>`;
      case "object":
        return this.object(type as z.ZodObject, form);
      default:
        return def.type;
    }
  }

  /** If all members of an object have the same type, it is written once. */
  private object(type: z.ZodObject, form: Form): string {
    const fields = Object.entries(type.shape as Record<string, z.ZodType>);
    const [first] = fields;
    if (fields.length < 2 || fields.some(([, field]) => field !== first![1]))
      return `{\n${this.members(type, form)}}`;
    // So far, only the limits of each component are such an object.
    return `Partial<Record<Component, ${this.text(fieldOf(first![1]).type, form)}>>`;
  }
}

/** The part of zod's definition of a type that is used here. */
interface Definition {
  readonly type: string;
  readonly entries?: Readonly<Record<string, string>>;
  readonly values?: readonly unknown[];
  readonly element?: z.ZodType;
  readonly options?: readonly z.ZodType[];
  readonly valueType?: z.ZodType;
}

function schemaOf(module: string, member: string): z.ZodType {
  return (MODULES[module] as Readonly<Record<string, z.ZodType>>)[member]!;
}

function comment(field: z.ZodType): string {
  const { description, isOptional, otherwise, fallback } = fieldOf(field);
  if (description === undefined) return "";
  if (!isOptional) return `  /** ${description} */\n`;
  const words =
    typeof fallback === "object" && !Array.isArray(fallback) ? "the defaults of each property" : otherwise;
  const stated = words === undefined ? JSON.stringify(fallback) : `- ${words}`;
  return `  /**\n   * ${description}\n   * @default ${stated}\n   */\n`;
}
