/** Pure decisions over the reachability matrix that the peers' reports form. */
import type { BrokenLink } from "../../../api/wire";
import { etcdPeers, etcdQuorum, hasEtcd, quorumOf } from "../../../cluster/etcd";
import { oncePerSpec } from "../../../cluster/once";
import { pulsarHost } from "../../../cluster/queue";
import { rolesIn, rolesOf } from "../../../cluster/roles";
import { poolFacts } from "../../../cluster/storage-facts";
import { linkText } from "../../../plan/text";
import type { ClusterSnapshot } from "../snapshot";
import type { Link } from "./report";

export type Matrix = Pick<ClusterSnapshot, "self" | "spec" | "reports">;

/** Includes the heartbeat interval, so an outage must last 1.25 to 1.75 s. A live migration usually pauses a VM for less. */
const DEAD_MS = 1_750;
/** Longer, so that a dead VM is never taken for a cut link. */
const CUT_MS = 2_500;
/** Packet loss at which a link counts as broken, and below which it counts as good. */
const BROKEN = 0.15;
const GOOD = 0.05;

function linkOf({ reports }: Matrix, from: string, to: string): Link | undefined {
  return reports.get(from)?.links.find((link) => link.to === to);
}

function reaches(m: Matrix, from: string, to: string): boolean {
  return !linkOf(m, from, to)?.downMs;
}

/** Peers that report that they can't reach one. */
function accusers(m: Matrix, peer: string): number {
  return [...m.reports.keys()].filter((from) => !reaches(m, from, peer)).length;
}

/** Peers that no reporting peer reaches. */
export function deadPeers(m: Matrix): string[] {
  const down = m.reports.get(m.self)!.links.filter(({ downMs }) => downMs >= DEAD_MS);
  return down.map(({ to }) => to).filter((peer) => accusers(m, peer) >= m.reports.size);
}

/** Only a majority may end a peer's sessions: a minority may be cut off itself. */
export function isConfirmedDead(m: Matrix, peer: string): boolean {
  return accusers(m, peer) >= quorumOf(m.spec.peers.length);
}

/** Peers that this one hasn't reached for a while, whether others do or not. */
export function unreachablePeers({ self, reports }: Matrix): string[] {
  return reports.get(self)!.links.flatMap(({ to, downMs }) => (downMs >= DEAD_MS ? [to] : []));
}

export function reachesMajority(m: Matrix): boolean {
  return m.spec.peers.length - unreachablePeers(m).length >= quorumOf(m.spec.peers.length);
}

/** Links that lose at least a share of their packets, without those to peers that nobody reaches, or that have just been removed. */
function linksLosing(m: Matrix, least: number): BrokenLink[] {
  return [...m.reports].flatMap(([from, { links }]) =>
    links.flatMap(({ to, loss, downMs }) => {
      const share = downMs >= CUT_MS ? 1 : loss;
      const counts =
        share >= least && m.spec.peers.some(({ name }) => name === to) && accusers(m, to) < m.reports.size;
      return counts ? [{ from, to, lossPercent: Math.round(share * 100) }] : [];
    }),
  );
}

/** Each pair of peers once, in the order of their names. */
export function brokenLinks(m: Matrix): BrokenLink[] {
  const worst = new Map<string, BrokenLink>();
  for (const link of linksLosing(m, BROKEN).sort((a, b) => a.lossPercent - b.lossPercent)) {
    const [from, to] = [link.from, link.to].sort() as [string, string];
    worst.set(`${from} ${to}`, { ...link, from, to });
  }
  return [...worst.keys()].sort().map((pair) => worst.get(pair)!);
}

export function hasGoodLinks(m: Matrix, peer: string): boolean {
  return accusers(m, peer) === 0 && !linksLosing(m, GOOD).some((link) => touches(link, peer));
}

function touches({ from, to }: BrokenLink, peer: string): boolean {
  return from === peer || to === peer;
}

/**
 * The peer without which all links are good, if the cluster can lose it. Only a peer that reaches both ends of each broken link decides,
 * because only it knows that both are alive. Never Pulsar's host: without it, no write succeeds. An unhealed peer goes first:
 * without the other end, MinIO couldn't read what that peer has missed.
 */
export function peerToTakeOut(
  m: Matrix & Pick<ClusterSnapshot, "unhealed">,
): { peer: string; reason: string } | undefined {
  const broken = brokenLinks(m);
  if (broken.length === 0 || m.reports.size < quorumOf(m.spec.peers.length)) return undefined;
  if (!broken.every(({ from, to }) => reaches(m, m.self, from) && reaches(m, m.self, to))) return undefined;
  const suspect = linksLosing(m, GOOD);
  const healed = (peer: string): number => (m.unhealed.includes(peer) ? 0 : 1);
  const failovers = (peer: string): number => m.reports.get(peer)?.failovers ?? 0;
  const [peer] = [broken[0]!.to, broken[0]!.from]
    .filter((end) => suspect.every((link) => touches(link, end)))
    .filter((end) => end !== pulsarHost(m.spec) && whyIndispensable(m, end) === undefined)
    .sort((a, b) => healed(a) - healed(b) || failovers(a) - failovers(b));
  return peer === undefined ? undefined : { peer, reason: broken.map(linkText).join("; ") };
}

const poolsOf = oncePerSpec((spec) => (spec.storage.kind === "minio" ? poolFacts(spec, spec.storage) : []));

/** What the cluster would lose without a peer, given what has failed already. */
export function whyIndispensable(m: Matrix, peer: string): string | undefined {
  const { spec, reports } = m;
  const gone = [peer, ...deadPeers(m)];
  const has = (name: string, service: string): boolean =>
    !gone.includes(name) && !reports.get(name)?.failed.includes(service);
  const members = etcdPeers(spec).filter(({ name }) => has(name, "etcd"));
  if (hasEtcd(spec, { name: peer }) && members.length < etcdQuorum(spec)) return "etcd needs its vote";
  const own = poolsOf(spec).find(({ pool }) => pool.peers.includes(peer));
  if (own && own.pool.peers.filter((name) => !has(name, "minio")).length > own.hostsLostForWrites)
    return "MinIO needs its drives";
  const left = spec.peers.filter(({ name }) => !gone.includes(name)).flatMap((p) => rolesOf(spec, p));
  const last = rolesIn(spec).find((role) => !left.includes(role));
  return last && `no other peer runs ${last.name}`;
}
