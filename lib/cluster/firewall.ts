import type { ClusterSpec, ClusterSpecInput } from "./spec";

type Secured = Pick<ClusterSpec, "security">;

/** The settings in `security` that decide who is admitted. */
export const FIREWALL_SETTINGS = ["internalPorts", "metricsNetworks", "firewall"] as const;

/** Whether the daemons enforce a firewall. */
export function hasFirewall({ security }: Secured): boolean {
  return security.internalPorts === "closed";
}

/** Whether a release before 0.3.0 formed the cluster, and nobody has chosen since whether its internal ports are closed. */
export function predatesFirewall({ security }: Secured): boolean {
  return security.internalPorts === undefined;
}

/**
 * Closes the internal ports unless the input opts out. A cluster that `predates` the firewall may have clients on these ports, so it stays open
 * until its input has a setting of the firewall.
 */
export function withFirewallDefault<T extends Pick<ClusterSpecInput, "security">>(
  input: T,
  predates = false,
): T {
  const { internalPorts, firewall, metricsNetworks } = input.security ?? {};
  if (internalPorts !== undefined || (predates && !firewall && !metricsNetworks)) return input;
  return { ...input, security: { ...input.security, internalPorts: "closed" } };
}
