import { setTimeout as sleep } from "node:timers/promises";
import { Fence } from "./fence";
import type { Store } from "../../etcd/interface";
import { StoreFull } from "../../etcd/interface";
import { NotLeader } from "../store/records";
import { messageOf, within } from "../../util/wait";

export interface ElectionOptions {
  readonly store: Store;
  /** Key that the leader holds. */
  readonly key: string;
  /** Name of this peer. */
  readonly candidate: string;
  /** Seconds after which a dead leader can be succeeded. @default 10 */
  readonly ttlSeconds?: number;
  /** How long before the lease can expire its holder stops acting. @default - a fifth of the TTL */
  readonly marginMs?: number;
  /** Calls the listener when the key may have changed, until the result is called. The key is also polled. */
  readonly subscribe: (listener: () => void) => () => void;
  /** Asked before each campaign. @default - always */
  readonly isEligible?: () => Promise<boolean>;
  /** Monotonic. @default performance.now */
  readonly clock?: () => number;
  /** Resolves after that time on `clock`, or when the signal fires. */
  readonly sleep?: (ms: number, signal: AbortSignal) => Promise<void>;
  /** One sentence on each change. */
  readonly onChange?: (sentence: string) => void;
}

/** Between two questions whether a peer is eligible for a vacant key. */
const ELIGIBLE_MS = 300;

/**
 * Elects one peer by a key under an etcd lease: the leader of the daemons, the holder of the virtual IP, or the one that may run Pulsar.
 *
 * A leader's term is the create revision of its key, and each of its writes checks it in etcd. `term()` returns undefined as soon as another
 * peer could lead by our own clock, without waiting for an answer from etcd.
 */
export class Election {
  private readonly ttlMs: number;
  private readonly now: () => number;
  private readonly stopping = new AbortController();
  private held: Leadership | undefined;
  private sitsOut = false;
  private steppedDownMs = -Infinity;
  /** Fires when the key may have changed, and on `stop` and `stepDown`. */
  private woken = new AbortController();
  /** The key has changed since this holder last read it. */
  private isInDoubt = false;
  private troubled: string | undefined;
  private loop: Promise<void> | undefined;

  constructor(private readonly options: ElectionOptions) {
    this.ttlMs = (options.ttlSeconds ?? 10) * 1000;
    this.now = options.clock ?? (() => performance.now());
  }

  /** Campaigns from now on, until `stop`. */
  start(): void {
    this.loop ??= this.run(this.stopping.signal);
  }

  /** Term of this peer while it leads, else undefined. */
  term(): string | undefined {
    return this.held?.holds(this.now()) ? this.held.term : undefined;
  }

  /** Who leads according to etcd. */
  async leader(): Promise<{ peer: string; term: string } | undefined> {
    const found = await this.options.store.get(this.options.key);
    return found && { peer: found.value, term: found.createRevision };
  }

  /**
   * Hands over to another peer, and resolves when this one has given up the key. It campaigns again when somebody else leads, or after half
   * the TTL if nobody does. Throws NotLeader.
   */
  async stepDown(): Promise<void> {
    const { held } = this;
    if (!held?.holds(this.now())) throw new NotLeader("this peer is not the leader: it cannot step down");
    this.sitsOut = true;
    this.steppedDownMs = this.now();
    held.resign.abort();
    this.woken.abort();
    await held.over;
  }

  /** Stops campaigning. A leader resigns, so that its successor doesn't have to wait until the lease expires. */
  async stop(): Promise<void> {
    this.stopping.abort();
    this.held?.resign.abort();
    this.woken.abort();
    await this.loop;
  }

  private async run(signal: AbortSignal): Promise<void> {
    const unsubscribe = this.options.subscribe(() => this.woken.abort());
    while (!signal.aborted) {
      try {
        await this.vacancy(signal);
        // Gives a head start to the others, so that two peers that step down don't keep electing each other.
        if (this.now() - this.steppedDownMs < this.ttlMs) await this.sleep(this.ttlMs / 50, signal);
        const isEligible = !signal.aborted && ((await this.options.isEligible?.()) ?? true);
        const held = isEligible && (await this.campaign(signal));
        this.recovered();
        if (held) await this.lead(held);
        else if (!isEligible) await this.sleep(ELIGIBLE_MS, signal);
      } catch (error) {
        this.report("cannot campaign", error);
        await this.sleep(this.ttlMs / 10, signal);
      }
    }
    unsubscribe();
  }

