import { assessDisk } from "./assess-disks";
import type { HostFacts } from "./facts";
import { error, gib, warning, type Finding } from "./finding";
import * as need from "./requirements";

/** Operating system, CPU, memory and disks. */
export function assessMachine(facts: HostFacts): Finding[] {
  return [
    ...system(facts),
    ...cpu(facts),
    ...memory(facts),
    ...assessDisk(facts.dataDisk, { what: "the data directory", option: "data_root" }),
    ...dataRoot(facts),
    ...dockerDisk(facts),
  ];
}

const X86 = "x86_64";
const ARM = "aarch64";

function system({ os, arch }: HostFacts): Finding[] {
  if (os.system !== "Linux") {
    const why = `it runs ${os.system || "an unknown system"}`;
    return [error("os", "the VM does not run Linux", why, "Use a Linux VM")];
  }
  if (arch === X86 || arch === ARM) return [];
  const fix = `Use a VM of ${X86} or ${ARM}`;
  return [error("arch", "Milvus has no build for this CPU architecture", `it is ${arch}`, fix)];
}

function cpu({ arch, cpu: { count, flags } }: HostFacts): Finding[] {
  const findings: Finding[] = [];
  if (count < need.ADVISED_CPUS) {
    const why = `${count}, Milvus advises at least ${need.ADVISED_CPUS}`;
    findings.push(warning("cpus", "few CPUs", why, "Give the VM more CPUs"));
  }
  if (arch !== X86 || flags.includes("avx2")) return findings;
  const fix =
    "Let the hypervisor pass the host's CPU through (libvirt: host-passthrough; Proxmox: cpu type host)";
  if (need.SIMD_FLAGS.some((flag) => flags.includes(flag))) {
    const why = "Milvus falls back to slower vector code";
    return [...findings, warning("cpu-simd", "the CPU has no AVX2", why, fix)];
  }
  const why = "it has none of SSE4.2, AVX, AVX2, AVX-512";
  return [...findings, error("cpu-simd", "the CPU is too old for Milvus", why, fix)];
}

function memory({ memoryMb }: HostFacts): Finding[] {
  const why = `${gib(memoryMb)}, Milvus advises 8 GiB or more`;
  if (memoryMb < need.MIN_MEMORY_MB)
    return [error("memory", "too little memory", why, "Give the VM more memory")];
  return memoryMb < need.ADVISED_MEMORY_MB
    ? [warning("memory", "little memory", why, "Give the VM more memory")]
    : [];
}

function dataRoot({ dataRoot }: HostFacts): Finding[] {
  if (dataRoot !== "foreign") return [];
  const why = "it was not empty when the VM was prepared, so destroying the cluster will never delete it";
  const fix = "Give data_root a directory of its own";
  return [warning("data-root", "the data directory holds other files", why, fix)];
}

function dockerDisk({ dataDisk, dockerDisk: disk, docker }: HostFacts): Finding[] {
  if (disk === undefined || disk.mount === dataDisk?.mount || disk.freeMb >= need.MIN_DOCKER_DISK_MB)
    return [];
  const isContainerd = docker.rootDir !== undefined && !docker.rootDir.startsWith(disk.path);
  const images = isContainerd ? disk.path : (docker.rootDir ?? disk.path);
  const why = `${gib(disk.freeMb)} free on ${disk.mount}, which holds ${images}; at least ${gib(need.MIN_DOCKER_DISK_MB)} is needed`;
  const fix = `Free some space there (docker system prune), or move ${isContainerd ? "containerd's root" : "Docker's data-root"}`;
  return [error("docker-disk", "not enough disk space for images", why, fix)];
}
