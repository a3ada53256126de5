import type { Store } from "../../etcd/interface";
import type { Log } from "../../util/log";
import { messageOf, within } from "../../util/wait";
import { Watch, type WatchOptions } from "../../util/watch";
import { Fence } from "../election/fence";

/** Seconds after which a host that is gone loses the right to run Pulsar. */
const TTL_SECONDS = 15;
/** The host kills its Pulsar this much earlier: it needs time to notice, and to kill. */
const MARGIN_MS = 5_000;
/** A daemon that has just started lets Pulsar run while it waits for the lease of the daemon before it to expire. */
const GRACE_MS = 3 * TTL_SECONDS * 1_000;
/** How long etcd may take to answer while this peer does not have the right. */
const ASK_MS = 4_000;

export interface PulsarTenureOptions extends WatchOptions {
  readonly store: Pick<Store, "grantLease" | "keepAlive" | "revokeLease" | "acquire">;
  /** Key that the peer holds which may run Pulsar. */
  readonly key: string;
  /** Name of this peer. */
  readonly self: string;
  /** Whether the spec in force has Pulsar here, read from a quorum of etcd. */
  readonly isHost: () => Promise<boolean>;
  /** Starts Pulsar, unless it runs. False while it must not be started, for example because a job works on it. */
  readonly start: () => Promise<boolean>;
  /** Kills Pulsar. False if it did not run. */
  readonly kill: () => Promise<boolean>;
  readonly log: Pick<Log, "info" | "warn">;
}

/**
 * The right of a host to run the one Pulsar, in a cluster with automatic failover: a key in etcd under a lease. A host that cannot renew the
 * lease kills its Pulsar before the lease ends, and Docker never starts it automatically. So nobody writes to an old Pulsar once another one
 * may have started. A VM that was paused for longer notices within one tick.
 */
export class PulsarTenure extends Watch<PulsarTenureOptions> {
  protected override readonly tickMs = 2_000;
  private readonly fence = new Fence(TTL_SECONDS * 1_000, MARGIN_MS);
  /** Until then, Pulsar may run although this peer does not have the right. Over as soon as it had it once. */
  private graceEndsMs = this.now() + GRACE_MS;
  private lease: string | undefined;
  /** Pulsar still has to be started once it may run. */
  private isDue = true;
  private isTroubled = false;

  async tick(): Promise<void> {
    try {
      await (this.lease === undefined ? this.acquire() : this.renew(this.lease));
      if (this.isDue && this.holds()) await this.begin();
      this.isTroubled = false;
    } catch (error) {
      if (!this.isTroubled)
        this.o.log.warn(`${this.o.self} can't get the right to run Pulsar: ${messageOf(error)}`);
      this.isTroubled = true;
    }
    if (!this.holds() && this.now() >= this.graceEndsMs) await this.end();
  }

  /** Pulsar keeps running. The lease ends now, so that the next holder need not wait for that. */
  override async stop(): Promise<void> {
    await super.stop();
    if (this.lease !== undefined) await this.revoke(this.lease);
    this.lease = undefined;
  }

  /** Whether this peer may start Pulsar now. */
  holds(): boolean {
    return this.fence.holds(this.now());
  }

  private async acquire(): Promise<void> {
    const { store, key, self, isHost } = this.o;
    const sent = this.now();
    const lease = await ask(store.grantLease(TTL_SECONDS));
    try {
      if ((await ask(store.acquire(key, self, lease))) === undefined) return;
      // Asked only now, because another peer may have become the host while nobody held the key.
      if (!(await isHost())) return;
      this.lease = lease;
      this.graceEndsMs = -Infinity;
      this.fence.acknowledged(sent);
    } finally {
      if (this.lease !== lease) await this.revoke(lease);
    }
  }

  private async renew(lease: string): Promise<void> {
    const sent = this.now();
    const left = Math.max(ASK_MS / 4, this.fence.endsMs - sent);
    if (await ask(this.o.store.keepAlive(lease), left)) this.fence.acknowledged(sent);
    else this.lease = undefined;
  }

  private async begin(): Promise<void> {
    if (!(await this.o.start())) return;
    this.isDue = false;
    this.o.log.info(`${this.o.self} may run Pulsar`);
  }

  private async end(): Promise<void> {
    const { self, kill, log } = this.o;
    try {
      if (await kill())
        log.warn(
          `${self} can't renew its right to run Pulsar, and another peer may start it: it was killed here`,
        );
      this.isDue = true;
    } catch (error) {
      log.warn(`Pulsar could not be killed: ${messageOf(error)}`);
    }
  }

  /** A lease that cannot be revoked expires. */
  private async revoke(lease: string): Promise<void> {
    await ask(this.o.store.revokeLease(lease)).catch(() => undefined);
  }
}

function ask<T>(answer: Promise<T>, ms = ASK_MS): Promise<T> {
  return within(ms, "etcd", answer);
}
