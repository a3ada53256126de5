import { hasFirewall } from "../cluster/firewall";
import { peerOf } from "../cluster/host";
import { oncePerPeer } from "../cluster/once";
import { poolWith } from "../cluster/pool";
import { type ClusterSecrets, masked } from "../cluster/secrets";
import type { ClusterSpec } from "../cluster/spec";
import { composeFile } from "./compose";
import type { EtcdMember } from "./etcd";
import type { RenderedFile } from "./file";
import { trustFiles } from "./milvus-connections";
import { milvusYaml } from "./milvus-yaml";
import { minioFiles } from "./minio-pool";
import { firewallRules, NFTABLES_CONF } from "./nftables";
import { NGINX_CONF, nginxConf } from "./nginx";
import { pulsarFiles } from "./pulsar";

export {
  COMPOSE_FILE,
  containerName,
  definitions,
  FINGERPRINT_LABEL,
  fingerprints,
  peerImages,
  peerServices,
  type Definition,
} from "./compose";
export { etcdClientUrl, etcdMemberName, etcdPeerUrl, type EtcdMember } from "./etcd";
export { comparableText, type RenderedFile } from "./file";

/** All files of one peer, for RENDER_DIR. Equal input gives equal bytes. `joins`: the members of etcd, if the peer's own is to join them. */
export function renderPeer(
  spec: ClusterSpec,
  peerName: string,
  secrets: ClusterSecrets,
  joins?: readonly EtcdMember[],
): RenderedFile[] {
  const peer = peerOf(spec, peerName);
  const { storage, queue, security } = spec;
  const files: RenderedFile[] = [
    composeFile(spec, peer, joins),
    milvusYaml(spec, peer, secrets),
    { name: NGINX_CONF, content: nginxConf(spec, peer), mode: 0o644, live: true },
  ];
  if (storage.kind === "minio" && poolWith(spec, peerName)) files.push(...minioFiles(spec, storage, secrets));
  if (queue.kind === "pulsarSingleton" && queue.host === peerName)
    files.push(...pulsarFiles(spec, queue, secrets));
  files.push(...trustFiles(spec));
  // Hosts of clusters that predate the daemons' firewall may include this file in their own rules.
  if (hasFirewall(spec) || security.firewall) {
    const addresses = spec.peers.map(({ address }) => address);
    files.push({ name: NFTABLES_CONF, content: firewallRules([spec], peerName, addresses), mode: 0o644 });
  }
  return files;
}

/** Files of a peer as a plan shows them, without secrets. */
export const shownFiles = oncePerPeer((spec, { name }): readonly RenderedFile[] =>
  renderPeer(spec, name, masked(spec)),
);

/** The same for all peers, by "peer/file". */
export function renderAll(spec: ClusterSpec): Record<string, string> {
  const files = spec.peers.flatMap((peer) =>
    shownFiles(spec, peer).map(({ name, content }) => [`${peer.name}/${name}`, content]),
  );
  return Object.fromEntries(files);
}
