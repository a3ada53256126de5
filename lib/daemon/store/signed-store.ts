import type {
  Change,
  KeyedValue,
  LeaderFence,
  Range,
  Store,
  Stored,
  Watch,
  WatchHandlers,
  WriteFence,
} from "../../etcd/interface";
import { Serial } from "../../util/serial";
import { ANY, FIRST, RecordCheck, type RecordCheckOptions, sign, type Write, writeOf } from "./signature";

/** Value of a key between the two writes that create it. All releases ignore it. */
const NEW = '{"isNew":true}';

type Prepared = Change & { readonly creates?: boolean };

/**
 * etcd as the daemons use it: their records are signed, and those that no daemon has signed are left out, as if they weren't there. So
 * whoever else can write to etcd may delete records, but can't make a daemon act.
 */
export class SignedStore implements Store {
  private readonly check: RecordCheck;
  private readonly creations = new Serial();

  constructor(
    private readonly store: Store,
    private readonly options: RecordCheckOptions,
  ) {
    this.check = new RecordCheck(options);
  }

  async get(key: string): Promise<Stored | undefined> {
    const found = await this.store.get(key);
    return found && (await this.checked([{ ...found, key }]))[0];
  }

  async list(prefix: string): Promise<Record<string, string>> {
    const { entries } = await this.range(prefix);
    return Object.fromEntries(entries.map(({ key, value }) => [key, value]));
  }

  async range(prefix: string): Promise<Range> {
    const { revision, entries } = await this.store.range(prefix);
    return { revision, entries: await this.checked(entries) };
  }

  /** A record that doesn't count is reported as deleted. */
  async watch(prefix: string, afterRevision: string, handlers: WatchHandlers): Promise<Watch> {
    if (this.check.kindOf(prefix)) await this.options.trust.ready();
    return this.store.watch(prefix, afterRevision, {
      onChange: (changed, deleted, revision) => {
        const counting = changed.flatMap((entry) => this.check.checked(entry) ?? []);
        const others = changed.filter(({ key }) => !counting.some((entry) => entry.key === key));
        handlers.onChange(counting, [...deleted, ...others.map(({ key }) => key)], revision);
      },
      onLost: (reason) => handlers.onLost(reason),
    });
  }

  async putFenced(key: string, value: string, { expected, ...fence }: WriteFence): Promise<boolean> {
    return (await this.commit([{ key, value, expected }], fence)) !== undefined;
  }

  commit(changes: readonly Change[], fence?: LeaderFence): Promise<string | undefined> {
    const write = (): Promise<string | undefined> => this.write(changes, fence);
    const mayCreate = changes.some(({ key, expected = "0" }) => expected === "0" && this.isRecord(key));
    // One after the other, because a half-written record looks as if there were none.
    return mayCreate ? this.creations.run(write) : write();
  }

  /** A new key is written twice: its first write gives it the revision that the signature has to cover. */
  private async write(changes: readonly Change[], fence?: LeaderFence): Promise<string | undefined> {
    const prepared = await Promise.all(changes.map((change) => this.prepared(change)));
    if (!prepared.every((change) => change !== undefined)) return undefined;
    const created = prepared.filter(({ creates }) => creates);
    if (created.length === 0) return this.store.commit(prepared, fence);
    const revision = await this.store.commit(created, fence);
    if (revision === undefined) return undefined;
    const second = writeOf({ createRevision: revision, version: "2" });
    const again = changes.map((change, i) =>
      prepared[i]!.creates ? this.signed({ ...change, expected: revision }, second) : prepared[i]!,
    );
    return this.store.commit(again, fence);
  }

  /** A change with its signature, which counts for the next write of the key alone. Undefined if somebody was faster. */
  private async prepared(change: Change): Promise<Prepared | undefined> {
    const { key, value } = change;
    if (value === undefined || !this.check.kindOf(key)) return change;
    await this.options.trust.ready();
    if (!this.isRecord(key)) return this.signed(change, ANY);
    const found = await this.store.get(key);
    // A record that doesn't count may be overwritten.
    const seen = found && this.check.checked({ ...found, key }) ? found.modRevision : "0";
    if ((change.expected ?? seen) !== seen) return undefined;
    if (!found) return { ...this.signed({ key, value: NEW, expected: "0" }, FIRST), creates: true };
    const next = writeOf({ ...found, version: String(Number(found.version) + 1) });
    return this.signed({ ...change, expected: found.modRevision }, next);
  }

  private signed(change: Change, write: Write): Change {
    const { secret } = this.options.trust;
    const { key, value } = change;
    if (!secret) throw new Error(`can't write ${key}: this peer has lost the cluster's secrets; apply again`);
    return { ...change, value: sign(secret, key, write, String(value)) };
  }

  private isRecord(key: string): boolean {
    return this.check.kindOf(key) === "record";
  }

  private async checked(entries: readonly KeyedValue[]): Promise<KeyedValue[]> {
    if (entries.some(({ key }) => this.check.kindOf(key))) await this.options.trust.ready();
    return entries.flatMap((entry) => this.check.checked(entry) ?? []);
  }

  // The other methods don't touch records.
  readonly bytes: Store["bytes"] = (prefix) => this.store.bytes(prefix);
  readonly acquire: Store["acquire"] = (...held) => this.store.acquire(...held);
  readonly grantLease: Store["grantLease"] = (ttlSeconds) => this.store.grantLease(ttlSeconds);
  readonly keepAlive: Store["keepAlive"] = (lease) => this.store.keepAlive(lease);
  readonly revokeLease: Store["revokeLease"] = (lease) => this.store.revokeLease(lease);
  readonly leaseKeys: Store["leaseKeys"] = (lease) => this.store.leaseKeys(lease);
  readonly limitAccess: Store["limitAccess"] = (rules) => this.store.limitAccess(rules);
  readonly accessIsLimited: Store["accessIsLimited"] = () => this.store.accessIsLimited();
  readonly snapshot: Store["snapshot"] = (signal) => this.store.snapshot(signal);
  readonly moveLeader: Store["moveLeader"] = (from, to) => this.store.moveLeader(from, to);
  readonly memberStatus: Store["memberStatus"] = (clientUrl) => this.store.memberStatus(clientUrl);
  readonly close: Store["close"] = () => this.store.close();
}
