import type { ClusterSpec } from "../../cluster/spec";
import { PeriodicTask, type PeriodicTaskOptions } from "../../util/periodic-task";
import type { EventSink } from "../supervisor/events";
import type { Firewall } from "./host-firewall";

/** How often the table is compared with the wanted rules while the specs stay the same. */
const COMPARE_MS = 5_000;

export interface FirewallReconcilerOptions extends PeriodicTaskOptions {
  readonly firewall: Firewall;
  /** The specs that the rules must cover; see firewallRules. Call `wake` when they may have changed. */
  readonly specs: () => readonly ClusterSpec[];
  readonly isPaused: () => boolean;
  readonly events: EventSink;
}

/** Keeps the firewall loaded, for example after `nft flush ruleset`. It also runs before this peer is a member. Nothing else loads it. */
export class FirewallReconciler extends PeriodicTask<FirewallReconcilerOptions> {
  protected override readonly tickMs = COMPARE_MS;
  private last = { specs: [] as readonly ClusterSpec[], atMs: -Infinity };

  async tick(): Promise<void> {
    const { firewall, isPaused, events } = this.options;
    const specs = this.options.specs();
    const isSame = specs.length === this.last.specs.length && specs.every((s, i) => s === this.last.specs[i]);
    if (isSame && (isPaused() || this.now() - this.last.atMs < 0.9 * COMPARE_MS)) return;
    this.last = { specs, atMs: this.now() };
    if (await firewall.enforce(specs))
      events.record("restore", "firewall", "its rules were changed or deleted");
  }
}
