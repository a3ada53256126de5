import { repositoryOf } from "../../cluster/registry-login";
import { readdir, rm, stat } from "node:fs/promises";
import { join, posix } from "node:path";
import { beyond, SnapshotDir } from "../../backups/etcd-snapshots";
import { milvusBackupImage } from "../../cluster/backups";
import { dataDir } from "../../cluster/disks";
import { MILVUS_DATA } from "../../cluster/paths";
import { rolesIn } from "../../cluster/roles";
import type { ClusterSpec } from "../../cluster/spec";
import type { ImageOnHost, Images } from "../../docker/interface";

/** Something on a peer that nobody needs any more. */
export interface Garbage {
  readonly kind: "image" | "log" | "leftover" | "snapshot";
  /** A path, or the names of an image. */
  readonly name: string;
  /** Bytes that its removal frees. */
  readonly bytes: number;
  /** False when something needs it after all. */
  remove(): Promise<boolean>;
}

const DAY_MS = 86_400_000;
/** If nothing was written to a file for so long, the daemon that was writing it is dead. */
const DEAD_MS = 3_600_000;
/** How lib/util/files.ts names a file that is not complete yet. */
const DRAFT = /\.[0-9a-f]{12}$/;
/** How Milvus names a log file that it has rotated. The one that it writes to has no time in its name. */
const ROTATED = /-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d+\.log(\.gz)?$/;

/** Snapshots of etcd beyond the newest `keep`. */
export async function oldSnapshots(dataRoot: string, keep: number): Promise<Garbage[]> {
  const dir = new SnapshotDir(dataRoot);
  return beyond(await dir.list(), keep).map(({ name, bytes }) =>
    fileGarbage("snapshot", join(dir.path, name), bytes),
  );
}

/** Files that were being written when a daemon was killed. */
export async function leftovers(dataRoot: string, configDir: string): Promise<Garbage[]> {
  const snapshots = new SnapshotDir(dataRoot);
  const parts = (await snapshots.leftovers()).map(({ name, bytes }) =>
    fileGarbage("leftover", join(snapshots.path, name), bytes),
  );
  const dirs = [configDir, join(configDir, "rendered"), join(configDir, "tls"), join(dataRoot, "daemon")];
  const drafts = await Promise.all(dirs.map((dir) => oldFiles("leftover", dir, DRAFT, DEAD_MS)));
  return [...parts, ...drafts.flat()];
}

/**
 * Milvus' rotated log files. It writes log files only where `log.file.rootPath` is set to a directory of its data. What containers print
 * needs no care: the engine keeps at most 30 MB for each.
 */
export async function oldLogs(spec: ClusterSpec, dataRoot: string, days: number): Promise<Garbage[]> {
  const root = spec.config["log.file.rootPath"];
  if (typeof root !== "string" || !`${posix.normalize(root)}/`.startsWith(`${MILVUS_DATA}/`)) return [];
  const below = posix.relative(MILVUS_DATA, root);
  const data = dataDir({ ...spec, dataRoot }, "milvus");
  const dirs = rolesIn(spec).map((role) => join(data, role.name, below));
  return (await Promise.all(dirs.map((dir) => oldFiles("log", dir, ROTATED, days * DAY_MS)))).flat();
}

async function oldFiles(
  kind: Garbage["kind"],
  dir: string,
  pattern: RegExp,
  ageMs: number,
): Promise<Garbage[]> {
  const names = (await readdir(dir).catch(() => [])).filter((name) => pattern.test(name)).sort();
  const found = names.map(async (name) => {
    const path = join(dir, name);
    const at = await stat(path).catch(() => undefined);
    return at?.isFile() && Date.now() - at.mtimeMs > ageMs ? [fileGarbage(kind, path, at.size)] : [];
  });
  return (await Promise.all(found)).flat();
}

function fileGarbage(kind: Garbage["kind"], name: string, bytes: number): Garbage {
  const remove = async (): Promise<boolean> => {
    await rm(name, { force: true });
    return true;
  };
  return { kind, name, bytes, remove };
}

export async function unusedImages(spec: ClusterSpec, images: Images): Promise<Garbage[]> {
  return (await images.list())
    .filter((image) => isGarbage(image, spec))
    .map(({ id, references, bytes }) => ({
      kind: "image",
      name: references.join(", ") || id,
      bytes,
      remove: () => images.remove(id),
    }));
}

/**
 * Whether an image may be removed: it has no name, or is another version of an image that the cluster uses. Images that a container was
 * made from, or that the spec names, stay. All other images on the host belong to somebody else.
 */
export function isGarbage({ references, used }: ImageOnHost, spec: ClusterSpec): boolean {
  const own = Object.values(spec.images as unknown as Record<string, string>);
  const wanted = [...own, milvusBackupImage(spec)].map(plain);
  if (used || references.some((r) => wanted.includes(plain(r)))) return false;
  const repositories = new Set(wanted.map(repositoryOf));
  return references.every((r) => repositories.has(repositoryOf(plain(r))));
}

/** A reference as the engine lists it: without the name of Docker Hub, and always with a tag, or with a digest instead. */
function plain(reference: string): string {
  const [name = "", digest] = reference
    .replace(/^(index\.)?docker\.io\//, "")
    .replace(/^library\//, "")
    .split("@");
  if (digest !== undefined) return `${repositoryOf(name)}@${digest}`;
  return name === repositoryOf(name) ? `${name}:latest` : name;
}
