import type { MilvusCalls } from "./calls";

export interface CollectionName {
  readonly database: string;
  readonly name: string;
}

const DEFAULT_DATABASE = "default";
/** Prefix of a collection that is being restored. It gets its real name once it is complete. */
const UNFINISHED = "_restoring_";
/** Milvus' limit for a name (milvus-io/milvus v2.3.22 configs/milvus.yaml, proxy.maxNameLength). */
const MOST_CHARS = 255;
/** Prefix of the databases and collections that the daemons create for their own tests. */
const OURS = "milvus_onprem_";
/** Begins the names of the scratch databases of drills. */
export const DRILL_DATABASE = `${OURS}drill`;
const MARKED = new RegExp(`^${UNFINISHED}[0-9a-z]{10,}_\\d+_`);

/** `database/collection`: how options and messages name a collection. */
export function fullName({ database, name }: CollectionName): string {
  return `${database}/${name}`;
}

/** How Milvus' requests name a collection. */
export function where({ database, name }: CollectionName): { db_name: string; collection_name: string } {
  return { db_name: database, collection_name: name };
}

/** The temporary name of a collection that is being restored. See `mark` of RestoreOptions. */
export function unfinished({ database, name }: CollectionName, mark?: string): CollectionName {
  const prefix = mark === undefined ? UNFINISHED : `${UNFINISHED}${mark}_`;
  return { database, name: `${prefix}${name}`.slice(0, MOST_CHARS) };
}

/** Drops the unfinished collections of all runs with a mark. */
export async function dropMarked(calls: MilvusCalls, databases: Iterable<string>): Promise<void> {
  for (const database of new Set(databases))
    for (const c of await collectionsOf(calls, database)) if (MARKED.test(c.name)) await drop(calls, c);
}

/** Whether the daemons or a restore have created it for a while. */
export function isOurs({ database, name }: CollectionName): boolean {
  return database.startsWith(OURS) || name.startsWith(UNFINISHED) || name.startsWith(OURS);
}

/** Reads `database/collection`, or the name of a collection in the database "default". */
export function parseName(text: string): CollectionName {
  const parts = text.split("/");
  const [database, name] = parts.length === 1 ? [DEFAULT_DATABASE, parts[0]!] : parts;
  const isName = /^[A-Za-z_][A-Za-z0-9_$]{0,254}$/;
  if (parts.length > 2 || !isName.test(database!) || !isName.test(name!)) {
    throw new Error(
      `"${text}" is not a valid name of a collection: use "collection" or "database/collection", with letters, digits and underscores`,
    );
  }
  return { database: database!, name: name! };
}

/** What users have in Milvus. */
export interface Listed<C extends CollectionName = CollectionName> {
  readonly databases: readonly string[];
  readonly collections: readonly C[];
}

export async function listCollections(calls: MilvusCalls): Promise<Listed> {
  const databases = (await listDatabases(calls)).filter((name) => !name.startsWith(OURS)).sort();
  const collections: CollectionName[] = [];
  for (const database of databases) {
    const found = (await collectionsOf(calls, database)).filter((c) => !isOurs(c));
    collections.push(...found.sort((a, b) => (a.name < b.name ? -1 : 1)));
  }
  return { databases, collections };
}

export async function listDatabases(calls: MilvusCalls): Promise<string[]> {
  return (await calls.ask<{ db_names: string[] }>("list databases", "ListDatabases", {})).db_names;
}

export async function collectionsOf(calls: MilvusCalls, database: string): Promise<CollectionName[]> {
  type Reply = { collection_names: string[] };
  const what = `list the collections of ${database}`;
  const reply = await calls.ask<Reply>(what, "ShowCollections", { db_name: database });
  return reply.collection_names.map((name) => ({ database, name }));
}

/** Also finds a collection by its alias. */
export async function exists(calls: MilvusCalls, c: CollectionName): Promise<boolean> {
  return (await calls.ask<{ value: boolean }>(`check for ${fullName(c)}`, "HasCollection", where(c))).value;
}

/** Changes if a collection is dropped and created again. */
export async function collectionId(calls: MilvusCalls, c: CollectionName): Promise<string> {
  type Reply = { collectionID: string };
  return (await calls.ask<Reply>(`describe ${fullName(c)}`, "DescribeCollection", where(c))).collectionID;
}

/** Does nothing if the collection doesn't exist. */
export async function drop(calls: MilvusCalls, c: CollectionName): Promise<void> {
  await calls.ask(`drop ${fullName(c)}`, "DropCollection", where(c));
}

/** Rows that Milvus has written to its object store, without those that are only in memory. */
export async function storedRows(calls: MilvusCalls, c: CollectionName): Promise<number> {
  type Reply = { stats: { key: string; value: string }[] };
  const { stats } = await calls.ask<Reply>(`count ${fullName(c)}`, "GetCollectionStatistics", where(c));
  return Number(stats.find(({ key }) => key === "row_count")?.value ?? 0);
}

/** The collections that the options ask for. Throws if one doesn't exist. */
export function choose<C extends CollectionName>(
  there: Listed<C>,
  o: { readonly databases?: readonly string[]; readonly collections?: readonly string[] },
): C[] {
  const names = o.collections?.map((text) => fullName(parseName(text)));
  const known = there.collections.map(fullName);
  const missing = [
    ...(o.databases ?? []).filter((d) => !there.databases.includes(d)).map((d) => `database ${d}`),
    ...(names ?? []).filter((name) => !known.includes(name)).map((name) => `collection ${name}`),
  ];
  if (missing.length > 0)
    throw new Error(`there is no ${missing.join(", no ")}; there is ${known.join(", ") || "no collection"}`);
  return there.collections.filter(
    (c) => (!o.databases || o.databases.includes(c.database)) && (!names || names.includes(fullName(c))),
  );
}
