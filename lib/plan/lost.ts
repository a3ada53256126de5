import { etcdPeers, etcdQuorum } from "../cluster/etcd";
import { namesOf } from "../cluster/host";
import { PEER_FILES, RENDER_DIR, SECRETS_FILE, stateFile } from "../cluster/paths";
import { minioOf } from "../cluster/pool";
import type { ClusterSpec, PeerSpec, Problem } from "../cluster/spec";
import { poolFacts } from "../cluster/storage-facts";
import { peerServices, shownFiles } from "../render";
import { type Drift, NOTHING, servicesOf } from "./drift";

/** Whether something is missing, not just different. */
export function isLost({ expected, found }: Drift): boolean {
  return found === NOTHING && expected !== NOTHING;
}

/** A file or directory that a member must always have. */
interface Belonging extends Pick<Drift, "kind" | "name" | "expected"> {
  /** What to look for; in a directory of data, something that its component creates first. */
  readonly path: string;
  /** If this is missing, too, a disk is not mounted, and nothing is lost. */
  readonly below?: string;
}

/** etcd's log, without which a member knows nothing of its cluster (etcd v3.5 server/storage/datadir). */
export const ETCD_LOG = "member/wal";

/** What a member has on its VM besides containers and rendered files. */
function belongingsOf(spec: ClusterSpec, peer: PeerSpec): Belonging[] {
  const files = [...PEER_FILES, SECRETS_FILE, stateFile(spec.dataRoot)];
  const data = Object.entries(peerServices(spec, peer)).flatMap(([service, { data: mounts = [] }]) =>
    mounts.map(({ source, below }): Belonging => ({
      kind: "data",
      name: source,
      expected: `data of ${service}`,
      below,
      path: service === "etcd" ? `${source}/${ETCD_LOG}` : source,
    })),
  );
  return [
    ...files.map((path): Belonging => ({ kind: "file", name: path, expected: "a file", path })),
    ...data,
  ];
}

/** The paths to look for on a peer to find out whether something is lost. */
export function pathsToLookAt(spec: ClusterSpec, peer: PeerSpec): string[] {
  const all = belongingsOf(spec, peer).flatMap(({ path, below }) =>
    below === undefined ? [path] : [path, below],
  );
  return [...new Set(all)];
}

/** What is lost, given the paths that exist. */
export function lostBelongings(spec: ClusterSpec, peer: PeerSpec, there: ReadonlySet<string>): Drift[] {
  return belongingsOf(spec, peer)
    .filter(({ path, below }) => !there.has(path) && (below === undefined || there.has(below)))
    .map(({ kind, name, expected }) => missing(peer, kind, name, expected));
}

function missing(peer: PeerSpec, kind: Drift["kind"], name: string, expected: string): Drift {
  return { peer: peer.name, kind, name, expected, found: NOTHING };
}

/** Paths of the rendered files of a peer. */
export function renderedPaths(spec: ClusterSpec, peer: PeerSpec): string[] {
  return shownFiles(spec, peer).map(({ name }) => `${RENDER_DIR}/${name}`);
}

/** Rendered files and containers that are lost, for callers that can't ask the peer's daemon. */
export function lostWithoutDaemon(
  spec: ClusterSpec,
  peer: PeerSpec,
  found: { readonly paths: ReadonlySet<string>; readonly services: readonly string[] },
): Drift[] {
  const files = shownFiles(spec, peer).filter(({ name }) => !found.paths.has(`${RENDER_DIR}/${name}`));
  const services = Object.entries(peerServices(spec, peer)).filter(
    ([name]) => !found.services.includes(name),
  );
  return [
    ...lostBelongings(spec, peer, found.paths),
    ...files.map(({ name }) => missing(peer, "file", name, "a file")),
    ...services.map(([name, { image }]) => missing(peer, "container", name, `image ${image}`)),
  ];
}

type Stateful = "etcd" | "minio" | "pulsar";

/** Directories with data of a component that are lost. */
function lostData(component: Stateful, drift: readonly Drift[]): Drift[] {
  return drift.filter((d) => isLost(d) && d.kind === "data" && d.expected === `data of ${component}`);
}

/** Peers on which the data of such a component is lost. */
export function withoutData(
  component: Stateful,
  { peers }: Pick<ClusterSpec, "peers">,
  drift: readonly Drift[],
): PeerSpec[] {
  const lost = lostData(component, drift);
  return peers.filter(({ name }) => lost.some(({ peer }) => peer === name));
}

/** Containers to start again because something of them is lost. For etcd or Pulsar without data there are other steps. */
export function repairedServices(spec: ClusterSpec, peer: string, drift: readonly Drift[]): string[] {
  const lost = drift.filter((d) => isLost(d) && d.peer === peer);
  const others: string[] = (["etcd", "pulsar"] as const).filter((name) => lostData(name, lost).length > 0);
  const services = lost.flatMap((d) => servicesOf(d, spec));
  return [...new Set(services)].filter((service) => !others.includes(service));
}

/** Data that no other peer has: a change that continued without it would destroy what could still be rescued. */
export function lostRefusals(spec: ClusterSpec, drift: readonly Drift[]): Problem[] {
  return [...etcdRefusals(spec, drift), ...poolRefusals(spec, drift)];
}

function etcdRefusals(spec: ClusterSpec, drift: readonly Drift[]): Problem[] {
  const lost = namesOf(withoutData("etcd", spec, drift));
  const members = etcdPeers(spec).length;
  if (lost.length === 0 || members - lost.length >= etcdQuorum(spec)) return [];
  const message =
    `etcd's data is gone on ${lost.join(", ")}, and too few other members have it: restore it from a snapshot first, as ` +
    "docs/guides/rescue.md and docs/guides/restore-etcd.md show";
  return [{ severity: "error", path: "peers", message }];
}

function poolRefusals(spec: ClusterSpec, drift: readonly Drift[]): Problem[] {
  const storage = minioOf(spec);
  const lost = lostData("minio", drift);
  if (!storage || lost.length === 0) return [];
  return poolFacts(spec, storage).flatMap(({ pool, setSize, drivesLostForReads: most }): Problem[] => {
    const drives = lost
      .filter(({ peer }) => pool.peers.includes(peer))
      .map(({ peer, name }) => `${name} on ${peer}`);
    // MinIO spreads each set over all hosts, and all lost drives of a host may belong to the same set.
    const ofHost = Math.ceil(setSize / pool.peers.length);
    const ofSet = pool.peers.map((name) => Math.min(ofHost, lost.filter(({ peer }) => peer === name).length));
    if (ofSet.reduce((sum, n) => sum + n, 0) <= most) return [];
    const message =
      `MinIO's data is gone from ${drives.join(", ")}, and a set of its pool survives the loss of ${most}: put it back, or restore a ` +
      "backup into a new cluster (docs/guides/backup.md)";
    return [{ severity: "error", path: "storage", message }];
  });
}
