import { families } from "../cluster/families";
import { namesOf } from "../cluster/host";
import { pulsarFailover, pulsarHost } from "../cluster/queue";
import { sameSpec } from "../cluster/same";
import type { ClusterSpec, PeerSpec, Problem } from "../cluster/spec";
import { familyOf, parseVersion } from "../cluster/version";
import { changes, refusal } from "./refusal";
import { isSamePeer, startsOf, staying, turnover, type Ends } from "./turnover";

const PATH = "queue.pulsarSingleton.host";

/** Peers that run Pulsar, or may run it because of an unfinished change, and are not the wanted host. */
export function pulsarSources(ends: Ends): string[] {
  const target = pulsarHost(ends.to);
  if (target === undefined) return [];
  const hosts = startsOf(ends).flatMap((spec) => pulsarHost(spec) ?? []);
  return [...new Set(hosts)].filter((host) => host !== target);
}

export function movesPulsar(ends: Ends): boolean {
  return pulsarSources(ends).length > 0;
}

/**
 * Pulsar's host, if `lostHost` of the new spec says that its VM is lost: Pulsar then starts empty on another peer. `lostHost` is not
 * enough. The VM must leave in the same change, so that it has no place in the cluster if it is alive after all, or it must be one that
 * doesn't start Pulsar automatically when it comes back.
 */
export function lostPulsarHost({ from, to }: Ends): PeerSpec | undefined {
  const host = pulsarHost(from);
  if (host === undefined || host !== lostHostOf(to) || host === pulsarHost(to)) return undefined;
  const gone = turnover([from.peers], to.peers).left.find(({ name }) => name === host);
  return gone ?? (pulsarFailover(from) && from.peers.find(({ name }) => name === host));
}

/** The lost host, if it stays a peer: nothing can be done on it until it is back. */
export function awayPulsarHost(ends: Ends): PeerSpec | undefined {
  const lost = lostPulsarHost(ends);
  return lost && ends.to.peers.find((peer) => isSamePeer(peer, lost));
}

/** Names of the peers of the new spec on which steps can run: all but a lost host of Pulsar. */
export function presentPeers(ends: Ends): string[] {
  const away = awayPulsarHost(ends)?.name;
  return namesOf(ends.to.peers).filter((name) => name !== away);
}

/** The spec after an automatic failover of Pulsar. That happens once; then a person decides where Pulsar may start next. */
export function failedOver(spec: ClusterSpec): ClusterSpec | undefined {
  const { queue } = spec;
  if (queue.kind !== "pulsarSingleton" || queue.failover === undefined) return undefined;
  const { failover, host: lostHost, ...settings } = queue;
  return { ...spec, queue: { ...settings, host: failover.host, lostHost } };
}

function lostHostOf({ queue }: ClusterSpec): string | undefined {
  return queue.kind === "pulsarSingleton" ? queue.lostHost : undefined;
}

/** The current spec with only Pulsar's host changed: the cluster must serve again before the rest of a change. */
export function begunElsewhere({ from, to }: Ends): ClusterSpec {
  return { ...from, queue: to.queue };
}

/**
 * Whether an unfinished move of Pulsar is ended by giving up the old host, whose VM has died meanwhile. The data could never be copied,
 * and Pulsar could not go back either.
 */
export function givesUpMove(from: ClusterSpec, unfinished: ClusterSpec, to: ClusterSpec): boolean {
  const lost = lostPulsarHost({ from, to });
  if (lost === undefined || pulsarHost(unfinished) !== pulsarHost(to)) return false;
  const others = unfinished.peers.filter((peer) => !isSamePeer(peer, lost));
  const stay = others.every((peer) => to.peers.some((p) => isSamePeer(p, peer)));
  return stay && sameSpec({ ...unfinished, peers: to.peers, queue: to.queue }, to);
}

/** Pulsar's data is copied from one running peer to another: both must stay, with the same directories for data. */
export function movedRefusals(from: ClusterSpec, to: ClusterSpec): Problem[] {
  const [before, after] = [pulsarHost(from), pulsarHost(to)];
  if (before === undefined || after === undefined || before === after) return [];
  if (lostPulsarHost({ from, to }) !== undefined) return begunRefusals(from, to, after);
  const what = `cannot move Pulsar from ${before} to ${after}`;
  const { joined, left } = turnover([from.peers], to.peers);
  const reason = left.some(({ name }) => name === before)
    ? `no other peer has its data, so move it first; if that VM is permanently lost with its disk, set ${lostWord(before)} to discard the data`
    : "make two separate changes";
  return [
    ...(joined.length + left.length > 0
      ? [refusal(PATH, `${what} while peers join or leave`, reason)]
      : lostHostOf(to) === before
        ? [refusal("queue.pulsarSingleton.lostHost", `cannot give up ${before} and keep its VM`, KEEPS)]
        : []),
    ...otherDirectory(to, what),
  ];
}

const KEEPS =
  "it could come back with its old Pulsar, unless queue.pulsarSingleton.failover was set before; remove the peer in the same change, or replace its VM (terraform apply -replace, or another address)";

/** The setting that gives up a host, as a user writes it. */
export function lostWord(host: string): string {
  return `queue.pulsarSingleton.lostHost: "${host}"`;
}

function begunRefusals(from: ClusterSpec, to: ClusterSpec, after: string): Problem[] {
  const what = `cannot start Pulsar on ${after}`;
  const stays = namesOf(staying(from, to)).includes(after);
  const reason = "Milvus must serve again before other peers join; choose a current peer that stays";
  return [
    ...moreThanAway(from, to, what),
    ...(stays ? [] : [refusal(PATH, what, reason)]),
    ...otherDirectory(to, what),
  ];
}

/** Nothing else can be changed while a host is away that stays a peer. */
function moreThanAway(from: ClusterSpec, to: ClusterSpec, what: string): Problem[] {
  const away = awayPulsarHost({ from, to });
  if (away === undefined || sameSpec(begunElsewhere({ from, to }), to)) return [];
  const more = `${what} and change more while ${away.name} is down`;
  return [refusal(PATH, more, "start it first, and change the rest after that")];
}

function otherDirectory({ dataDirs }: ClusterSpec, what: string): Problem[] {
  if (dataDirs.pulsar === undefined) return [];
  const reason = "dataDirs.pulsar is prepared only on the current host; moving it is not supported yet";
  return [refusal(PATH, what, reason)];
}

/** Whether Milvus switches from Pulsar or Kafka to its own log. */
export function changesLog({ from, to }: Ends): boolean {
  return to.queue.kind === "woodpecker" && from.queue.kind !== "woodpecker" && from.mode === "cluster";
}

/** Only newer versions can switch, and only while they run. */
export function changeLogRefusals(from: ClusterSpec, to: ClusterSpec): Problem[] {
  const { changesLogFrom: least = Infinity } = familyOf(from.version);
  if (from.version === to.version && parseVersion(from.version)!.patch >= least) return [];
  const first = families.find((family) => family.changesLogFrom !== undefined)!;
  const reason = `Milvus can do that from v${first.line}.${first.changesLogFrom} on; upgrade it first`;
  return [refusal("queue", changes("the message queue", from.queue.kind, to.queue.kind), reason)];
}
