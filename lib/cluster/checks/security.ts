import { canRestrictClients } from "../etcd";
import type { Family } from "../families";
import type { ClusterSpec, Problem } from "../spec";
import { error, warning } from "./problem";

export function checkSecurity(spec: ClusterSpec, family: Family | undefined): Problem[] {
  const { security, mode } = spec;
  const { authentication, internalTls, firewall } = security;
  return [
    ...(security.clientTls === "mutual" && !canRestrictClients(spec) ? [etcdAcceptsClients(spec)] : []),
    ...(authentication
      ? []
      : [
          warning(
            "security.authentication",
            "anyone who can reach the client port can read and write everything; leave authentication on",
          ),
        ]),
    ...(internalTls && family && !family.internalTls
      ? [
          error(
            "security.internalTls",
            `Milvus ${family.line} has no TLS between its roles; use 2.5 or later, or a separate network`,
          ),
        ]
      : []),
    ...(internalTls && mode === "standalone"
      ? [
          error(
            "security.internalTls",
            "a standalone process has no connections to other roles; remove internalTls",
          ),
        ]
      : []),
    ...rulesWithoutFirewall(spec),
    ...(firewall?.clients.length === 0
      ? [
          error(
            "security.firewall.clients",
            "it is empty, so no client could connect to the load balancer; name a network, such as 10.0.0.0/8",
          ),
        ]
      : []),
  ];
}

function rulesWithoutFirewall({ security }: ClusterSpec): Problem[] {
  if (security.internalPorts !== "open") return [];
  const message =
    'it has no effect, because internalPorts: "open" turns the firewall off; remove one of the two';
  const rules = (["firewall", "metricsNetworks"] as const).filter((name) => security[name] !== undefined);
  return rules.map((name) => error(`security.${name}`, message));
}

function etcdAcceptsClients({ images }: ClusterSpec): Problem {
  return warning(
    "images.etcd",
    `by its tag, ${images.etcd} may give full access to a Milvus client whose certificate has the name of a peer, or "root"; ` +
      "use an image of etcd 3.5.15 or later, tagged with its version",
  );
}
