import { randomBytes } from "node:crypto";
import { DaemonError } from "../../../api/client";
import { isSamePlace } from "../../../cluster/host";
import { PEER_CERT, PEER_KEY, stateFile } from "../../../cluster/paths";
import type { PeerAddress } from "../../../cluster/spec";
import type { Host, Occupant } from "../../../host";
import { type DraftModel, failure, hasUnknown, type PlanContext, type Value } from "../../framework";
import { idOfMember } from "../peer-reference";
import { type PeerSession, soonest } from "../peer-session";
import type { peerAttributes, PeerModel } from "./schema";
import { type Reachable, withSession } from "./session";

/**
 * What a VM is to the cluster of a milvus_peer.
 * - `none`: it is in no cluster.
 * - `member`: the cluster relies on it.
 * - `former`: the cluster has replaced or removed it.
 * - `last`: it says that it is a member, but all others are in no cluster. The cluster was destroyed while this VM was away, or this is its last data.
 * - `forming`: it is about to form or join the cluster, and all others are in none.
 * - `foreign`: it belongs to another cluster.
 * - `unclear`: it belongs to a cluster, but nobody can say to which.
 */
export interface MembershipStatus {
  readonly kind: "none" | "member" | "former" | "last" | "forming" | "foreign" | "unclear";
  /** Which member it is. */
  readonly as?: PeerAddress;
}

type Described = Pick<PeerModel, "cluster_id" | "address">;

/** Reads the VM's own record, which survives the loss of its daemon and configuration, and asks the other peers. */
export async function membershipOf(
  session: PeerSession,
  occupant: Occupant,
  { cluster_id, address }: Described,
): Promise<MembershipStatus> {
  const { identity, state, peers } = occupant;
  if (isForeign(occupant, cluster_id)) return { kind: "foreign" };
  // A VM that is about to form or join a cluster is not a member yet, but the others may depend on it already.
  const isMember = state === "member";
  if (!isMember && peers.length === 0) return { kind: "none" };
  const as = identity ?? peers.find((peer) => peer.address === address);
  if (!as) return { kind: "unclear" };
  const counts = await countsOn(session, peers, as);
  if (counts === undefined) return { kind: identity ? "member" : "unclear", as };
  return { kind: counts === "last" && !isMember ? "forming" : counts, as };
}

export function isForeign({ identity }: Occupant, clusterId: string): boolean {
  return identity !== undefined && identity.clusterId !== clusterId;
}

/** What the other peers say: they may have replaced the VM while it was away. Undefined if they can't tell. */
async function countsOn(
  session: PeerSession,
  peers: readonly PeerAddress[],
  member: PeerAddress,
): Promise<"member" | "former" | "last" | undefined> {
  const others = peers.filter((peer) => !isSamePlace(peer, member));
  try {
    const found = await soonest(others, (peer) => session.daemonOf(peer).spec({ linearizable: true }));
    const specs = [found.spec, ...(found.unfinished ? [found.unfinished.spec] : [])];
    const counts = specs.some((spec) => spec.peers.some((peer) => isSamePlace(peer, member)));
    return counts ? "member" : "former";
  } catch (error) {
    const reasons: unknown[] = error instanceof AggregateError ? error.errors : [error];
    // A single peer that has lost its data says the same, so all must agree.
    return reasons.length > 0 && reasons.every(isInNoCluster) ? "last" : undefined;
  }
}

function isInNoCluster(error: unknown): boolean {
  return error instanceof DaemonError && error.status === 409;
}

/** Terraform's private data of a milvus_peer. */
type Private = Record<string, unknown>;

/** Makes a milvus_peer responsible for a VM. Returns its new private data. */
export async function claimed(host: Host, kept: Private = {}): Promise<Private> {
  const { claimFile } = await import("../../../host/index.js");
  const claim = typeof kept.claim === "string" ? kept.claim : randomBytes(8).toString("hex");
  await host.putFiles([claimFile(claim)]);
  return { ...kept, claim };
}

/** Whether another milvus_peer is responsible for the VM now, so that this one must not clean it. */
export async function isAnothers(host: Host, occupant: Occupant, kept: Private): Promise<boolean> {
  if (occupant.claim !== undefined) return occupant.claim !== kept.claim;
  // Earlier releases recorded the digest of the peer's key, or of its certificate.
  const { key, certificate } = kept;
  const own = key ?? certificate;
  const found = await digestOf(key === undefined ? PEER_CERT : PEER_KEY, host);
  return typeof own === "string" && found !== "" && found !== own;
}

/** SHA-256 of a file of the peer; empty if there is none. */
async function digestOf(path: string, host: Host): Promise<string> {
  const { stdout } = await host.check(`sha256sum < ${path} 2>/dev/null || true`, {
    what: "find out which peer this VM is",
  });
  return /^[0-9a-f]{64}/.exec(stdout)?.[0] ?? "";
}

