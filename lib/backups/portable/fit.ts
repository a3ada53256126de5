import { INDEXES, type Need, needText, schemaNeeds } from "../../cluster/objects/features";
import type { CollectionEntry } from "../manifest";
import { fullName } from "./names";
import { lineNumber } from "../../cluster/version";

export interface Fit {
  /** Why the collection can't be restored. */
  readonly refusals: string[];
  /** What is lost when it is restored. */
  readonly warnings: string[];
}

/** What of a collection this version ("v2.3.5") doesn't support. */
export function fitOf(c: CollectionEntry, version: string): Fit {
  const line = lineNumber(version);
  const lacks = (...need: Need): string => `${fullName(c)}: ${needText(need, version)}`;
  const needs = [
    ...schemaNeeds(c.fields, c.functions),
    ...(c.structs ?? []).map(({ name }): Need => [`array of structs ${name}`, 206]),
  ];
  const refusals = needs.filter(([, since]) => line < since).map(([what, since]) => lacks(what, since));
  const warnings = c.indexes
    .filter(({ params }) => !knowsIndex(params.index_type, version))
    .map(({ field, params: { index_type = "" } }) => {
      const problem = lacks(`the index ${index_type} on ${field}`, INDEXES[index_type]!);
      return `${problem}: the field gets no index`;
    });
  return { refusals, warnings };
}

/** Whether this version has an index type. */
export function knowsIndex(type: string | undefined, version: string): boolean {
  return lineNumber(version) >= (INDEXES[type ?? ""] ?? 0);
}
