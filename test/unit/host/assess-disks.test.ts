import { assess, findingText, type DataDirFacts, type HostFacts, type MountFacts } from "../../../lib/host";
import { GOOD, NEED } from "./facts";

const disk = (device: string, mount: string, filesystem = "xfs"): NonNullable<MountFacts["disk"]> => ({
  path: mount,
  device,
  mount,
  filesystem,
  totalMb: 900_000,
  freeMb: 890_000,
  rotational: false,
});
const drive = (n: number, more: Partial<MountFacts> = {}): MountFacts => ({
  state: "mounted",
  deviceId: `${n}`,
  writable: true,
  used: false,
  disk: disk(`/dev/sd${n}`, `/mnt/d${n}`),
  ...more,
});
const dir = (more: Partial<DataDirFacts> = {}): DataDirFacts => ({
  state: "absent",
  writable: true,
  content: "empty",
  disk: disk("/dev/nvme1n1", "/mnt/fast"),
  ...more,
});
const told = (facts: Partial<HostFacts>, need: object): string[] =>
  assess({ ...GOOD, ...facts }, { ...NEED, ...need }).map(
    (f) => `${f.severity} ${f.code}: ${findingText(f)}`,
  );

describe("mount points", () => {
  const look = (first: Partial<MountFacts>, second: Partial<MountFacts> = {}): string[] =>
    told(
      { mounts: { "/mnt/d1": drive(1, first), "/mnt/d2": drive(2, second) } },
      { mountPoints: ["/mnt/d1", "/mnt/d2"] },
    );

  test.each<[string, Partial<MountFacts>]>([
    ["an empty XFS drive", {}],
    ["an ext4 drive", { disk: disk("/dev/sd1", "/mnt/d1", "ext4") }],
    ["this cluster's data, e.g. when an apply is resumed", { used: true, clusterId: "c-1" }],
    ["another cluster's folder if it is empty", { clusterId: "c-2" }],
  ])("accepts %s", (_title, first) => expect(look(first)).toEqual([]));

  test.each<[string, Partial<MountFacts>, RegExp]>([
    [
      "a missing directory",
      { state: "missing" },
      /^error mount-missing: there is no mount point \/mnt\/d1: .*\/etc\/fstab/,
    ],
    [
      "a directory without a mounted drive",
      { state: "plain", disk: disk("/dev/vda1", "/") },
      /^error mount-plain: nothing is mounted at \/mnt\/d1: data would fill the disk of \/\. Mount the drive/,
    ],
    ["the root file system", { state: "root" }, /^error mount-root: \/mnt\/d1 is not a drive of its own/],
    ["a read-only drive", { writable: false }, /^error mount-read-only: \/mnt\/d1 cannot be written to/],
    [
      "another cluster's data",
      { used: true, clusterId: "c-2" },
      /^error mount-used: .*holds data of cluster c-2/,
    ],
    [
      "data of unknown origin",
      { used: true },
      /^error mount-used: .*\/mnt\/d1\/milvus-onprem holds files of unknown origin/,
    ],
    [
      "a btrfs drive",
      { disk: disk("/dev/sd1", "/mnt/d1", "btrfs") },
      /^warning mount-kind: .*is btrfs, MinIO recommends XFS/,
    ],
    [
      "a drive that is mounted twice",
      { deviceId: "2", disk: disk("/dev/sd2", "/mnt/d1") },
      /^error mount-shared: .*\/mnt\/d1, \/mnt\/d2/,
    ],
    [
      "two subvolumes of one drive",
      { disk: disk("/dev/sd2", "/mnt/d1") },
      /^error mount-shared: .*are on \/dev\/sd2/,
    ],
  ])("reports %s", (_title, first, text) => expect(look(first)).toEqual([expect.stringMatching(text)]));
});

