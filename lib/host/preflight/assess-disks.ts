import { posix } from "node:path";
import { MOUNT_FOLDER } from "../../cluster/paths";
import type { DataDirFacts, DiskFacts, HostFacts, MountFacts } from "./facts";
import { error, gib, warning, type Finding } from "./finding";
import { ADVISED_DISK_MB, MIN_DISK_MB, type Requirements } from "./requirements";

/** What a disk holds, as findings call it ("the data directory"), and the option that sets where that is ("data_root"). */
interface Held {
  readonly what: string;
  readonly option: string;
}

/** Space on the disk of a data directory, and its kind. */
export function assessDisk(disk: DiskFacts | undefined, held: Held): Finding[] {
  return disk === undefined ? [] : [...diskSpace(disk, held), ...diskKind(disk, held)];
}

function diskSpace(disk: DiskFacts, { what, option }: Held): Finding[] {
  const why = `${gib(disk.freeMb)} of ${gib(disk.totalMb)} free on ${disk.mount}, which holds ${what}`;
  const fix = `Free some space there, or put ${option} on a larger disk; ${gib(ADVISED_DISK_MB)} or more is advised`;
  if (disk.freeMb < MIN_DISK_MB) {
    const least = `${why}; at least ${gib(MIN_DISK_MB)} is needed`;
    return [error("disk-space", "the disk is full", least, fix)];
  }
  return disk.freeMb < ADVISED_DISK_MB ? [warning("disk-space", "little disk space", why, fix)] : [];
}

const NETWORK_FILESYSTEM = /^(nfs|cifs|smb|9p|ceph|glusterfs|fuse\.)/;
const VOLATILE_FILESYSTEM = /^(tmpfs|ramfs)$/;

function diskKind({ mount, filesystem, rotational, device }: DiskFacts, { what, option }: Held): Finding[] {
  const where = `${mount} is ${filesystem}`;
  if (VOLATILE_FILESYSTEM.test(filesystem)) {
    const lost = "data would be lost at the next restart of the VM";
    return [warning("disk-kind", lost, where, `Put ${option} on a real disk`)];
  }
  if (NETWORK_FILESYSTEM.test(filesystem)) {
    const fix = `Put ${option} on a local disk: etcd needs fast, reliable fsync, and MinIO needs drives of its own`;
    return [warning("disk-kind", `${what} is on a network file system`, where, fix)];
  }
  if (rotational !== true) return [];
  const fix = "Use an SSD: etcd advises that 99 % of its fsyncs take less than 10 ms";
  return [
    warning("disk-kind", `${what} is on a rotating disk`, `the kernel reports ${device} as rotational`, fix),
  ];
}

/** Data directories outside of the data root. Each disk is assessed once, and the disk of the data root elsewhere. */
export function assessDataDirs(facts: HostFacts, r: Requirements): Finding[] {
  const assessed = new Set([facts.dataDisk?.mount]);
  return (r.dataDirs ?? []).flatMap((path) => {
    const dir = facts.dataDirs[path];
    if (dir === undefined) return [];
    const problem = dataDirProblem(path, dir);
    if (problem) return [problem];
    const disk = assessed.has(dir.disk?.mount) ? [] : assessDisk(dir.disk, { what: path, option: "it" });
    assessed.add(dir.disk?.mount);
    return [...foreignFiles(path, dir), ...disk];
  });
}

function dataDirProblem(path: string, { state, writable }: DataDirFacts): Finding | undefined {
  const problem = (what: string, why: string, fix: string): Finding =>
    error("data-dir", `${path} ${what}`, why, fix);
  if (state === "file")
    return problem("is not a directory", "a file is there", "Use another path in data_dirs");
  if (state === "orphan") {
    const fix = "Mount its disk, or create the directory, or correct data_dirs";
    return problem("cannot be created", `there is no ${posix.dirname(path)}`, fix);
  }
  if (state === "mount") {
    const why = "without its disk, data would go to an empty directory on the root disk";
    return problem("is a mount point itself", why, `Give a directory on it, e.g. ${path}/data`);
  }
  if (writable) return undefined;
  return problem("cannot be written to", "its file system is mounted read-only", "Mount it read-write");
}

function foreignFiles(path: string, { content }: DataDirFacts): Finding[] {
  if (content !== "foreign") return [];
  const why =
    "it is not empty: a component may fail because of these files, and a teardown does not delete them";
  return [warning("data-dir", `${path} holds other files`, why, "Give a directory of its own")];
}

/** Each mount point must have a disk of its own that nobody else uses. */
export function assessMounts({ mounts }: HostFacts, r: Requirements): Finding[] {
  const paths = r.mountPoints ?? [];
  const each = paths.flatMap((path) => (mounts[path] ? assessMount(path, mounts[path], r) : []));
  return [...each, ...sharedDevices(paths, mounts)];
}

