import { quorumOf } from "../../cluster/etcd";
import { ownMember } from "../../cluster/own-member";
import type { PeerAddress } from "../../cluster/spec";
import { type Log, withoutRepeats } from "../../util/log";
import { messageOf } from "../../util/wait";
import { Watch, type WatchOptions } from "../../util/watch";
import type { Blocked } from "./barrier";

/** If another peer heard a peer this recently, it still hears it. Shorter than the time after which this peer asks. */
const RECENT_MS = 1_000;
/** Entries are renewed well before they expire. */
const RENEW_MS = 1_500;

/** Unanswered looks in a row after which a peer may be silent: one and a half seconds. A live migration usually pauses a VM for less. */
const MISSES = 3;

/** `missed`: it did not answer at the last look. `silent`: connections to it are reset. */
export type Standing = "heard" | "missed" | "silent";

export interface SilenceOptions extends WatchOptions {
  /** All peers but this one. */
  readonly peers: readonly PeerAddress[];
  /** Whether the machine of a peer answers at all. `before` decides which ports are tried. Undefined while its address is unknown. */
  readonly answers: (peer: PeerAddress, before: Standing) => Promise<boolean | undefined>;
  /** How many milliseconds ago another peer heard the others; rejects when it does not answer in time. */
  readonly heardBy: (peer: PeerAddress) => Promise<Readonly<Record<string, number>>>;
  /** Last known IP addresses of a peer. */
  readonly resolve: (peer: PeerAddress) => readonly string[];
  readonly block: (blocked: Blocked) => Promise<void>;
  /** Ends what a peer holds in etcd for Milvus' roles and the virtual IP, so that others take over at once. */
  readonly endSessions: (peer: PeerAddress) => Promise<void>;
  /** Address of this host while its own member of etcd hangs. */
  readonly hangingEtcd: () => string | undefined;
  readonly log: Pick<Log, "info" | "warn">;
}

/** What this peer has heard of another one. */
interface Heard {
  readonly atMs: number;
  /** Looks in a row without an answer. They are counted, because a clock alone would blame the others after a standstill of this VM. */
  readonly missed: number;
}

interface Silent {
  readonly addresses: readonly string[];
  sessions: "open" | "retry" | "ended";
}

/**
 * Notices a peer that has lost its power or its network. Nobody closes its connections: MinIO would wait for its drives for up to 30 s in
 * each request, and Milvus until its session ends. So this host's connections to it are reset, and its sessions ended.
 */
export class SilenceWatch extends Watch<SilenceOptions> {
  protected override readonly tickMs = 500;
  private readonly heard = new Map<string, Heard>();
  private readonly silent = new Map<string, Silent>();
  private wasInMinority = false;
  private blocked = "";
  private renewedMs = -Infinity;
  private readonly warn = withoutRepeats((problem) => this.o.log.warn(problem));

  /** Milliseconds since each other peer answered. */
  get ages(): Record<string, number> {
    return Object.fromEntries(
      [...this.heard].map(([peer, { atMs }]) => [peer, Math.round(this.now() - atMs)]),
    );
  }

  async tick(): Promise<void> {
    const { peers, answers } = this.o;
    const answered = await Promise.all(peers.map((peer) => answers(peer, this.standing(peer.name))));
    peers.forEach(({ name }, i) => this.note(name, answered[i]));
    if (this.stopped) return;
    if (this.wasInMinority && this.hearsMost()) this.forgetSuspicions();
    this.wasInMinority = !this.hearsMost();
    for (const peer of peers) if (this.missed(peer.name) === 0) this.returned(peer);
    const suspects = peers.filter(({ name }) => this.missed(name) >= MISSES && !this.silent.has(name));
    await Promise.all(suspects.map((peer) => this.suspect(peer)));
    await this.keepBlocked();
    for (const peer of peers) void this.endSessions(peer);
  }

  override async stop(): Promise<void> {
    await super.stop();
    this.silent.clear();
    await this.keepBlocked();
  }

  /**
   * Whether this peer hears most of the others, and so isn't cut off itself. Without this check, a peer that was cut off would end the
   * sessions of all others as soon as its network is back.
   */
  hearsMost(): boolean {
    const { peers } = this.o;
    const heard = peers.filter(({ name }) => this.missed(name) === 0).length;
    return heard + 1 >= quorumOf(peers.length + 1);
  }

  /** What a peer has missed in a minority says nothing about the others: after a partition, links don't return at the same moment. */
  private forgetSuspicions(): void {
    this.silent.clear();
    for (const [name, heard] of this.heard)
      this.heard.set(name, { ...heard, missed: Math.min(heard.missed, 1) });
  }

  private note(name: string, answered: boolean | undefined): void {
    if (answered === undefined) return;
    const atMs = answered ? this.now() : (this.heard.get(name)?.atMs ?? this.now());
    this.heard.set(name, { atMs, missed: answered ? 0 : this.missed(name) + 1 });
  }

  private missed(name: string): number {
    return this.heard.get(name)?.missed ?? 0;
  }

  private standing(name: string): Standing {
    if (this.silent.has(name)) return "silent";
    return this.missed(name) > 0 ? "missed" : "heard";
  }

  /** If another peer still hears it, only the link between it and this peer is broken. */
  private async isSeenByOthers(peer: PeerAddress): Promise<boolean> {
    const { peers, heardBy } = this.o;
    const others = peers.filter(({ name }) => this.missed(name) === 0);
    const ages = await Promise.all(
      others.map((other) => heardBy(other).catch(() => ({}) as Record<string, number>)),
    );
    return ages.some((heard) => (ownMember(heard, peer.name) ?? Infinity) < RECENT_MS);
  }

  private async suspect(peer: PeerAddress): Promise<void> {
    const { resolve, log } = this.o;
    if (await this.isSeenByOthers(peer)) return;
    this.silent.set(peer.name, { addresses: resolve(peer), sessions: "open" });
    log.warn(
      `${peer.name} (${peer.address}) does not answer any peer: connections to it are reset until it does`,
    );
  }

  private returned({ name, address }: PeerAddress): void {
    if (this.silent.delete(name))
      this.o.log.info(`${name} (${address}) answers again: connections to it are allowed`);
  }

  /** Does nothing unless something is blocked, or was until now. */
  private async keepBlocked(): Promise<void> {
    const peers = [...this.silent.values()].flatMap(({ addresses }) => addresses);
    const wanted: Blocked = { peers, ownEtcd: this.o.hangingEtcd() };
    const now = JSON.stringify(wanted);
    const isEmpty = peers.length === 0 && wanted.ownEtcd === undefined;
    if (now === this.blocked && (isEmpty || this.now() - this.renewedMs < RENEW_MS)) return;
    if (isEmpty && this.blocked === "") return;
    await this.o.block(wanted).then(
      () => this.warn(),
      (error: unknown) =>
        this.warn(`connections to a peer that does not answer cannot be reset: ${messageOf(error)}`),
    );
    this.blocked = now;
    this.renewedMs = this.now();
  }

  private async endSessions(peer: PeerAddress): Promise<void> {
    const found = this.silent.get(peer.name);
    if (!found || found.sessions === "ended" || !this.hearsMost()) return;
    const isRetry = found.sessions === "retry";
    found.sessions = "ended";
    if (isRetry && (await this.isSeenByOthers(peer))) return void this.silent.delete(peer.name);
    if (this.silent.get(peer.name) !== found) return;
    // Without a quorum of etcd, for example while it elects a leader, the next look tries again.
    await this.o.endSessions(peer).catch(() => (found.sessions = "retry"));
  }
}
