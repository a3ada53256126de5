import { isIPv6 } from "node:net";
import { nft } from "../../../util/nft";

/** An entry that isn't renewed expires after this many seconds, so a daemon that dies leaves nothing blocked. */
const LIFE_SECONDS = 5;

/** A table of our own: loading it replaces all of it, and leaves the rules of other firewalls alone. */
const TABLE = "inet milvus_onprem_silence";

/** Connections that this host resets, so that nothing waits for a timeout. */
export interface Blocked {
  /** Ports of the cluster on any peer. Never the daemon's, which shows whether a peer is back. */
  readonly ports: readonly number[];
  /** The port of Milvus' proxies. */
  readonly proxyPort: number;
  /** IP addresses for which all `ports` are blocked. */
  readonly unreachable: readonly string[];
  /** IP addresses for which the proxies' port stays open, so that the load balancer of a peer that is out of service keeps working. */
  readonly isolated: readonly string[];
  /** Ports of local components that can't serve. Load balancers then use another peer. Health checks on loopback still pass through. */
  readonly local: readonly number[];
  /** Local ports that only nginx must avoid, whose workers don't run as root. A daemon may be waiting there for a defragmentation. */
  readonly avoided: readonly number[];
}

/** Replaces the rules of the previous call. */
export async function blockConnections(blocked: Blocked): Promise<void> {
  await nft(ruleset(blocked));
}

/**
 * A connection is reset when it sends its next packet, even a retransmission. Both directions are blocked, because a peer is also a client
 * of this host's services. Sets are declared with `typeof`: nft up to 1.1.1, which the host may have, crashes when it lists a set that a
 * newer nft has declared with `type`.
 */
export function ruleset({ ports, proxyPort, unreachable, isolated, local, avoided }: Blocked): string {
  return `table ${TABLE}
delete table ${TABLE}
table ${TABLE} {
${addressSets("peers", unreachable)}
${addressSets("isolated", isolated)}
${set("local", "tcp dport", local)}
${set("avoided", "tcp dport", avoided)}
  chain input {
    type filter hook input priority -20; policy accept;
    ip daddr 127.0.0.0/8 accept
    tcp dport @local reject with tcp reset
  }
  chain output {
    type filter hook output priority -10; policy accept;
    ip daddr @peers4 jump refuse
    ip6 daddr @peers6 jump refuse
    tcp dport ${proxyPort} accept
    tcp sport ${proxyPort} accept
    ip daddr @isolated4 jump refuse
    ip6 daddr @isolated6 jump refuse
    ip daddr 127.0.0.0/8 accept
    oif lo tcp dport @avoided meta skuid != 0 reject with tcp reset
  }
  chain refuse {
    tcp dport { ${ports.join(", ")} } reject with tcp reset
    tcp sport { ${ports.join(", ")} } reject with tcp reset
  }
}
`;
}

function addressSets(name: string, addresses: readonly string[]): string {
  const [v4, v6] = [addresses.filter((ip) => !isIPv6(ip)), addresses.filter(isIPv6)];
  return `${set(`${name}4`, "ip daddr", v4)}\n${set(`${name}6`, "ip6 daddr", v6)}`;
}

function set(name: string, type: string, members: readonly (string | number)[]): string {
  const elements = [...new Set(members)].map((member) => `${member} timeout ${LIFE_SECONDS}s`).join(", ");
  return `  set ${name} { typeof ${type}; flags timeout; ${elements && `elements = { ${elements} }; `}}`;
}
