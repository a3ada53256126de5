import { predatesFirewall, withFirewallDefault } from "./firewall";
import type { ClusterSpec, ClusterSpecInput } from "./spec";

/** Defaults of 0.3.0 that a cluster was formed without. They would close its ports or restart it, so its operator has to opt in. */
export interface Predates {
  readonly firewall?: boolean;
  readonly resourceShares?: boolean;
}

export function predatesOf(spec: ClusterSpec): Predates {
  return { firewall: predatesFirewall(spec), resourceShares: spec.resourceShares === undefined };
}

/** For the spec that a program asks for. */
export function withNewDefaults(input: ClusterSpecInput, predates: Predates = {}): ClusterSpecInput {
  return withFirewallDefault(withShares(input, predates), predates.firewall);
}

/** For the spec that a cluster has now: its firewall settings haven't opted it in yet. */
export function withFormerDefaults(input: ClusterSpecInput, predates: Predates): ClusterSpecInput {
  return predates.firewall ? withShares(input, predates) : withNewDefaults(input, predates);
}

function withShares(input: ClusterSpecInput, predates: Predates): ClusterSpecInput {
  return predates.resourceShares ? input : { ...input, resourceShares: input.resourceShares ?? true };
}
