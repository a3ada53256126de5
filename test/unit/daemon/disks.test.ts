import { DiskMonitor, lacksRoom, leftMs, type Pace, paceAfter } from "../../../lib/daemon/disks/disk-monitor";
import { spaceOf } from "../../../lib/daemon/disks/space";
import { type Disk, stateOf } from "../../../lib/plan/disk";
import type { LostDrive } from "../../../lib/plan/resilience";
import { Rules } from "../supervisor/support";
import { specOf } from "./support";

const GIB = 2 ** 30;
const HOUR_MS = 3_600_000;

test.each([
  ["on the same disk are not listed again", 100, ["/data"]],
  ["on containerd's own disk are watched", 20, ["/data", "Docker's image store"]],
])("images %s", async (_, gib, expected) => {
  const disk = (device: number, size: number) => ({ device, totalBytes: size * GIB, freeBytes: GIB });
  const space = async (path: string) => (path === "/" ? disk(2, gib) : disk(1, 100));
  const found = await spaceOf(specOf("/data"), "peer-1", { space });
  expect(found.map(({ path }) => path)).toEqual(expected);
});

describe("forecast", () => {
  const after = (hours: number, perHour: number): Pace => {
    let pace: Pace | undefined;
    for (let ms = 0; ms <= hours * HOUR_MS; ms += 10_000)
      pace = paceAfter(pace, 1000 * GIB - (perHour * GIB * ms) / HOUR_MS, ms);
    return pace!;
  };

  test("uses the pace of the last hours; there is none after a few minutes, or while free space grows", () => {
    expect(leftMs(after(1, 10)) / HOUR_MS).toBeCloseTo(99, 0);
    expect(leftMs(after(0.1, 10))).toBe(Infinity);
    expect(leftMs(after(1, -10))).toBe(Infinity);
  });
});

test.each<[string, Partial<Disk> & { inMs?: number; before?: Disk["state"] }, Disk["state"]]>([
  ["half full", { freeBytes: 50 * GIB }, "ok"],
  ["nearly full", { freeBytes: 9 * GIB }, "filling"],
  ["nearly out of inodes", { freeBytes: 50 * GIB, inodes: 1e6, freeInodes: 5e4 }, "filling"],
  ["full by tomorrow", { freeBytes: 40 * GIB, inMs: 5 * HOUR_MS }, "filling"],
  ["nearly empty in a busy hour", { freeBytes: 90 * GIB, inMs: 5 * HOUR_MS }, "ok"],
  ["out of space", { freeBytes: 0 }, "full"],
  ["out of inodes", { freeBytes: 50 * GIB, inodes: 1e6, freeInodes: 0 }, "full"],
  ["too full for MinIO", { freeBytes: 0.9 * GIB, holds: ["minio"] }, "full"],
  ["just as full, but without MinIO", { freeBytes: 0.9 * GIB }, "filling"],
  ["only a little emptier than at the warning", { freeBytes: 11 * GIB, before: "filling" }, "filling"],
])("a disk that is %s", (_, { inMs, before, holds = ["etcd"], ...space }, expected) => {
  const all = { totalBytes: 100 * GIB, freeBytes: 0, ...space };
  expect(stateOf(all, { holds, inMs }, before)).toBe(expected);
});

describe("DiskMonitor", () => {
  const spec = specOf("/data");
  let nowMs = 0;
  let free = 50 * GIB;
  let drives: LostDrive[] | undefined = [];
  const space = async () => ({ device: 1, totalBytes: 100 * GIB, freeBytes: free });
  const watch = new DiskMonitor("peer-1", { space }, () => nowMs);
  const rules = new Rules();
  const look = async (): Promise<string[]> => {
    nowMs += 10_000;
    return rules.at(nowMs, { disks: await watch.measure(spec), drives });
  };

  test("raises one alert when a disk fills up, one when it is full, and resolves both when there is room", async () => {
    expect(await look()).toEqual([]);
    expect(watch.disks).toMatchObject([{ path: "/data", state: "ok" }]);
    free = 0;
    expect(await look()).toEqual([
      expect.stringMatching(/^DISK_FILLING_ALERT node=peer-1 disk=\/data free=0 size=\d+/),
      expect.stringMatching(/^DISK_FULL_ALERT node=peer-1 disk=\/data free=0/),
    ]);
    expect(await look()).toEqual([]);
    expect(lacksRoom(watch.disks!, "etcd")).toBe("the disk is full: /data has 0 B of 100.0 GiB free");
    free = 50 * GIB;
    expect(await look()).toEqual(Array(2).fill("DISK_ROOM_ALERT node=peer-1 disk=/data after=20s"));
    expect(lacksRoom(watch.disks!, "etcd")).toBeUndefined();
  });

  test("raises one alert when a drive stays offline, and one when it has healed", async () => {
    const drive = { peer: "peer-1", path: "/mnt/disk1", state: "offline", pool: 0, set: 0 };
    drives = [drive];
    const told = [await look(), await look(), await look(), await look(), await look()];
    expect(told.flat()).toEqual([
      "DRIVE_DOWN_ALERT node=peer-1 component=minio disk=/mnt/disk1 state=offline",
    ]);
    drives = undefined; // a new daemon, which MinIO hasn't answered yet
    expect(await look()).toEqual([]);
    drives = [{ ...drive, state: "healing" }];
    expect(await look()).toEqual([]);
    drives = [];
    expect(await look()).toEqual([
      expect.stringMatching(/^DRIVE_UP_ALERT node=peer-1 component=minio disk=\/mnt\/disk1/),
    ]);
  });
});

test("a component lacks room only if its own disk is full; MinIO only if all of its drives are", () => {
  const disk = (holds: string[], freeBytes: number): Disk => ({
    path: `/${holds[0]}`,
    holds,
    totalBytes: GIB,
    freeBytes,
    state: "ok",
  });
  expect(lacksRoom([disk(["minio"], 0), disk(["minio"], GIB)], "minio")).toBeUndefined();
  expect(lacksRoom([disk(["etcd", "milvus"], 0)], "proxy")).toContain("the disk is full");
  expect(lacksRoom([disk(["etcd", "milvus"], 0)], "nginx")).toBeUndefined();
  expect(lacksRoom([disk(["docker"], 0), disk(["etcd"], GIB)], "etcd")).toBeUndefined();
});
