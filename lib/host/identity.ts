import type { PeerIdentity } from "../cluster/identity";
import {
  CA_CERT,
  CA_KEY_FILE,
  CERTIFICATE_FILES,
  CLAIM_FILE,
  CONFIG_DIR,
  IDENTITY_FILE,
  MILVUS_CA,
  MILVUS_CERT,
  MILVUS_KEY,
  PEER_CERT,
  PEER_KEY,
  UNRECORDED_FILE,
} from "../cluster/paths";
import type { HostFile, Machine } from "./machine";

/** What makes a VM a certain peer of a certain cluster. */
export interface PeerPapers {
  readonly identity: PeerIdentity;
  readonly caPem: string;
  readonly certPem: string;
  readonly keyPem: string;
  /** Certificate and key of Milvus on this peer; undefined if an earlier release prepared the VM. */
  readonly milvus?: { readonly certPem: string; readonly keyPem: string };
}

/** The files that a daemon reads at its start, and those that Milvus reads. */
export function identityFiles(papers: Required<PeerPapers>): HostFile[] {
  return [...certificateFiles(papers), identityFile(papers.identity)];
}

export function identityFile(identity: PeerIdentity): HostFile {
  return { path: IDENTITY_FILE, content: `${JSON.stringify(identity, null, 2)}\n`, mode: 0o600 };
}

/** Milvus' directory gets neither the key nor the certificate of the peer. */
export function certificateFiles(papers: Omit<Required<PeerPapers>, "identity">): HostFile[] {
  const { caPem, certPem, keyPem, milvus } = papers;
  return [
    { path: CA_CERT, content: caPem, mode: 0o644 },
    { path: PEER_CERT, content: certPem, mode: 0o644 },
    { path: PEER_KEY, content: keyPem, mode: 0o600 },
    { path: MILVUS_CA, content: caPem, mode: 0o644 },
    { path: MILVUS_CERT, content: milvus.certPem, mode: 0o644 },
    { path: MILVUS_KEY, content: milvus.keyPem, mode: 0o600 },
  ];
}

/** With the CA's key, the peer renews its certificates itself. */
export function caKeyFile(keyPem: string): HostFile {
  return { path: `${CONFIG_DIR}/${CA_KEY_FILE}`, content: keyPem, mode: 0o600 };
}

/** Names the resource, or the command, that is responsible for a VM from now on. The one before must not clean the VM any more. */
export const claimFile = (claim: string): HostFile => ({
  path: CLAIM_FILE,
  content: `${claim}\n`,
  mode: 0o600,
});

/**
 * Is on a VM while Terraform forms a cluster. Terraform records the milvus_cluster only after that has succeeded; until then, only the
 * milvus_peers can clean the VMs.
 */
export const unrecordedFile: HostFile = { path: UNRECORDED_FILE, content: "forming\n", mode: 0o600 };

/** Whether the VM still knows which peer it is. */
export function hasIdentity(host: Machine): Promise<boolean> {
  return hasFiles(host, [IDENTITY_FILE], "check for the peer's identity");
}

/** Whether the VM has all certificates and keys. Earlier releases made none for Milvus. */
export function hasCertificates(host: Machine): Promise<boolean> {
  return hasFiles(host, CERTIFICATE_FILES, "check for the peer's certificates");
}

async function hasFiles(host: Machine, paths: readonly string[], what: string): Promise<boolean> {
  const files = paths.map((path) => `[ -s ${path} ]`).join(" && ");
  const { stdout } = await host.check(`if ${files}; then echo yes; else echo no; fi`, { what });
  return stdout.trim() === "yes";
}
