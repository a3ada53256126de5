import { bytesText } from "./text";

/** Size of a file system, and how much of it users other than root can still use. */
export interface Space {
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** Absent if the file system creates inodes as it needs them. */
  readonly inodes?: number;
  readonly freeInodes?: number;
}

/** A disk that holds data of a peer. */
export interface Disk extends Space {
  /** A directory on it, for people to recognise it. */
  readonly path: string;
  /** Whose data it holds: etcd, minio, pulsar, milvus, docker. */
  readonly holds: readonly string[];
  /** When it will be full if it keeps filling at this rate; ISO 8601, UTC. */
  readonly fullAt?: string;
  /** Later releases may have more states. */
  readonly state: "ok" | "filling" | "full";
}

/** etcd creates its next log segment in advance, of 64 MB (etcd-io/etcd v3.5 server/wal/wal.go). */
const LEAST_BYTES = 64 << 20;
/** MinIO accepts no new objects when its drives have less (minio/minio RELEASE.2025-09-07 cmd/object-api-utils.go, hasSpaceFor). */
const MINIO_SHARE = 0.01;
const LEAST_INODES = 1_000;
/** Below this share there is a warning. */
const LITTLE_SHARE = 0.1;
const SOON_MS = 24 * 3_600_000;
/** While a disk is half empty, one busy hour says little about tomorrow. */
const HALF = 0.5;
/** A warning stays until there is clearly more room again. */
const CLEARLY = 1.2;

/** Whether nothing more can be written there. */
export function isOut({ freeBytes, freeInodes = Infinity }: Space): boolean {
  return freeBytes < LEAST_BYTES || freeInodes < LEAST_INODES;
}

/** `before`: the state at the last check. */
export function stateOf(
  space: Space,
  { holds, inMs = Infinity }: { readonly holds: readonly string[]; readonly inMs?: number },
  before: Disk["state"] = "ok",
): Disk["state"] {
  const { totalBytes, freeInodes = Infinity, inodes = 0 } = space;
  const bytesLeft = (than: Disk["state"]): number => space.freeBytes / (before === than ? CLEARLY : 1);
  const isFull = isOut({ ...space, freeBytes: bytesLeft("full") });
  if (isFull || (holds.includes("minio") && bytesLeft("full") < totalBytes * MINIO_SHARE)) return "full";
  const hasLittle = bytesLeft("filling") < totalBytes * LITTLE_SHARE || freeInodes < inodes * LITTLE_SHARE;
  const isSoonFull = inMs < SOON_MS && space.freeBytes < totalBytes * HALF;
  return hasLittle || isSoonFull ? "filling" : "ok";
}

/** One sentence for status, alerts and logs. */
export function diskText({ path, state, fullAt, ...space }: Omit<Disk, "holds">): string {
  const { totalBytes, freeBytes, freeInodes = Infinity, inodes = 0 } = space;
  const lacksInodes = freeInodes < Math.max(LEAST_INODES, inodes * LITTLE_SHARE);
  const left = lacksInodes
    ? `${freeInodes} of ${inodes} inodes`
    : `${bytesText(freeBytes)} of ${bytesText(totalBytes)}`;
  if (state === "full") return `the disk is full: ${path} has ${left} free`;
  const when =
    fullAt === undefined ? "" : `, and is full by ${fullAt.slice(0, 16).replace("T", " ")} UTC at this rate`;
  return `${state === "ok" ? "" : "the disk is filling up: "}${path} has ${left} free${when}`;
}
