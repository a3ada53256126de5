import type { HostFacts } from "./facts";
import { duration, error, warning, type Finding } from "./finding";
import { ADVISED_CLOCK_OFFSET_MS, MAX_CLOCK_OFFSET_MS } from "./requirements";

/** A peer, as findings name it, and what is known of its VM. */
export interface PeerFacts {
  readonly name: string;
  readonly facts: Pick<HostFacts, "hostname" | "machineId" | "clock"> & Partial<Pick<HostFacts, "arch">>;
}

/** Problems that only a comparison of VMs shows: equal host names, clones, architectures and clocks that differ. */
export function compareHosts(peers: readonly PeerFacts[]): Finding[] {
  return [...hostnames(peers), ...machineIds(peers), ...architectures(peers), ...clocks(peers)];
}

function hostnames(peers: readonly PeerFacts[]): Finding[] {
  return shared(peers, (p) => p.facts.hostname).map(([hostname, names]) => {
    const why = `${names.join(", ")} are all called ${JSON.stringify(hostname)}; logs, metrics and Pulsar could not tell them apart`;
    const fix = "Give each VM a host name of its own (hostnamectl set-hostname)";
    return error("same-hostname", "peers have the same host name", why, fix);
  });
}

function machineIds(peers: readonly PeerFacts[]): Finding[] {
  return shared(peers, (p) => p.facts.machineId).map(([, names]) => {
    const why = `${names.join(", ")} were cloned from one image, or are one and the same machine`;
    const fix =
      "Check that the addresses lead to different VMs; on a clone: rm /etc/machine-id && systemd-machine-id-setup";
    return warning("same-machine-id", "peers have the same machine id", why, fix);
  });
}

function architectures(peers: readonly PeerFacts[]): Finding[] {
  const known = peers.filter(({ facts }) => facts.arch);
  if (new Set(known.map(({ facts }) => facts.arch)).size < 2) return [];
  const list = known.map(({ name, facts }) => `${name} is ${facts.arch}`).join(", ");
  const why = `${list}; peers copy images from each other, and the object store needs the same binary on all of them`;
  return [
    error(
      "mixed-architectures",
      "the peers have different CPU architectures",
      why,
      "Use VMs of one architecture",
    ),
  ];
}

/** Groups of two and more peers with the same value. */
function shared(
  peers: readonly PeerFacts[],
  valueOf: (p: PeerFacts) => string | undefined,
): [string, string[]][] {
  const groups = new Map<string, string[]>();
  for (const peer of peers) {
    const value = valueOf(peer);
    if (value) groups.set(value, [...(groups.get(value) ?? []), peer.name]);
  }
  return [...groups].filter(([, names]) => names.length > 1);
}

/** Each offset was measured against the machine that runs this, so their difference is the offset between two peers. */
function clocks(peers: readonly PeerFacts[]): Finding[] {
  const sorted = [...peers].sort((a, b) => a.facts.clock.offsetMs - b.facts.clock.offsetMs);
  const [first, last] = [sorted[0], sorted[sorted.length - 1]];
  if (first === undefined || last === undefined) return [];
  const apart = last.facts.clock.offsetMs - first.facts.clock.offsetMs;
  const certain = apart - last.facts.clock.uncertaintyMs - first.facts.clock.uncertaintyMs;
  if (certain <= ADVISED_CLOCK_OFFSET_MS) return [];
  const make = certain > MAX_CLOCK_OFFSET_MS ? error : warning;
  const why = `${last.name} is ${duration(apart)} ahead of ${first.name}`;
  const fix = "Run a time service (chrony or systemd-timesyncd) on every VM";
  return [make("clocks-apart", "the clocks of the peers differ", why, fix)];
}
