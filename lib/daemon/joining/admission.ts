import type { ClusterSpec, PeerAddress } from "../../cluster/spec";
import { checkAddress, checkName, checkNewPeerName, isLoopback } from "../../cluster/validators";
import { machine } from "node:os";
import { compareHosts } from "../../host/preflight/compare";
import { findingText, type Finding } from "../../host/preflight/finding";
import { Conflict } from "../../util/errors";
import { compileFor, type JoinedPeer, type PendingCluster } from "./pending-cluster";

/** Whether a VM may join a cluster that is not formed yet. */
export type Admission =
  | {
      readonly kind: "admitted";
      readonly peers: readonly JoinedPeer[];
      readonly warnings: readonly string[];
    }
  /** A VM with another key has this name and address. The candidate may only replace it if it is gone. */
  | { readonly kind: "contested"; readonly holder: JoinedPeer }
  | { readonly kind: "refused"; readonly why: string };

export function admit(cluster: PendingCluster, candidate: JoinedPeer): Admission {
  const others = cluster.peers.filter((p) => p.keySha256 !== candidate.keySha256);
  const before = cluster.peers.find((p) => p.keySha256 === candidate.keySha256);
  const why =
    invalidText(candidate, before?.name !== candidate.name) ??
    movedText(cluster, before, candidate) ??
    fullText(cluster, others, candidate);
  if (why !== undefined) return { kind: "refused", why };
  const holder = holderOf(others, candidate);
  if (holder?.name === candidate.name && holder.address === candidate.address)
    return { kind: "contested", holder };
  if (holder) return { kind: "refused", why: takenText(holder, candidate) };
  const findings = compareHosts([...others, candidate].map(factsOf));
  const errors = findings.filter((f) => f.severity === "error");
  if (errors.length > 0) return { kind: "refused", why: textsOf(errors).join("; ") };
  const peers = before
    ? cluster.peers.map((p) => (p === before ? candidate : p))
    : [...cluster.peers, candidate];
  const problem = problemWithAll(cluster, peers);
  if (problem !== undefined) return { kind: "refused", why: problem };
  return { kind: "admitted", peers, warnings: textsOf(findings) };
}

/**
 * The same for a formed cluster, where a VM with the name of a peer is to replace it. Returns warnings, and throws Conflict if the VM may not
 * join.
 */
export function admitToFormed(
  spec: ClusterSpec,
  self: PeerAddress,
  candidate: PeerAddress & HostFacts,
): string[] {
  const others = spec.peers.filter((peer) => peer.name !== candidate.name);
  const holder = holderOf(others, candidate);
  // Only compares clocks and architectures: the host names of the other peers are not recorded.
  const findings = compareHosts(
    [{ name: self.name, hostname: "", clockOffsetMs: 0 }, candidate].map(factsOf),
  );
  const error = findings.find((f) => f.severity === "error");
  const why =
    invalidText(candidate, others.length === spec.peers.length) ??
    (holder && takenText(holder, candidate)) ??
    (error && findingText(error));
  if (why !== undefined) throw new Conflict(why);
  return textsOf(findings);
}

function invalidText({ name, address }: PeerAddress, isNew: boolean): string | undefined {
  const loopback = isLoopback(address)
    ? `"${address}" is a loopback address: other peers can't reach this VM there`
    : undefined;
  const reserved = isNew ? checkNewPeerName(name) : undefined;
  return checkName(name) ?? reserved ?? checkAddress(address) ?? loopback;
}

/** Once all peers have joined, the spec is made of their names and addresses, so these can't change any more. */
function movedText(
  cluster: PendingCluster,
  before: JoinedPeer | undefined,
  candidate: JoinedPeer,
): string | undefined {
  if (!before || cluster.peers.length < cluster.expected) return undefined;
  if (before.name === candidate.name && before.address === candidate.address) return undefined;
  return `the cluster is being formed with this VM as "${before.name}" at ${before.address}; join with that name and address`;
}

function fullText(
  { template, expected }: PendingCluster,
  others: readonly JoinedPeer[],
  { name }: JoinedPeer,
): string | undefined {
  if (others.length < expected || others.some((p) => p.name === name)) return undefined;
  return `the cluster "${template.name}" is being formed with its ${expected} peers: join again when it is ready`;
}

/** A peer's certificate is valid for its name and its address, so neither may belong to another peer in any way. */
function holderOf<P extends PeerAddress>(others: readonly P[], wanted: PeerAddress): P | undefined {
  const names = namesOf(wanted);
  return others.find((peer) => namesOf(peer).some((own) => names.includes(own)));
}

function takenText(holder: PeerAddress, { name, address }: PeerAddress): string {
  if (namesOf(holder).includes(address.toLowerCase()))
    return `address ${address} belongs to peer "${holder.name}"; set this VM's own address with --advertise-address`;
  return `name "${name}" belongs to the peer at ${holder.address}; choose another with --name`;
}

function namesOf({ name, address }: PeerAddress): string[] {
  return [name, address.toLowerCase()];
}

/** The last VM completes the spec. If that has errors, the VM learns it now, and not when forming fails. */
function problemWithAll(
  { template, expected }: PendingCluster,
  peers: readonly JoinedPeer[],
): string | undefined {
  if (peers.length < expected) return undefined;
  const errors = compileFor(template, peers).problems.filter((p) => p.severity === "error");
  return errors.length === 0 ? undefined : errors.map((p) => p.message).join("; ");
}

type HostFacts = Pick<JoinedPeer, "name" | "hostname" | "machineId" | "arch" | "clockOffsetMs">;

function factsOf(peer: HostFacts): Parameters<typeof compareHosts>[0][number] {
  const { name, hostname, machineId, arch = machine(), clockOffsetMs: offsetMs } = peer;
  return { name, facts: { hostname, machineId, arch, clock: { offsetMs, uncertaintyMs: 0 } } };
}

function textsOf(findings: readonly Finding[]): string[] {
  return findings.map(findingText);
}
