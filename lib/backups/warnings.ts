import type { AnyData, CollectionEntry } from "./manifest";
import { fullName } from "./portable/names";

/** Whether all collections were checked against their source when the backup was made. */
export function isChecked(data: AnyData): boolean {
  return data.engine === "portable" && data.collections.every(({ sourceRows }) => sourceRows !== undefined);
}

/** Why a backup lacks rows, or may lack some. */
export function warningsOf(data: AnyData): string[] {
  if (data.engine !== "portable") return [];
  return [...(isChecked(data) ? [] : [UNCHECKED]), ...data.collections.flatMap(unreadableRows)];
}

const UNCHECKED =
  "completeness not checked: created before 0.3.0, so it may lack rows if a primary key was ever inserted twice. Create a new backup";

export function unreadableRows(c: CollectionEntry): string[] {
  return (c.unreadableKeys ?? []).map(
    (key) =>
      `${fullName(c)}: the row with primary key ${key} is not in the backup: Milvus counts it, but no query returns it. Give it another key`,
  );
}
