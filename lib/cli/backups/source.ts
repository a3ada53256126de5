import { basename, dirname, resolve } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { STAYS } from "../../backups/catalog";
import { FolderTarget } from "../../backups/folder";
import {
  isPortable,
  MANIFEST,
  manifestSchema,
  objectsOf,
  type BackedUpObject,
  type Manifest,
  type PortableBackup,
} from "../../backups/manifest";
import { eachOf } from "../../backups/parallel";
import { digestOf, NotThere, type BackupTarget } from "../../backups/target";
import type { Cluster } from "../cluster";
import { UsageError } from "../exit";

/** An exported backup, in a directory or in a store. */
export interface Source {
  manifest(): Promise<PortableBackup>;
  /** Whether a file has the content that was backed up. */
  isWhole(file: BackedUpObject): Promise<boolean>;
  open(path: string): Readable;
  /** Where a file is, for messages. */
  nameOf(path: string): string;
}

export function inDirectory(directory: string): Source {
  const path = resolve(directory);
  return inStore(new FolderTarget(dirname(path)), basename(path));
}

export function inStore(store: BackupTarget, name: string): Source {
  const { signal } = new AbortController();
  const directory = folderIn(store, name);
  const nameOf = (path: string): string => `${directory}/${path}`;
  const open = (path: string): AsyncIterable<Uint8Array> => store.get(`${name}/${path}`, signal);
  return {
    manifest: async () => {
      const content = await buffer(open(MANIFEST)).catch((error: unknown) => {
        if (!(error instanceof NotThere)) throw error;
        throw new Error(`there is no backup in ${directory}: it has no ${MANIFEST}`);
      });
      return parseManifest(nameOf(MANIFEST), content.toString());
    },
    isWhole: async ({ path, sha256 }) => {
      try {
        return (await digestOf(open(path))).sha256 === sha256;
      } catch (error) {
        if (error instanceof NotThere) return false;
        throw error;
      }
    },
    open: (path) => Readable.from(open(path)),
    nameOf,
  };
}

/** The folder of a backup, for messages. */
export function folderIn(store: BackupTarget, name: string): string {
  return `${store.name.replace(/\/$/, "")}/${name}`;
}

/** Throws if this release can't read the manifest, or if the backup can't be exported. */
export function parseManifest(what: string, text: string): PortableBackup {
  let manifest: Manifest;
  try {
    manifest = manifestSchema.parse(JSON.parse(text));
  } catch (error) {
    throw new Error(`${what} is not a manifest of a backup, or comes from another release`, { cause: error });
  }
  if (!isPortable(manifest)) throw new UsageError(`"${manifest.name}" can't be exported: ${STAYS}`);
  return manifest;
}

/** Files that are copied at the same time. */
const AT_ONCE = 4;

/** Does some work for every file of a backup. The first failure stops it. */
export function eachFile(manifest: Manifest, work: (file: BackedUpObject) => Promise<void>): Promise<void> {
  return eachOf(objectsOf(manifest), AT_ONCE, new AbortController().signal, work);
}

/** What an export or an import reports at its end. */
export function totalOf(manifest: Manifest): { files: number; bytes: number } {
  const files = objectsOf(manifest);
  return { files: files.length, bytes: files.reduce((sum, file) => sum + file.bytes, 0) };
}

/** On a peer, commands run in the daemon's container. It only sees the data root of the VM, and other files would be lost with it. */
export function refuseUnseen({ options: { dataRoot } }: Cluster, directory: string): void {
  if (dataRoot === undefined || resolve(directory).startsWith(`${dataRoot}/`)) return;
  throw new UsageError(
    `on a peer, this command only sees ${dataRoot} of the VM: give a directory below it, or run the command on another machine`,
  );
}
