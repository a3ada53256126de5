import { pulsarHost } from "../../cluster/queue";
import type { Election, ElectionOptions } from "../election/election";
import type { Snapshot } from "../store/records";
import type { Holds } from "./containers/holds";
import type { Watchdog } from "./containers/watchdog";
import type { ClusterSnapshot } from "./snapshot";
import type { Tasks } from "./tasks";

const TTL_SECONDS = 15;
/** The host kills its Pulsar this long before the lease can expire. */
const MARGIN_MS = 5_000;
/** A daemon that has just started lets Pulsar run while the lease of the previous daemon expires. */
const GRACE_MS = 3 * TTL_SECONDS * 1_000;

export type Campaign = Pick<ElectionOptions, "ttlSeconds" | "marginMs" | "isEligible" | "onChange">;

export interface PulsarLeaseOptions {
  readonly self: string;
  readonly tasks: Tasks;
  readonly election: (campaign: Campaign) => Election;
  /** A quorum read. */
  readonly read: () => Promise<Snapshot>;
  readonly holds: Holds;
  readonly watchdog: Pick<Watchdog, "act">;
  readonly now: () => number;
}

/**
 * With automatic failover, Pulsar only runs while its host holds a lease in etcd, and Docker never starts it. A host that can't renew the
 * lease kills Pulsar before it expires, which prevents split brain. So this also applies while automatic actions are paused.
 */
export class PulsarLease {
  private readonly election: Election;
  private graceEndsMs: number;
  /** A term in which this peer was still the host: another one may have taken over while nobody held the lease. */
  private confirmed: string | undefined;
  /** Pulsar has to be started once it may run. */
  private isDue = true;

  constructor(private readonly options: PulsarLeaseOptions) {
    this.graceEndsMs = options.now() + GRACE_MS;
    this.election = options.election({
      ttlSeconds: TTL_SECONDS,
      marginMs: MARGIN_MS,
      isEligible: () => this.isHost(),
    });
    this.election.start();
  }

  get holds(): boolean {
    return this.confirmed !== undefined && this.confirmed === this.election.term();
  }

  tick(s: ClusterSnapshot): void {
    const { tasks, watchdog, holds } = this.options;
    const term = this.election.term();
    if (term !== undefined && term !== this.confirmed)
      tasks.run("Pulsar's lease", 0, () => this.confirm(term));
    const { phase } = s.containers?.components.find(({ service }) => service === "pulsar") ?? {};
    if (!this.holds && s.nowMs >= this.graceEndsMs) {
      // The first attempt doesn't rely on the last list of containers.
      if (phase !== "running" && this.isDue) return;
      this.isDue = true;
      const reason = "Pulsar's lease is lost, and another peer may start it";
      tasks.run("fencing Pulsar", 2_000, () => watchdog.act("pulsar", "fence", reason));
    } else if (this.holds && this.isDue && phase !== undefined) {
      const change = s.records?.change?.value.spec;
      if (s.stopped || (change && pulsarHost(change) !== s.self) || holds.why("pulsar")) return;
      this.isDue = false;
      if (phase === "exited") void watchdog.act("pulsar", "start", "this peer holds Pulsar's lease");
    }
  }

  /** Pulsar keeps running. The lease ends now, so that the next daemon needn't wait for it. */
  stop(): Promise<void> {
    return this.election.stop();
  }

  private async confirm(term: string): Promise<void> {
    if (!(await this.isHost())) return this.election.stepDown();
    this.confirmed = term;
    this.graceEndsMs = -Infinity;
  }

  private async isHost(): Promise<boolean> {
    const { spec } = await this.options.read();
    return spec !== undefined && pulsarHost(spec.value.spec) === this.options.self;
  }
}
