import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import type { CertificateRequests, RenewedCertificates } from "../../api/wire";
import { certificatesEnding, type Drift } from "../../plan/drift";
import { peerServices } from "../../render";
import { peerOf } from "../../cluster/host";
import { MILVUS_TLS_DIR } from "../../cluster/paths";
import type { ClusterSpec } from "../../cluster/spec";
import type { DaemonConfig } from "../config";
import { BadRequest, Conflict } from "../../util/errors";
import { readIfThere, writeAtomic, writeInPlace } from "../../util/files";
import type { ContainerState, Docker } from "../../docker/interface";
import type { SecretsFile } from "./secrets";

export interface CertificatesOptions {
  readonly config: DaemonConfig;
  readonly docker: Docker;
  readonly secrets: Pick<SecretsFile, "caKey">;
  /** One sentence on each renewal. */
  readonly onChange: (sentence: string) => void;
}

/** Roles of Milvus are restarted if the certificate that they use ends sooner than this. */
const RESTART_MS = 60 * 86_400_000;

/** Components that reload their certificate on SIGHUP (docs/guides/secrets.md); etcd reads it at each handshake. */
const RELOADING = ["minio", "nginx"];

/**
 * Certificates of this peer and of its Milvus. Renewed ones have the same keys as before. So only one file changes at a time, and a certificate always
 * fits its key.
 */
export class OwnCertificates {
  private readonly listeners = new Set<() => void>();

  constructor(private readonly options: CertificatesOptions) {}

