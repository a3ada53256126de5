import type { VirtualIpStatus } from "../../../api/wire";
import type { ClusterSnapshot } from "../snapshot";

/** Time for the other peers' first reports to arrive. */
const FIRST_REPORTS_MS = 10_000;

/** Results of the peers that have checked the address. */
function checks({ reports }: Pick<ClusterSnapshot, "reports">): Map<string, boolean> {
  const found = [...reports].map(([peer, { virtualIp }]) => [peer, virtualIp?.reachable] as const);
  return new Map(found.filter((entry): entry is [string, boolean] => entry[1] !== undefined));
}

/** One peer that can't connect proves nothing: its own link may be broken. */
export function isUnreachable(s: Pick<ClusterSnapshot, "reports">): boolean {
  const results = [...checks(s).values()];
  return results.length > 0 && !results.includes(true);
}

/** Undefined if the cluster has no virtual IP. */
export function virtualIpStatus(s: ClusterSnapshot): VirtualIpStatus | undefined {
  const { virtualIp: address } = s.spec;
  if (address === undefined) return undefined;
  const peer = [...s.reports].find(([, { virtualIp }]) => virtualIp?.holds)?.[0] ?? s.records?.virtualIp;
  const checked = checks(s);
  if (s.stopped) return { address, peer };
  if (isUnreachable(s)) {
    const who = [...checked.keys()].sort().join(", ");
    const error = peer === undefined ? "no peer has it" : `${who} can't connect to it at ${peer}`;
    return { address, peer, reachable: false, error };
  }
  // Nobody checks it in a cluster of one, or while all other daemons are down or older than 0.3.0.
  const isAlone = s.spec.peers.length === 1 || (s.reports.size === 1 && s.uptimeMs > FIRST_REPORTS_MS);
  return { address, peer, reachable: checked.size > 0 || (isAlone && peer === s.self) || undefined };
}
