import { randomBytes } from "node:crypto";
import type { SmokeResult } from "../api/wire";
import { clientAddress, ownFirst } from "../cluster/host";
import { advisedReplicas, mostReplicas } from "../cluster/replicas";
import type { ClusterSpec, PeerSpec } from "../cluster/spec";
import { familyOf } from "../cluster/version";
import { messageOf, until } from "../util/wait";
import type { Collection, Milvus, MilvusSession, Row } from "./interface";
import { nearest, randomRows, randomVector, recall } from "./test-data";

export interface SmokeOptions {
  readonly spec: ClusterSpec;
  readonly password: string;
  readonly milvus: Milvus;
  /** Name of the peer that runs the test: its load balancer is tried first. */
  readonly self: string;
  /** What an earlier try with the same id has left is dropped, however young. Letters, digits, "_" and "-". */
  readonly runId: string;
  readonly signal?: AbortSignal;
  /** Gets each check as it ends. */
  readonly onCheck?: (check: SmokeCheck) => void;
  /** Milliseconds for one check, including further tries. @default 30000 */
  readonly checkMs?: number;
}

type SmokeCheck = SmokeResult["checks"][number];

const PREFIX = "milvus_onprem_smoke_";
const DIMENSION = 64;
const ROWS = 1_000;
const BATCH = 250;
const SEARCHES = 10;
const NEIGHBOURS = 10;
/** Share of the true nearest neighbours that must be found. The index is exact, so it should find all of them. */
const LEAST_RECALL = 0.95;
const LOAD_MS = 120_000;
/** No test lives as long as this, so an older collection is a leftover. */
const STALE_MS = 600_000;

/** Inserts vectors into a new collection, finds them through every peer's load balancer, and drops the collection. */
export async function smoke(o: SmokeOptions): Promise<SmokeResult> {
  const test = new SmokeTest(o);
  await test.run();
  return { ok: test.checks.every(({ ok }) => ok), checks: test.checks };
}

/** Detail of a check that has passed. */
type Finding = string | undefined | void;

interface Limits {
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
}

class SmokeTest {
  readonly checks: SmokeCheck[] = [];
  private readonly startedMs = Date.now();
  /** Ends the names of this run's collections. */
  private readonly tag: string;
  private readonly collection: Collection;
  private readonly rows: readonly Row[];
  private readonly sessions: MilvusSession[] = [];

  constructor(private readonly options: SmokeOptions) {
    this.tag = `_${options.runId.replace(/-/g, "_")}`;
    const name = `${PREFIX}${this.startedMs}_${randomBytes(4).toString("hex")}${this.tag}`;
    const vectorFields = familyOf(options.spec.version).hybridSearch ? 2 : 1;
    this.collection = { name, dimension: DIMENSION, vectorFields };
    this.rows = randomRows(ROWS, DIMENSION, vectorFields);
  }

  async run(): Promise<void> {
    let session: MilvusSession | undefined;
    try {
      const connected = await this.check("connect", async () => void (session = await this.connectToAny()));
      if (connected && (await this.prepare(session!))) await this.searchEverywhere();
    } finally {
      if (session) await this.cleanUp(session);
      await Promise.all(this.sessions.map((s) => s.close()));
    }
  }

  private async prepare(s: MilvusSession): Promise<boolean> {
    return (
      (await this.check("create collection", () => s.createCollection(this.collection))) &&
      (await this.check(`insert ${ROWS} vectors`, () => this.insert(s))) &&
      (await this.check("create index", () => s.createIndex(this.collection))) &&
      (await this.check("load", () => this.load(s), LOAD_MS))
    );
  }

  private async searchEverywhere(): Promise<void> {
    const { peers, version } = this.options.spec;
    for (const checks of await Promise.all(peers.map((peer) => this.searchThrough(peer))))
      checks.forEach((check) => this.report(check));
    if (this.collection.vectorFields === 2) return;
    const detail = `skipped: not in Milvus ${familyOf(version).line}`;
    this.report({ name: "hybrid search", ok: true, ms: 0, detail });
  }

  private async searchThrough(peer: PeerSpec): Promise<SmokeCheck[]> {
    const address = this.endpoint(peer);
    let session: MilvusSession | undefined;
    const attempt = (what: string, work: (s: MilvusSession) => Promise<Finding>): Promise<SmokeCheck> => {
      const once = async (): Promise<Finding> => work((session ??= await this.open(address)));
      return this.attempt(`${what} through ${peer.name} (${address})`, once, { signal: this.options.signal });
    };
    return [
      await attempt("search", (s) => this.search(s, this.rows)),
      await attempt("filtered search", (s) => this.filteredSearch(s)),
      ...(this.collection.vectorFields === 2
        ? [await attempt("hybrid search", (s) => this.hybridSearch(s))]
        : []),
      await attempt("query", (s) => this.query(s)),
    ];
  }

  /** Searches for a vector of these rows, which must find itself, and for random ones. */
  private async search(s: MilvusSession, among: readonly Row[], bucket?: number): Promise<string> {
    const known = pick(among).vectors[0]!;
    const vectors = [known, ...Array.from({ length: SEARCHES - 1 }, () => randomVector(DIMENSION))];
    const truth = vectors.map((vector) => nearest(among, vector, NEIGHBOURS));
    const found = await s.search(this.collection.name, vectors, NEIGHBOURS, bucket);
    if (found[0]?.[0] !== truth[0]![0])
      throw new Error("a search for a row's own vector does not find the row");
    const share = recall(found, truth);
    const finding = `recall ${share.toFixed(3)} of ${NEIGHBOURS} neighbours in ${SEARCHES} searches`;
    if (share < LEAST_RECALL) throw new Error(`${finding}: less than ${LEAST_RECALL}`);
    return finding;
  }