  /** Calls back after each renewal of the peer's own certificate. Returns how to stop. */
  onRenewed(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** The certificates that exist, and the CA's (PEM). */
  async pems(): Promise<{ ca: string; peer: string; milvus?: string }> {
    const { ca, cert } = this.options.config.tls;
    const milvus = await readFile(this.milvus("crt"), "utf8").catch(() => undefined);
    return { ca, peer: cert, milvus };
  }

  /** When the first of them expires. */
  async end(): Promise<Date> {
    const { firstEnd } = await import("../../pki/index.js");
    const { peer, milvus = peer } = await this.pems();
    return firstEnd([peer, milvus]);
  }

  /** Certificate requests for the client that has the CA's key. */
  async requests(): Promise<CertificateRequests> {
    const { isDue, opensEtcd, requestCertFor } = await import("../../pki/index.js");
    const { ca, peer, milvus = peer } = await this.pems();
    const { csrPem } = await requestCertFor(this.options.config.tls.key);
    const { csrPem: milvusCsrPem } = await requestCertFor(await this.milvusKey());
    const renews = (await this.caKey()) !== undefined;
    const inEtcd = opensEtcd(peer);
    const isOld = !inEtcd || [peer, milvus].some((pem) => isDue(pem, ca, new Date()));
    const end = (await this.end()).toISOString();
    return { csrPem, milvusCsrPem, caPem: ca, end, due: isOld && !renews, renews, inEtcd };
  }

  /** Whether a certificate of this peer is refused now, or will be by etcd after its next restart. */
  async isRefused(): Promise<boolean> {
    const { isInvalid, opensEtcd } = await import("../../pki/index.js");
    const { peer, milvus = peer } = await this.pems();
    return !opensEtcd(peer) || [peer, milvus].some((pem) => isInvalid(pem, new Date()));
  }

  /** Whether this peer has to renew certificates, and can. */
  async isDue(): Promise<boolean> {
    const due = await this.dueHere();
    return due.peer || due.milvus;
  }

  /** Renews certificates that are due, or `all`, with the CA's key on this peer. Restarts nothing. */
  async renew(all = false): Promise<void> {
    const { CERT_DAYS, issuePeerCertFor, renewCert, requestCertFor } = await import("../../pki/index.js");
    const { ca: certPem, peer, milvus } = await this.pems();
    const [due, keyPem] = [await this.dueHere(), await this.caKey()];
    if (keyPem === undefined || milvus === undefined) return;
    const ca = { certPem, keyPem };
    const { identity, tls } = this.options.config;
    const { csrPem } = await requestCertFor(tls.key);
    await this.install({
      certPem: all || due.peer ? await issuePeerCertFor(csrPem, ca, identity) : peer,
      milvusCertPem: all || due.milvus ? await renewCert(milvus, ca, CERT_DAYS.milvus) : milvus,
    });
  }

  private caKey(): Promise<string | undefined> {
    return this.options.secrets.caKey(this.options.config.tls.ca);
  }

  private async dueHere(): Promise<{ peer: boolean; milvus: boolean }> {
    const { CERT_DAYS, isDue, isInvalid, opensEtcd } = await import("../../pki/index.js");
    const { ca, peer, milvus } = await this.pems();
    if (milvus === undefined || (await this.caKey()) === undefined) return { peer: false, milvus: false };
    const now = new Date();
    const due = (pem: string, days: number): boolean => isInvalid(pem, now) || isDue(pem, ca, now, days);
    return { peer: !opensEtcd(peer) || due(peer, CERT_DAYS.peer), milvus: due(milvus, CERT_DAYS.milvus) };
  }

  /** Installs renewed certificates without restarting anything. Throws BadRequest if they can't replace the present ones. */
  async install({ certPem, milvusCertPem }: RenewedCertificates): Promise<void> {
    const { tls } = this.options.config;
    const { peer, milvus } = await this.pems();
    const problem = problemOf(certPem, tls.ca, tls.key, peer);
    if (problem) throw new BadRequest(`certPem: ${problem}; nothing was changed`);
    const milvusProblem = problemOf(milvusCertPem, tls.ca, await this.milvusKey(), milvus);
    if (milvusProblem) throw new BadRequest(`milvusCertPem: ${milvusProblem}; nothing was changed`);
    if (milvusCertPem !== milvus) await this.replaceMilvus(milvusCertPem, milvus);
    if (certPem !== peer) await this.replaceOwn(certPem);
    this.options.onChange(`certificates were renewed, and expire on ${(await this.end()).toISOString()}`);
  }

  private async replaceMilvus(pem: string, before: string | undefined): Promise<void> {
    // Milvus' roles use the previous certificate until they restart.
    if (before !== undefined) await writeAtomic(this.milvus("crt.before"), before, 0o644);
    await writeInPlace(this.milvus("crt"), pem);
  }

  private async replaceOwn(pem: string): Promise<void> {
    const { tls, configDir } = this.options.config;
    await writeInPlace(join(configDir, "tls", "peer.crt"), pem);
    tls.cert = pem;
    for (const listener of this.listeners) listener();
    const running = (await this.options.docker.compose.containers()).filter(
      ({ health }) => health !== "stopped",
    );
    for (const { service } of running)
      if (RELOADING.includes(service)) await this.options.docker.components.signal(service, "SIGHUP");
  }

  /** Certificates that must be renewed, and roles of Milvus that still use a certificate which was renewed. */
  async drift(spec: ClusterSpec, containers: readonly ContainerState[]): Promise<Drift[]> {
    const { name: peer } = this.options.config.identity;
    const { due, end } = await this.requests();
    if (due) return [certificatesEnding(peer, end)];
    if (await this.lastsWithoutRestart()) return [];
    const { mtimeMs } = await stat(this.milvus("crt"));
    const renewed = new Date(mtimeMs).toISOString();
    const services = Object.entries(peerServices(spec, peerOf(spec, peer)));
    const reading = services.filter(([, s]) => s.files?.some((f) => f.startsWith(`${MILVUS_TLS_DIR}:`)));
    const old = reading.flatMap(([name]) =>
      containers.filter((c) => c.service === name && isOlder(c, mtimeMs)),
    );
    const expected = `started after its certificate was renewed (${renewed})`;
    return old.map(({ service: name }) => {
      return { peer, kind: "certificate", name, expected, found: "started before" };
    });
  }

  /** Whether roles that started with the previous certificate can keep it: it has the same names, and ends much later. */
  private async lastsWithoutRestart(): Promise<boolean> {
    const pems = await Promise.all(["crt", "crt.before"].map((kind) => readIfThere(this.milvus(kind))));
    const [now, before] = pems.map((pem) => pem && new X509Certificate(pem));
    if (!now || !before || now.subjectAltName !== before.subjectAltName) return false;
    return Date.parse(before.validTo) - Date.now() > RESTART_MS;
  }

  /** Throws Conflict if there is no key, because an earlier release prepared the VM. */
  private milvusKey(): Promise<string> {
    return readFile(this.milvus("key"), "utf8").catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT") throw error;
      throw new Conflict(
        "this peer has no key for its Milvus: prepare it again (apply its milvus_peer again)",
      );
    });
  }

  private milvus(kind: string): string {
    return join(this.options.config.configDir, "milvus-tls", `milvus.${kind}`);
  }
}

function problemOf(pem: string, caPem: string, keyPem: string, before?: string): string | undefined {
  try {
    const [cert, ca] = [new X509Certificate(pem), new X509Certificate(caPem)];
    if (!cert.checkIssued(ca) || !cert.verify(ca.publicKey)) return "it is not signed by the cluster's CA";
    if (!cert.checkPrivateKey(createPrivateKey(keyPem))) return "it doesn't match this peer's key";
    if (before !== undefined && cert.subject !== new X509Certificate(before).subject)
      return "it is for a different name than the current one";
    return Date.parse(cert.validTo) > Date.now() ? undefined : "it has expired";
  } catch {
    return "it is not a certificate (PEM)";
  }
}

/** The engine counts in whole seconds. */
function isOlder({ createdSeconds }: ContainerState, mtimeMs: number): boolean {
  return createdSeconds !== undefined && createdSeconds < Math.floor(mtimeMs / 1000);
}
