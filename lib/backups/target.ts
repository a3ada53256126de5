import { createHash } from "node:crypto";
import { Conflict } from "../util/errors";

/** SHA-256 (hex) and size of a file. */
export interface Digest {
  readonly bytes: number;
  readonly sha256: string;
}

/** Passes content on, and computes its digest. */
export function measured<T extends Uint8Array>(
  content: AsyncIterable<T>,
): { readonly content: AsyncGenerator<T>; readonly digest: () => Digest } {
  const hash = createHash("sha256");
  let bytes = 0;
  const passing = async function* (): AsyncGenerator<T> {
    for await (const chunk of content) {
      hash.update(chunk);
      bytes += chunk.length;
      yield chunk;
    }
  };
  return { content: passing(), digest: () => ({ bytes, sha256: hash.digest("hex") }) };
}

/** Reads content only for its digest. */
export async function digestOf(content: AsyncIterable<Uint8Array>): Promise<Digest> {
  const passing = measured(content);
  while (!(await passing.content.next()).done);
  return passing.digest();
}

/** A text as the content of a file. */
export async function* once(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text);
}

/** "kept": a bucket with versioning keeps the content as an old version. */
export type Removed = "gone" | "kept";

/** Whether an unfinished write was abandoned, by the file's path and the time when the write began. */
export type IsLeft = (path: string, begun: Date) => Promise<boolean>;

/** Where backups are stored. Paths are relative, with "/" between their parts. */
export interface BackupTarget {
  /** For messages; has no secrets. */
  readonly name: string;
  /** The same target; throws NotEncrypted for a file that isn't encrypted. Absent if files need not be encrypted. */
  readonly encryptedOnly?: BackupTarget;
  /** Writes a complete file, or none. */
  put(path: string, content: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<Digest>;
  /** Throws NotThere. Needs little memory, whatever the size. */
  get(path: string, signal: AbortSignal): AsyncIterable<Uint8Array>;
  list(prefix: string, signal: AbortSignal): AsyncIterable<{ readonly path: string; readonly bytes: number }>;
  remove(path: string, signal: AbortSignal): Promise<Removed>;
  /** Removes what interrupted writes have left. Returns how many there were. */
  removeUnfinished(isLeft: IsLeft, signal: AbortSignal): Promise<number>;
  /** Tries what backups need besides the other methods. Returns problems that don't prevent a backup. */
  tryMore?(path: string, signal: AbortSignal): Promise<string[]>;
  /** Size of the old versions that the target keeps; undefined if it keeps none, or doesn't say. */
  oldVersionBytes?(signal: AbortSignal): Promise<number | undefined>;
}

/** The target has no such file. */
export class NotThere extends Error {
  constructor(path: string, target: string) {
    super(`${target} has no ${path}`);
    this.name = "NotThere";
  }
}

/** Anybody with access to the target may have written such a file. To write an encrypted one takes the cluster's identity. */
export class NotEncrypted extends Conflict {
  constructor(what: string) {
    super(
      `${what} is not encrypted, but the cluster's backups are: either it was written before backups.encryption was set, or by a third party` +
        ". If you trust it, allow it with --allow-unencrypted, or with allow_unencrypted in restore_from",
    );
    this.name = "NotEncrypted";
  }
}

/** The key lacks a permission. */
export class Denied extends Error {
  constructor(
    message: string,
    /** By the store's name for it. */
    readonly permission: string,
    options: ErrorOptions,
  ) {
    super(`${message} (the key needs ${permission})`, options);
    this.name = "Denied";
  }
}
