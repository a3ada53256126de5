import { targetText } from "../../cluster/backups";
import { etcdPeers } from "../../cluster/etcd";
import { namesOf } from "../../cluster/host";
import type { ClusterSpec, PeerSpec } from "../../cluster/spec";
import { peerServices } from "../../render";
import { recreateImpact, worst } from "../impact";
import { withoutData } from "../lost";
import { movesPulsar } from "../queue";
import { stepOf, type ChangeStep } from "../step";
import { membersChange, membersText } from "../text";
import type { Transition } from "../transition";
import { isSamePeer, staying, takesPlace } from "../turnover";
import { formerServices } from "./recreate";

/** New peers get what members know, and access to etcd. Their own daemons do the rest. */
export function admitSteps({ to, peers }: Transition): ChangeStep[] {
  const tried = to.backups?.target ? `, and write to ${targetText(to)} from there` : "";
  return peers.joined.map(({ name, address }) =>
    onPeer(name, "admit", `send ${name} (${address}) the cluster's settings and secrets${tried}`),
  );
}

/** One after the other: each must have caught up before the next one is added. */
export function joinEtcdSteps(t: Transition): ChangeStep[] {
  const before = membersBefore(t) - replacedInEtcdSteps(t).length;
  return t.members.joined.map(({ name }, i) => {
    const change = membersChange(before + i, before + i + 1);
    return onPeer(
      name,
      "joinEtcd",
      `add ${name} to etcd as a learner, and promote it once it has caught up: ${change}`,
    );
  });
}

/** For members whose data is gone: without its log, a member of etcd may not vote again (raft). */
export function rejoinEtcdSteps({ from, to, drift }: Transition): ChangeStep[] {
  const members = membersText(etcdPeers(to).length);
  return withoutData("etcd", { peers: staying(from, to) }, drift).map(({ name }) => {
    const title = `give ${name} a new etcd member, because the data of the old one is gone: ${members}`;
    return onPeer(name, "rejoinEtcd", title);
  });
}

export function startSteps({ to, peers }: Transition): ChangeStep[] {
  return peers.joined.map((peer) => {
    const services = Object.keys(peerServices(to, peer));
    return onPeer(peer.name, "start", `start ${services.join(", ")} on ${peer.name}`, { services });
  });
}

export function dismissSteps(t: Transition): ChangeStep[] {
  return leaving(t).map(({ name }) =>
    onPeer(name, "dismiss", `decommission ${name}: its containers are removed, its data stays on the VM`),
  );
}

function onPeer(
  name: string,
  kind: ChangeStep["kind"],
  title: string,
  more?: Partial<ChangeStep>,
): ChangeStep {
  return stepOf({ name: `${kind} ${name}`, kind, title, peers: [name], ...more });
}

/** Stops what is no longer wanted on a peer, and everything on peers that leave. By then no load balancer uses it. */
export function stopSteps(t: Transition): ChangeStep[] {
  const former = formerServices(t);
  const vanished = t.vanished.filter(
    ({ service }) => (service !== "pulsar" || !movesPulsar(t)) && !former.includes(service),
  );
  const onStaying = [...new Set(vanished.map(({ peer }) => peer))].flatMap((peer) => {
    const services = vanished.filter((v) => v.peer === peer).map(({ service }) => service);
    return stopStep(t.from, peer, services);
  });
  const onLeaving = leaving(t).flatMap((peer) => {
    const spec = t.from.peers.some((p) => isSamePeer(p, peer)) ? t.from : t.unfinished!;
    return stopStep(spec, peer.name, Object.keys(peerServices(spec, peer)));
  });
  return [...onStaying, ...onLeaving];
}

/** Services that nothing uses any more by then, and why. */
const UNUSED: Readonly<Record<string, string>> = {
  minio: "MinIO runs without it",
  pulsar: "Milvus has a log of its own",
};

function stopStep(spec: ClusterSpec, peer: string, all: readonly string[]): ChangeStep[] {
  // etcd is removed in a step of its own.
  const services = [...new Set(all)].filter((service) => service !== "etcd");
  if (services.length === 0) return [];
  const reason = services.length === 1 ? UNUSED[services[0]!] : undefined;
  const why = reason ?? "they are drained to other peers first";
  const used = services.filter((service) => UNUSED[service] === undefined);
  const impact = worst(used.map((service) => recreateImpact(spec, service)));
  return [onPeer(peer, "stop", `stop ${services.join(", ")} on ${peer}: ${why}`, { services, impact })];
}

/** Peers that leave, without those whose place another VM takes: their VMs are gone, and nothing can be done there. */
function leaving({ to, peers }: Transition): PeerSpec[] {
  return peers.left.filter(({ name }) => !namesOf(to.peers).includes(name));
}

/**
 * Comes before new VMs take the places of lost ones: a dead member still counts for the quorum. If a VM that was to take a place has died
 * too, one step removes both, because at most one of them is a member.
 */
export function replacedInEtcdSteps(t: Transition): ChangeStep[] {
  const { left } = t.members;
  const before = membersBefore(t);
  return t.to.peers
    .filter((peer) => takesPlace(peer, left))
    .map(({ name }, i) => {
      const vms = left.filter((peer) => peer.name === name);
      const addresses = [...new Set(vms.map(({ address }) => address))].join(" and ");
      return leaveEtcdStep(vms[0]!, before - i - 1, `${name} at ${addresses}`);
    });
}

/** Members of etcd before any peer joins or leaves. Each place counts once. */
function membersBefore({ to, members: { joined, left } }: Transition): number {
  return etcdPeers(to).length + new Set(namesOf(left)).size - joined.length;
}

export function leaveEtcdSteps(t: Transition): ChangeStep[] {
  const replaced = replacedInEtcdSteps(t).flatMap(({ peers }) => peers);
  const others = t.members.left.filter(({ name }) => !replaced.includes(name));
  const before = etcdPeers(t.to).length + others.length;
  return others.map((peer, i) => leaveEtcdStep(peer, before - i - 1));
}

function leaveEtcdStep({ name, address }: PeerSpec, left: number, who = name): ChangeStep {
  return onPeer(name, "leaveEtcd", `remove ${who} from etcd: ${membersChange(left + 1, left)}`, {
    address,
    impact: {
      reads: "stall",
      writes: "stall",
      detail: "only where Milvus roles would know fewer than two members: those restart, one at a time",
    },
    irreversible: `the member at ${address}: it can join as a new one, without its etcd data`,
  });
}
