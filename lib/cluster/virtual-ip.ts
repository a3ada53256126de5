import { predatesFirewall } from "./firewall";
import { hostPort } from "./host";
import type { ClusterSpec } from "./spec";

/** An address that moves between peers, and the prefix length of its network. */
export interface VirtualIp {
  readonly address: string;
  readonly bits: number;
}

/** `10.0.0.10/24` as its parts. */
export function parseVirtualIp(text: string): VirtualIp {
  const [address = "", bits] = text.split("/");
  return { address, bits: Number(bits) };
}

/** The virtual IP of a cluster, if it has one, without the prefix length. */
export function virtualAddress({ virtualIp }: Pick<ClusterSpec, "virtualIp">): string | undefined {
  return virtualIp === undefined ? undefined : parseVirtualIp(virtualIp).address;
}

/**
 * Whether nginx listens on the virtual IP. Before 0.3.0, DNAT forwarded it instead. nginx must restart to switch, so older clusters keep
 * DNAT until their operator chooses a firewall setting.
 */
export function listensOnVirtualIp(spec: Pick<ClusterSpec, "virtualIp" | "security">): boolean {
  return spec.virtualIp !== undefined && !predatesFirewall(spec);
}

/** `host:port` where clients connect: the virtual IP, or the first peer if there is none. */
export function clientEndpoint(spec: ClusterSpec): string {
  return hostPort(virtualAddress(spec) ?? spec.peers[0]!.address, spec.ports.lb);
}
