import { z } from "zod";
import { BACKUP_NAME } from "../cluster/backups";
import { BadRequest, Conflict, NotFound } from "../util/errors";
import { messageOf } from "../util/wait";
import { aboutOf, type CatalogEntry } from "./about";
import { Documents, parsed, textOf } from "./documents";
import {
  anyDataSchema,
  collectionSchema,
  isPortable,
  MANIFEST,
  manifestSchema,
  objectsOf,
  type AnyData,
  type CollectionEntry,
  type Manifest,
} from "./manifest";
import { NotEncrypted, type BackupTarget, type Digest } from "./target";

/** Why a backup of milvus-backup can't be copied to another place. */
export const STAYS =
  "it was created by the engine milvus-backup, whose files have no checksums to check a copy by. Restore it from where it was written";

/** Notes on an unfinished backup, with which a later run of the job continues. */
const JOB = "job.json";
const DATA = "data.json";
const DONE = "done";

const manifestOf = (name: string): string => `${name}/${MANIFEST}`;

/** What became of deleted files. */
export interface Freed {
  readonly objects: number;
  readonly freedBytes: number;
  /** Size of the old versions that a bucket with versioning keeps. */
  readonly keptBytes: number;
}

/** Stands for the job of an imported backup. */
const IMPORT = "import";

const claimSchema = z.strictObject({
  job: z.string(),
  createdAt: z.iso.datetime(),
  /** Id of the cluster: several clusters may share a target. */
  cluster: z.string().optional(),
});
/** Who is making a backup, or has begun to. */
export type Claim = z.infer<typeof claimSchema>;

/**
 * Whether the job that began an unfinished backup has failed: a cluster makes one backup at a time. The backup of another cluster may still
 * be running, and so may an import. Earlier releases didn't record the cluster.
 */
function hasFailed(claimed: Claim, by: Claim): boolean {
  const isImport = [claimed.job, by.job].includes(IMPORT);
  return !isImport && claimed.job !== by.job && (claimed.cluster ?? by.cluster) === by.cluster;
}

/** The backups in a target. Each has a folder with its name, and is complete once the folder has a manifest. */
export class BackupCatalog {
  private readonly documents: Documents;

  constructor(
    private readonly target: BackupTarget,
    private readonly signal: AbortSignal,
  ) {
    this.documents = new Documents(target, signal);
  }

  /** Newest first, and unfinished ones last. */
  async list(): Promise<CatalogEntry[]> {
    const sizes = new Map<string, number>();
    for await (const { path, bytes } of this.target.list("", this.signal)) {
      const name = path.split("/")[0]!;
      // Other files in the target are not ours.
      if (BACKUP_NAME.test(name)) sizes.set(name, (sizes.get(name) ?? 0) + bytes);
    }
    const found: CatalogEntry[] = [];
    for (const [name, bytes] of sizes) found.push({ name, bytes, ...(await this.look(name)) });
    this.signal.throwIfAborted();
    const age = ({ about }: CatalogEntry): string => about?.createdAt ?? "";
    return found.sort((a, b) => (age(a) < age(b) ? 1 : -1));
  }

  private async look(name: string): Promise<Pick<CatalogEntry, "about" | "problem" | "unencrypted">> {
    const about = (manifest?: Manifest): CatalogEntry["about"] => manifest && aboutOf(manifest);
    try {
      return { about: about(await this.findTrusted(name)) };
    } catch (error) {
      if (!(error instanceof NotEncrypted)) return { problem: messageOf(error) };
    }
    return this.find(name).then(
      (manifest) => ({ about: about(manifest), unencrypted: true }),
      (error: unknown) => ({ problem: messageOf(error) }),
    );
  }

  /**
   * The manifest of a backup that is to be used. Throws NotFound if there is no complete backup of this name, and NotEncrypted if somebody
   * else may have written the manifest. The other files need no such check: the manifest has their checksums.
   */
  async manifest(name: string, o: { readonly allowUnencrypted?: boolean } = {}): Promise<Manifest> {
    const found = await (o.allowUnencrypted ? this.find(name) : this.findTrusted(name));
    if (!found) throw new NotFound(`there is no finished backup "${name}" in ${this.target.name}`);
    return found;
  }

  /** The manifest, whoever has written it. */
  async find(name: string): Promise<Manifest | undefined> {
    return this.named(name, await this.documents.read(manifestOf(name), manifestSchema));
  }

  private async findTrusted(name: string): Promise<Manifest | undefined> {
    return this.named(name, await this.documents.readTrusted(manifestOf(name), manifestSchema));
  }

  /** Refuses the manifest of another backup, which somebody may have copied here. */
  private named(name: string, found: Manifest | undefined): Manifest | undefined {
    if (found === undefined || found.name === name) return found;
    const what = `${this.target.name}: ${manifestOf(name)}`;
    throw new Error(`${what} is damaged, or was moved: it belongs to the backup "${found.name}"`);
  }

  /** Writes the manifest, which completes a backup. */
  async seal(manifest: Manifest): Promise<void> {
    await this.documents.write(manifestOf(manifest.name), manifest);
    await this.removeAll(`${manifest.name}/${DONE}/`);
    await this.target.remove(`${manifest.name}/${DATA}`, this.signal);
  }

