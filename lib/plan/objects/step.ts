import type { Params } from "../../cluster/schema/objects";

/** `downtime`: searches fail until the collection is loaded again. `expiry`: old rows are deleted. `replace`: impossible in place. */
export const EFFECTS = ["downtime", "expiry", "replace"] as const;
export type Effect = (typeof EFFECTS)[number];

/** One difference between two versions of an object, as the plan shows it and the daemon applies it. */
export interface ObjectStep {
  readonly title: string;
  /** The setting that differs, and the key within it. */
  readonly setting: string;
  readonly key?: string;
  readonly effect?: Effect;
}

/** Keys whose values differ, sorted. */
export function changedKeys<T>(
  from: Readonly<Record<string, T>> = {},
  to: Readonly<Record<string, T>> = {},
  text: (value: T) => string = String,
): string[] {
  const textIn = (all: typeof from, key: string): string | undefined =>
    Object.hasOwn(all, key) && all[key] !== undefined ? text(all[key]) : undefined;
  return Object.keys({ ...from, ...to })
    .sort()
    .filter((key) => textIn(from, key) !== textIn(to, key));
}

/** Milvus 2.3 and early 2.4 ignore `delete_keys`. */
export function propertySteps(
  from: Params | undefined,
  to: Params | undefined,
  series: number,
): ObjectStep[] {
  return changedKeys(from, to).map((key) => {
    const removal =
      series >= 205 ? `remove property ${key}` : `stop managing property ${key}, which keeps its value`;
    const title = to?.[key] === undefined ? removal : `set property ${key} to ${to[key]}`;
    return { setting: "properties", key, title };
  });
}
