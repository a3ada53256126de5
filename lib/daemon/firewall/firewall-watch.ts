import type { ClusterSpec } from "../../cluster/spec";
import type { Log } from "../../util/log";
import { Watch, type WatchOptions } from "../../util/watch";
import type { AlertSink } from "../alerts/alert";
import { firewallDown, firewallUp } from "../alerts/catalogue";
import { type Problem, Problems } from "../alerts/problems";
import type { Firewall } from "./host-firewall";

/** How often the table is compared with the wanted rules while the specs stay the same. */
const COMPARE_MS = 5_000;
/** A single failure may be a timeout on a busy VM. */
const PATIENCE_MS = 15_000;

export interface FirewallWatchOptions extends WatchOptions {
  readonly self: string;
  readonly firewall: Firewall;
  /** The specs that the rules must cover; see firewallRules. */
  readonly specs: () => readonly ClusterSpec[];
  readonly alerts: AlertSink;
  readonly log: Pick<Log, "warn">;
}

/** Keeps the firewall loaded, for example after `nft flush ruleset`. Nothing else in the daemon loads it. */
export class FirewallWatch extends Watch<FirewallWatchOptions> {
  protected override readonly tickMs = 250;
  private readonly problems = new Problems();
  private last = { specs: [] as readonly ClusterSpec[], atMs: -Infinity };

  async tick(): Promise<void> {
    const { self, firewall, alerts, log } = this.o;
    const specs = this.o.specs();
    const isSame = specs.length === this.last.specs.length && specs.every((s, i) => s === this.last.specs[i]);
    if (isSame && this.now() - this.last.atMs < COMPARE_MS) return;
    this.last = { specs, atMs: this.now() };
    if (await firewall.enforce(specs))
      log.warn("the firewall's rules were changed or deleted, and are restored");
    const down = (reason: string): Problem => ({
      key: self,
      patienceMs: PATIENCE_MS,
      begins: (ms) => firewallDown(self, ms, reason),
      ends: (ms) => firewallUp(self, ms),
    });
    const found = firewall.problem === undefined ? [] : [down(firewall.problem)];
    for (const alert of this.problems.update(found, this.now())) alerts.raise(alert);
  }
}
