import { assess, findingText, type HostFacts, type Requirements } from "../../../lib/host";
import { GOOD, NEED } from "./facts";

type Change = (f: HostFacts) => Partial<HostFacts>;
type Case = [
  title: string,
  facts: Change,
  severity: "error" | "warning" | "note",
  code: string,
  text: RegExp,
];

const disk = (more: Partial<NonNullable<HostFacts["dataDisk"]>>) => (f: HostFacts) => ({
  dataDisk: { ...f.dataDisk!, ...more },
});
const docker = (more: Partial<HostFacts["docker"]>) => (f: HostFacts) => ({
  docker: { ...f.docker, ...more },
});
const clock =
  (offsetMs: number, uncertaintyMs = 5) =>
  () => ({ clock: { offsetMs, uncertaintyMs } });
const etcd = { port: 2379, address: "0.0.0.0", process: "etcd (pid 812)", own: false };

test("a good VM has no findings", () => {
  expect(assess(GOOD, NEED)).toEqual([]);
});

const cases: Case[] = [
  [
    "an operating system other than Linux",
    (f) => ({ os: { ...f.os, system: "FreeBSD" } }),
    "error",
    "os",
    /it runs FreeBSD\. Use a Linux VM/,
  ],
  [
    "an unsupported CPU architecture",
    () => ({ arch: "riscv64" }),
    "error",
    "arch",
    /it is riscv64\. Use a VM of x86_64 or aarch64/,
  ],
  [
    "a CPU without SIMD",
    () => ({ cpu: { count: 8, flags: ["sse2"] } }),
    "error",
    "cpu-simd",
    /none of SSE4.2, AVX.*host-passthrough/,
  ],
  [
    "Docker without live-restore",
    docker({ liveRestore: false }),
    "note",
    "docker-restarts",
    /live-restore is off, so a Docker upgrade takes this VM out.*systemctl reload docker/,
  ],
  ["a CPU without AVX2", () => ({ cpu: { count: 8, flags: ["sse4_2"] } }), "warning", "cpu-simd", /no AVX2/],
  [
    "one CPU",
    (f) => ({ cpu: { ...f.cpu, count: 1 } }),
    "warning",
    "cpus",
    /few CPUs: 1, Milvus advises at least 2/,
  ],
  ["1 GB of memory", () => ({ memoryMb: 970 }), "error", "memory", /too little memory: 0.9 GiB/],
  [
    "4 GB of memory",
    () => ({ memoryMb: 3900 }),
    "warning",
    "memory",
    /little memory: 3.8 GiB, Milvus advises 8 GiB/,
  ],
  [
    "a full disk",
    disk({ freeMb: 900 }),
    "error",
    "disk-space",
    /the disk is full: 0.9 GiB of 195.3 GiB free on \/, .*at least 5 GiB/,
  ],
  [
    "a small disk",
    disk({ freeMb: 20_000 }),
    "warning",
    "disk-space",
    /little disk space: 19.5 GiB .*50 GiB or more is advised/,
  ],
  [
    "a data directory in memory",
    disk({ filesystem: "tmpfs" }),
    "warning",
    "disk-kind",
    /lost at the next restart/,
  ],
  [
    "a data directory on NFS",
    disk({ filesystem: "nfs4" }),
    "warning",
    "disk-kind",
    /network file system: \/ is nfs4/,
  ],
  [
    "a rotating disk",
    disk({ rotational: true, device: "/dev/sda1" }),
    "warning",
    "disk-kind",
    /rotating disk: the kernel reports \/dev\/sda1 as rotational/,
  ],
  [
    "other files in the data directory",
    () => ({ dataRoot: "foreign" }),
    "warning",
    "data-root",
    /the data directory holds other files/,
  ],
  [
    "too little space for images",
    (f) => ({ dockerDisk: { ...f.dockerDisk!, mount: "/var/lib/docker", freeMb: 500 } }),
    "error",
    "docker-disk",
    /0.5 GiB free on \/var\/lib\/docker/,
  ],
  [
    "that Docker is missing",
    () => ({ docker: { state: "missing" } }),
    "error",
    "docker-missing",
    /Docker is missing: .*debian VM\. Install Docker Engine, or set install_docker = true/,
  ],
  ["Podman", () => ({ docker: { state: "podman" } }), "error", "docker-podman", /Podman is not supported/],
  [
    "an old Docker",
    docker({ version: "19.03.15" }),
    "error",
    "docker-old",
    /the engine is 19.03.15, at least 20.10.10 is needed/,
  ],
  [
    "rootless Docker",
    docker({ securityOptions: "[name=seccomp name=rootless]" }),
    "error",
    "docker-mode",
    /rootless mode/,
  ],
  [
    "a slow storage driver",
    docker({ storageDriver: "vfs" }),
    "warning",
    "docker-storage",
    /it is vfs\. Use overlay2/,
  ],
  [
    "a clock that is 5 min ahead",
    clock(300_000),
    "error",
    "clock",
    /it is 5 min 0 s ahead of the clock of this machine/,
  ],
  ["a clock that is 5 min behind", clock(-300_000), "error", "clock", /it is 5 min 0 s behind/],
  ["a clock that is 3 s ahead", clock(3_100), "warning", "clock", /it is 3.1 s ahead/],
  [
    "a clock that isn't synchronised",
    () => ({ clock: { offsetMs: 0, uncertaintyMs: 5, synchronised: false } }),
    "warning",
    "clock-unsynchronised",
    /reported by timedatectl/,
  ],
  [
    "an address that the VM doesn't have",
    () => ({ addresses: ["127.0.0.1", "198.18.0.99"] }),
    "error",
    "address",
    /198.18.0.11 is not among 198.18.0.99/,
  ],
  [
    "a port that is taken",
    () => ({ listeners: [etcd] }),
    "error",
    "port-taken",
    /port 2379 is taken: etcd \(pid 812\) listens on 0.0.0.0:2379\. Stop it, or choose another port/,
  ],
  [
    "a port that another container has taken",
    () => ({ listeners: [{ ...etcd, container: "other-etcd-1" }] }),
    "error",
    "port-taken",
    /etcd \(pid 812\) in container other-etcd-1 listens/,
  ],
  [
    "that ports can't be checked",
    () => ({ listeners: undefined }),
    "warning",
    "ports-unknown",
    /the VM has no ss/,
  ],
  [
    "a peer that doesn't answer",
    (f) => ({ reachability: { ...f.reachability, "198.18.0.12:2380": "timeout" } }),
    "error",
    "unreachable",
    /cannot reach 198.18.0.12:2380 from the VM: no response/,
  ],
  [
    "a peer that the VM has no route to",
    (f) => ({ reachability: { ...f.reachability, "198.18.0.12:2380": "unreachable" } }),
    "error",
    "unreachable",
    /no route to it, or a firewall forbids it/,
  ],
  [
    "that a peer can't be tried",
    (f) => ({ reachability: { ...f.reachability, "198.18.0.12:2380": "unknown" } }),
    "warning",
    "reachability-unknown",
    /no bash/,
  ],
  [
    "a VM of another cluster",
    () => ({ identity: { clusterId: "c-2", name: "peer-9" } }),
    "error",
    "other-cluster",
    /it is peer "peer-9" of cluster c-2/,
  ],
];

