import { milvus } from "../../lib/provider/definition";
import type { Attribute, Attributes, Schema } from "../../lib/provider/framework";
import { code, inputTable, linkTo, outputTable, requiredFirst, type Row } from "./markdown";

/** Objects that have their own section, with its heading. Other places link to it. */
type Described = Map<Attributes, string>;

/** A section for each resource and data source, and for each object in them. */
export function resourceSections(): string[] {
  const described: Described = new Map();
  return [
    ...milvus.resources.flatMap((r) => sections("Resource", r.type, r.schema, described)),
    ...milvus.dataSources.flatMap((d) => sections("Data source", d.type, d.schema, described)),
  ];
}

function sections(kind: string, type: string, schema: Schema, described: Described): string[] {
  const all = Object.entries(schema.attributes);
  const inputs = all.filter(([, { options }]) => !options.computed || options.optional);
  const outputs = Object.fromEntries(all.filter(([, { options }]) => options.computed && !options.optional));
  const objects = inputs.flatMap(([name, attribute]) => {
    const inside = insideOf(attribute);
    if (!inside || described.has(inside)) return [];
    described.set(inside, `${type}.${name}`);
    return [{ name, inside, text: describe(attribute).text }];
  });
  const rows = inputs.map(([name, attribute]) => row(name, attribute, described));
  return [
    `### ${type}\n\n${kind}. ${schema.description}`,
    inputTable(requiredFirst(rows)),
    outputTable(flat(outputs, described)),
    ...objects.map((o) => `#### ${type}.${o.name}\n\n${o.text}\n\n${inputTable(flat(o.inside, described))}`),
  ];
}

const insideOf = ({ shape }: Attribute): Attributes | undefined =>
  "attributes" in shape ? shape.attributes : undefined;

/** Attributes of an object, each followed by those that are inside it. */
function flat(attributes: Attributes, described: Described, prefix = ""): Row[] {
  return distinct(attributes).flatMap(([name, attribute]) => {
    const own = row(prefix + name, attribute, described);
    const inside = insideOf(attribute);
    if (!inside || described.has(inside) || isPartOf(inside, attributes)) return [own];
    const path = `${own.name}${attribute.shape.kind === "objects" ? "[]" : ""}.`;
    return [own, ...flat(inside, described, path)];
  });
}

/** If all names have the same attribute, one line is enough. */
function distinct(attributes: Attributes): [string, Attribute][] {
  const all = Object.entries(attributes);
  return all.length > 1 && new Set(Object.values(attributes)).size === 1 ? [["*", all[0]![1]]] : all;
}

/** Whether the outer object has all attributes of the inner one. */
function isPartOf(inner: Attributes, outer: Attributes): boolean {
  return Object.values(inner).every((attribute) => Object.values(outer).includes(attribute));
}

function row(name: string, attribute: Attribute, described: Described): Row {
  const { required, computed, sensitive } = attribute.options;
  const { text, stated } = describe(attribute);
  if (text === "") throw new Error(`${name} has no description`);
  const needsDefault = !required && !computed && !insideOf(attribute);
  if (needsDefault && stated === undefined)
    throw new Error(`the description of ${name} doesn't end with its default`);
  const type = typeText(attribute, described) + (sensitive ? ", sensitive" : "");
  return { name, type, text, default: required ? undefined : (stated ?? "its own defaults") };
}

function typeText({ shape }: Attribute, described: Described): string {
  if (!("attributes" in shape)) {
    return code("element" in shape ? `${shape.kind}(${words(shape.element)})` : shape.kind);
  }
  const text = { object: "object", objects: "list of objects", objectMap: "map of objects" }[shape.kind];
  const heading = described.get(shape.attributes);
  return heading === undefined ? text : linkTo(heading, text);
}

/** A type as HCL writes it: `["list", "string"]` is `list(string)`. */
const words = (type: unknown): string =>
  Array.isArray(type) ? `${type[0]}(${words(type[1])})` : String(type);

/** A description, and the default that it ends with. */
export function describe({ options: { description = "" } }: Attribute): { text: string; stated?: string } {
  const found = /^(.*?)\s*Default: (.+)\.$/s.exec(description);
  return found ? { text: found[1]!, stated: found[2] } : { text: description };
}
