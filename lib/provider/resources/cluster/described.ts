import type { ContextExport } from "../../../api/credentials";
import { newReadToken, tokenSha256 } from "../../../api/token";
import type { FormRequest, StatusReply } from "../../../api/wire";
import { canonicalJson } from "../../../cluster/canonical";
import { DEFAULT_PORTS } from "../../../cluster/defaults";
import { hostPort } from "../../../cluster/host";
import type { ClusterSpec } from "../../../cluster/spec";
import { clientEndpoint } from "../../../cluster/virtual-ip";
import { readTokenSeal } from "../../../daemon/identity/secrets";
import { links, summary } from "../../../plan/summary";
import { shownOnce, type ShownFiles } from "../../../plan/shown-files";
import { renderAll } from "../../../render";
import type { ClusterAccess } from "../objects/access";
import type { ClusterModel } from "./schema";
import { clusterSecrets } from "./secrets";

type Described = Pick<ClusterModel, "drift" | "endpoint" | "endpoints" | "resilience" | "links" | "rendered">;

/** Attributes that follow from the spec alone, if no peer has drifted from it. */
export function described(spec: ClusterSpec): Described {
  return {
    endpoint: clientEndpoint(spec),
    endpoints: endpointsOf(spec),
    resilience: summary(spec),
    links: links(spec),
    drift: [],
    rendered: rendered(spec),
  };
}

/** Every file of every peer, as a plan shows it. */
export function rendered(spec: ClusterSpec): ShownFiles {
  return shownOnce(renderAll(spec));
}

/** host:port of every peer's load balancer. */
export function endpointsOf(spec: ClusterSpec): string[] {
  return spec.peers.map(({ address }) => hostPort(address, spec.ports.lb));
}

/** Secrets that every member gets with the spec. */
export function knownOf(m: ClusterModel): Omit<FormRequest, "spec" | "restoreFrom" | "allowUnencrypted"> {
  return {
    secrets: clusterSecrets(m),
    registryAuth: m.registry_auth ?? undefined,
    alertWebhookUrl: m.alert_webhook_url ?? undefined,
  };
}

/** Attributes that only the daemons know. */
export function seen(status: StatusReply): Pick<ClusterModel, "leader" | "generation" | "status"> {
  return {
    leader: status.leader?.peer ?? null,
    generation: status.cluster?.generation ?? null,
    status: status.health,
  };
}

export const ACCESS_INPUTS = [
  "cluster_id",
  "version",
  "peers",
  "ports",
  "ca_cert_pem",
  "token",
  "restore_from",
] as const;
type AccessInputs = Pick<ClusterModel, Exclude<(typeof ACCESS_INPUTS)[number], "restore_from">> &
  Partial<ClusterModel>;

export function accessText(m: AccessInputs): string {
  const { cluster_id: id, version, peers, ca_cert_pem: caPem, token } = m;
  const daemonPort = m.ports?.daemon ?? DEFAULT_PORTS.daemon;
  return canonicalJson({
    id,
    version,
    peers,
    caPem,
    token,
    daemonPort,
    isRestored: Boolean(m.restore_from),
  } satisfies ClusterAccess);
}

/** Attributes that are derived from the cluster's token. */
export function accessOf(
  m: AccessInputs & Pick<ClusterModel, "name" | "pulsar_token_key">,
): Pick<ClusterModel, "access" | "context" | "read_token"> {
  const port = m.ports?.daemon ?? DEFAULT_PORTS.daemon;
  const context: ContextExport = {
    name: m.name,
    endpoints: m.peers.map(({ address }) => hostPort(address, port)),
    caCertPem: m.ca_cert_pem,
    token: m.token,
  };
  const seal =
    m.pulsar_token_key && readTokenSeal({ pulsarTokenKey: m.pulsar_token_key }, tokenSha256(m.token));
  return {
    access: accessText(m),
    context: JSON.stringify(context),
    read_token: seal ? newReadToken(m.ca_cert_pem, seal) : null,
  };
}
