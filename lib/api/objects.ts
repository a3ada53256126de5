/** Requests about databases, collections, aliases, roles and users. */
import type { Declared, Kind } from "../cluster/schema/objects";
import type { Effect } from "../plan/objects";

/** Includes building the indexes of a large collection, and loading it. */
export const APPLY_OBJECT_MS = 3_600_000;

export interface ObjectName {
  readonly database?: string;
  readonly name: string;
}

export interface ObjectQuery<K extends Kind = Kind> extends ObjectName {
  /** Limits the result to the fields, indexes, functions and parameters that this has. */
  readonly declared?: Declared<K>;
  /** Of a user, to be checked. */
  readonly password?: string;
}

export interface ObjectChange<K extends Kind = Kind> {
  /** What was declared before. Only what this has can be removed. */
  readonly from?: Declared<K>;
  readonly to: Declared<K>;
  /** Effects that the plan has shown. A change with any other is rejected. */
  readonly allow: readonly Effect[];
  readonly password?: string;
  readonly oldPassword?: string;
}

export interface ObjectReply<K extends Kind = Kind> {
  /** Null only if Milvus has responded, and doesn't list it. */
  readonly object: Declared<K> | null;
  readonly rows?: number;
  readonly passwordWorks?: boolean;
}