function assessMount(path: string, facts: MountFacts, r: Requirements): Finding[] {
  const problem = mountProblem(path, facts);
  if (problem) return [problem];
  return [...readOnlyDrive(path, facts), ...driveInUse(path, facts, r), ...driveFilesystem(path, facts)];
}

const MOUNT =
  "Mount the drive there (and check that /etc/fstab does so at every start), or correct mount_points";

function mountProblem(path: string, { state, disk }: MountFacts): Finding | undefined {
  if (state === "missing" || state === "file") {
    const why = state === "missing" ? "it does not exist" : "it is not a directory";
    return error("mount-missing", `there is no mount point ${path}`, why, MOUNT);
  }
  if (state === "plain") {
    const why = `data would fill the disk of ${disk?.mount ?? "the system"}`;
    return error("mount-plain", `nothing is mounted at ${path}`, why, MOUNT);
  }
  if (state !== "root") return undefined;
  const why = "the root file system itself is mounted there";
  return error("mount-root", `${path} is not a drive of its own`, why, MOUNT);
}

function readOnlyDrive(path: string, { writable }: MountFacts): Finding[] {
  if (writable) return [];
  const fix = "Mount it read-write; a file system with errors is mounted read-only: see dmesg";
  return [error("mount-read-only", `${path} cannot be written to`, "it is mounted read-only", fix)];
}

function driveInUse(path: string, { used, clusterId }: MountFacts, r: Requirements): Finding[] {
  if (!used || (clusterId !== undefined && clusterId === r.clusterId)) return [];
  const folder = `${path}/${MOUNT_FOLDER}`;
  const whose = clusterId === undefined ? "files of unknown origin" : `data of cluster ${clusterId}`;
  const fix = `Move ${folder} away if you need it, or delete it, or give another drive`;
  return [error("mount-used", `${path} is in use`, `${folder} holds ${whose}`, fix)];
}

/** MinIO asks for xfs (docs.min.io: Hardware Checklist). ext4 gives the same guarantees, and many VMs have it. */
const ADVISED_FILESYSTEMS = ["xfs", "ext4"];

function driveFilesystem(path: string, { disk }: MountFacts): Finding[] {
  if (disk === undefined || ADVISED_FILESYSTEMS.includes(disk.filesystem)) return [];
  const why = `${path} is ${disk.filesystem}, MinIO recommends XFS on local drives`;
  const fix = "Format the drive with xfs or ext4";
  return [warning("mount-kind", "the drive has an unusual file system", why, fix)];
}

/** Two drives on one disk fail together, and MinIO's parity can't make up for that. */
function sharedDevices(paths: readonly string[], mounts: HostFacts["mounts"]): Finding[] {
  const groups = new Map<string, string[]>();
  for (const path of paths.filter((p) => mounts[p]?.state === "mounted")) {
    const key = deviceOf(mounts[path]!);
    groups.set(key, [...(groups.get(key) ?? []), path]);
  }
  return [...groups.values()]
    .filter((group) => group.length > 1)
    .map((group) => {
      const why = `${group.join(", ")} are on ${mounts[group[0]!]!.disk?.device ?? "one device"}`;
      const fix = "Give each mount point a disk of its own: they would fail together";
      return error("mount-shared", "mount points share a file system", why, fix);
    });
}

/** Subvolumes of one disk have different ids, but the same device. */
const deviceOf = ({ disk, deviceId }: MountFacts): string =>
  disk?.device.startsWith("/dev/") ? disk.device : deviceId;

/** File systems that can't store the SELinux label that containers need. */
const WITHOUT_LABELS = /^(nfs|cifs|smb|9p|vfat|msdos|exfat|ntfs|fuse|ceph|glusterfs)/;

/**
 * Users need no settings for SELinux: our mounts are labelled, and Docker may run with or without selinux-enabled. Only if it runs with it,
 * and a file system can't store labels, containers can't read their data.
 */
export function assessSelinux(facts: HostFacts, r: Requirements): Finding[] {
  if (facts.selinux !== "enforcing" || !/name=selinux/.test(facts.docker.securityOptions ?? "")) return [];
  return disksOf(facts, r)
    .filter((disk) => WITHOUT_LABELS.test(disk.filesystem))
    .map(({ mount, filesystem }) => {
      const why = `it is ${filesystem}, which keeps no labels, and Docker runs with selinux-enabled`;
      const fix = "Use xfs or ext4, or mount it with -o context=system_u:object_r:container_file_t:s0";
      return warning("selinux-labels", `SELinux may keep containers from ${mount}`, why, fix);
    });
}

/** Each disk that holds data, once. */
function disksOf({ dataDisk, dataDirs, mounts }: HostFacts, r: Requirements): DiskFacts[] {
  const others = [
    ...(r.dataDirs ?? []).map((path) => dataDirs[path]?.disk),
    ...(r.mountPoints ?? []).map((path) => mounts[path]?.disk),
  ];
  const disks = [dataDisk, ...others].filter((disk) => disk !== undefined);
  return [...new Map(disks.map((disk) => [disk.mount, disk])).values()];
}
