import { z } from "zod";
import type { StorageCapacity } from "../api/wire";
import { slice } from "../cluster/go-json";
import { hostOf, hostPort, peerOf } from "../cluster/host";
import { drivePaths, type MinioSpec } from "../cluster/pool";
import type { PoolSpec } from "../cluster/spec";
import type { LostDrive } from "../plan/resilience";

/** A number that `omitempty` leaves out when it is 0. */
const count = z.number().default(0);

/** Part of madmin's Disk, and of its HealingDisk (heal-commands.go). */
const disk = z.object({
  /** E.g. https://peer-1:9000/drives/drive2 */
  endpoint: z.string().optional(),
  state: z.string().default("unknown"),
  healing: z.boolean().optional(),
  heal_info: z
    .object({
      objects_total_size: count,
      bytes_done: count,
      bytes_skipped: count,
      finished: z.boolean().optional(),
    })
    .optional(),
  totalspace: count,
  usedspace: count,
  availspace: count,
  pool_index: count,
  set_index: z.number().optional(),
});

const server = z.object({ endpoint: z.string().optional(), uptime: count, drives: slice(disk) });

/** Part of madmin's InfoMessage (minio/madmin-go v3.0.109 info-commands.go). A starting node has a zero `backend`, and no `pools`. */
export const serverInfo = z.object({
  backend: z.object({ standardSCParity: count, totalDrivesPerSet: slice(z.number()) }).optional(),
  servers: slice(server),
  /** By number of the pool, and of the erasure set in it. */
  pools: z.record(z.string(), z.record(z.string(), z.object({ usage: count }))).default({}),
});

export type ServerInfo = z.infer<typeof serverInfo>;
type Server = z.infer<typeof server>;
type Drive = z.infer<typeof disk>;

export interface MinioNode {
  /** Name of the peer. */
  readonly peer: string;
  readonly drivesOnline: number;
  readonly drives: number;
  /** Seconds since its MinIO started; 0 while it is offline. */
  readonly uptime: number;
  /** Of its drives that are online. */
  readonly capacity: Readonly<StorageCapacity>;
  /** Drives without all their data. */
  readonly lost: readonly LostDrive[];
}

const OK = "ok";

/** Every node of every pool, in the order of the spec. */
export function nodesOf(spec: MinioSpec, info: ServerInfo): MinioNode[] {
  return spec.storage.pools.flatMap((pool, number) =>
    pool.peers.map((peer): MinioNode => {
      const { drives = [], uptime = 0 } = serverOf(spec, peer, info.servers) ?? {};
      const online = drives.filter(({ state }) => state === OK);
      return {
        peer,
        drivesOnline: online.length,
        drives: pool.drivesPerPeer,
        uptime,
        capacity: capacityOf(online, info),
        lost: lostDrives(spec, number, peer, drives),
      };
    }),
  );
}

function serverOf(spec: MinioSpec, peer: string, servers: readonly Server[]): Server | undefined {
  const { pools } = spec.storage;
  // A single node calls itself by whatever address it was asked at.
  if (pools.length === 1 && pools[0]!.peers.length === 1) return servers[0];
  const endpoint = hostPort(hostOf(peerOf(spec, peer)), spec.ports.minio);
  return servers.find((s) => s.endpoint === endpoint);
}

function lostDrives(spec: MinioSpec, pool: number, peer: string, drives: readonly Drive[]): LostDrive[] {
  return drivePaths(spec, spec.storage.pools[pool]!).flatMap((path, i): LostDrive[] => {
    const drive = drives.find(({ endpoint }) => endpoint?.endsWith(`/drive${i + 1}`));
    if (!drive) return [{ peer, pool, path, state: "offline" }];
    // A new drive is "ok" for MinIO from the start, but holds nothing until it is healed.
    const isHealing = drive.healing || drive.heal_info?.finished === false;
    const state = drive.state === OK && isHealing ? "healing" : drive.state;
    return state === OK
      ? []
      : [{ peer, pool, path, state, set: drive.set_index, healed: healedPercent(drive) }];
  });
}

/** Undefined if MinIO doesn't know the total. */
function healedPercent({ heal_info: info }: Drive): number | undefined {
  if (!info?.objects_total_size) return undefined;
  const done = info.bytes_done + info.bytes_skipped;
  return Math.min(99, Math.floor((100 * done) / info.objects_total_size));
}

/** Uses the layout with which MinIO runs: the part of a drive that is for data depends on the erasure sets of its pool. */
function capacityOf(drives: readonly Drive[], { backend }: ServerInfo): StorageCapacity {
  const { standardSCParity: parity = 0, totalDrivesPerSet: setSizes = [] } = backend ?? {};
  const forData = ({ totalspace, pool_index: pool }: Drive): number => {
    const setSize = setSizes[pool];
    return setSize === undefined ? totalspace : totalspace * ((setSize - parity) / setSize);
  };
  return {
    raw: total(drives, ({ totalspace }) => totalspace),
    usable: Math.floor(total(drives, forData)),
    used: total(drives, ({ usedspace }) => usedspace),
    available: total(drives, ({ availspace }) => availspace),
  };
}

/** Of all nodes together. */
export function totalCapacity(nodes: readonly Pick<MinioNode, "capacity">[]): StorageCapacity {
  return {
    raw: total(nodes, ({ capacity }) => capacity.raw),
    usable: total(nodes, ({ capacity }) => capacity.usable),
    used: total(nodes, ({ capacity }) => capacity.used),
    available: total(nodes, ({ capacity }) => capacity.available),
  };
}

/** Both in bytes. */
export interface Room {
  /** Size of the objects that must be moved. */
  readonly held: number;
  /** Free space in the other pools. */
  readonly free: number;
}

/** Part of a drive that stays free for new objects. MinIO itself fills a drive to 99 % at most. */
const RESERVE = 0.05;

interface RoomQuestion {
  readonly spec: MinioSpec;
  readonly going: readonly PoolSpec[];
  readonly staying: readonly PoolSpec[];
  readonly nodes: readonly MinioNode[];
  /** Bytes of the objects in each pool, as MinIO counts them. Used if drives share a disk with other data. */
  readonly stored: readonly number[];
}

/** Compares what some pools hold with what the others have room for. */
export function roomFor({ spec, going, staying, nodes, stored }: RoomQuestion): Room {
  const nodesIn = (pool: PoolSpec): MinioNode[] => nodes.filter(({ peer }) => pool.peers.includes(peer));
  const held = (pool: PoolSpec): number => {
    if (!hasOwnDisks(pool)) return stored[spec.storage.pools.indexOf(pool)] ?? 0;
    return total(nodesIn(pool), (node) => node.capacity.used * dataShare(node));
  };
  const free = (pool: PoolSpec): number => {
    // Drives that are directories on one disk share its free space.
    const sharing = hasOwnDisks(pool) ? 1 : pool.drivesPerPeer;
    const bytes = total(nodesIn(pool), (node) => {
      const { available, raw } = node.capacity;
      return ((available - raw * RESERVE) / sharing) * dataShare(node);
    });
    return Math.max(0, bytes);
  };
  return { held: total(going, held), free: total(staying, free) };
}

function hasOwnDisks({ mountPoints }: PoolSpec): boolean {
  return mountPoints.length > 0;
}

function dataShare({ capacity: { usable, raw } }: MinioNode): number {
  return raw === 0 ? 0 : usable / raw;
}

function total<T>(all: readonly T[], of: (one: T) => number): number {
  return all.reduce((sum, one) => sum + of(one), 0);
}
