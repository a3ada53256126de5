import { DaemonUnreachableError } from "../../api/client";
import type { PeerStatus, StatusReply, StorageCapacity } from "../../api/wire";
import { etcdPeers } from "../../cluster/etcd";
import { hostPort, namesOf } from "../../cluster/host";
import type { PeerIdentity } from "../../cluster/identity";
import type { ClusterSpec, PeerAddress } from "../../cluster/spec";
import { type Losses, type LostDrive, resilience, withUnhealed } from "../../plan/resilience";
import { summary } from "../../plan/summary";
import { messageOf, within } from "../../util/wait";
import type { DaemonState } from "../state";
import { brokenLinks } from "../supervisor/network/partitions";
import { peerOutOfService } from "../supervisor/network/isolation";
import type { ClusterSnapshot } from "../supervisor/snapshot";
import { virtualIpStatus } from "../supervisor/virtual-ip/status";
import { clusterHealth, type Supervised } from "./health";
import { clusterService } from "./service";

export interface ClusterView {
  readonly identity: PeerIdentity;
  readonly state: DaemonState;
  readonly local: () => Promise<PeerStatus>;
  /** Gets the status of another peer. */
  readonly ask: (peer: PeerAddress) => Promise<StatusReply>;
  readonly leader: () => Promise<StatusReply["leader"]>;
  /** Capacity of MinIO's drives at the last look. */
  readonly capacity?: () => StorageCapacity | undefined;
  /** Drives of all peers that it can't count on. */
  readonly lostDrives?: () => readonly LostDrive[];
  /** Peers whose MinIO outage this peer has just seen. The leader records it some seconds later. */
  readonly recentlyOffline?: () => readonly string[];
  /** Undefined before this peer is a member. */
  readonly snapshot?: ClusterSnapshot;
  /** Whether the cluster was stopped on purpose, and has finished stopping. */
  readonly stopped?: boolean;
  /** What a cluster that is not formed yet waits for. */
  readonly waitingFor?: () => string | undefined;
}

const ASK_MS = 2_000;

/** The whole cluster, or this peer alone. Peers that do not answer in time are reported as unreachable, never an error. */
export async function clusterStatus(view: ClusterView, localOnly: boolean): Promise<StatusReply> {
  const { spec, generation } = view.state;
  const others = localOnly || !spec ? [] : spec.peers.filter((p) => p.name !== view.identity.name);
  const [leader, self, ...answers] = await Promise.all([
    within(ASK_MS, "leader", view.leader()).catch(() => undefined),
    view.local(),
    ...others.map((peer) => askPeer(view, peer)),
  ]);
  const peers = inOrder(spec?.peers ?? [], [self, ...answers.map(({ status }) => status)]);
  const service = clusterService(peers);
  const address = spec?.virtualIp;
  const known = view.snapshot && supervision(view.snapshot);
  // Until its next tick, the supervisor may not know of a new address, and so hasn't checked it.
  const isCurrent = known?.virtualIp?.address === address;
  const virtualIp = isCurrent ? known?.virtualIp : address ? { address } : undefined;
  const reported = [known?.unhealed, view.recentlyOffline?.(), ...answers.map((a) => a.unhealed)].flat();
  const unhealed = namesOf(spec?.peers ?? []).filter((name) => reported.includes(name));
  const supervised = { ...known, virtualIp, unhealed: unhealed.length > 0 ? unhealed : undefined };
  const drives = spec ? withUnhealed(spec, view.lostDrives?.() ?? [], unhealed) : [];
  const lost = spec && !view.stopped ? lossesOf(spec, peers, drives) : undefined;
  return {
    cluster: spec && {
      id: view.identity.clusterId,
      name: spec.name,
      version: spec.version,
      generation: generation ?? 0,
    },
    leader,
    endpoints: (spec?.peers ?? []).map((p) => hostPort(p.address, spec!.ports.lb)),
    ...supervised,
    waitingFor: view.waitingFor?.(),
    resilience: spec ? summary(spec, lost) : [],
    tolerance: spec && toleranceOf(spec, lost),
    capacity: view.capacity?.(),
    service,
    health: clusterHealth(spec, peers, { stopped: view.stopped, service, supervised }),
    peers,
  };
}

/** What a cached status has to agree with. It leaves out the measured packet loss, which changes at every tick. */
export function supervisedState(s: ClusterSnapshot): unknown {
  const { brokenLinks: links, ...rest } = supervision(s);
  return { ...rest, links: links?.map(({ from, to }) => [from, to]) };
}

/** What the supervisor knows about the cluster as a whole. */
export function supervision(s: ClusterSnapshot): Supervised {
  const [links, out] = [brokenLinks(s), peerOutOfService(s)];
  const reason = s.outOfService?.reason ?? "the other peers isolate it";
  return {
    virtualIp: virtualIpStatus(s),
    brokenLinks: links.length > 0 ? links : undefined,
    outOfService: out === undefined ? undefined : { peer: out, reason },
    unhealed: s.unhealed.length > 0 ? [...s.unhealed] : undefined,
    paused: s.paused,
  };
}

/** Peers that were not asked are assumed to be healthy. */
function lossesOf(spec: ClusterSpec, peers: readonly PeerStatus[], drives: readonly LostDrive[]): Losses {
  const sick = etcdPeers(spec).filter(({ name }) => {
    const components = peers.find((peer) => peer.name === name)?.components;
    return components && components.find((c) => c.name === "etcd")?.health !== "healthy";
  });
  return { etcd: sick.map(({ name }) => name), drives };
}

function toleranceOf(spec: ClusterSpec, lost: Losses | undefined): StatusReply["tolerance"] {
  const { etcdLost: etcd, storageLostForReads: reads, storageLostForWrites: writes } = resilience(spec, lost);
  return { etcd, reads, writes };
}

async function askPeer(
  view: ClusterView,
  peer: PeerAddress,
): Promise<{ status: PeerStatus; unhealed?: string[] }> {
  const { name, address } = peer;
  try {
    const { peers, unhealed } = await within(ASK_MS, `daemon of ${name}`, view.ask(peer));
    const status = peers.find((p) => p.name === name);
    if (!status) throw new Error(`another peer responds at ${address}`);
    return { status, unhealed };
  } catch (cause) {
    const error = cause instanceof DaemonUnreachableError ? cause.reason : messageOf(cause);
    return { status: { name, address, reachable: false, components: [], error } };
  }
}

function inOrder(members: readonly PeerAddress[], peers: readonly PeerStatus[]): PeerStatus[] {
  const position = (p: PeerStatus): number => members.findIndex((m) => m.name === p.name);
  return [...peers].sort((a, b) => position(a) - position(b));
}
