import { rolesOf } from "../../cluster/roles";
import type { ClusterSpec, PeerSpec } from "../../cluster/spec";
import type { StepRow } from "./steps";

/** What a change does to a part of the picture. */
export type Mark = "same" | "added" | "removed" | "changed";

/** Peers that only differ in their names and addresses. */
export interface PeerGroup {
  readonly names: readonly string[];
  readonly mark: Mark;
  /** Processes of Milvus that they run. */
  readonly runs: string;
  /** What else happens to them, one line each. */
  readonly notes: readonly string[];
}

/** In clusters with more peers than this, similar peers are drawn as one. */
const MOST_ALONE = 8;
/** Fewer similar peers than this are always drawn one by one. */
const LEAST_ALIKE = 3;

export interface Sides {
  readonly before?: ClusterSpec;
  readonly after?: ClusterSpec;
}

/** What happens to the cluster that its two specs don't show. */
export interface Scene {
  readonly rows: readonly StepRow[];
  /** Peers whose VMs are prepared again. */
  readonly replaced: readonly string[];
}

/** All peers from before and after the change. Removed ones come last. */
export function peerNames({ before, after }: Sides): string[] {
  return [...new Set([...(after?.peers ?? []), ...(before?.peers ?? [])].map(({ name }) => name))];
}

/** `apart` returns what else makes a peer different, such as its pools. */
export function peerGroups(sides: Sides, scene: Scene, apart: (name: string) => string): PeerGroup[] {
  const names = peerNames(sides);
  const alone = names.map((name) => drawn(sides, scene, name));
  if (names.length <= MOST_ALONE) return alone;
  const alike = new Map<string, PeerGroup[]>();
  for (const group of alone) {
    const key = JSON.stringify({ ...group, names: apart(group.names[0]!) });
    alike.set(key, [...(alike.get(key) ?? []), group]);
  }
  return [...alike.values()].flatMap((groups) =>
    groups.length < LEAST_ALIKE ? groups : [{ ...groups[0]!, names: groups.flatMap((group) => group.names) }],
  );
}

function drawn({ before, after }: Sides, { rows, replaced }: Scene, name: string): PeerGroup {
  const find = (spec?: ClusterSpec): PeerSpec | undefined => spec?.peers.find((peer) => peer.name === name);
  const [old, wanted] = [find(before), find(after)];
  const [was, runs] = [runsOf(before, old), runsOf(after, wanted)];
  const restarts = restartsOf(rows, name, runs);
  const prepared = replaced.includes(name);
  const repaired = rows.some(({ repairs, peers }) => repairs && peers.includes(name));
  const changes = prepared || repaired || restarts.length > 0 || was !== runs;
  return {
    names: [name],
    mark: markOf(old !== undefined, wanted !== undefined, changes),
    runs: old && wanted && was !== runs ? `${was} → ${runs}` : wanted ? runs : was,
    notes: [
      ...(prepared ? ["its VM is prepared again"] : []),
      ...(repaired ? ["gets back what is missing"] : []),
      ...(restarts.length > 0 ? [`restarts ${restarts.join(", ")}`] : []),
    ],
  };
}

/** Services that restart on a peer. If all of Milvus restarts, its processes are not listed. */
function restartsOf(rows: readonly StepRow[], name: string, runs: string): string[] {
  const services = rows.flatMap(({ service, peers }) => (service && peers.includes(name) ? [service] : []));
  const milvus = runs.split(", ");
  if (!milvus.every((process) => services.includes(process))) return services;
  return ["all of Milvus", ...services.filter((service) => !milvus.includes(service))];
}

function runsOf(spec: ClusterSpec | undefined, peer: PeerSpec | undefined): string {
  return spec && peer
    ? rolesOf(spec, peer)
        .map(({ name }) => name)
        .join(", ") || "no Milvus role"
    : "";
}

export function markOf(isBefore: boolean, isAfter: boolean, changes: boolean): Mark {
  if (!isAfter) return "removed";
  if (!isBefore) return "added";
  return changes ? "changed" : "same";
}