describe("data directories", () => {
  const look = (more: Partial<DataDirFacts>): string[] =>
    told({ dataDirs: { "/mnt/fast/etcd": dir(more) } }, { dataDirs: ["/mnt/fast/etcd"] });

  test.each<[string, Partial<DataDirFacts>]>([
    ["one that doesn't exist yet", {}],
    ["an empty one", { state: "directory" }],
    ["one with our data", { state: "directory", content: "own" }],
  ])("accepts %s", (_title, more) => expect(look(more)).toEqual([]));

  test.each<[string, Partial<DataDirFacts>, RegExp]>([
    [
      "a missing parent directory",
      { state: "orphan" },
      /^error data-dir: .*there is no \/mnt\/fast\. Mount its disk/,
    ],
    ["a file", { state: "file" }, /^error data-dir: \/mnt\/fast\/etcd is not a directory/],
    [
      "a mount point itself",
      { state: "mount" },
      /^error data-dir: .*Give a directory on it, e.g. \/mnt\/fast\/etcd\/data/,
    ],
    ["a read-only file system", { writable: false }, /^error data-dir: .*mounted read-only/],
    [
      "other files in it",
      { state: "directory", content: "foreign" },
      /^warning data-dir: .*holds other files/,
    ],
    [
      "a full disk",
      { disk: { ...disk("/dev/nvme1n1", "/mnt/fast"), freeMb: 900 } },
      /^error disk-space: the disk is full: .* free on \/mnt\/fast, which holds \/mnt\/fast\/etcd/,
    ],
    [
      "NFS",
      { disk: disk("nas:/x", "/mnt/fast", "nfs4") },
      /^warning disk-kind: \/mnt\/fast\/etcd is on a network/,
    ],
  ])("reports %s", (_title, more, text) => expect(look(more)).toEqual([expect.stringMatching(text)]));

  test("reports a small disk once, even if several directories are on it", () => {
    const small = { ...GOOD.dataDisk!, freeMb: 20_000 };
    const dataDirs = { "/srv/a/etcd": dir({ disk: small }), "/srv/a/pulsar": dir({ disk: small }) };
    const found = told({ dataDisk: small, dataDirs }, { dataDirs: Object.keys(dataDirs) });
    expect(found).toEqual([expect.stringMatching(/^warning disk-space/)]);
  });
});

describe("SELinux", () => {
  const labelling = {
    docker: { ...GOOD.docker, securityOptions: "[name=seccomp,profile=builtin name=selinux]" },
  };
  const nfs = { dataDisk: { ...GOOD.dataDisk!, filesystem: "nfs4", mount: "/data" } };

  test.each<[string, Partial<HostFacts>]>([
    ["is enforcing, and Docker uses labels", { ...labelling, selinux: "enforcing" }],
    ["is enforcing, and Docker doesn't use labels", { selinux: "enforcing" }],
    ["is permissive", { ...labelling, selinux: "permissive" }],
  ])("causes no finding if it %s", (_title, facts) => expect(told(facts, {})).toEqual([]));

  test("causes a warning if it is enforcing, Docker uses labels, and a file system can't store them", () => {
    const codes = (facts: Partial<HostFacts>): string[] =>
      told({ ...nfs, ...facts }, {}).map((t) => t.slice(0, 23));
    expect(codes({ ...labelling, selinux: "enforcing" })).toContain("warning selinux-labels:");
    expect(codes({ selinux: "enforcing" })).not.toContain("warning selinux-labels:");
    expect(codes({ ...labelling, selinux: "permissive" })).not.toContain("warning selinux-labels:");
  });
});

describe("proxies", () => {
  const docker = (noProxy: string): Partial<HostFacts> => ({
    docker: { ...GOOD.docker, proxy: { http: "", https: "http://proxy.example:3128", noProxy } },
  });
  const registries = ["10.0.0.5:5000", "quay.example"];

  test("warns if Docker would use a proxy for a registry in the peers' network", () => {
    expect(told(docker("localhost"), { registries })).toEqual([
      expect.stringMatching(
        /^warning registry-proxy: .*registry 10\.0\.0\.5:5000: .*through http:\/\/proxy\.example:3128, and its NO_PROXY \(localhost\) lacks/,
      ),
    ]);
    expect(told(docker("10.0.0.0/8"), { registries })).toEqual([]);
    expect(told({}, { registries })).toEqual([]);
  });

  test("warns if containers would use a proxy for other peers", () => {
    const injects = (noProxy: string): Partial<HostFacts> => ({
      docker: { ...GOOD.docker, containerProxy: { noProxy } },
    });
    expect(told(injects("198.18.0.11,198.18.0.12"), {})).toEqual([
      expect.stringMatching(/^warning container-proxy: .*no noProxy for 198\.18\.0\.13\. Add the addresses/),
    ]);
    expect(told(injects("198.18.0.0/15"), {})).toEqual([]);
  });
});

describe("IPv6", () => {
  const need = { address: "FD00:0:0::11", reachability: ["[fd00::12]:2380"] };
  const facts: Partial<HostFacts> = {
    addresses: ["127.0.0.1", "::1", "fd00::11"],
    reachability: { "[fd00::12]:2380": "refused" },
  };

  test("recognises the VM's own address in any spelling", () => {
    expect(told(facts, need)).toEqual([]);
    expect(told({ ...facts, addresses: ["::1", "fd00::99"] }, need)).toEqual([
      expect.stringMatching(/^error address: .*fd00::11 is not among fd00::99/),
    ]);
    expect(told(facts, { ...need, address: "0:0::1" })[0]).toMatch(/^error address: .*is a loopback address/);
  });

  test("puts the address of a taken port in brackets", () => {
    const listeners = [{ port: 2379, address: "fd00::11", process: "etcd (pid 7)", own: false }];
    expect(told({ ...facts, listeners }, need)[0]).toMatch(/etcd \(pid 7\) listens on \[fd00::11\]:2379/);
  });
});
