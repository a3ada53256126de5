import type { PortableBackup } from "../manifest";
import type { MilvusCalls } from "./calls";
import { MilvusRefusal } from "./errors";
import {
  choose,
  drop,
  exists,
  fullName,
  listCollections,
  parseName,
  where,
  type CollectionName,
  type Listed,
} from "./names";

/** What both engines take for a restore. */
export interface RestoreOptions {
  /** `database/collection`, as in the backup; a bare name is one of the database "default". @default - all */
  readonly collections?: readonly string[];
  /** `database/collection` of the backup to `database/collection` here. @default - the same names */
  readonly rename?: Readonly<Record<string, string>>;
  /** Replaces collections that exist, each once the restored one is complete. Otherwise the restore refuses to start. */
  readonly dropExisting: boolean;
  /** Leaves collections that exist as they are: an earlier restore has created them, and they may have new rows. */
  readonly keepExisting?: boolean;
  /** Loads the collections that were loaded when the backup was made. */
  readonly load: boolean;
  /** Reports what a restore would do, and changes nothing. */
  readonly dryRun: boolean;
  /** Full names (in the backup) that an earlier run has finished. */
  readonly done: readonly string[];
  /**
   * The job's id and the number of this run, for temporary names. They must differ from those of a former leader, which may still be writing
   * or cleaning up. Without a mark, nobody else may restore at the same time.
   */
  readonly mark?: string;
  onCollection(restored: RestoredCollection): Promise<void>;
}

export interface PortableRestore extends RestoreOptions {
  readonly manifest: PortableBackup;
  /** The backup's folder in the target. */
  readonly prefix: string;
}

export interface RestoredCollection {
  /** Full name in the backup. */
  readonly from: string;
  /** Full name here. */
  readonly to: string;
  readonly rows: number;
  /** Milvus has generated new primary keys. */
  readonly newKeys?: true;
}

export interface RestoreReport {
  /** What is or would be done, one line each. */
  readonly steps: readonly string[];
  /** What can't be restored exactly as it was, and what to do about it. */
  readonly warnings: readonly string[];
  /** Why nothing can be restored. Only a dry run reports them: otherwise they are thrown. */
  readonly refusals: readonly string[];
  readonly restored: readonly RestoredCollection[];
}

/** A collection of a backup, and its name here. */
export interface Planned<C extends CollectionName> {
  readonly entry: C;
  readonly to: CollectionName;
}

type Aliased = CollectionName & { readonly aliases: readonly string[] };

export interface Destinations<C extends CollectionName> {
  readonly collections: readonly Planned<C>[];
  /** Databases to create first. */
  readonly databases: readonly string[];
  /** Full names of the collections that exist here. */
  readonly here: ReadonlySet<string>;
  /** Lines of the report about collections that stay as they are. */
  readonly kept: readonly string[];
  readonly refusals: readonly string[];
}

/** Where the collections of a backup go, whichever engine made it, and what is in their way. */
export async function planDestinations<C extends CollectionName>(
  calls: MilvusCalls,
  backup: Listed<C>,
  o: RestoreOptions,
): Promise<Destinations<C>> {
  const renamed = new Map(
    Object.entries(o.rename ?? {}).map(([from, to]) => [fullName(parseName(from)), parseName(to)]),
  );
  const wanted = choose(backup, o).map((entry) => ({ entry, to: renamed.get(fullName(entry)) ?? entry }));
  const unused = [...renamed.keys()].filter((from) => !wanted.some(({ entry }) => fullName(entry) === from));
  if (unused.length > 0) throw new Error(`${unused.join(", ")}: can't be renamed without being restored`);

  const there = await listCollections(calls);
  const here = new Set(there.collections.map(fullName));
  const isKept = ({ to }: Planned<C>): boolean => o.keepExisting === true && here.has(fullName(to));
  const collections = wanted.filter((c) => !isKept(c));
  const databases = new Set(collections.map(({ to }) => to.database));
  if (!o.collections) backup.databases.forEach((name) => databases.add(name));
  return {
    collections,
    databases: [...databases].filter((name) => !there.databases.includes(name)),
    here,
    kept: wanted.filter(isKept).map(({ to }) => `leave ${fullName(to)} as it is: it exists`),
    refusals: [...duplicates(collections), ...(await obstacles(calls, collections, here, o))],
  };
}

