import { version } from "../../../package.json";
import { type TokenSeal, newJoinToken } from "../../api/token";
import { JOIN_TOKEN_LIFE } from "../../cluster/limits";
import type { JoinReply, JoinRequest, JoinTerms, JoinTokenReply } from "../../api/wire";
import { hostPort } from "../../cluster/host";
import type { PeerIdentity } from "../../cluster/identity";
import { needsOf } from "../../cluster/needs";
import type { ClusterSecrets } from "../../cluster/secrets";
import type { ClusterSpec, ClusterSpecInput, PeerAddress } from "../../cluster/spec";
import { type CertifiedKey, issueMilvusCertFor, issuePeerCertFor, readRequest } from "../../pki";
import { BadRequest, Conflict } from "../../util/errors";
import { messageOf } from "../../util/wait";
import { derivedKey } from "../identity/secrets";

/** What a VM gets when it is admitted, apart from the cluster's token. */
export type Admitted = Omit<JoinReply, "tokenSha256">;

/** What a VM needs to join as the peer `name` of `spec`, which includes all peers that are still to come. */
export function termsOf(
  { clusterId, daemonPort, dataRoot }: PeerIdentity,
  spec: ClusterSpec,
  name: string,
  joined: readonly PeerAddress[],
): JoinTerms {
  return {
    clusterId,
    clusterName: spec.name,
    daemonVersion: version,
    daemonPort,
    dataRoot,
    ...needsOf(spec, name),
    expected: spec.peers.length,
    peers: joined.map((peer) => ({ name: peer.name, address: peer.address })),
  };
}

/** Throws Conflict if the VM is not set up like this peer. */
export function refuseOtherSetup(request: JoinRequest, { dataRoot, daemonPort }: PeerIdentity): void {
  const wrong = Object.entries({ dataRoot, daemonPort, daemonVersion: version }).find(
    ([key, value]) => request[key as keyof JoinRequest] !== value,
  );
  if (!wrong) return;
  const [key, value] = wrong;
  const given = JSON.stringify(request[key as keyof JoinRequest]);
  const hint = key === "daemonVersion" ? "install the command from the same image on every VM" : "join again";
  throw new Conflict(`${key} of this VM is ${given}, that of the cluster ${JSON.stringify(value)}: ${hint}`);
}

/** SHA-256 (hex) of the VM's public key. Throws BadRequest for an invalid certificate request, or if both are for the same key. */
export async function keyOf(request: Pick<JoinRequest, "csrPem" | "milvusCsrPem">): Promise<string> {
  const digest = async (name: keyof typeof request): Promise<string> => {
    try {
      return (await readRequest(request[name])).keySha256;
    } catch (error) {
      throw new BadRequest(`${name}: ${messageOf(error)}`);
    }
  };
  const own = await digest("csrPem");
  if (own !== (await digest("milvusCsrPem"))) return own;
  throw new BadRequest("milvusCsrPem: it is for the peer's own key; Milvus must have another");
}

/** Issues the certificates of a peer and its Milvus. */
export async function certify(
  { csrPem, milvusCsrPem, name, address }: Pick<JoinRequest, "csrPem" | "milvusCsrPem" | "name" | "address">,
  { virtualIp }: Pick<ClusterSpecInput, "virtualIp">,
  ca: CertifiedKey,
  days?: number,
): Promise<Pick<JoinReply, "certPem" | "milvusCertPem">> {
  const names = { name, address, virtualIp, days };
  return {
    certPem: await issuePeerCertFor(csrPem, ca, names),
    milvusCertPem: await issueMilvusCertFor(milvusCsrPem, ca, names),
  };
}

/** The same on all peers that have the cluster's secrets, so that each accepts the join tokens of the others. */
export function joinTokenSeal(
  secrets: Pick<ClusterSecrets, "pulsarTokenKey">,
  tokenSha256: string,
): TokenSeal {
  return { key: derivedKey(secrets, "join"), tokenSha256 };
}

/** A new token for VMs that join through this peer. */
export function joinTokenFor(
  { address, daemonPort }: Pick<PeerIdentity, "address" | "daemonPort">,
  caPem: string,
  seal: TokenSeal,
  validSeconds = JOIN_TOKEN_LIFE.default,
): JoinTokenReply {
  const end = new Date(Date.now() + validSeconds * 1000);
  const token = newJoinToken(caPem, seal, end);
  return { token, endpoint: hostPort(address, daemonPort), expiresAt: end.toISOString() };
}
