/**
 * Placeholder for the address of the peer at `index`, while only Terraform can know it. It is of the virtual IP's address family, because
 * both must match, and from a reserved range: RFC 3849 for IPv6, 198.18.0.0/15 (RFC 2544) for IPv4.
 */
export function unknownAddress(index: number, virtualIp: string | undefined): string {
  const n = index + 1;
  if (virtualIp === undefined || virtualIp.includes(":")) return `2001:db8::${n.toString(16)}`;
  return `198.19.${255 - (n >> 8)}.${n & 255}`;
}
