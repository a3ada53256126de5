import type { ClusterSpec, Problem } from "../spec";
import { unknownAddress } from "../unknown-address";
import { checkAddress, checkNetwork, isIp, isIPv6 } from "../validators";
import { parseVirtualIp, type VirtualIp } from "../virtual-ip";
import { errorIf, warning } from "./problem";

export function checkVirtualIp({ virtualIp, peers }: Pick<ClusterSpec, "virtualIp" | "peers">): Problem[] {
  if (virtualIp === undefined) return [];
  const problem = problemOf(virtualIp, peers);
  return problem === undefined ? otherNetwork(virtualIp, peers) : errorIf("virtualIp", problem);
}

/** Only a warning, because the VMs may have a second interface in that network. The apply checks that on each VM. */
function otherNetwork(virtualIp: string, peers: ClusterSpec["peers"]): Problem[] {
  const { address, bits } = parseVirtualIp(virtualIp);
  if (isIPv6(address)) return [];
  const networkOf = (ip: string): number => Math.floor(numberOf(ip) / 2 ** (32 - bits));
  const known = peers.filter(
    (peer, i) => isIp(peer.address) && peer.address !== unknownAddress(i, virtualIp),
  );
  const outside = known.find((peer) => networkOf(peer.address) !== networkOf(address));
  if (!outside) return [];
  const message = `${outside.name} (${outside.address}) is not in the network of ${virtualIp}; unless it has a second interface there, it can't hold the address`;
  return [warning("virtualIp", message)];
}

const numberOf = (ipv4: string): number => ipv4.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);

function problemOf(text: string, peers: ClusterSpec["peers"]): string | undefined {
  if (checkNetwork(text) !== undefined)
    return `"${text}" is not an address with its prefix length; an example is 10.0.0.10/24`;
  const ip = parseVirtualIp(text);
  const { address } = ip;
  const wrong = checkAddress(address);
  if (wrong !== undefined) return wrong;
  if (namesNoHost(ip)) return `${text} is a network's own address or its broadcast address; use another one`;
  const holder = peers.find((peer) => peer.address === address);
  if (holder) return `${address} is the address of ${holder.name}; use one that no machine has`;
  const other = peers.find((peer) => isIp(peer.address) && isIPv6(peer.address) !== isIPv6(address));
  if (!other) return undefined;
  const [own, theirs] = isIPv6(address) ? ["IPv6", "IPv4"] : ["IPv4", "IPv6"];
  return `${address} is an ${own} address, and ${other.name} has an ${theirs} one; use the same kind for both`;
}

/** The first address of an IPv4 network is its own, and the last one is for broadcasts. A prefix of 31 bits has neither. */
function namesNoHost({ address, bits }: VirtualIp): boolean {
  if (isIPv6(address) || bits > 30) return false;
  const number = numberOf(address);
  const size = 2 ** (32 - bits);
  return number % size === 0 || number % size === size - 1;
}