/** A VM that doesn't answer by then may be one that the apply creates. */
const FIRST_LOOK_SECONDS = 5;

type Wanted = Reachable & Pick<PeerModel, "cluster_id" | "data_root">;

/** A VM that already is the peer that a new milvus_peer describes. */
interface Recognised {
  /** The VM's old milvus_peer leaves it as it is when it is destroyed. */
  readonly stays: boolean;
}

/**
 * Finds out whether the VM of a new milvus_peer already is that member, or is about to join as it. Then the resource was renamed, replaced or lost from
 * the state, and the VM must not change. Throws a DiagnosticsError if the VM is another member, or may be one.
 */
export async function recognised(session: PeerSession, peer: Wanted): Promise<Recognised | undefined> {
  const { occupantOf } = await import("../../../host/index.js");
  const occupant = await occupantOf(await session.host(), peer.data_root);
  const { kind, as } = await membershipOf(session, occupant, peer);
  if (kind === "unclear") throw unclear(peer);
  if ((kind !== "member" && kind !== "forming") || !as) return undefined;
  if (isSamePlace(as, peer)) return { stays: kind === "member" && !occupant.unrecorded };
  throw failure(
    `The VM at ${peer.address} is ${as.name} of this cluster, and can't become ${peer.name}`,
    `The cluster knows it as ${as.name} at ${as.address}. Put name and address back; to use the VM for another peer, ` +
      `remove ${as.name} first, and apply that.`,
    ["address"],
  );
}

function unclear({ address, data_root }: Wanted): Error {
  return failure(
    `The VM at ${address} holds data of an unknown cluster`,
    `Its configuration is gone, and no other peer of this cluster confirms that it is a member. Start the other peers, and plan again. If ` +
      `its cluster is permanently gone, delete ${stateFile(data_root)} on the VM.`,
    ["address"],
  );
}

/** Id for a milvus_peer that takes over a member. With it, the cluster sees no new VM. */
export function memberId({ cluster_id, name }: Pick<PeerModel, "cluster_id" | "name">): string {
  return idOfMember(cluster_id, { name });
}

/** Inspects the VM of a new milvus_peer, so that the plan of its cluster knows whether it is a new VM. */
export async function planCreation(c: PlanContext<typeof peerAttributes>): Promise<void> {
  await look(c, async (session, peer) => {
    const found = await recognised(session, peer);
    // Only set if the VM was inspected. The cluster's plan relies on that.
    const { hostKey, jumpHostKey } = await session.host();
    c.planned.recorded_host_key = hostKey;
    c.planned.recorded_jump_host_key = jumpHostKey ?? null;
    if (found?.stays) takeOver(c, peer);
  });
}

/** Whether a VM with a new login, such as another host key, has no trace of a peer any more. Then it must join as a new VM. */
export async function wasReinstalled(c: PlanContext<typeof peerAttributes>): Promise<boolean> {
  const { occupantOf } = await import("../../../host/index.js");
  const found = await look(c, async (session, peer) => occupantOf(await session.host(), peer.data_root));
  return found !== undefined && found.identity === undefined && found.peers.length === 0;
}

/** Undefined if the VM can't be inspected yet. The apply will report all its problems. */
async function look<R>(
  c: PlanContext<typeof peerAttributes>,
  work: (session: PeerSession, peer: Wanted) => Promise<R>,
): Promise<R | undefined> {
  const peer = known(c.planned);
  if (!peer) return undefined;
  const { HostError } = await import("../../../host/index.js");
  const timeoutSeconds = Math.min(peer.ssh.timeout_seconds ?? FIRST_LOOK_SECONDS, FIRST_LOOK_SECONDS);
  try {
    return await withSession(peer, { address: peer.address, timeoutSeconds }, c, (s) => work(s, peer));
  } catch (error) {
    if (!(error instanceof HostError) || error.kind === "aborted") throw error;
    return undefined;
  }
}

function takeOver({ planned, diagnostics }: PlanContext<typeof peerAttributes>, peer: Wanted): void {
  planned.id = memberId(peer);
  diagnostics.warning(
    `${peer.name} is taken over as it is`,
    "Its VM is a member of the cluster already, so this new milvus_peer changes nothing on it.",
  );
}

// prettier-ignore
const NEEDED = [
  "name", "address", "ssh", "daemon_port", "ca_cert_pem", "token", "cluster_id", "data_root",
] as const satisfies readonly (keyof PeerModel)[];

/** Undefined while a value is unknown that is needed to inspect the VM. */
function known(planned: DraftModel<typeof peerAttributes>): Wanted | undefined {
  return NEEDED.some((name) => hasUnknown(planned[name] as Value)) ? undefined : (planned as Wanted);
}
