import { etcdPeers, etcdQuorum } from "../cluster/etcd";
import { drivePaths } from "../cluster/pool";
import type { ClusterSpec, MinioStorage } from "../cluster/spec";
import { poolFacts, type PoolFacts } from "../cluster/storage-facts";
import { count, fewOf } from "./text";

/** What a layout survives, in numbers. Counts are of peers, whichever they are. */
interface Resilience {
  /** etcd members that may be lost. For the cluster, the lowest of all these numbers counts. */
  readonly etcdLost: number;
  /** Peers that may be lost while every object can be read; undefined where objects are stored outside. */
  readonly storageLostForReads: number | undefined;
  readonly storageLostForWrites: number | undefined;
}

/** A drive of MinIO that does not hold all that it should. */
export interface LostDrive {
  /** Name of the peer. */
  readonly peer: string;
  /** Its mount point, or its directory. */
  readonly path: string;
  /** "unhealed", "healing", or MinIO's own word: "offline", "faulty", "corrupt", "unformatted" … */
  readonly state: string;
  /** Percent that is there again, while it heals. */
  readonly healed?: number;
  /** Numbers of its pool and its erasure set, from 0; the set is unknown while its peer is away. */
  readonly pool: number;
  readonly set?: number;
}

/** What a cluster lacks right now. */
export interface Losses {
  /** Peers whose member of etcd doesn't answer. */
  readonly etcd: readonly string[];
  readonly drives: readonly LostDrive[];
}

export const NO_LOSSES: Losses = { etcd: [], drives: [] };

/** Adds the drives of returned peers. MinIO reports them as online, although they lack what was written meanwhile. */
export function withUnhealed(
  spec: ClusterSpec,
  lost: readonly LostDrive[],
  unhealed: readonly string[] = [],
): LostDrive[] {
  const pools = spec.storage.kind === "minio" ? spec.storage.pools : [];
  const isReturned = (peer: string): boolean =>
    unhealed.includes(peer) && !lost.some((drive) => drive.peer === peer);
  const returned = pools.flatMap((wanted, pool) =>
    wanted.peers
      .filter(isReturned)
      .flatMap((peer) => drivePaths(spec, wanted).map((path) => ({ peer, pool, path, state: "unhealed" }))),
  );
  return [...lost, ...returned];
}

/** What the layout survives; with `lost`, what it survives besides that. */
export function resilience(spec: ClusterSpec, lost = NO_LOSSES): Resilience {
  const pools = spec.storage.kind === "minio" ? poolsNow(spec, spec.storage, lost) : undefined;
  // All pools must have their quorum, so the weakest decides.
  const least = (of: (pool: PoolFacts) => number): number | undefined => pools && Math.min(...pools.map(of));
  return {
    etcdLost: Math.max(0, etcdPeers(spec).length - etcdQuorum(spec) - lost.etcd.length),
    storageLostForReads: least((p) => p.hostsLostForReads),
    storageLostForWrites: least((p) => p.hostsLostForWrites),
  };
}

/** What each pool survives besides the drives that it has lost. */
export function poolsNow(spec: ClusterSpec, storage: MinioStorage, { drives }: Losses): PoolFacts[] {
  return poolFacts(spec, storage).map((facts, i) =>
    spared(
      facts,
      drives.filter(({ pool }) => pool === i),
    ),
  );
}

/** Whether MinIO can do without a peer right now, if its layout ever can. */
export function canSpare(spec: ClusterSpec, drives: readonly LostDrive[], peer: string): boolean {
  if (spec.storage.kind !== "minio") return true;
  const number = spec.storage.pools.findIndex(({ peers }) => peers.includes(peer));
  const layout = poolFacts(spec, spec.storage)[number];
  if (!layout) return true;
  const others = drives.filter((drive) => drive.pool === number && drive.peer !== peer);
  const now = spared(layout, others);
  return (["hostsLostForReads", "hostsLostForWrites"] as const).every(
    (kind) => now[kind] >= Math.min(1, layout[kind]),
  );
}

/** What a pool survives besides the drives that it has lost. */
function spared(facts: PoolFacts, drives: readonly LostDrive[]): PoolFacts {
  const { pool, setSize } = facts;
  const lostBy = (peer: string): LostDrive[] => drives.filter((drive) => drive.peer === peer);
  // While a peer is away, each set lacks as many drives as it has there.
  const away = pool.peers.filter((peer) => lostBy(peer).length >= pool.drivesPerPeer);
  const single = drives.filter(({ peer }) => !away.includes(peer));
  const ofSet = (set: number | undefined): number => single.filter((drive) => drive.set === set).length;
  const perPeer = Math.ceil(setSize / pool.peers.length);
  const lost = Math.max(0, ...single.map(({ set }) => ofSet(set))) + away.length * perPeer;
  const left = (allowed: number): number => Math.max(0, allowed - lost);
  return {
    ...facts,
    drivesLostForReads: left(facts.drivesLostForReads),
    drivesLostForWrites: left(facts.drivesLostForWrites),
    hostsLostForReads: Math.floor(left(facts.drivesLostForReads) / perPeer),
    hostsLostForWrites: Math.floor(left(facts.drivesLostForWrites) / perPeer),
  };
}

/** "drive /mnt/disk1 is offline" */
export function driveText({ path, state, healed }: LostDrive): string {
  if (state !== "healing") return `drive ${path} is ${state}`;
  return `drive ${path} is being healed${healed === undefined ? "" : ` (${healed} %)`}`;
}

/** The same with its peer. */
export function driveOnPeerText(drive: LostDrive): string {
  return `${driveText(drive)} on ${drive.peer}`;
}

/** What daemons report of the cluster as it is now. */
interface Now {
  readonly tolerance?: { readonly etcd: number; readonly reads?: number; readonly writes?: number };
  readonly peers: readonly { readonly drives?: readonly LostDrive[] }[];
  readonly unhealed?: readonly string[];
}

/** Why a change is riskier now than at other times: fewer peers may be lost than the layout promises. Undefined if that isn't so. */
export function thinText(spec: ClusterSpec, { tolerance, peers, unhealed }: Now): string | undefined {
  if (!tolerance) return undefined;
  const { etcd: etcdLost, reads: storageLostForReads, writes: storageLostForWrites } = tolerance;
  const less = fewerLosses(resilience(spec), { etcdLost, storageLostForReads, storageLostForWrites });
  if (less.length === 0) return undefined;
  const lost = peers.flatMap((peer) => peer.drives ?? []);
  const causes = withUnhealed(spec, lost, unhealed).map(driveOnPeerText);
  const why = causes.length > 0 ? ` (${fewOf(causes)})` : "";
  const texts = less.map(
    ({ what, before, after }) => `${what}: ${count(after, "peer")} may be lost now, ${before} at other times`,
  );
  return `${texts.join("; ")}${why}`;
}

/** What survives the loss of fewer peers than before. */
export function fewerLosses(
  before: Resilience,
  after: Resilience,
): { what: string; before: number; after: number }[] {
  const aspects = [
    ["etcd", "etcdLost"],
    ["reads of stored objects", "storageLostForReads"],
    ["writes of stored objects", "storageLostForWrites"],
  ] as const;
  return aspects.flatMap(([what, of]) => {
    const [was, is] = [before[of], after[of]];
    return was === undefined || is === undefined || is >= was ? [] : [{ what, before: was, after: is }];
  });
}
