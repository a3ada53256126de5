import * as z from "zod";
import { fieldOf, filled } from "../schema/field";
import { type Declared, type Kind, OBJECTS } from "../schema/objects";

type Members = Record<string, unknown>;

/** `sessionTtlSeconds` is `session_ttl_seconds` in Terraform. */
export const snake = (name: string): string => name.replace(/[A-Z]/g, (c) => `_${c.toLowerCase()}`);

/** An object as Terraform attributes. Keys of maps are users' names, and stay as they are, as does whatever `isToken`. */
export function toAttributes(kind: Kind, object: object, isToken?: (value: unknown) => boolean): Members {
  return convert(OBJECTS[kind], object, (name) => [name, snake(name)], isToken) as Members;
}

export function fromAttributes<K extends Kind>(kind: K, attributes: object): Declared<K> {
  const schema: z.ZodType = OBJECTS[kind];
  return filled(
    schema,
    convert(schema, attributes, (name) => [snake(name), name]),
  ) as Declared<K>;
}

function convert(
  root: z.ZodType,
  object: unknown,
  names: (name: string) => [from: string, to: string],
  isToken?: (value: unknown) => boolean,
): unknown {
  const members = (entries: unknown[][]): Members =>
    Object.fromEntries(entries.filter(([, value]) => value !== undefined)) as Members;
  const visit = (schema: unknown, value: unknown): unknown => {
    const { type } = fieldOf(schema as z.ZodType);
    if (typeof value !== "object" || value === null || isToken?.(value)) return value ?? undefined;
    if (type instanceof z.ZodArray)
      return (value as unknown[]).flatMap((item) => visit(type.element, item) ?? []);
    if (type instanceof z.ZodRecord)
      return members(Object.entries(value).map(([key, item]) => [key, visit(type.valueType, item)]));
    if (!(type instanceof z.ZodObject)) return value;
    return members(
      Object.entries(type.shape).map(([name, member]) => {
        const [from, to] = names(name);
        return [to, visit(member, (value as Members)[from])];
      }),
    );
  };
  return visit(root, object);
}
