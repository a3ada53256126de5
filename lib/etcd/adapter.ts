import { EtcdLeaseInvalidError, type ComparatorBuilder, type IOperation, type IResponseOp } from "etcd3";
import { EtcdClient, type EtcdMember, type EtcdTls, Failover } from "./client";
import {
  type AccessRules,
  type BinaryValue,
  type Change,
  type EtcdMemberInfo,
  type EtcdMembership,
  type LeaderFence,
  type MemberStatus,
  type Range,
  type Store,
  type Stored,
  StoreFull,
  type Watch,
  type WatchHandlers,
  type WriteFence,
} from "./interface";
import { addUser, limitAccess, membersOf, removeUser, stepDown } from "./members";
import { keepAlive, keyedValue, openSnapshot, watchPrefix } from "./streams";

interface EtcdOptions {
  /** All members; the first is used while it answers. */
  readonly members: readonly EtcdMember[];
  /** Read for each new connection. */
  readonly tls: EtcdTls;
  /** For one call to one member. @default 1500 */
  readonly callTimeoutMs?: number;
}

/**
 * etcd over mutual TLS. Every call has a deadline, whether a member refuses connections or drops packets.
 *
 * There is one client for each member, and our own failover between them: etcd3 takes a random member for each call, so with one dead
 * member every third call would wait for its deadline.
 */
export class EtcdAdapter implements Store, EtcdMembership {
  private known: readonly EtcdMember[];
  /** By URL. */
  private clients: ReadonlyMap<string, EtcdClient>;
  private readonly failover: Failover<EtcdClient>;

  constructor(private readonly options: EtcdOptions) {
    this.known = options.members;
    this.clients = this.connect();
    // Every call may be made twice, so any other error is a reason to ask the next member.
    this.failover = new Failover(
      [...this.clients.values()],
      (error) => !(error instanceof EtcdLeaseInvalidError || error instanceof StoreFull),
    );
  }

  /** Uses other members from now on. Connections to those that stay are kept. */
  setMembers(members: readonly EtcdMember[]): void {
    this.known = members;
    const before = this.use(this.connect(this.clients));
    for (const [url, client] of before) if (!this.clients.has(url)) client.close();
  }

  /** Uses the certificate of now: for calls at once, for watches when they are opened again. */
  reconnect(): void {
    const before = this.use(this.connect());
    const close = (): void => before.forEach((client) => client.close());
    // Calls in progress may finish.
    setTimeout(close, 2 * this.timeoutMs).unref();
  }

  private connect(before?: ReadonlyMap<string, EtcdClient>): ReadonlyMap<string, EtcdClient> {
    const { tls } = this.options;
    return new Map(
      this.known.map((m) => [m.url, before?.get(m.url) ?? new EtcdClient(m, tls, this.timeoutMs)]),
    );
  }

  /** Returns those that were used until now. */
  private use(clients: ReadonlyMap<string, EtcdClient>): ReadonlyMap<string, EtcdClient> {
    const before = this.clients;
    this.clients = clients;
    this.failover.setTargets([...clients.values()]);
    return before;
  }

  members(): Promise<EtcdMemberInfo[]> {
    return this.failover.call(membersOf);
  }

  addLearner(peerUrl: string): Promise<void> {
    return this.write(async (etcd) => {
      if ((await membersOf(etcd)).some(({ peerUrls }) => peerUrls.includes(peerUrl))) return;
      await etcd.cluster.memberAdd({ peerURLs: [peerUrl], isLearner: true });
    });
  }

  promote(id: string): Promise<void> {
    return this.write(async (etcd) => {
      const found = (await membersOf(etcd)).find((member) => member.id === id);
      if (found?.isLearner) await etcd.cluster.memberPromote({ ID: id });
    });
  }

  async remove(id: string): Promise<void> {
    // A member that can't hand over is removed anyway. An election then finds the next leader.
    await this.failover
      .call((etcd) => stepDown(etcd, id, (url) => this.clients.get(url)))
      .catch(() => undefined);
    await this.write(async (etcd) => {
      if ((await membersOf(etcd)).some((member) => member.id === id))
        await etcd.cluster.memberRemove({ ID: id });
    });
  }

  admit(name: string): Promise<void> {
    return this.write((etcd) => addUser(etcd.auth, name));
  }

  expel(name: string): Promise<void> {
    return this.write((etcd) => removeUser(etcd.auth, name));
  }

  get(key: string): Promise<Stored | undefined> {
    return this.failover.call(async (etcd) => {
      const { kvs } = await etcd.get(key).exec();
      return kvs[0] && keyedValue(kvs[0]);
    });
  }

  list(prefix: string): Promise<Record<string, string>> {
    return this.failover.call((etcd) => etcd.getAll().prefix(prefix).strings());
  }

  bytes(prefix: string): Promise<BinaryValue[]> {
    return this.failover.call(async (etcd) => {
      const { kvs } = await etcd.getAll().prefix(prefix).exec();
      return kvs.map((kv) => ({ key: kv.key.toString(), value: kv.value, modRevision: kv.mod_revision }));
    });
  }

  range(prefix: string): Promise<Range> {
    return this.failover.call(async (etcd) => {
      const { header, kvs } = await etcd.getAll().prefix(prefix).exec();
      return { revision: header.revision, entries: kvs.map(keyedValue) };
    });
  }

  async grantLease(ttlSeconds: number): Promise<string> {
    const reply = await this.write((etcd) => etcd.leaseClient.leaseGrant({ TTL: ttlSeconds }));
    return reply.ID;
  }