  private filteredSearch(s: MilvusSession): Promise<string> {
    const { bucket } = pick(this.rows);
    const among = this.rows.filter((row) => row.bucket === bucket);
    return this.search(s, among, bucket);
  }

  private async hybridSearch(s: MilvusSession): Promise<void> {
    const { id, vectors } = pick(this.rows);
    const [first] = await s.hybridSearch(this.collection.name, vectors, NEIGHBOURS);
    if (first !== id) throw new Error("a hybrid search for a row's own vectors does not find the row first");
  }

  private async query(s: MilvusSession): Promise<void> {
    const ids = this.rows.map(({ id }) => id);
    const found = await s.query(this.collection.name, ids);
    if (found.length !== ROWS) throw new Error(`${found.length} of ${ROWS} rows are found by their ids`);
  }

  /** The ids are ours, so a batch that is sent twice is stored once. */
  private async insert(s: MilvusSession): Promise<string> {
    for (let at = 0; at < ROWS; at += BATCH) {
      const batch = this.rows.slice(at, at + BATCH);
      const accepted = await s.insert(this.collection.name, batch);
      if (accepted !== batch.length) throw new Error(`${accepted} of ${batch.length} rows were accepted`);
    }
    return `${DIMENSION} dimensions, in batches of ${BATCH}`;
  }

  private async load(s: MilvusSession): Promise<string> {
    const { name } = this.collection;
    // Milvus 2.6 also counts the query node inside each streaming node, which takes no replica.
    const nodes = Math.min(await s.queryNodes(), mostReplicas(this.options.spec));
    const replicas = advisedReplicas(nodes, familyOf(this.options.spec.version));
    await s.load(name, replicas);
    const progress = async (): Promise<string | undefined> => {
      const percent = await s.loadProgress(name);
      return percent >= 100 ? undefined : `${percent} % with ${replicas} replica(s)`;
    };
    await until(progress, { what: "load", deadlineMs: LOAD_MS, everyMs: 200, signal: this.options.signal });
    return `${replicas} replica(s)`;
  }

  /** Drops this run's collections and those of dead tests, even if the test was cancelled. */
  private async cleanUp(s: MilvusSession): Promise<void> {
    let via = s;
    const work = async (): Promise<void> => {
      try {
        for (const name of await via.collections()) if (this.isOurs(name)) await via.drop(name);
      } catch (error) {
        // The load balancer that the test used may have failed.
        via = await this.connectToAny();
        throw error;
      }
    };
    this.report(await this.attempt("drop collection", work));
  }

  private isOurs(collection: string): boolean {
    if (!collection.startsWith(PREFIX)) return false;
    const started = Number(collection.slice(PREFIX.length).split("_")[0]);
    // A later try may be running on another peer already: a leader that was cut off cleans up late.
    const isOfThisId = collection.endsWith(this.tag) && started <= this.startedMs;
    return isOfThisId || Date.now() - started > STALE_MS;
  }

  private async connectToAny(): Promise<MilvusSession> {
    const problems: string[] = [];
    for (const peer of ownFirst(this.options.spec.peers, this.options.self)) {
      try {
        return await this.open(this.endpoint(peer));
      } catch (error) {
        problems.push(`${peer.name} (${this.endpoint(peer)}): ${messageOf(error)}`);
      }
    }
    throw new Error(problems.join("; "));
  }

  private async open(address: string): Promise<MilvusSession> {
    const session = await this.options.milvus.session(address, this.options.password);
    this.sessions.push(session);
    return session;
  }

  private endpoint(peer: PeerSpec): string {
    return clientAddress(this.options.spec, peer.address, this.options.spec.ports.lb);
  }

  private async check(name: string, work: () => Promise<Finding>, deadlineMs?: number): Promise<boolean> {
    const check = await this.attempt(name, work, { deadlineMs, signal: this.options.signal });
    this.report(check);
    return check.ok;
  }

  private report(check: SmokeCheck): void {
    this.checks.push(check);
    this.options.onCheck?.(check);
  }

  /** Tries again until the deadline, because a cluster that has just lost a peer needs some seconds. */
  private async attempt(name: string, work: () => Promise<Finding>, o: Limits = {}): Promise<SmokeCheck> {
    const { deadlineMs = this.options.checkMs ?? 30_000, signal } = o;
    const start = performance.now();
    let tries = 0;
    let found: Finding;
    const once = async (): Promise<undefined> => {
      tries += 1;
      found = await work();
      return undefined;
    };
    const wait = { what: name, deadlineMs, everyMs: 250, signal, works: true };
    const problem = await until(once, wait).catch(messageOf);
    const ms = Math.round(performance.now() - start);
    if (problem !== undefined) return { name, ok: false, ms, detail: problem };
    const detail = [found, tries > 1 ? `at attempt ${tries}` : undefined].filter(Boolean).join(", ");
    return detail === "" ? { name, ok: true, ms } : { name, ok: true, ms, detail };
  }
}

function pick<T>(from: readonly T[]): T {
  return from[Math.floor(Math.random() * from.length)]!;
}
