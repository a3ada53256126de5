import { portsOf, type PortUse } from "../cluster/ports";
import type { ClusterSpec } from "../cluster/spec";
import { isIPv6 } from "../cluster/validators";

export const NFTABLES_CONF = "nftables.conf";

/** A table of our own: loading it replaces all of it, and leaves the rules of other firewalls alone. */
export const FIREWALL_TABLE = "inet milvus_onprem";

/** Lower than that of the host's own tables, so that ours filter first. */
const PRIORITY = -10;

/**
 * The firewall of one peer. It only filters the cluster's TCP ports. During a change there are several `specs`: the rules cover the ports of
 * all, and admit the networks of the last one. `peers` are the addresses that may connect to every port.
 *
 * Connections are reset, not dropped, so that the preflight check of a new VM can tell these rules from a firewall in the network.
 */
export function firewallRules(specs: readonly ClusterSpec[], self: string, peers: readonly string[]): string {
  const uses = specs.flatMap((spec) => portsOf(spec, self));
  return `#!/usr/sbin/nft -f
define ours = ${portSet(uses.map(({ port }) => port))}

table ${FIREWALL_TABLE}
delete table ${FIREWALL_TABLE}

table ${FIREWALL_TABLE} {
  chain input {
    type filter hook input priority ${PRIORITY}; policy accept;
    tcp dport != $ours accept
    iif lo accept
    ct direction reply accept
    ${[...from(peers, "accept"), ...exceptions(specs.at(-1)!, uses)].join("\n    ")}
    tcp dport $ours counter reject with tcp reset
  }
}
`;
}

/** Rules for the ports that others than the peers may connect to. */
function exceptions({ security }: ClusterSpec, uses: readonly PortUse[]): string[] {
  const { firewall, metricsNetworks = [] } = security;
  const accept = (...paths: string[]): string => {
    const ports = uses.filter(({ path }) => paths.includes(path ?? "")).map(({ port }) => port);
    return `tcp dport ${portSet(ports)} accept`;
  };
  return [
    ...from(firewall?.clients, accept("ports.lb", "ports.milvusRest")),
    ...from(firewall?.operators, accept("ports.daemon")),
    ...from(metricsNetworks, accept("ports.milvusMetricsBase", "ports.daemon")),
  ];
}

function portSet(ports: readonly number[]): string {
  return `{ ${[...new Set(ports)].sort((a, b) => a - b).join(", ")} }`;
}

/** One rule for IPv4 and one for IPv6. Without `sources`, the rule applies to all. */
function from(sources: readonly string[] | undefined, rule: string): string[] {
  if (!sources) return [rule];
  const address = (source: string): string => source.split("/")[0]!;
  const unique = [...new Set(sources)];
  const v6 = unique.filter((source) => isIPv6(address(source)));
  const v4 = unique.filter((source) => !isIPv6(address(source)));
  return [
    ...(v4.length > 0 ? [`ip saddr { ${v4.join(", ")} } ${rule}`] : []),
    ...(v6.length > 0 ? [`ip6 saddr { ${v6.join(", ")} } ${rule}`] : []),
  ];
}