function duplicates(collections: readonly Planned<CollectionName>[]): string[] {
  const names = collections.map(({ to }) => fullName(to));
  const double = new Set(names.filter((name, i) => names.indexOf(name) !== i));
  return [...double].map((name) => `several collections would be named ${name}: give them different names`);
}

async function obstacles(
  calls: MilvusCalls,
  collections: readonly Planned<CollectionName>[],
  here: ReadonlySet<string>,
  o: Pick<RestoreOptions, "done" | "dropExisting">,
): Promise<string[]> {
  const found: string[] = [];
  for (const { entry, to } of collections) {
    const name = fullName(to);
    if (o.done.includes(fullName(entry))) continue;
    if (here.has(name)) {
      if (!o.dropExisting)
        found.push(`${name} exists: restore under another name (rename), or replace it (drop existing)`);
    } else if (await exists(calls, to).catch(() => false))
      found.push(`${name} is an alias of another collection: drop the alias first`);
  }
  return found;
}

/** " as database/name", if it is restored under another name. */
export function asText({ entry, to }: Planned<CollectionName>): string {
  return keepsName({ entry, to }) ? "" : ` as ${fullName(to)}`;
}

/** A collection under another name gets no aliases: they stay with the one that has the name. */
function keepsName({ entry, to }: Planned<CollectionName>): boolean {
  return fullName(entry) === fullName(to);
}

export function aliasWarnings(collections: readonly Planned<Aliased>[]): string[] {
  const without = collections.filter((c) => !keepsName(c) && c.entry.aliases.length > 0);
  return without.map(
    ({ entry, to }) =>
      `${fullName(to)} does not get the aliases ${entry.aliases.join(", ")} of ${fullName(entry)}`,
  );
}

/** Gives a restored collection the name and aliases of the one that it replaces, and drops that one. Milvus has no call that does both at once. */
export async function takePlace(
  {
    calls: cancellable,
    log,
    dropExisting,
  }: { calls: MilvusCalls; log: (text: string) => void; dropExisting: boolean },
  planned: Planned<Aliased>,
  half: CollectionName,
): Promise<void> {
  const { entry, to } = planned;
  const { collections } = await listCollections(cancellable);
  cancellable.signal.throwIfAborted();
  // Stopping halfway would leave neither collection under the name.
  const calls = cancellable.uninterruptible();
  const aliases = new Set(keepsName(planned) ? entry.aliases : []);
  if (collections.some((c) => fullName(c) === fullName(to))) {
    if (!dropExisting) throw new Error(`${fullName(to)} was created during the restore: it is left as it is`);
    for (const alias of await dropAliases(calls, to)) aliases.add(alias);
    await drop(calls, to);
  }
  const names = { db_name: half.database, oldName: half.name, newName: to.name, newDBName: to.database };
  await calls.ask(`name ${fullName(to)}`, "RenameCollection", names);
  for (const alias of aliases) await giveAlias(calls, to, alias, log);
}

/** Milvus 2.3 keeps the aliases of a collection that it drops; they then lead nowhere. */
async function dropAliases(calls: MilvusCalls, c: CollectionName): Promise<string[]> {
  const what = `describe ${fullName(c)}`;
  const { aliases } = await calls.ask<{ aliases: string[] }>(what, "DescribeCollection", where(c));
  for (const alias of aliases)
    await calls.ask(`drop alias ${alias}`, "DropAlias", { db_name: c.database, alias });
  return aliases;
}

/** Takes over an alias that leads nowhere. One of another collection stays there. */
async function giveAlias(
  calls: MilvusCalls,
  to: CollectionName,
  alias: string,
  log: (text: string) => void,
): Promise<void> {
  const what = `give ${fullName(to)} the alias ${alias}`;
  try {
    await calls.ask(what, "CreateAlias", { ...where(to), alias });
  } catch (error) {
    if (!(error instanceof MilvusRefusal)) throw error;
    if (await exists(calls, { database: to.database, name: alias }))
      log(`${error.message}: it is left as it is`);
    else await calls.ask(what, "AlterAlias", { ...where(to), alias });
  }
}
