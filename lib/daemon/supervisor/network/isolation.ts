import { hasEtcd } from "../../../cluster/etcd";
import { peerOf } from "../../../cluster/host";
import { oncePerSpec } from "../../../cluster/once";
import { roleOf } from "../../../cluster/roles";
import type { ClusterSpec } from "../../../cluster/spec";
import type { Store } from "../../../etcd/interface";
import { etcdClientUrl } from "../../../render";
import { within } from "../../../util/wait";
import type { ClusterKeys } from "../../store/keys";
import type { OutOfServiceRecord } from "../../store/records";
import type { EventSink } from "../events";
import type { ClusterSnapshot } from "../snapshot";
import type { Tasks } from "../tasks";
import type { Blocked } from "./barrier";
import { type Prober, remotePorts } from "./failure-detector";
import { endLease, endSessions } from "./leases";
import {
  deadPeers,
  hasGoodLinks,
  isConfirmedDead,
  peerToTakeOut,
  reachesMajority,
  unreachablePeers,
  whyIndispensable,
} from "./partitions";

/** Entries are renewed well before they expire. */
const RENEW_MS = 1_500;
/** How long a peer's links must be good before it returns to service. It doubles while links keep flapping. */
const HOLD_MS = { first: 30_000, longest: 480_000, forgottenAfter: 600_000 };

/** Each peer notices the return of a dead one at another moment. Until all have, that looks like a cut link. */
const RETURN_MS = 5_000;
/** A transfer of etcd's leadership takes milliseconds. Over a lossy link, an election is quicker. */
const TRANSFER_MS = 1_000;

const TAKE_OUT = "take-out-of-service";
const RETURN = "return-to-service";

export interface IsolationOptions extends Pick<Prober, "resolve"> {
  readonly tasks: Tasks;
  readonly keys: ClusterKeys;
  readonly store: Pick<Store, "range" | "commit" | "revokeLease" | "leaseKeys" | "moveLeader">;
  readonly block: (blocked: Blocked) => Promise<void>;
  readonly events: EventSink;
}

/** The peer that is out of service. That peer itself has no etcd, so it learns it from the others' reports. */
export function peerOutOfService(s: ClusterSnapshot): string | undefined {
  if (!s.mayAct) return undefined;
  if ([...s.reports.values()].some(({ outOfService }) => outOfService === s.self)) return s.self;
  const { outOfService: record } = s;
  return record && record.peer !== s.self && !whyObsolete(s, record) ? record.peer : undefined;
}

function whyObsolete(s: ClusterSnapshot, { peer, address }: OutOfServiceRecord): string | undefined {
  if (!s.spec.peers.some((p) => p.name === peer && p.address === address)) return "its VM is no peer";
  if (!s.mayAct) return "automatic actions are off";
  return whyIndispensable(s, peer);
}

/** Local components that must get no connections, and why. */
function unfitComponents(s: ClusterSnapshot, isolatedMs: number): Map<string, string> {
  const unfit = new Map(s.hung.map((service) => [service, "it is hung"]));
  if (s.isEtcdLagging) unfit.set("etcd", "this etcd member is unhealthy, but others respond");
  // A proxy whose session has ended runs on for some seconds, and acknowledges inserts that Milvus then drops (seen with 2.3.5).
  const hasProxy = s.containers?.components.some(({ service }) => service === "proxy");
  if (hasProxy && s.proxySessionMs < isolatedMs) unfit.set("proxy", "it may have lost its session");
  return unfit;
}

export function listenPorts(spec: ClusterSpec, service: string): number[] {
  if (service === "minio") return [spec.ports.minio];
  const { listens = [] } = roleOf(spec, service) ?? {};
  return listens.map(({ port }) => (port === "milvus" ? spec.ports.milvus : port));
}

/**
 * Keeps the cluster from waiting for what can't serve. Nobody closes the connections of a dead VM: MinIO would wait up to 30 s in each
 * request, and Milvus until its sessions expire. So they are reset, and its sessions ended. A peer that is out of service is treated the same.
 */
export class Isolation {
  /** Blocked peers and local components, and why. */
  private blocked: ReadonlyMap<string, string> = new Map();
  /** The last rules that were loaded, as JSON. Undefined if they block nothing. */
  private loaded: string | undefined;
  private readonly evicted = new Set<string>();
  private dead: readonly string[] = [];
  /** When this peer was last out of service, or in a minority. */
  private isolatedMs = -Infinity;
  private returnedMs = -Infinity;
  private goodSinceMs: number | undefined;
  private lastHold = { ms: 0, atMs: -Infinity };

  constructor(private readonly options: IsolationOptions) {}

  isBlocked(peer: string): boolean {
    return this.blocked.has(peer);
  }

  tick(s: ClusterSnapshot, out: string | undefined): void {
    const dead = s.mayAct ? deadPeers(s) : [];
    if (this.dead.some((peer) => !dead.includes(peer))) this.returnedMs = s.nowMs;
    this.dead = dead;
    if (out === s.self || !reachesMajority(s)) this.isolatedMs = s.nowMs;
    const lost = new Map(dead.map((peer) => [peer, "no peer reaches it"]));
    if (out !== undefined && out !== s.self) lost.set(out, "it is out of service");
    this.block(s, lost, out);
    for (const peer of this.evicted) if (!lost.has(peer)) this.evicted.delete(peer);
    for (const [peer, reason] of lost)
      if (peer === out || isConfirmedDead(s, peer)) this.evict(s, peer, reason);
    this.updateRecord(s);
  }

