import type { Disk } from "../../plan/disk";
import type { Facts } from "./facts";
import { PREFIX, type Series } from "./series";

/** How full the disks of this peer are, and which drives MinIO can't fully use. */
export function disks(series: Series, { disks = [], lostDrives = [] }: Facts): void {
  const gauge = (name: string, help: string, of: (disk: Disk) => number | undefined): void => {
    const values = disks.map((disk) => [{ disk: disk.path }, of(disk)] as const);
    series.gauge(
      `${PREFIX}disk_${name}`,
      help,
      values.flatMap(([labels, value]) => (value === undefined ? [] : [[labels, value] as const])),
    );
  };
  gauge("size_bytes", "Size of a disk that holds data of this peer.", (d) => d.totalBytes);
  gauge("free_bytes", "Free space on it.", (d) => d.freeBytes);
  gauge("inodes", "Total inodes of the disk, if limited.", (d) => d.inodes);
  gauge("free_inodes", "Free inodes of the disk.", (d) => d.freeInodes);
  gauge(
    "full_timestamp_seconds",
    "When it will be full at the current rate, in seconds since the Unix epoch.",
    ({ fullAt }) => (fullAt === undefined ? undefined : Date.parse(fullAt) / 1000),
  );
  series.gauge(
    `${PREFIX}minio_drive_lost`,
    "1 for a drive that MinIO can't fully use, also while it heals.",
    lostDrives.map(({ peer, path, state }) => [{ peer, drive: path, state }, 1]),
  );
}
