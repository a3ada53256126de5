import type { Command } from "commander";
import type { SpecReply } from "../../api/wire";
import { hostPort } from "../../cluster/host";
import type { ClusterSpec, PeerSpec } from "../../cluster/spec";
import { poolWith } from "../../cluster/pool";
import { rolesOf } from "../../cluster/roles";
import { clientEndpoint } from "../../cluster/virtual-ip";
import { clusterCommand } from "../cluster-command";
import { EXIT } from "../exit";
import { print } from "../output";
import { table } from "../table";

/** Addresses of one peer. */
interface PeerUrls {
  readonly peer: string;
  readonly address: string;
  /** host:port for Milvus' clients. */
  readonly loadBalancer: string;
  readonly daemon: string;
  readonly apiDocs: string;
  /** Only on the peer's loopback interface: reach it through `ssh -L`. */
  readonly minioConsole?: string;
  /** /metrics of each of Milvus' roles, by role. */
  readonly metrics: Readonly<Record<string, string>>;
}

export function addUrls(program: Command): void {
  const command = program
    .command("urls")
    .description("list the addresses for clients, the daemons' API, MinIO's console and Milvus' metrics");
  clusterCommand(command, async ({ cluster, o }) => {
    const reply = await cluster.ask((client) => client.spec());
    const virtualIp = reply.spec.virtualIp === undefined ? undefined : clientEndpoint(reply.spec);
    print(o.output, { virtualIp, peers: urlsOf(reply) }, urlsText);
    return EXIT.ok;
  });
}

export function urlsOf({ spec }: Pick<SpecReply, "spec">): PeerUrls[] {
  return spec.peers.map((peer) => {
    const daemon = `https://${hostPort(peer.address, spec.ports.daemon)}`;
    return {
      peer: peer.name,
      address: peer.address,
      loadBalancer: hostPort(peer.address, spec.ports.lb),
      daemon,
      apiDocs: `${daemon}/docs`,
      ...(poolWith(spec, peer.name) && {
        minioConsole: `https://127.0.0.1:${spec.ports.minioConsole}`,
      }),
      metrics: metricsOf(spec, peer),
    };
  });
}

function metricsOf(spec: ClusterSpec, peer: PeerSpec): Record<string, string> {
  const urls = rolesOf(spec, peer).map(({ name, metricsIndex }) => {
    const port = spec.ports.milvusMetricsBase + metricsIndex;
    return [name, `http://${hostPort(peer.address, port)}/metrics`];
  });
  return Object.fromEntries(urls) as Record<string, string>;
}

interface Urls {
  /** host:port for Milvus' clients, whichever peer has the address. */
  readonly virtualIp?: string;
  readonly peers: readonly PeerUrls[];
}

function urlsText({ virtualIp, peers }: Urls): string {
  const rows = peers.flatMap((p) => {
    const offers = [
      ["Milvus (load balancer)", p.loadBalancer],
      ["console and daemon API", p.daemon],
      ["daemon API, documentation", p.apiDocs],
      ...(p.minioConsole ? [["MinIO console (on the peer)", p.minioConsole]] : []),
      ...Object.entries(p.metrics).map(([role, url]) => [`metrics of ${role}`, url]),
    ];
    return offers.map(([what, url], i) => [i === 0 ? p.peer : "", what!, url!]);
  });
  const shared = virtualIp === undefined ? [] : [["any", "Milvus (virtual IP)", virtualIp]];
  return table(["peer", "what", "where"], [...shared, ...rows]);
}