  async stop(spec: ClusterSpec): Promise<void> {
    await this.options.tasks.settled(["nftables"]);
    if (this.loaded)
      await this.options.block({
        ...portsToBlock(spec),
        unreachable: [],
        isolated: [],
        local: [],
        avoided: [],
      });
  }

  private block(s: ClusterSnapshot, lost: ReadonlyMap<string, string>, out: string | undefined): void {
    const { tasks, events, resolve, block } = this.options;
    const local = s.mayAct ? unfitComponents(s, this.isolatedMs) : new Map<string, string>();
    const peers = new Map(lost);
    // Both ends block, so that the isolation outlasts a restart of either daemon.
    if (out === s.self)
      for (const { name } of s.spec.peers) if (name !== out) peers.set(name, "this peer is out of service");
    const wanted = new Map([...peers, ...local]);
    for (const [name, why] of wanted) if (!this.blocked.has(name)) events.record("block", name, why);
    for (const [name, why] of this.blocked)
      if (!wanted.has(name)) events.record("unblock", name, `no longer true: ${why}`);
    this.blocked = wanted;
    if (wanted.size === 0 && !this.loaded) return;
    const ips = (names: readonly string[]): string[] =>
      names.flatMap((name) => resolve(peerOf(s.spec, name).address));
    const rules: Blocked = {
      ...portsToBlock(s.spec),
      unreachable: ips(unreachablePeers(s).filter((name) => peers.has(name))),
      isolated: ips([...peers.keys()]),
      local: [...local.keys()].flatMap((service) => listenPorts(s.spec, service)),
      avoided: local.has("etcd") ? [s.spec.ports.etcdClient] : [],
    };
    const json = wanted.size === 0 ? undefined : JSON.stringify(rules);
    tasks.run("nftables", json === this.loaded ? RENEW_MS : 0, () => {
      this.loaded = json;
      return block(rules);
    });
  }

  /** Once per outage. Without an etcd quorum, as during an election, the next tick tries again. */
  private evict(s: ClusterSnapshot, peer: string, reason: string): void {
    const { tasks, store, keys, events } = this.options;
    if (this.evicted.has(peer)) return;
    tasks.run(`ending the sessions of ${peer}`, 0, async () => {
      const { address } = peerOf(s.spec, peer);
      const [count] = await Promise.all([endSessions(store, address), endLease(store, keys.virtualIp, peer)]);
      this.evicted.add(peer);
      if (count > 0) events.record("end-sessions", peer, reason);
    });
  }

  /** Any peer may write the record: a leader election would take too long. etcd's quorum and compare-and-swap admit one decision. */
  private updateRecord(s: ClusterSnapshot): void {
    const { tasks } = this.options;
    const record = s.records?.outOfService;
    const isGood = record && hasGoodLinks(s, record.value.peer);
    this.goodSinceMs = isGood ? (this.goodSinceMs ?? s.nowMs) : undefined;
    if (record) {
      const { peer, holdMs } = record.value;
      this.lastHold = { ms: holdMs, atMs: s.nowMs };
      const isDue = s.nowMs - (this.goodSinceMs ?? s.nowMs) >= holdMs;
      const reason =
        whyObsolete(s, record.value) ?? (isDue && `its links were healthy for ${holdMs / 1000} s`);
      // A stale or isolated view must not decide, so a peer never returns itself.
      if (reason && peer !== s.self)
        tasks.run(RETURN, 0, () => this.write(RETURN, peer, reason, record.modRevision));
      return;
    }
    // The peer that has returned may be this one.
    const isSteady = Math.min(s.nowMs - this.returnedMs, s.sinceStallMs, s.uptimeMs) >= RETURN_MS;
    const next = s.records && s.mayAct && !s.stopped && isSteady && peerToTakeOut(s);
    if (!next) return;
    const isFlapping = s.nowMs - this.lastHold.atMs < HOLD_MS.forgottenAfter;
    const holdMs = isFlapping ? Math.min(2 * this.lastHold.ms, HOLD_MS.longest) : HOLD_MS.first;
    const { address } = peerOf(s.spec, next.peer);
    tasks.run(TAKE_OUT, 0, async () => {
      await this.takeEtcdLeadership(s, next.peer);
      await this.write(TAKE_OUT, next.peer, next.reason, "0", { ...next, address, holdMs });
    });
  }

  /** Writes that are forwarded to a blocked leader are lost. A standby coordinator would wait 7 s for etcd's timeout before it tries again. */
  private async takeEtcdLeadership({ spec, self }: ClusterSnapshot, from: string): Promise<void> {
    const { store, events } = this.options;
    if (from === self || ![from, self].every((name) => hasEtcd(spec, { name }))) return;
    const urlOf = (name: string): string => etcdClientUrl(spec, peerOf(spec, name));
    const moved = within(TRANSFER_MS, "etcd", store.moveLeader(urlOf(from), urlOf(self)));
    // After a failure, the other members elect a leader.
    if (await moved.catch(() => false))
      events.record("move-leader", "etcd", `${from} is about to be taken out of service`);
  }

  private async write(
    action: string,
    peer: string,
    why: string,
    expected: string,
    record?: OutOfServiceRecord,
  ): Promise<void> {
    const { store, keys, events } = this.options;
    const value = record && JSON.stringify(record);
    if (await store.commit([{ key: keys.outOfService, value, expected }])) events.record(action, peer, why);
  }
}

const portsToBlock = oncePerSpec((spec): Pick<Blocked, "ports" | "proxyPort"> => {
  const ports = new Set(spec.peers.flatMap(({ name }) => remotePorts(spec, name)));
  ports.delete(spec.ports.daemon);
  return { ports: [...ports], proxyPort: spec.ports.milvus };
});
