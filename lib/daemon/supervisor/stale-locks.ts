import { minioPeers } from "../../cluster/pool";
import type { ClusterSpec } from "../../cluster/spec";
import type { EventSink } from "./events";
import { isConfirmedDead } from "./network/partitions";
import type { ClusterSnapshot } from "./snapshot";
import type { Tasks } from "./tasks";

/** The other nodes may not respond at first, so the locks are checked repeatedly for this long. */
const CHECK_FOR_MS = 30_000;
const INTERVAL_MS = 1_000;

export interface StaleLocksOptions {
  readonly events: EventSink;
  /** See MinioAdapter.releaseLogLocks. */
  readonly releaseLocks: (spec: ClusterSpec, via: string, owner: string, ageMs: number) => Promise<number>;
}

/**
 * A MinIO node locks a Woodpecker block for its whole upload. If the node dies meanwhile, the others keep that lock for 60 to 120 s, and
 * the log can be neither written nor taken over. Only one peer releases a node's locks: a second one could release a new lock.
 */
export class StaleLocks {
  private lostSinceMs = new Map<string, number>();

  constructor(
    private readonly options: StaleLocksOptions,
    private readonly tasks: Tasks,
  ) {}

  tick(s: ClusterSnapshot, out: string | undefined): void {
    if (!s.mayAct || s.stopped || out === s.self || s.spec.queue.kind !== "woodpecker") return;
    const peers = minioPeers(s.spec).map(({ name }) => name);
    const lost = peers.filter((peer) => peer !== s.self && (peer === out || isConfirmedDead(s, peer)));
    this.lostSinceMs = new Map(lost.map((peer) => [peer, this.lostSinceMs.get(peer) ?? s.nowMs]));
    const left = peers.filter((peer) => !lost.includes(peer));
    if (left[0] === s.self)
      for (const [peer, sinceMs] of this.lostSinceMs) this.release(s, s.self, peer, sinceMs, "it is lost");
    const startedMs = s.containers?.history.get("minio")?.startedMs;
    const other = left.find((peer) => peer !== s.self);
    if (other && startedMs !== undefined) this.release(s, other, s.self, startedMs, "it has restarted");
  }

  /** Releases the locks that `owner` took before `sinceMs`. */
  private release(s: ClusterSnapshot, via: string, owner: string, sinceMs: number, why: string): void {
    if (s.nowMs - sinceMs > CHECK_FOR_MS) return;
    this.tasks.run(`releasing the MinIO locks of ${owner}`, INTERVAL_MS, async () => {
      const count = await this.options.releaseLocks(s.spec, via, owner, s.nowMs - sinceMs);
      if (count > 0)
        this.options.events.record("release-locks", owner, `MinIO held ${count} locks, and ${why}`);
    });
  }
}
