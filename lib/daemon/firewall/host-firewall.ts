import { canonicalJson } from "../../cluster/canonical";
import { FIREWALL_SETTINGS, hasFirewall, predatesFirewall } from "../../cluster/firewall";
import { sameSpec } from "../../cluster/same";
import type { ClusterSpec } from "../../cluster/spec";
import { FIREWALL_TABLE, firewallRules } from "../../render/nftables";
import { nft, NO_SUCH_TABLE } from "../../util/nft";
import { PeerAddresses } from "../../util/peer-addresses";
import { messageOf, until } from "../../util/wait";

/** Several ticks of FirewallReconciler. */
const LOAD_MS = 20_000;

export type Firewall = Pick<HostFirewall, "enforce" | "problem" | "untilEnforced" | "remove">;

/** The cluster's nftables table on this VM. It stays loaded while the daemon restarts. */
export class HostFirewall {
  /** Why the rules that the last `enforce` wanted are not loaded. */
  problem: string | undefined;
  private specs: readonly ClusterSpec[] = [];
  /** The rules that were loaded last, and how nft listed the table then. */
  private loaded: { readonly rules: string; readonly listing: string } | undefined;
  private isRemoved = false;

  constructor(
    private readonly self: string,
    private readonly run = nft,
    private readonly addresses = new PeerAddresses(),
  ) {}

  /** Makes the table match the specs (see firewallRules). Never throws. Returns true if somebody else had changed or deleted it. */
  async enforce(specs: readonly ClusterSpec[]): Promise<boolean> {
    let isRestored = false;
    try {
      if (hasFirewall(specs.at(-1)!)) isRestored = await this.load(specs);
      else if (!this.isRemoved && !isLoadedByHost(specs.at(-1)!)) await this.remove();
      this.problem = undefined;
    } catch (error) {
      this.problem = messageOf(error);
    }
    this.specs = specs;
    return isRestored;
  }

  /** Waits until `enforce` has succeeded for specs that include this one, and admit whom it admits. */
  async untilEnforced(spec: ClusterSpec, signal: AbortSignal): Promise<void> {
    const missing = async (): Promise<string | undefined> => {
      const isCovered = this.specs.some((one) => sameSpec(one, spec));
      if (!isCovered || settingsOf(this.specs.at(-1)!) !== settingsOf(spec))
        return "the daemon has not seen the change in etcd";
      const advice = `fix that, or roll back and set security.internalPorts to "open" to use your own firewall`;
      return this.problem && `${this.problem}; ${advice}`;
    };
    await until(missing, { what: `the firewall on ${this.self}`, deadlineMs: LOAD_MS, everyMs: 50, signal });
  }

  /** Also succeeds on a host without nftables. */
  async remove(): Promise<void> {
    await this.run(`delete table ${FIREWALL_TABLE}\n`).catch((error: unknown) => {
      if (!new RegExp(NO_SUCH_TABLE).test(messageOf(error))) throw error;
    });
    this.loaded = undefined;
    this.isRemoved = true;
    this.specs = [];
  }

  private async load(specs: readonly ClusterSpec[]): Promise<boolean> {
    const peers = await this.addresses.of(specs.flatMap((spec) => spec.peers.map(({ address }) => address)));
    const rules = firewallRules(specs, this.self, peers);
    const isCurrent = this.loaded?.rules === rules;
    if (isCurrent && this.loaded!.listing === (await this.listing().catch(() => ""))) return false;
    this.isRemoved = false;
    await this.run(rules);
    this.loaded = { rules, listing: await this.listing() };
    return isCurrent;
  }

  private listing(): Promise<string> {
    return this.run(`list table ${FIREWALL_TABLE}\n`);
  }
}

const settingsOf = ({ security }: ClusterSpec): string =>
  canonicalJson(FIREWALL_SETTINGS.map((name) => security[name] ?? null));

/** Before 0.3.0, users loaded the rules of `security.firewall` themselves, into the same table. */
function isLoadedByHost(spec: ClusterSpec): boolean {
  return predatesFirewall(spec) && spec.security.firewall !== undefined;
}
