import { registryOf } from "../../../cluster/registry-login";
import { tokenSha256 } from "../../../api/token";
import type { PeerIdentity } from "../../../cluster/identity";
import type { Finding, Host, HostFacts, PeerPapers, ProxyOptions } from "../../../host";
import { DiagnosticsError, type Context, type Diagnostic } from "../../framework";
import { log } from "../../log";
import type { PeerSession } from "../peer-session";
import { bringImage } from "./image";
import { endpointsToReach, namesOf, type PeerModel } from "./schema";

/** Inspects the VM, and reports all problems at once. Throws if one of them makes the VM unusable. */
export async function inspect(peer: PeerModel, host: Host, { diagnostics }: Context): Promise<HostFacts> {
  const { preflight } = await import("../../../host/index.js");
  log.info(`${peer.name}: inspecting ${host.target}`);
  const { findings, facts } = await preflight(host, {
    address: peer.address,
    clusterId: peer.cluster_id,
    ...disksOf(peer),
    dataRoot: peer.data_root,
    registries: [registryOf(peer.daemon_image)].filter((registry) => registry !== ""),
    installDocker: peer.install_docker,
    requiredPorts: peer.required_ports ?? [peer.daemon_port],
    reachability: endpointsToReach(peer),
  });
  const found = findings.map((f) => diagnostic(peer.name, f));
  if (found.some((d) => d.severity === "error")) throw new DiagnosticsError(found);
  diagnostics.add(...found);
  return facts;
}

/** What `prepare` found out. */
export interface Prepared {
  readonly dockerVersion: string;
  readonly daemonVersion: string;
}

interface PrepareOptions {
  /** Facts of a preflight. They spare a round trip. */
  readonly facts?: HostFacts;
  /** `issue` writes new certificates, `keep` only adds missing files. */
  readonly identity: "issue" | "keep";
  /** Restart the daemon even if its container and files stay. @default false */
  readonly restart?: boolean;
}

/**
 * Installs Docker, the daemon's image, the peer's identity and the daemon on the VM. Skips what is there already.
 */
export async function prepare(peer: PeerModel, session: PeerSession, o: PrepareOptions): Promise<Prepared> {
  const { ensureDocker, hideProxy, updateOwnImage } = await import("../../../host/index.js");
  const host = await session.host();
  const proxy = await proxyOf(peer);
  const dockerVersion = await ensureDocker(host, { install: peer.install_docker, proxy, facts: o.facts });
  await hideProxy(host);
  const { image, release } = await bringImage(peer, host);
  log.info(`${peer.name}: Docker ${dockerVersion}, image ${peer.daemon_image} ${image.how}`);
  try {
    if (await updateOwnImage(host, peer.daemon_image)) log.info(`${peer.name}: the image has this build now`);
    await startPeer(peer, host, o);
    return { dockerVersion, daemonVersion: await daemonVersion(session) };
  } finally {
    release();
  }
}

async function startPeer(peer: PeerModel, host: Host, o: PrepareOptions): Promise<void> {
  const { ensureDataDirs, ensureKeeper, ensureMountFolders, ensureReboot, startDaemon } =
    await import("../../../host/index.js");
  const { mountPoints, dataDirs } = disksOf(peer);
  await ensureMountFolders(host, mountPoints, peer.cluster_id);
  await ensureDataDirs(host, dataDirs);
  await ensureReboot(host, peer.allow_reboot);
  const written = o.identity === "issue" ? await writeIdentity(peer, host) : await completed(peer, host);
  const action = await startDaemon(host, {
    image: peer.daemon_image,
    dataRoot: peer.data_root,
    mountPoints,
    dataDirs,
    restart: written.length > 0 || o.restart,
  });
  await ensureKeeper(host, peer.daemon_image);
  log.info(`${peer.name}: daemon ${action}`);
}

function disksOf(peer: PeerModel): { mountPoints: readonly string[]; dataDirs: readonly string[] } {
  return { mountPoints: peer.mount_points ?? [], dataDirs: peer.data_dirs ?? [] };
}

async function proxyOf(peer: PeerModel): Promise<ProxyOptions | undefined> {
  if (peer.proxy === null) return undefined;
  const { directHosts } = await import("../../../host/index.js");
  const reach = endpointsToReach(peer);
  return { url: peer.proxy, noProxy: directHosts([peer.address, ...reach], peer.daemon_image) };
}

async function writeIdentity(peer: PeerModel, host: Host): Promise<string[]> {
  const { caKeyFile, identityFiles } = await import("../../../host/index.js");
  return host.putFiles([
    ...identityFiles({ identity: identityOf(peer), ...(await issued(peer)) }),
    caKeyFile(peer.ca_key_pem),
  ]);
}

/**
 * Adds only missing files: with new certificates, Milvus' roles would have to restart. Earlier releases made none for Milvus. Returns those
 * for which the daemon must restart. It reads the CA's key whenever it needs it.
 */
async function completed(peer: PeerModel, host: Host): Promise<string[]> {
  const { caKeyFile, certificateFiles, hasCertificates, hasIdentity, identityFile } =
    await import("../../../host/index.js");
  const [known, certified] = await Promise.all([hasIdentity(host), hasCertificates(host)]);
  const caKey = caKeyFile(peer.ca_key_pem);
  const written = await host.putFiles([
    ...(certified ? [] : certificateFiles(await issued(peer))),
    ...(known ? [] : [identityFile(identityOf(peer))]),
    caKey,
  ]);
  return written.filter((path) => path !== caKey.path);
}

async function issued(peer: PeerModel): Promise<Omit<Required<PeerPapers>, "identity">> {
  const { issueMilvusCert, issuePeerCert } = await import("../../../pki/index.js");
  const ca = { certPem: peer.ca_cert_pem, keyPem: peer.ca_key_pem };
  const names = namesOf(peer);
  const [own, milvus] = await Promise.all([issuePeerCert(ca, names), issueMilvusCert(ca, names)]);
  return { caPem: ca.certPem, ...own, milvus };
}

function identityOf(peer: PeerModel): PeerIdentity {
  return {
    clusterId: peer.cluster_id,
    name: peer.name,
    address: peer.address,
    daemonPort: peer.daemon_port,
    dataRoot: peer.data_root,
    tokenSha256: tokenSha256(peer.token),
  };
}

export function factsModel(facts: HostFacts, dockerVersion = facts.docker.version ?? ""): PeerModel["facts"] {
  return {
    os: facts.os.name,
    arch: facts.arch,
    kernel: facts.kernel,
    cpus: facts.cpu.count,
    memory_mb: facts.memoryMb,
    docker_version: dockerVersion,
  };
}

function diagnostic(peer: string, finding: Finding): Diagnostic {
  const { what, why, fix } = finding;
  const severity = finding.severity === "error" ? "error" : "warning";
  return { severity, summary: `${peer}: ${what}`, detail: `${why}. ${fix}.` };
}

/** Waits until the daemon answers, and returns its version. After a minute, throws a HostError with the end of its log. */
async function daemonVersion(session: PeerSession): Promise<string> {
  const { daemonAnswers } = await import("../../../host/index.js");
  const ask = (): Promise<unknown> => session.daemon.health();
  await daemonAnswers({ name: session.name, ask, machine: () => session.host(), again: "apply again" });
  return (await session.daemon.version()).version;
}
