import type { OperationStatus, PeerStatus, ServiceStatus } from "../../api/wire";

/** It is enough if one load balancer works. Peers that don't know, or can't be reached, are ignored. */
export function clusterService(peers: readonly PeerStatus[]): ServiceStatus | undefined {
  const known = peers.flatMap(({ reachable, service }) => (reachable && service ? [service] : []));
  if (known.length === 0) return undefined;
  return { reads: best(known.map(({ reads }) => reads)), writes: best(known.map(({ writes }) => writes)) };
}

/** An outage begins when the last load balancer stops working. */
function best(all: readonly OperationStatus[]): OperationStatus {
  if (all.some(({ ok }) => ok)) return { ok: true };
  const ends = all.flatMap(({ since }) => since ?? []).sort();
  return { ok: false, since: ends.at(-1) };
}
