import type { VirtualIpStatus } from "../../../api/wire";
import { virtualAddress } from "../../../cluster/virtual-ip";
import type { Report } from "../network/report";
import type { ClusterSnapshot } from "../snapshot";

/** Time for the other peers' first reports to arrive. */
const FIRST_REPORTS_MS = 10_000;

type Reports = Pick<ClusterSnapshot, "spec" | "reports">;

/** What each peer reports about the address in this peer's spec. */
export function addressReports({ spec, reports }: Reports): [string, NonNullable<Report["virtualIp"]>][] {
  const address = virtualAddress(spec);
  return [...reports].flatMap(([peer, { virtualIp }]) =>
    virtualIp && virtualIp.address === address ? [[peer, virtualIp]] : [],
  );
}

/** Results of the peers that have checked the address. */
function checks(s: Reports): Map<string, boolean> {
  return new Map(
    addressReports(s).flatMap(([peer, { reachable }]) =>
      reachable === undefined ? [] : [[peer, reachable]],
    ),
  );
}

/** One peer that can't connect proves nothing: its own link may be broken. */
export function isUnreachable(s: Reports): boolean {
  const results = [...checks(s).values()];
  return results.length > 0 && !results.includes(true);
}

/** Undefined if the cluster has no virtual IP. */
export function virtualIpStatus(s: ClusterSnapshot): VirtualIpStatus | undefined {
  const { virtualIp: address } = s.spec;
  if (address === undefined) return undefined;
  const peer = addressReports(s).find(([, { holds }]) => holds)?.[0] ?? s.records?.virtualIp;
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
