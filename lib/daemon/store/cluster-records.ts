import type { JobLogLine } from "../../api/wire";
import type { ClusterKeys } from "./keys";
import type { Log } from "../../util/log";
import type { Change, KeyedValue, Range, Store } from "../../etcd/interface";
import { messageOf, within } from "../../util/wait";
import { Feed } from "./feed";
import { StoreFull } from "../../etcd/interface";
import { JobLogs } from "./job-logs";
import { Parser } from "./snapshot";
import { QuorumProbe } from "./quorum-probe";
import {
  Changed,
  NoQuorum,
  NotLeader,
  type PeerRecord,
  type RecordChange,
  type Records,
  type Snapshot,
} from "./records";
import { snapshotOf } from "./snapshot";

export interface ClusterRecordsOptions {
  readonly store: Store;
  readonly keys: ClusterKeys;
  /** Term of this peer while it leads, else undefined. */
  readonly term: () => string | undefined;
  readonly log: Log;
  /** Milliseconds on a clock that never jumps. @default performance.now */
  readonly clock?: () => number;
  /** How often etcd is asked whether it is there. @default 2000 */
  readonly pulseMs?: number;
}

/** A caller of the API gets an answer within 5 s. */
const QUORUM_MS = 4_800;
/** A writer waits this long until its own write is in the cache. */
const CATCH_UP_MS = 1_000;

/** The daemons' records in etcd. One watch keeps the cache up to date. docs/reference/store.md lists the keys. */
export class ClusterRecords implements Records {
  private readonly entries = new Map<string, KeyedValue>();
  private readonly listeners = new Set<(snapshot: Snapshot) => void>();
  private readonly parser: Parser;
  private readonly feed: Feed;
  private readonly quorumProbe: QuorumProbe;
  private readonly logs: JobLogs;
  private snapshot: Snapshot | undefined;

  constructor(private readonly options: ClusterRecordsOptions) {
    const { store, keys, log, clock, pulseMs } = options;
    const warn = (sentence: string): void => log.warn(sentence);
    this.parser = new Parser(warn);
    this.logs = new JobLogs(store, keys, warn);
    this.quorumProbe = new QuorumProbe({
      probe: () => store.get(keys.leader),
      now: clock,
      tickMs: pulseMs,
      onChange: warn,
    });
    this.feed = new Feed({
      store,
      prefix: keys.prefix,
      onRange: (range) => this.fill(range),
      onChange: (changed, deleted, revision) => this.apply(changed, deleted, revision),
    });
  }

  start(): void {
    this.feed.start();
    this.quorumProbe.start();
  }

  async stop(): Promise<void> {
    await Promise.all([this.feed.stop(), this.quorumProbe.stop(), this.logs.stop()]);
  }

  get cached(): Snapshot | undefined {
    return this.snapshot;
  }

  get trouble(): { readonly reason: string; readonly sinceMs: number } | undefined {
    return this.quorumProbe.trouble;
  }

  async read(): Promise<Snapshot> {
    const { revision, entries } = await this.quorum(this.options.store.range(this.options.keys.prefix));
    return snapshotOf(this.options.keys, byKey(entries), revision, this.parser);
  }

  onChange(listener: (snapshot: Snapshot) => void): () => void {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }

  /** The same for one key. */
  onKeyChange(key: string, listener: () => void): () => void {
    let known = this.entries.get(key)?.modRevision;
    return this.onChange(() => {
      const before = known;
      known = this.entries.get(key)?.modRevision;
      if (known !== before) listener();
    });
  }

  async commit(changes: readonly RecordChange[]): Promise<string> {
    const term = this.options.term();
    if (term === undefined) throw new NotLeader("this peer is not the leader");
    const { leader } = this.options.keys;
    const revision = await this.written(this.options.store.commit(changes.map(asText), { leader, term }));
    if (revision === undefined) throw await this.refusal(term, changes);
    if (changes.some((c) => c.value !== undefined && c.key.startsWith(this.options.keys.prefix))) {
      await this.caughtUp(revision);
    }
    return revision;
  }

  async announce(record: PeerRecord): Promise<void> {
    const key = this.options.keys.peer(record.name);
    await this.written(this.options.store.commit([asText({ key, value: record })]));
  }

  jobLog(id: string, after: number): Promise<JobLogLine[]> {
    return this.quorum(this.logs.read(id, after));
  }

  async followJobLog(id: string, after: number, onLine: (line: JobLogLine) => void): Promise<() => void> {
    return this.logs.follow(id, after, onLine);
  }

  private fill({ entries, revision }: Range): void {
    this.entries.clear();
    for (const entry of entries) this.entries.set(entry.key, entry);
    this.publish(revision);
  }

  private apply(changed: readonly KeyedValue[], deleted: readonly string[], revision: string): void {
    for (const key of deleted) this.entries.delete(key);
    for (const entry of changed) this.entries.set(entry.key, entry);
    this.publish(revision);
  }

  private publish(revision: string): void {
    this.parser.keepOnly((key) => this.entries.has(key));
    const snapshot = snapshotOf(this.options.keys, this.entries, revision, this.parser);
    this.snapshot = snapshot;
    for (const listener of [...this.listeners]) this.tell(listener, snapshot);
  }

  /** An error of one listener must disturb neither the others nor the watch. */
  private tell(listener: (snapshot: Snapshot) => void, snapshot: Snapshot): void {
    try {
      listener(snapshot);
    } catch (error) {
      this.options.log.error(
        `could not handle the change at revision ${snapshot.revision}: ${messageOf(error)}`,
      );
    }
  }

  private async refusal(term: string, changes: readonly RecordChange[]): Promise<Error> {
    const holder = await this.quorum(this.options.store.get(this.options.keys.leader));
    if (holder?.createRevision !== term) {
      const now = holder
        ? `${holder.value} is the leader in term ${holder.createRevision}`
        : "there is no leader now";
      return new NotLeader(`term ${term} has ended: ${now}; nothing was written`);
    }
    const keys = changes.map((c) => c.key).join(", ");
    return new Changed(`another writer has changed ${keys} concurrently; nothing was written`);
  }

  private async caughtUp(revision: string): Promise<void> {
    const isThere = (): boolean => Number(this.snapshot?.revision ?? 0) >= Number(revision);
    if (isThere()) return;
    let stop = (): void => undefined;
    const there = new Promise<void>((resolve) => {
      stop = this.onChange(() => isThere() && resolve());
    });
    await within(CATCH_UP_MS, "cache", there).catch(() => undefined);
    stop();
  }

  private written<T>(work: Promise<T>): Promise<T> {
    return this.quorum(work, "; it may have been written anyway");
  }

  private async quorum<T>(work: Promise<T>, note = ""): Promise<T> {
    try {
      return await within(QUORUM_MS, "etcd", work);
    } catch (error) {
      if (error instanceof StoreFull) throw error;
      throw new NoQuorum(`no quorum: ${messageOf(error)}${note}`, { cause: error });
    }
  }
}

function byKey(entries: readonly KeyedValue[]): Map<string, KeyedValue> {
  return new Map(entries.map((entry) => [entry.key, entry]));
}

function asText({ key, value, expected }: RecordChange): Change {
  const isRecord = typeof value === "object" && !Buffer.isBuffer(value);
  return { key, value: isRecord ? JSON.stringify(value) : value, expected };
}