  /** Reserves a name. Returns the reservation if this job has made one before. Throws Conflict if another job has it. */
  async claim(name: string, by: Claim): Promise<Claim> {
    const [before, there] = await Promise.all([this.claimOf(name), this.find(name)]);
    if (before && !there && hasFailed(before, by)) {
      await this.remove(name);
      return this.claim(name, by);
    }
    const other = [before, there].find((found) => found && found.job !== by.job);
    if (other) {
      const what = there ? "a backup" : "an unfinished backup";
      throw new Conflict(
        `there is ${what} "${name}" of ${other.createdAt}: choose another name, or delete it first`,
      );
    }
    if (!before) await this.documents.write(`${name}/${JOB}`, by);
    return before ?? by;
  }

  claimOf(name: string): Promise<Claim | undefined> {
    return this.documents.read(`${name}/${JOB}`, claimSchema);
  }

  /** Reserves a name for an import, or continues one. */
  claimForImport(name: string): Promise<Claim> {
    return this.claim(name, { job: IMPORT, createdAt: new Date().toISOString() });
  }

  /** Writes one file of an imported backup. The manifest must come last: it is refused if a file is missing or incomplete. */
  async importFile(name: string, path: string, content: AsyncIterable<Uint8Array>): Promise<Digest> {
    const own = await this.claimOf(name);
    if (own?.job !== IMPORT || (await this.find(name)))
      throw new Conflict(`no import of "${name}" has begun: POST /backups/${name}/import comes first`);
    if (path !== MANIFEST) return this.target.put(`${name}/${path}`, content, this.signal);
    const manifest = parsed(path, await textOf(path, content), manifestSchema);
    if (manifest.name !== name) throw new BadRequest(`${path}: it belongs to the backup "${manifest.name}"`);
    if (!isPortable(manifest)) throw new BadRequest(`${path}: ${STAYS}`);
    await this.refuseMissing(manifest);
    return this.documents.write(manifestOf(name), manifest);
  }

  private async refuseMissing(manifest: Manifest): Promise<void> {
    const sizes = new Map<string, number>();
    for await (const { path, bytes } of this.target.list(`${manifest.name}/`, this.signal))
      sizes.set(path, bytes);
    // An encrypted file is larger.
    const bad = objectsOf(manifest).find((o) => (sizes.get(`${manifest.name}/${o.path}`) ?? -1) < o.bytes);
    if (bad) throw new Conflict(`${bad.path} is missing or incomplete: send it before the manifest`);
  }

  /** Collections of an unfinished backup that are complete. */
  async done(name: string): Promise<CollectionEntry[]> {
    const found: CollectionEntry[] = [];
    for await (const { path } of this.target.list(`${name}/${DONE}/`, this.signal)) {
      // A crash may have left part of a file, with another ending.
      if (!path.endsWith(".json")) continue;
      const entry = await this.documents.readOwn(path, collectionSchema);
      if (entry) found.push(entry);
    }
    return found;
  }

  async setDone(name: string, entry: CollectionEntry): Promise<void> {
    await this.documents.write(`${name}/${DONE}/${entry.database}/${entry.name}.json`, entry);
  }

  /** The engine's part of the manifest, once all data is written. */
  data(name: string): Promise<AnyData | undefined> {
    return this.documents.readOwn(`${name}/${DATA}`, anyDataSchema);
  }

  async setData(name: string, data: AnyData): Promise<void> {
    await this.documents.write(`${name}/${DATA}`, data);
  }

  /** Removes the manifest first: if this is interrupted, what remains doesn't count as a backup. */
  async remove(name: string): Promise<Freed> {
    await this.target.remove(manifestOf(name), this.signal);
    const freed = await this.removeAll(`${name}/`);
    // Some stores can't list unfinished uploads, and some keys may not. Whoever makes a backup is warned of that.
    await this.target
      .removeUnfinished(async (path) => path.startsWith(`${name}/`), this.signal)
      .catch(() => this.signal.throwIfAborted());
    return freed;
  }

  /** Removes some folders of a backup, by their names. */
  async removeFolders(name: string, isOne: (folder: string) => boolean): Promise<void> {
    for await (const { path } of this.target.list(`${name}/`, this.signal)) {
      const [, folder = "", file] = path.split("/");
      if (file !== undefined && isOne(folder)) await this.target.remove(path, this.signal);
    }
  }

  private async removeAll(prefix: string): Promise<Freed> {
    const found = { objects: 0, freedBytes: 0, keptBytes: 0 };
    for await (const { path, bytes } of this.target.list(prefix, this.signal)) {
      const removed = await this.target.remove(path, this.signal);
      found.objects += 1;
      found[removed === "kept" ? "keptBytes" : "freedBytes"] += bytes;
    }
    return found;
  }
}

/** A day: writing a single file never takes longer. */
const LONGEST_WRITE_MS = 86_400_000;

/** Removes what interrupted writes have left, unless a backup is still being written. Returns how many there were. */
export async function removeLeftovers(target: BackupTarget, by: Claim, signal: AbortSignal): Promise<number> {
  const catalog = new BackupCatalog(target, signal);
  const ended = new Map<string, Promise<boolean>>();
  const isLeft = async (path: string, begun: Date): Promise<boolean> => {
    if (Date.now() - begun.getTime() > LONGEST_WRITE_MS) return true;
    const name = path.split("/")[0]!;
    if (!ended.has(name)) ended.set(name, hasEnded(catalog, name, by));
    return ended.get(name)!;
  };
  return target.removeUnfinished(isLeft, signal);
}

/** Without a claim, somebody may still be writing: `export-backup` of another cluster makes none. */
async function hasEnded(catalog: BackupCatalog, name: string, by: Claim): Promise<boolean> {
  if (!BACKUP_NAME.test(name)) return false;
  const claimed = await catalog.claimOf(name);
  return claimed !== undefined && (hasFailed(claimed, by) || (await catalog.find(name)) !== undefined);
}