  /** Waits until nobody leads. After stepping down, it first leaves the key to the others for half the TTL. */
  private async vacancy(signal: AbortSignal): Promise<void> {
    const { store, key } = this.options;
    const sitsOutUntilMs = this.now() + this.ttlMs / 2;
    while (!signal.aborted) {
      this.takeWakeUp();
      const isVacant = !(await store.range(key)).entries.some((entry) => entry.key === key);
      this.sitsOut &&= isVacant && this.now() < sitsOutUntilMs;
      if (isVacant && !this.sitsOut) return;
      this.recovered();
      await this.sleep(isVacant ? sitsOutUntilMs - this.now() : this.ttlMs / 2, this.woken.signal);
    }
  }

  /** Whether this was woken since the last call. */
  private takeWakeUp(): boolean {
    const { aborted } = this.woken.signal;
    if (aborted && !this.stopping.signal.aborted) this.woken = new AbortController();
    return aborted;
  }

  private sleep(ms: number, signal: AbortSignal): Promise<void> {
    return this.options.sleep?.(ms, signal) ?? sleep(ms, undefined, { signal }).catch(() => undefined);
  }

  private async campaign(stop: AbortSignal): Promise<Leadership | undefined> {
    const { store, key, candidate } = this.options;
    const fence = new Fence(this.ttlMs, this.options.marginMs);
    const sent = this.now();
    const lease = await store.grantLease(this.ttlMs / 1000);
    fence.acknowledged(sent);
    const term = await store.acquire(key, candidate, lease);
    if (term === undefined || stop.aborted) {
      await this.revoke(lease);
      return undefined;
    }
    this.sitsOut = false;
    return new Leadership(term, lease, fence);
  }

  private async lead(held: Leadership): Promise<void> {
    const { candidate } = this.options;
    this.held = held;
    this.options.onChange?.(`${candidate} is the leader in term ${held.term}`);
    const { signal } = held.resign;
    try {
      while (held.holds(this.now())) {
        await this.sleep(this.renewInMs(), this.woken.signal);
        if (signal.aborted || !(await this.renew(held))) break;
      }
    } finally {
      this.held = undefined;
      this.options.onChange?.(`${candidate} is no longer the leader (term ${held.term})`);
      await this.revoke(held.lease);
      held.end();
    }
  }

  /** A fifth of the TTL, 20 % more or less, so that peers that started together don't keep calling etcd at the same time. */
  private renewInMs(): number {
    return (this.ttlMs / 5) * (0.8 + 0.4 * Math.random());
  }

  /** Returns false if the lease or the key is gone, or this daemon stalled for too long. Other errors don't matter until the fence ends. */
  private async renew({ lease, fence, term }: Leadership): Promise<boolean> {
    const sent = this.now();
    const isInDoubt = (this.isInDoubt = this.takeWakeUp() || this.isInDoubt);
    try {
      const left = fence.endsMs - sent;
      if (left <= 0) return false;
      if (!(await within(left, "etcd", this.options.store.keepAlive(lease)))) return false;
      // If the key was deleted, another peer leads.
      if (
        isInDoubt &&
        (await within(left, "etcd", this.options.store.get(this.options.key)))?.createRevision !== term
      )
        return false;
      this.isInDoubt = false;
      fence.acknowledged(sent);
      this.recovered();
    } catch (error) {
      this.report("keep-alive failed", error);
    }
    return true;
  }

  /** If this fails, the lease expires anyway. */
  private revoke(lease: string): Promise<void> {
    return this.options.store.revokeLease(lease).catch(() => undefined);
  }

  /** Reports a problem only once until etcd answers again. While it starts, each member fails with a different message. */
  private report(what: string, error: unknown): void {
    const kind = error instanceof StoreFull ? error.name : what;
    if (kind !== this.troubled) this.options.onChange?.(`${what}: ${messageOf(error)}`);
    this.troubled = kind;
  }

  private recovered(): void {
    this.troubled = undefined;
  }
}

/** One term of this peer. */
class Leadership {
  /** Aborted when this peer should give up the lead. */
  readonly resign = new AbortController();
  /** Resolves when the key was given up, or the attempt failed. */
  readonly over: Promise<void>;
  end!: () => void;

  constructor(
    readonly term: string,
    readonly lease: string,
    readonly fence: Fence,
  ) {
    this.over = new Promise((resolve) => (this.end = resolve));
  }

  holds(nowMs: number): boolean {
    return !this.resign.signal.aborted && this.fence.holds(nowMs);
  }
}
