import { isIP } from "node:net";
import { hostPort, withoutPort } from "../../cluster/host";
import { assessDataDirs, assessMounts, assessSelinux } from "./assess-disks";
import { assessDocker, assessProxy } from "./assess-docker";
import { assessMachine } from "./assess-machine";
import type { HostFacts, Listener } from "./facts";
import { duration, error, type Finding, warning } from "./finding";
import { ADVISED_CLOCK_OFFSET_MS, MAX_CLOCK_OFFSET_MS, type Requirements } from "./requirements";

/** Everything that is wrong with a VM, errors first. */
export function assess(facts: HostFacts, r: Requirements): Finding[] {
  const findings = [
    ...assessMachine(facts),
    ...assessMounts(facts, r),
    ...assessDataDirs(facts, r),
    ...assessDocker(facts, r),
    ...assessSelinux(facts, r),
    ...assessProxy(facts, r),
    ...membership(facts, r),
    ...clock(facts),
    ...address(facts, r),
    ...ports(facts, r),
    ...names(facts, r),
    ...reachability(facts, r),
  ];
  return (["error", "warning", "note"] as const).flatMap((severity) =>
    findings.filter((f) => f.severity === severity),
  );
}

function membership({ identity }: HostFacts, r: Requirements): Finding[] {
  if (identity === undefined || r.clusterId === undefined || identity.clusterId === r.clusterId) return [];
  const why = `it is peer ${JSON.stringify(identity.name)} of cluster ${identity.clusterId}`;
  const fix = "Remove it there first, or use another VM; nothing on it has been changed";
  return [error("other-cluster", "the VM belongs to another cluster", why, fix)];
}

function clock({ clock: { offsetMs, uncertaintyMs, synchronised } }: HostFacts): Finding[] {
  const certain = Math.abs(offsetMs) - uncertaintyMs;
  const why = `it is ${duration(offsetMs)} ${offsetMs > 0 ? "ahead of" : "behind"} the clock of this machine`;
  const fix =
    "Run a time service (chrony or systemd-timesyncd) on the VM, and check this machine's own clock";
  if (certain > MAX_CLOCK_OFFSET_MS) return [error("clock", "the clock is wrong", why, fix)];
  if (certain > ADVISED_CLOCK_OFFSET_MS) return [warning("clock", "the clock is off", why, fix)];
  if (synchronised !== false) return [];
  return [warning("clock-unsynchronised", "the clock is not synchronised", "reported by timedatectl", fix)];
}

function address(facts: HostFacts, r: Requirements): Finding[] {
  if (r.address === undefined || facts.addresses.length === 0) return [];
  const found = isIP(r.address) ? [canonical(r.address)] : (facts.names[r.address] ?? []);
  const loopback = found.filter((a) => a.startsWith("127.") || a === "::1");
  const fix = "Give an address that is on one of the VM's interfaces: etcd, MinIO and Milvus listen on it";
  if (loopback.length > 0) {
    const why = `on the VM itself, ${r.address} is ${loopback.join(", ")}`;
    const remove = `Remove that line from /etc/hosts on the VM. ${fix}`;
    return [error("address", "the peer's address is a loopback address", why, remove)];
  }
  if (found.length === 0 || found.some((a) => facts.addresses.includes(a))) return [];
  const why = `${found.join(", ")} is not among ${facts.addresses.filter((a) => !/^(127\.|::1|fe80)/.test(a)).join(", ")}`;
  return [error("address", "the VM doesn't have the peer's address", why, fix)];
}

/** An IPv6 address has many spellings. This is the one that the VM itself uses. */
function canonical(ip: string): string {
  return isIP(ip) === 6 ? new URL(`http://[${ip}]`).hostname.slice(1, -1) : ip;
}

function ports(facts: HostFacts, r: Requirements): Finding[] {
  if (r.requiredPorts.length === 0) return [];
  if (facts.listeners === undefined) {
    const fix = "Install iproute2, or check yourself that they are free";
    return [warning("ports-unknown", "cannot determine whether the ports are free", "the VM has no ss", fix)];
  }
  const foreign = facts.listeners.filter((l) => !l.own && r.requiredPorts.includes(l.port));
  const taken = new Map(foreign.map((l) => [l.port, l])); // one finding a port, though it may listen on IPv4 and IPv6
  return [...taken.values()].map((l) => {
    const why = `${ownerOf(l)} listens on ${hostPort(l.address, l.port)}`;
    const fix = "Stop it, or choose another port for the cluster";
    return error("port-taken", `port ${l.port} is taken`, why, fix);
  });
}

function ownerOf(l: Listener): string {
  const process = l.process ?? "another process";
  return l.container === undefined ? process : `${process} in container ${l.container}`;
}

function names(facts: HostFacts, r: Requirements): Finding[] {
  const unknown = Object.keys(facts.names).filter((name) => facts.names[name]?.length === 0);
  return unknown.map((name) => {
    const whose = name === r.address ? "its own address" : "another peer's address";
    const why = `the VM finds no address for it, which is ${whose}`;
    const fix = "Add it to DNS or to /etc/hosts of the VM, or use IP addresses";
    return error("name", `cannot resolve ${name}`, why, fix);
  });
}

function reachability(facts: HostFacts, r: Requirements): Finding[] {
  return r.reachability.flatMap((target) => {
    const result = facts.reachability[target] ?? "unknown";
    const resolves = (facts.names[withoutPort(target)] ?? ["an IP address"]).length > 0;
    if (result === "open" || result === "refused" || !resolves) return []; // an unknown name has its own finding
    if (result === "unknown") {
      const why = "the VM has no bash or no timeout to try with";
      const fix = "Install bash and coreutils, or check it yourself";
      return [warning("reachability-unknown", `cannot determine whether ${target} can be reached`, why, fix)];
    }
    const why =
      result === "timeout"
        ? "no response: packets are dropped in transit"
        : "there is no route to it, or a firewall forbids it";
    const fix =
      "Open the port between the peers in firewalls and security groups, and check that the other VM is up";
    return [error("unreachable", `cannot reach ${target} from the VM`, why, fix)];
  });
}
