import { canonicalJson } from "../cluster/canonical";
import { FIREWALL_SETTINGS, hasFirewall, predatesFirewall } from "../cluster/firewall";
import type { ClusterSpec, Problem } from "../cluster/spec";
import { presentPeers } from "./queue";
import { stepOf, UNNOTICED, type ChangeStep } from "./step";
import { everyone } from "./text";
import { goesBack } from "./transition";
import type { Ends } from "./turnover";

const LINK = "our ports: ";
const CLOSED = "internal ports for peers only";
const OPEN = "open to anyone who can reach the peers";

/** A rollback has no such step, because it must also work on a host that can't load the rules: the daemons follow its commit. */
export function firewallStep(ends: Ends): ChangeStep | undefined {
  const { from, to } = ends;
  const why = FIREWALL_SETTINGS.flatMap((name) => {
    const [before, after] = [from, to].map(({ security }) => canonicalJson(security[name] ?? "not set"));
    return before === after ? [] : [`security.${name}: ${before} → ${after}`];
  });
  if (why.length === 0 || goesBack(ends) || !(hasFirewall(from) || hasFirewall(to))) return undefined;
  const reset = { ...UNNOTICED, detail: "connections that the rules don't admit are reset" };
  const impact = hasFirewall(to) ? reset : UNNOTICED;
  return stepOf({ kind: "firewall", title: firewallTitle(to), why, peers: presentPeers(ends), impact });
}

export function firewallTitle(spec: ClusterSpec): string {
  if (!hasFirewall(spec)) return `remove the firewall on ${everyone(spec)}: all ports are ${OPEN}`;
  return `load the firewall on ${everyone(spec)}: ${access(spec)}`;
}

/** The line about the firewall in a plan's `links`. */
export function firewallLink(spec: ClusterSpec): string {
  return LINK + (hasFirewall(spec) ? access(spec) : OPEN);
}

/** Whether a plan's `links` describe a cluster without the daemons' firewall. */
export function showsNoFirewall(links: readonly unknown[]): boolean {
  return !links.some((line) => String(line).startsWith(LINK + CLOSED));
}

function access({ security: { firewall, metricsNetworks = [] } }: ClusterSpec): string {
  const also = (networks?: readonly string[]): string => networks?.join(", ") ?? "everybody";
  return [
    CLOSED,
    `client ports for ${also(firewall?.clients)}`,
    `daemons for ${also(firewall?.operators) || "peers only"}`,
    ...(metricsNetworks.length > 0 ? [`metrics for ${also(metricsNetworks)}`] : []),
  ].join("; ");
}

/** For every plan of a cluster that is open without anybody having chosen that. */
export function openPortsWarnings(spec: ClusterSpec): Problem[] {
  if (!predatesFirewall(spec)) return [];
  const message =
    "anyone who can reach a peer can read and delete all data through Milvus' internal ports. To close them, set " +
    'security: { internalPorts: "closed" } (HCL: security = { internal_ports = "closed" }; without Terraform: milvus-onprem internal-ports closed); ' +
    '"open" keeps them open without this warning';
  return [{ severity: "warning", path: "security.internalPorts", message, lasting: true }];
}
