import { DaemonClient } from "../../api/client";
import { connectTcp } from "../../api/peers";
import type { PeerIdentity } from "../../cluster/identity";
import {
  CA_CERT,
  HOST_CLI,
  IDENTITY_FILE,
  MILVUS_CERT,
  MILVUS_KEY,
  PEER_CERT,
  PEER_KEY,
} from "../../cluster/paths";
import { checkAddress, checkName } from "../../cluster/validators";
import {
  daemonAnswers,
  ensureDataDirs,
  ensureImage,
  ensureKeeper,
  ensureMountFolders,
  type HostFile,
  identityFiles,
  LocalHost,
  type Machine,
  type PeerPapers,
  startDaemon,
  WRAPPER_CWD,
  WRAPPER_IMAGE,
} from "../../host";
import { registryOf } from "../../cluster/registry-login";
import { UsageError } from "../exit";

/** The name of a VM, and where the others reach it. */
export interface VmName {
  readonly name: string;
  readonly address: string;
  readonly hostname: string;
  readonly machineId?: string;
}

export interface NameOptions {
  readonly name?: string;
  readonly advertiseAddress?: string;
}

/** The route to an address that is reserved for documentation shows the source address of the default route. Nothing is sent. */
const DESCRIBE = `
uname -n
{ ip -4 route get 198.51.100.1 || ip -6 route get 2001:db8::1; } 2>/dev/null | sed -n 's/.* src \\([^ ]*\\).*/\\1/p' | head -n 1 | grep . || echo
cat /etc/machine-id 2>/dev/null || echo
`;

/** By default, a VM has the first part of its host name, and the address of its default route. */
export async function describeVm(machine: Machine, o: NameOptions): Promise<VmName> {
  const { stdout } = await machine.check(DESCRIBE, { what: "find out this VM's name and address" });
  const [hostname = "", source = "", machineId = ""] = stdout.split("\n");
  const name = o.name ?? (hostname.split(".")[0] ?? "").toLowerCase();
  const address = o.advertiseAddress ?? source;
  if (address === "")
    throw new UsageError("this VM has no default route; give its address with --advertise-address");
  const wrong = [problem("--name", checkName(name)), problem("--advertise-address", checkAddress(address))];
  const problems = wrong.filter((p) => p !== undefined);
  if (problems.length > 0) throw new UsageError(problems.join("\n  "));
  return { name, address, hostname, machineId: machineId || undefined };
}

const problem = (option: string, why: string | undefined): string | undefined => why && `${option}: ${why}`;

/** The VM on which the user has typed the command. */
export interface ThisVm {
  readonly machine: LocalHost;
  /** Image that this program runs from. The daemon gets the same one. */
  readonly image: string;
}

/** Throws if this program wasn't started by the command that `wrapper` prints, because it can't reach the VM then. */
export function thisVm(): ThisVm {
  const image = process.env[WRAPPER_IMAGE];
  if (image === undefined) {
    throw new UsageError(
      `this command only works on a VM, through ${HOST_CLI}; install that first, from your own machine: milvus-onprem install USER@HOST`,
    );
  }
  return { machine: new LocalHost({ cwd: process.env[WRAPPER_CWD] }), image };
}

/** The registry of this program's image, if the image names one. */
export function registriesOf({ image }: ThisVm): string[] {
  return [registryOf(image)].filter((registry) => registry !== "");
}

/** The identity and certificates of this VM; undefined if it is not a peer. Throws if they are damaged. */
export async function readPapers(machine: Machine): Promise<PeerPapers | undefined> {
  const files = [IDENTITY_FILE, CA_CERT, PEER_CERT, PEER_KEY, MILVUS_CERT, MILVUS_KEY];
  const script = `[ -e ${IDENTITY_FILE} ] || exit 0\nfor f in ${files.join(" ")}; do [ ! -e "$f" ] || base64 "$f" | tr -d '\\n'; echo; done`;
  const { stdout } = await machine.check(script, { what: "read this VM's identity", secret: true });
  if (stdout === "") return undefined;
  const [identity = "", caPem = "", certPem = "", keyPem = "", ...milvus] = stdout.split("\n").map(decoded);
  const papers = { identity: JSON.parse(identity) as PeerIdentity, caPem, certPem, keyPem };
  const [milvusCertPem = "", milvusKeyPem = ""] = milvus;
  if (milvusCertPem === "" || milvusKeyPem === "") return papers;
  return { ...papers, milvus: { certPem: milvusCertPem, keyPem: milvusKeyPem } };
}

/** Client of this VM's daemon. It logs in with the peer's own certificate. */
export function ownDaemon({ identity, caPem, certPem, keyPem }: PeerPapers): DaemonClient {
  return new DaemonClient({
    caPem,
    cert: certPem,
    key: keyPem,
    servername: identity.name,
    connect: () => connectTcp("127.0.0.1", identity.daemonPort),
  });
}

const decoded = (line: string): string => Buffer.from(line, "base64").toString("utf8");

/** Where data is outside of the data root; see lib/cluster/disks. */
interface Disks {
  readonly mountPoints: readonly string[];
  readonly dataDirs: readonly string[];
}

/** Makes this VM a peer, with the same steps as the provider. Idempotent. */
export async function enroll(
  { machine, image }: ThisVm,
  papers: Required<PeerPapers>,
  o: Disks & { readonly more?: readonly HostFile[]; readonly again: string },
): Promise<void> {
  const { name, dataRoot, clusterId } = papers.identity;
  const { mountPoints, dataDirs } = o;
  await ensureImage(machine, { reference: image });
  await ensureMountFolders(machine, mountPoints, clusterId);
  await ensureDataDirs(machine, dataDirs);
  // The identity comes last: with it, the VM is a peer.
  const written = await machine.putFiles([...(o.more ?? []), ...identityFiles(papers)]);
  await startDaemon(machine, { image, dataRoot, mountPoints, dataDirs, restart: written.length > 0 });
  await ensureKeeper(machine, image);
  const ask = (): Promise<unknown> => ownDaemon(papers).health();
  await daemonAnswers({ name, ask, machine: async () => machine, again: o.again });
}
