import { ETCD_METRICS_PORT } from "../../cluster/ports";
import type { Http } from "../../util/http";
import { within } from "../../util/wait";

const HEALTH_TIMEOUT_MS = 1_000;
/** Milvus notices when its connections to etcd end, so a member that is merely slow keeps them. */
const MISSES = 3;
/** A full database does not count, because the other members have no free space either. */
const HEALTH = `http://127.0.0.1:${ETCD_METRICS_PORT}/health?exclude=NOSPACE`;
const STATUS_TIMEOUT_MS = 2_000;
/** The leases of Milvus' roles outlast a shorter pause. */
const PAUSE_MS = 5_000;
/** For how long a successful check shows that the member leads. Under load, checks can time out for minutes. */
const LED_MS = 15_000;
/** Time for a member to learn that another one leads now. */
const SETTLE_MS = 5_000;

export interface LocalEtcdOptions {
  readonly http: Pick<Http, "get">;
  /** Resolves if any member serves a quorum read. */
  readonly quorumRead: () => Promise<unknown>;
  /** Whether the local member believes that it leads. */
  readonly leads: () => Promise<boolean>;
  readonly now: () => number;
  /** Total time in which the daemon has run, or waited for a CPU. */
  readonly runnableMs: () => number;
}

/** Two ways in which the local etcd member harms Milvus although the other members are healthy. */
export class LocalEtcd {
  /** At the last check. */
  led = false;
  private checkedMs = -Infinity;
  private missed = 0;
  private runnableMs = 0;
  /** When the VM resumed, if the member led before and hasn't been checked since. */
  private resumedMs: number | undefined;

  constructor(private readonly options: LocalEtcdOptions) {}

  /** For example because its disk stalls. The load balancer through which Milvus reaches etcd can't tell: the member's port is open. */
  get isLagging(): boolean {
    return this.missed >= MISSES;
  }

  get isSuspect(): boolean {
    return this.missed > 0;
  }

  get isResuming(): boolean {
    return this.resumedMs !== undefined;
  }

  async checkHealth(): Promise<void> {
    const { http, quorumRead } = this.options;
    const succeeds = (work: Promise<unknown>): Promise<boolean> => work.then(Boolean, () => false);
    const isHealthy = await succeeds(
      http.get(HEALTH, HEALTH_TIMEOUT_MS).then(({ status }) => status === 200),
    );
    // During an election no member is healthy, and another one would serve Milvus no better.
    this.missed = !isHealthy && (await succeeds(quorumRead().then(() => true))) ? this.missed + 1 : 0;
  }

  /** The supervisor's loop has not run for this long. That is no VM pause if the daemon was busy or starved of CPU meanwhile. */
  noteStall(ms: number): void {
    const before = this.runnableMs;
    this.runnableMs = this.options.runnableMs();
    const nowMs = this.options.now();
    const ledBefore = this.led && nowMs - ms - this.checkedMs <= LED_MS;
    if (ledBefore && ms - (this.runnableMs - before) >= PAUSE_MS) this.resumedMs = nowMs;
  }

  /**
   * Returns true if the member must be restarted. One that led when its VM was paused believes on resuming that all leases have expired.
   * About 7 s later it has the new leader revoke them, which ends healthy sessions all over the cluster (`revokeExpiredLeases` in
   * server/etcdserver/server.go of 3.5). A restart makes it forget them.
   */
  async checkLeadership(): Promise<boolean> {
    const { resumedMs } = this;
    const leads = await within(STATUS_TIMEOUT_MS, "etcd", this.options.leads()).catch(() => undefined);
    if (resumedMs !== this.resumedMs) return false;
    const isSettling = resumedMs !== undefined && this.options.now() - resumedMs < SETTLE_MS;
    if (isSettling && leads !== false) return false;
    this.resumedMs = undefined;
    if (leads !== undefined) [this.led, this.checkedMs] = [leads, this.options.now()];
    return isSettling;
  }
}