  keepAlive(lease: string): Promise<boolean> {
    return this.failover.call((etcd) => keepAlive(etcd, lease, this.timeoutMs));
  }

  async revokeLease(lease: string): Promise<void> {
    await this.failover.call((etcd) => etcd.leaseClient.leaseRevoke({ ID: lease }));
  }

  leaseKeys(lease: string): Promise<string[]> {
    return this.failover.call(async (etcd) => {
      const { keys } = await etcd.leaseClient.leaseTimeToLive({ ID: lease, keys: true });
      return keys.map((key) => key.toString("utf8"));
    });
  }

  acquire(key: string, value: string, lease: string): Promise<string | undefined> {
    return this.write(async (etcd) => {
      const reply = await etcd
        .if(key, "Create", "==", 0)
        .then(etcd.put(key).value(value).lease(lease))
        .else(etcd.get(key))
        .commit();
      if (reply.succeeded) return reply.header.revision;
      // If the answer to a first try was lost, the key that exists is our own.
      const holder = reply.responses[0]?.response_range?.kvs[0];
      return holder?.lease === lease ? holder.create_revision : undefined;
    });
  }

  async putFenced(key: string, value: string, { expected, ...fence }: WriteFence): Promise<boolean> {
    return (await this.commit([{ key, value, expected }], fence)) !== undefined;
  }

  commit(changes: readonly Change[], fence?: LeaderFence): Promise<string | undefined> {
    let tries = 0;
    return this.write(async (etcd) => {
      tries += 1;
      const reply = await transaction(etcd, changes, fence).commit();
      if (reply.succeeded) return reply.header.revision;
      // If the answer to a first try was lost, the change may have been made.
      return tries > 1 ? writtenBefore(changes, reply.responses) : undefined;
    });
  }

  watch(prefix: string, afterRevision: string, handlers: WatchHandlers): Promise<Watch> {
    return this.failover.call((etcd) => watchPrefix(etcd, prefix, afterRevision, handlers, this.timeoutMs));
  }

  limitAccess(rules: AccessRules): Promise<void> {
    return this.write((etcd) => limitAccess(etcd.auth, rules));
  }

  accessIsLimited(): Promise<boolean> {
    return this.failover.call(async (etcd) => (await etcd.auth.authStatus()).enabled);
  }

  snapshot(signal: AbortSignal): Promise<AsyncIterable<Buffer>> {
    return this.failover.call((etcd) => openSnapshot(etcd, signal, this.timeoutMs));
  }

  async memberStatus(clientUrl: string): Promise<MemberStatus> {
    const member = this.member(clientUrl);
    const [status, list] = await Promise.all([
      member.maintenance.status(),
      member.cluster.memberList({ linearizable: false }),
    ]);
    return {
      isLeader: status.leader !== "0" && status.leader === status.header.member_id,
      hasLeader: status.leader !== "0",
      dbSizeBytes: Number(status.dbSize),
      // Of all members: "memberID:10276657743932975437 alarm:NOSPACE".
      alarms: [...new Set(status.errors.flatMap((e) => /alarm:(\w+)/.exec(e)?.[1] ?? []))],
      members: list.members.map((m) => m.name).filter((name) => name !== ""),
    };
  }

  async moveLeader(fromUrl: string, toUrl: string): Promise<boolean> {
    const { leader, header } = await this.member(toUrl).maintenance.status();
    const { maintenance } = this.member(fromUrl);
    if (leader === header.member_id || leader !== (await maintenance.status()).header.member_id) return false;
    await maintenance.moveLeader({ targetID: header.member_id });
    return true;
  }

  close(): void {
    for (const client of this.clients.values()) client.close();
  }

  private member(clientUrl: string): EtcdClient {
    const member = this.clients.get(clientUrl);
    if (!member) throw new Error(`${clientUrl} is not a member of this cluster`);
    return member;
  }

  /** Explains what to do when etcd is full. */
  private write<R>(work: (etcd: EtcdClient) => Promise<R>): Promise<R> {
    return this.failover.call((etcd) =>
      work(etcd).catch((error: Error) => {
        throw error.message.includes("database space exceeded") ? new StoreFull() : error;
      }),
    );
  }

  private get timeoutMs(): number {
    return this.options.callTimeoutMs ?? 1_500;
  }
}

/** Changes all keys if the fence and every expectation hold; otherwise reads them. */
function transaction(etcd: EtcdClient, changes: readonly Change[], fence?: LeaderFence): ComparatorBuilder {
  // etcd3 begins a transaction with a condition: without a fence, one that always holds.
  const first = fence ? ([fence.leader, "==", fence.term] as const) : ([changes[0]!.key, ">", "-1"] as const);
  const conditions = etcd.if(first[0], "Create", first[1], Number(first[2]));
  for (const { key, expected } of changes) {
    if (expected !== undefined) conditions.and(key, "Mod", "==", Number(expected));
  }
  const writes = changes.map(({ key, value }): IOperation =>
    value === undefined ? etcd.delete().key(key) : etcd.put(key).value(value),
  );
  return conditions.then(...writes).else(...changes.map(({ key }) => etcd.get(key)));
}

/** Revision of our own earlier try, which all keys have in common if it was carried out. */
function writtenBefore(changes: readonly Change[], found: readonly IResponseOp[]): string | undefined {
  const revisions = new Set<string>();
  for (const [i, { value }] of changes.entries()) {
    const kv = found[i]?.response_range?.kvs[0];
    if (value === undefined ? kv !== undefined : !kv?.value.equals(Buffer.from(value))) return undefined;
    if (kv) revisions.add(kv.mod_revision);
  }
  return revisions.size === 1 ? [...revisions][0] : undefined;
}
