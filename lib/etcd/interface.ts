/** What the daemon needs of etcd's data. A leader's term is the create revision of its key: a later leader's is higher. */
export interface Store {
  get(key: string): Promise<Stored | undefined>;
  /** All values below a prefix, by key. */
  list(prefix: string): Promise<Record<string, string>>;
  /** The same for binary values. */
  bytes(prefix: string): Promise<readonly BinaryValue[]>;
  grantLease(ttlSeconds: number): Promise<string>;
  /** Returns false when etcd no longer knows the lease. */
  keepAlive(lease: string): Promise<boolean>;
  revokeLease(lease: string): Promise<void>;
  /** Keys that end with a lease. */
  leaseKeys(lease: string): Promise<readonly string[]>;
  /** Creates the key under the lease if nobody holds it. Returns its create revision, or undefined if somebody does. */
  acquire(key: string, value: string, lease: string): Promise<string | undefined>;
  /** Writes the key if it has not changed and the fence still holds, in one transaction. Returns whether it did. */
  putFenced(key: string, value: string, fence: WriteFence): Promise<boolean>;
  /** Everything below a prefix at one revision, confirmed by a majority. */
  range(prefix: string): Promise<Range>;
  /**
   * Changes several keys at once: all of them if every expectation and the fence hold, else none.
   * Returns the new revision, or undefined if something did not hold.
   */
  commit(changes: readonly Change[], fence?: LeaderFence): Promise<string | undefined>;
  /**
   * Reports every change below a prefix after a revision, in order. A watch can be lost (the member is gone, or the revision was
   * compacted). It reports that once; then read the range again and open another watch.
   */
  watch(prefix: string, afterRevision: string, o: WatchHandlers): Promise<Watch>;
  /** Lets `owners` do everything, `user` only what the rules say, and nobody else anything. Idempotent. */
  limitAccess(rules: AccessRules): Promise<void>;
  accessIsLimited(): Promise<boolean>;
  /** A consistent copy of the whole database, in the format of etcdutl. */
  snapshot(signal: AbortSignal): Promise<AsyncIterable<Buffer>>;
  /** One member's own view, by its client URL. */
  memberStatus(clientUrl: string): Promise<MemberStatus>;
  /** Transfers the leadership between two members, by their client URLs. Returns false if the first doesn't lead. */
  moveLeader(fromUrl: string, toUrl: string): Promise<boolean>;
  close(): void;
}

export interface Stored {
  readonly value: string;
  readonly createRevision: string;
  readonly modRevision: string;
  /** How often the key was written since it was created. */
  readonly version: string;
}

/** Key that the leader holds, and its create revision. */
export interface LeaderFence {
  readonly leader: string;
  readonly term: string;
}

/** Conditions of a leader's write. */
export interface WriteFence extends LeaderFence {
  /** Revision of the key's last change that the writer has seen, "0" for none. */
  readonly expected: string;
}

export interface Change {
  readonly key: string;
  /** Undefined deletes the key. */
  readonly value: string | Buffer | undefined;
  /** Revision of the key's last change that the writer has seen, "0" for none. @default - any */
  readonly expected?: string;
}

export interface KeyedValue extends Stored {
  readonly key: string;
  /** Id of the lease that it ends with; "0" or undefined for none. */
  readonly lease?: string;
}

export interface BinaryValue extends Pick<KeyedValue, "key" | "modRevision"> {
  readonly value: Buffer;
}

export interface Range {
  readonly revision: string;
  readonly entries: readonly KeyedValue[];
}

export interface WatchHandlers {
  /** Entries that were written, and keys that were deleted, up to a revision. */
  onChange(changed: readonly KeyedValue[], deleted: readonly string[], revision: string): void;
  onLost(reason: string): void;
}

export interface Watch {
  close(): void;
}

export interface MemberStatus {
  readonly isLeader: boolean;
  readonly hasLeader: boolean;
  /** Size of its database on disk, in bytes. */
  readonly dbSizeBytes: number;
  /** E.g. "NOSPACE": the database is at its quota and refuses writes. */
  readonly alarms: readonly string[];
  /** Names of the members that have started, as this member knows them. */
  readonly members: readonly string[];
}

/** Users are known by the common names of their certificates. */
export interface AccessRules {
  readonly owners: readonly string[];
  readonly user: string;
  /** Where `user` may read and write. */
  readonly prefixes: readonly string[];
  /** Single keys that `user` may read, too. */
  readonly reads: readonly string[];
}

/** etcd takes no writes until there is room in its database again. See docs/reference/store.md. */
export class StoreFull extends Error {
  readonly statusCode = 507;

  constructor() {
    super(
      "etcd's database is at its quota (alarm NOSPACE), so it rejects writes, and Milvus stalls. " +
        "To free space, run: milvus-onprem rescue nospace. To find out what fills it, see docs/reference/store.md",
    );
    this.name = "StoreFull";
  }
}

/** Members of etcd, and users that may do everything. All calls are idempotent. */
export interface EtcdMembership {
  members(): Promise<EtcdMemberInfo[]>;
  /** Adds a member that gets all data but has no vote yet. */
  addLearner(peerUrl: string): Promise<void>;
  /** Gives a learner its vote; throws while it has not caught up. */
  promote(id: string): Promise<void>;
  /** The member's process ends, and its data can never be used again. If it leads etcd, another one takes over first. */
  remove(id: string): Promise<void>;
  /** Lets the peer of that name do everything. */
  admit(name: string): Promise<void>;
  /** Removes that peer's user. */
  expel(name: string): Promise<void>;
}

export interface EtcdMemberInfo {
  readonly id: string;
  /** Empty until its process has started for the first time. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
}
