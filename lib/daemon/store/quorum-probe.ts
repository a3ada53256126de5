import { messageOf } from "../../util/wait";
import { PeriodicTask, type PeriodicTaskOptions } from "../../util/periodic-task";

export interface QuorumProbeOptions extends PeriodicTaskOptions {
  /** One cheap read that needs a majority. */
  readonly probe: () => Promise<unknown>;
  /** One sentence when etcd stops answering, and one when it answers again; none before it has come up. */
  readonly onChange: (sentence: string) => void;
}

/** Whether a majority of etcd answers this peer. */
export class QuorumProbe extends PeriodicTask<QuorumProbeOptions> {
  protected override readonly tickMs = 2_000;
  private heardMs = this.now();
  private failing: string | undefined;
  private hasAnswered = false;

  /** How long etcd has not answered, and why. Names no address, because anybody may read it in /health. */
  get trouble(): { readonly reason: string; readonly sinceMs: number } | undefined {
    if (this.failing === undefined) return undefined;
    return { reason: this.failing, sinceMs: this.now() - this.heardMs };
  }

  async tick(): Promise<void> {
    const sentMs = this.now();
    try {
      await this.options.probe();
    } catch (error) {
      return this.missed(messageOf(error));
    }
    const silent = Math.round((sentMs - this.heardMs) / 1000);
    if (this.hasAnswered && this.failing) this.options.onChange(`etcd responds again, after ${silent} s`);
    this.heardMs = sentMs;
    this.hasAnswered = true;
    this.failing = undefined;
  }

  private missed(message: string): void {
    // If a member is up but has no majority, reads time out, or it says that there is no leader.
    const hasNoQuorum = /deadline|timed out|no leader|leader changed/i.test(message);
    const reason = hasNoQuorum ? "quorum lost or unreachable" : "no member responds";
    if (this.hasAnswered && !this.failing)
      this.options.onChange(`etcd does not respond (${reason}): ${message}`);
    this.failing = reason;
  }
}
