import { setTimeout as sleep } from "node:timers/promises";
import type { Log } from "../util/log";
import { messageOf } from "../util/wait";
import type { MinioNode } from "./nodes";

/**
 * Seconds after which every node of MinIO uses a returned drive again. Until then, some nodes write objects without it, so healing earlier
 * leaves those incomplete. A node tries a lost one again after up to 30 s (minio/minio RELEASE.2025-09-07, internal/rest/client.go).
 */
export const REDISCOVERY_S = 35;

export interface HealerOptions {
  /** All nodes, as any of them reports. */
  readonly nodes: () => Promise<MinioNode[]>;
  /** Returns a description of the objects that are still incomplete. */
  readonly heal: (signal: AbortSignal) => Promise<string | undefined>;
  /** The peers to heal, shared by all daemons. Undefined until MinIO has first had all its drives. */
  readonly unhealed: () => readonly string[] | undefined;
  /** Only called on the leader. */
  readonly setUnhealed: (peers: readonly string[]) => Promise<unknown>;
  readonly isLeader: () => boolean;
  /** Healing waits while this is true. */
  readonly isPaused?: () => boolean;
  readonly onHeal?: (reason: string) => void;
  readonly log: Log;
  /** @default 5000 */
  readonly everyMs?: number;
  /** Milliseconds of a clock that never jumps. @default performance.now */
  readonly clock?: () => number;
}

/**
 * Heals MinIO after a peer has returned. MinIO uses returned drives at once, but heals what was written meanwhile only when it is read or
 * scanned: until then, losing a second peer could lose data.
 */
export class Healer {
  private readonly stopping = new AbortController();
  private loop: Promise<void> | undefined;
  private seen: readonly MinioNode[] = [];
  private readonly uptimes = new Map<string, number>();
  /** Peers that need healing, and when they were last seen with drives offline. */
  private readonly offlineAt = new Map<string, number>();
  /** The same, but only what this peer has seen itself, and only after MinIO's first start. */
  private readonly outageAt = new Map<string, number>();
  private hasStarted = false;

  private readonly now: () => number;

  constructor(private readonly options: HealerOptions) {
    this.now = options.clock ?? (() => performance.now());
  }

  start(): void {
    this.loop ??= this.run();
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    await this.loop;
  }

  /** What the last look found; empty if it failed. */
  get lastNodes(): readonly MinioNode[] {
    return this.seen;
  }

  /** Peers that no leader can have healed yet. */
  get recentlyOffline(): string[] {
    return [...this.outageAt].flatMap(([peer, at]) => (this.now() - at > REDISCOVERY_S * 1000 ? [] : [peer]));
  }

  /** Looks once, and returns a sentence about it. Every peer does, because the leader may be the one that is away. */
  async tick(signal: AbortSignal): Promise<string> {
    const before = new Map(this.uptimes);
    const nodes = await this.look();
    const offline = nodes.filter((n) => n.drivesOnline < n.drives).map((n) => n.peer);
    // A node may have been offline between two looks: then its uptime is shorter.
    const restarted = nodes.filter((n) => n.uptime < (before.get(n.peer) ?? 0)).map((n) => n.peer);
    const now = this.now();
    this.hasStarted ||= offline.length === 0 || this.options.unhealed() !== undefined;
    for (const peer of [...offline, ...restarted]) {
      this.offlineAt.set(peer, now);
      if (this.hasStarted && nodes.length > 1) this.outageAt.set(peer, now);
    }
    for (const peer of this.options.unhealed() ?? [])
      if (!this.offlineAt.has(peer)) this.offlineAt.set(peer, now);
    await this.share();
    const back = [...this.offlineAt].flatMap(([peer, at]) => (now - at > REDISCOVERY_S * 1000 ? [peer] : []));
    if (back.length === 0) return this.waiting(offline);
    if (this.options.isPaused?.())
      return `drives of ${back.join(", ")} are back, but automatic actions are paused`;
    if (!this.options.isLeader()) {
      for (const peer of back) this.offlineAt.delete(peer);
      return `drives of ${back.join(", ")} are back; the leader heals them`;
    }
    // Not retried: another peer may be offline for long, and MinIO's scanner visits these objects again.
    const incomplete = await this.options.heal(signal);
    const rest = incomplete === undefined ? "" : `, but ${incomplete}`;
    this.options.onHeal?.(`drives of ${back.join(", ")} have returned${rest}`);
    for (const peer of back) this.offlineAt.delete(peer);
    await this.share();
    return `healed MinIO after ${back.join(", ")} returned${rest}`;
  }

  /** While MinIO first starts, its nodes are offline without missing any write. So is a single node. */
  private async share(): Promise<void> {
    const peers = this.seen.length > 1 ? [...this.offlineAt.keys()].sort() : [];
    const shared = this.options.unhealed();
    const isNews = shared ? shared.join() !== peers.join() : peers.length === 0 || this.outageAt.size > 0;
    if (isNews && this.options.isLeader()) await this.options.setUnhealed(peers);
  }

  private waiting(offline: readonly string[]): string {
    if (this.offlineAt.size === 0) return "all drives are online";
    if (offline.length > 0) return `drives offline: ${offline.join(", ")}`;
    return `drives of ${[...this.offlineAt.keys()].join(", ")} are back: MinIO heals them once all of its nodes use them again`;
  }

  private async look(): Promise<readonly MinioNode[]> {
    this.seen = await this.options.nodes().catch((error: unknown) => {
      this.seen = [];
      throw error;
    });
    for (const { peer, uptime } of this.seen) this.uptimes.set(peer, uptime);
    return this.seen;
  }

  private async run(): Promise<void> {
    const { signal } = this.stopping;
    let last = "";
    while (!signal.aborted) {
      const did = await this.tick(signal).catch(
        (error: unknown) => `can't check MinIO's drives: ${messageOf(error)}`,
      );
      if (did !== last && !signal.aborted) this.options.log.info(did);
      last = did;
      await sleep(this.options.everyMs ?? 5_000, undefined, { signal }).catch(() => undefined);
    }
  }
}
