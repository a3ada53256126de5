/** Two ways in which this peer's own member of etcd harms Milvus, although other members are healthy. */
import { ETCD_METRICS_PORT } from "../../cluster/ports";
import type { WatchdogMode } from "../../cluster/spec";
import type { Http } from "../../util/http";
import type { Log } from "../../util/log";
import { messageOf, within } from "../../util/wait";
import { Watch, type WatchOptions } from "../../util/watch";

const TICK_MS = 500;
const HEALTH_MS = 1_000;
/** Milvus notices when its connections to etcd end, so a member that is merely slow keeps them. */
const MISSES = 3;
/** A full database does not count, because the other members have no room either. */
const HEALTH = `http://127.0.0.1:${ETCD_METRICS_PORT}/health?exclude=NOSPACE`;

export interface HangingEtcdOptions extends WatchOptions {
  readonly http: Pick<Http, "get">;
  /** Whether any member of etcd answers. */
  readonly etcdAnswers: () => Promise<boolean>;
  readonly log: Pick<Log, "info" | "warn">;
}

/**
 * Notices that this peer's own member of etcd hangs while others answer, for example because its disk stalls. The load balancer, through
 * which Milvus' roles reach etcd, can't notice it: the member's port is open.
 */
export class HangingEtcd extends Watch<HangingEtcdOptions> {
  protected override readonly tickMs = TICK_MS;
  hangs = false;
  private missed = 0;

  async tick(): Promise<void> {
    const isWell = await this.o.http.get(HEALTH, HEALTH_MS).then(
      ({ status }) => status === 200,
      () => false,
    );
    // While etcd elects a leader, no member is healthy, and another one would serve Milvus no better.
    this.missed = !isWell && (await this.o.etcdAnswers()) ? this.missed + 1 : 0;
    const hangs = this.missed >= MISSES;
    if (hangs && !this.hangs)
      this.o.log.warn("this peer's member of etcd does not answer, but others do: Milvus uses those now");
    if (!hangs && this.hangs) this.o.log.info("this peer's member of etcd answers again");
    this.hangs = hangs;
  }
}

const STATUS_MS = 2_000;
/** How often etcd is asked who leads it, while nothing is wrong. */
const ASK_MS = 2_000;
/** The leases of Milvus' roles outlast a shorter standstill. */
const LONG_MS = 5_000;
/** Time for a member to learn that another one leads now. */
const SETTLE_MS = 5_000;

export interface StandstillOptions extends WatchOptions {
  /** Whether this peer's member of etcd believes that it leads. */
  readonly leads: () => Promise<boolean>;
  /** Kills that member, and starts it again. */
  readonly restartEtcd: () => Promise<void>;
  /** @default "auto" */
  readonly mode?: () => WatchdogMode;
  readonly log: Pick<Log, "warn">;
}

/**
 * Notices that this VM stood still, for example because its hypervisor paused it, and that another member has led etcd since then. A member
 * that led until then believes, when it wakes up, that all leases have expired. It tries to revoke 16 at a time, fails, and some 7 s later
 * hands the others to the new leader, which ends healthy sessions all over the cluster (`revokeExpiredLeases` in
 * server/etcdserver/server.go of 3.5). A restart makes the member forget them.
 */
export class Standstill extends Watch<StandstillOptions> {
  protected override readonly tickMs = TICK_MS;
  private seenMs = this.now();
  private wokeMs: number | undefined;
  private askedMs = -Infinity;
  private led = false;

  async tick(): Promise<void> {
    this.noteStandstill();
    if (this.wokeMs === undefined && this.now() - this.askedMs < ASK_MS) return;
    this.askedMs = this.now();
    const leads = await within(STATUS_MS, "etcd", this.o.leads()).catch(() => undefined);
    this.noteStandstill();
    if (leads === undefined || this.stopped) return;
    const isWaking = this.wokeMs !== undefined && this.now() - this.wokeMs < SETTLE_MS;
    if (isWaking && this.led && leads) return;
    if (isWaking && this.led) await this.restart();
    this.wokeMs = undefined;
    this.led = leads;
  }

  private noteStandstill(): void {
    const now = this.now();
    if (now - this.seenMs >= LONG_MS) this.wokeMs = now;
    this.seenMs = now;
  }

  private async restart(): Promise<void> {
    const { restartEtcd, mode, log } = this.o;
    const why = "VM pause detected and etcd leadership lost";
    if (mode?.() === "monitor") return log.warn(`would restart etcd: ${why}`);
    log.warn(`${why}; restarting the local etcd member`);
    await restartEtcd().catch((error: unknown) =>
      log.warn(`etcd could not be restarted: ${messageOf(error)}`),
    );
  }
}
