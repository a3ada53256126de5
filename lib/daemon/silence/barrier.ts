import { isIPv6 } from "node:net";
import { nft } from "../../util/nft";

/** An entry that isn't renewed expires after this many seconds, so a daemon that dies leaves nothing blocked. */
const LIFE_SECONDS = 5;

/** A table of our own: loading it replaces all of it, and leaves the rules of other firewalls alone. */
const TABLE = "inet milvus_onprem_silence";

export interface BarrierPorts {
  /** Ports of the cluster on any peer. Not the daemon's, which is never blocked, because it shows whether a peer is back. */
  readonly ours: readonly number[];
  /** Port at which etcd serves its clients. */
  readonly etcd: number;
}

/** Connections of this host to these addresses are reset, so that nothing waits for a machine that doesn't answer. */
export interface Blocked {
  /** IP addresses of silent peers. */
  readonly peers: readonly string[];
  /** Address of this host while its own member of etcd hangs. */
  readonly ownEtcd?: string;
}

/** Resets connections of this host, by nftables. Each call replaces the rules of the one before. */
export async function blockConnections(ports: BarrierPorts, blocked: Blocked): Promise<void> {
  await nft(ruleset(ports, blocked));
}

/**
 * A connection is reset when it sends its next packet, even if that only repeats an earlier one. Both directions are blocked, because a
 * peer is also a client of this host's services. Sets are declared with `typeof`: nft up to 1.1.1, which the host may have, crashes when it
 * lists a set that a newer nft has declared with `type`.
 */
export function ruleset({ ours, etcd }: BarrierPorts, { peers, ownEtcd }: Blocked): string {
  const v4 = peers.filter((address) => !isIPv6(address));
  const v6 = peers.filter((address) => isIPv6(address));
  const own = ownEtcd === undefined ? [] : [ownEtcd];
  return `table ${TABLE}
delete table ${TABLE}
table ${TABLE} {
  set peers4 { typeof ip daddr; flags timeout; ${elements(v4)}}
  set peers6 { typeof ip6 daddr; flags timeout; ${elements(v6)}}
  set etcd4 { typeof ip daddr; flags timeout; ${elements(own.filter((address) => !isIPv6(address)))}}
  set etcd6 { typeof ip6 daddr; flags timeout; ${elements(own.filter((address) => isIPv6(address)))}}
  chain output {
    type filter hook output priority -10; policy accept;
    ip daddr @etcd4 tcp dport ${etcd} reject with tcp reset
    ip6 daddr @etcd6 tcp dport ${etcd} reject with tcp reset
    ip daddr @peers4 jump refuse
    ip6 daddr @peers6 jump refuse
  }
  chain refuse {
    tcp dport { ${ours.join(", ")} } reject with tcp reset
    tcp sport { ${ours.join(", ")} } reject with tcp reset
  }
}
`;
}

function elements(addresses: readonly string[]): string {
  if (addresses.length === 0) return "";
  return `elements = { ${addresses.map((address) => `${address} timeout ${LIFE_SECONDS}s`).join(", ")} }; `;
}
