import type { ObjectChange, ObjectName } from "../api/objects";
import type { MilvusCalls } from "../backups/portable/calls";
import type { Declared, Kind, Params } from "../cluster/schema/objects";
import type { ObjectStep } from "../plan/objects";

export interface Session {
  /** As root. */
  readonly calls: MilvusCalls;
  readonly version: string;
  readonly asUser: <T>(
    user: string,
    password: string,
    work: (calls: MilvusCalls) => Promise<T>,
  ) => Promise<T>;
  /** Whether Milvus accepts a login. */
  readonly accepts: (user: string, password: string) => Promise<boolean>;
}

/** The calls for one kind of object. */
export interface Driver<K extends Kind> {
  /** Undefined only if Milvus has listed its objects without this one: an error never counts as "not found". */
  read(s: Session, name: ObjectName, declared: readonly Declared<K>[]): Promise<Declared<K> | undefined>;
  /** `update` follows. */
  create(s: Session, change: ObjectChange<K>): Promise<unknown>;
  update(
    s: Session,
    live: Declared<K>,
    change: ObjectChange<K>,
    steps: readonly ObjectStep[],
  ): Promise<unknown>;
  drop(s: Session, live: Declared<K>, password?: string): Promise<unknown>;
}

/** The entries that some declaration has. */
export function managed<T>(
  live: Readonly<Record<string, T>>,
  declared: readonly (object | undefined)[],
): Record<string, T> {
  return Object.fromEntries(
    Object.entries(live).filter(([key]) => declared.some((d) => d && Object.hasOwn(d, key))),
  );
}

/** Without the undefined ones. */
export function asStrings(params: Partial<Params> = {}): Record<string, string> {
  const given = Object.entries(params).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([key, value]) => [key, String(value)]));
}

/** For AlterDatabase and AlterCollection, which take either of the two. */
export function propertyRequest(key: string, value: Params[string] | undefined): object {
  return value === undefined ? { delete_keys: [key] } : { properties: [{ key, value: String(value) }] };
}
