import type { ClusterSpec } from "../../cluster/spec";
import { diskText, isOut, stateOf, type Disk } from "../../plan/disk";
import { within } from "../../util/wait";
import type { RenderedFiles } from "../forming/step";
import { spaceOf, type FileSystem } from "./space";

const TIMEOUT_MS = 5_000;
const YEAR_MS = 365 * 24 * 3_600_000;

interface History {
  readonly bytes: Pace;
  readonly inodes: Pace;
  readonly state: Disk["state"];
}

/** How full the disks with data of this peer are, and when they will be full. */
export class DiskMonitor {
  /** Undefined before the first measurement. */
  disks: readonly Disk[] | undefined;
  private history: ReadonlyMap<string, History> = new Map();
  private running: Promise<readonly Disk[]> | undefined;

  constructor(
    private readonly self: string,
    private readonly files: Pick<RenderedFiles, "space">,
    private readonly now: () => number,
  ) {}

  /** Only one measurement runs at a time, because each one that hangs on a disk keeps a thread busy. */
  measure(spec: ClusterSpec): Promise<readonly Disk[]> {
    this.running ??= this.read(spec).finally(() => (this.running = undefined));
    return within(TIMEOUT_MS, "the disks", this.running);
  }

  private async read(spec: ClusterSpec): Promise<readonly Disk[]> {
    const found = await spaceOf(spec, this.self, this.files);
    const all = found.map((one) => evaluate(one, this.history.get(one.path), this.now()));
    this.history = new Map(all.map(({ disk, history }) => [disk.path, history]));
    return (this.disks = all.map(({ disk }) => disk));
  }
}

function evaluate(
  found: FileSystem,
  before: History | undefined,
  nowMs: number,
): { disk: Disk; history: History } {
  const bytes = paceAfter(before?.bytes, found.freeBytes, nowMs);
  const inodes = paceAfter(before?.inodes, found.freeInodes ?? 0, nowMs);
  const inMs = Math.min(leftMs(bytes), leftMs(inodes));
  const state = stateOf(found, { holds: found.holds, inMs }, before?.state);
  const fullAt = inMs < YEAR_MS ? { fullAt: new Date(Date.now() + inMs).toISOString() } : {};
  return { disk: { ...found, ...fullAt, state }, history: { bytes, inodes, state } };
}

/** How fast something runs out; the last hours count most. */
export interface Pace {
  readonly sinceMs: number;
  readonly atMs: number;
  readonly left: number;
  /** Per millisecond, not yet corrected for the time before the first look. */
  readonly rate: number;
}

/** Long enough to even out compactions of Milvus and etcd. */
const MEMORY_MS = 2 * 3_600_000;
/** A pace that was measured for less time says nothing. */
const LEAST_MS = 15 * 60_000;

export function paceAfter(before: Pace | undefined, left: number, atMs: number): Pace {
  if (!before) return { sinceMs: atMs, atMs, left, rate: 0 };
  const ms = atMs - before.atMs;
  if (ms <= 0) return before;
  const kept = Math.exp(-ms / MEMORY_MS);
  return { ...before, atMs, left, rate: before.rate * kept + ((before.left - left) / ms) * (1 - kept) };
}

/** Milliseconds until nothing is left; Infinity where that isn't in sight. */
export function leftMs({ sinceMs, atMs, left, rate }: Pace): number {
  const seenMs = atMs - sinceMs;
  if (seenMs < LEAST_MS || rate <= 0) return Infinity;
  return (left / rate) * (1 - Math.exp(-seenMs / MEMORY_MS));
}

/** Services with data of their own. All others are roles of Milvus, which share a directory. nginx stores nothing. */
const OWN_DATA = ["etcd", "minio", "pulsar", "nginx"];

/** Why a component has no room for its data, if that is so. A full disk is not its fault, and a restart does not help. */
export function lacksRoom(disks: readonly Disk[], service: string): string | undefined {
  const data = OWN_DATA.includes(service) ? service : "milvus";
  const own = disks.filter(({ holds }) => holds.includes(data));
  // MinIO continues with the drives that have room.
  return own[0] && own.every(isOut) ? diskText({ ...own[0], state: "full" }) : undefined;
}
