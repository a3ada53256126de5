import dashboards from "./dashboards.json";
import { alertRules, scalar } from "./rules";

export interface MonitoringOptions {
  /**
   * Absolute path at which Prometheus finds `token` and `ca.crt`.
   * @default - /etc/prometheus/milvus-NAME
   */
  readonly directory?: string;
}

export interface MonitoredCluster {
  readonly name: string;
  /** host:port of every daemon. */
  readonly endpoints: readonly string[];
  readonly caCertPem: string;
  /** Read-only. */
  readonly token: string;
}

/** Daemons that Prometheus asks for its targets. It drops duplicate targets, so one that responds is enough. */
const SEEDS = 3;

/** What Prometheus and Grafana need, by file name. Terraform gets them as strings, so none may contain its `${` or `%{`. */
export function monitoringFiles(
  cluster: MonitoredCluster,
  o: MonitoringOptions = {},
): Record<string, string> {
  const { name, endpoints, caCertPem, token } = cluster;
  const boards = Object.entries(dashboards).map(([file, board]) => [file, JSON.stringify(board, null, 2)]);
  return {
    "scrape.yml": scrapeConfig(cluster, o.directory ?? `/etc/prometheus/milvus-${name}`),
    "rules.yml": alertRules(name, endpoints[0]!),
    "ca.crt": caCertPem,
    token,
    ...(Object.fromEntries(boards) as Record<string, string>),
  };
}

function scrapeConfig({ name, endpoints }: MonitoredCluster, directory: string): string {
  // Service discovery in Prometheus 2.42 has no default for the type.
  const credentials = [
    `authorization: { type: Bearer, credentials_file: ${scalar(`${directory}/token`)} }`,
    `tls_config: { ca_file: ${scalar(`${directory}/ca.crt`)} }`,
  ];
  const discovery = (endpoint: string): string[] => [
    `  - url: ${scalar(`https://${endpoint}/targets`)}`,
    ...["refresh_interval: 30s", ...credentials].map((line) => `    ${line}`),
  ];
  const job = [
    "scrape_interval: 15s",
    "scheme: https",
    ...credentials,
    "http_sd_configs:",
    ...endpoints.slice(0, SEEDS).flatMap(discovery),
  ];
  return `scrape_configs:\n  - job_name: milvus-${name}\n${job.map((line) => `    ${line}\n`).join("")}`;
}