test.each(cases)("reports %s", (_title, change, severity, code, text) => {
  const findings = assess({ ...GOOD, ...change(GOOD) }, NEED);
  expect(findings.map((f) => [f.severity, f.code])).toEqual([[severity, code]]);
  expect(findingText(findings[0]!)).toMatch(text);
});

const fine: [string, Change, Partial<Requirements>?][] = [
  ["ports that our own containers use", () => ({ listeners: [{ ...etcd, own: true }] })],
  ["other programs on ports that we don't need", () => ({ listeners: [{ ...etcd, port: 22 }] })],
  [
    "that Docker is missing if it will be installed",
    () => ({ docker: { state: "missing" } }),
    { installDocker: true },
  ],
  ["a stopped Docker, because it will be started", () => ({ docker: { state: "stopped" } })],
  ["an ARM CPU, which has no SSE", () => ({ arch: "aarch64", cpu: { count: 4, flags: ["asimd"] } })],
  ["a clock offset that may only be network delay", clock(40_000, 39_000)],
  ["a VM of this cluster", () => ({ identity: { clusterId: "c-1", name: "peer-1" } })],
  ["images and data on one disk", disk({})],
  ["a disk of unknown kind", disk({ rotational: undefined })],
];

test.each(fine)("accepts %s", (_title, change, need = {}) => {
  expect(assess({ ...GOOD, ...change(GOOD) }, { ...NEED, ...need })).toEqual([]);
});

describe("host names as addresses", () => {
  const need = { ...NEED, address: "vm1.example", reachability: ["vm2.example:2380"] };
  const reachability = { "vm2.example:2380": "refused" as const };
  const resolved = { "vm1.example": ["198.18.0.11"], "vm2.example": ["198.18.0.12"] };

  test.each<[string, HostFacts["names"], string[]]>([
    ["are accepted if they resolve", resolved, []],
    [
      "are reported if they don't resolve",
      { ...resolved, "vm2.example": [] },
      ["cannot resolve vm2.example"],
    ],
    [
      "are reported if they resolve to loopback",
      { ...resolved, "vm1.example": ["127.0.1.1"] },
      ["the peer's address is a loopback address"],
    ],
    [
      "are reported if they resolve to another machine",
      { ...resolved, "vm1.example": ["198.18.0.99"] },
      ["the VM doesn't have the peer's address"],
    ],
  ])("%s", (_title, names, expected) => {
    expect(assess({ ...GOOD, names, reachability }, need).map((f) => f.what)).toEqual(expected);
  });
});

test("reports all problems at once, errors first", () => {
  const worst = {
    ...GOOD,
    memoryMb: 3900,
    docker: { state: "missing" as const },
    listeners: [etcd, { ...etcd, address: "::" }, { ...etcd, port: 2380 }],
    clock: { offsetMs: 300_000, uncertaintyMs: 1 },
  };
  const findings = assess(worst, NEED);
  expect(findings.map((f) => f.code)).toEqual([
    "docker-missing",
    "clock",
    "port-taken",
    "port-taken",
    "memory",
  ]);
  for (const f of findings) for (const part of [f.what, f.why, f.fix]) expect(part).toMatch(/^\S.*[^.\s]$/);
});
