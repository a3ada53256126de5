import type { PeerEvidence, ReformOptions, ReformPlan, RescueSource, SilentPeer } from "../../api/rescue";
import type { LogStatus } from "./woodpecker-log";

/** What is known about the peers before anything changes. */
export interface Found {
  readonly cluster: string;
  readonly peers: readonly PeerEvidence[];
  readonly silent: readonly SilentPeer[];
  readonly log?: LogStatus;
  /** The revision at which the cluster's spec last changed, if this daemon knows it. */
  readonly specRevision?: number;
}

export interface PlanOptions extends ReformOptions {
  /** `from` is a snapshot, and replaces etcd's data even if etcd has a majority. */
  readonly restore?: boolean;
}

/** What would be done, what may be lost, and whether it is refused. Pure. */
export function planOf(found: Found, requested: PlanOptions): ReformPlan {
  const o = effectiveOptions(found, requested);
  const source = sourceOf(o.rejoin ? serving(found.peers) : found.peers, o.from);
  return {
    cluster: found.cluster,
    peers: [...found.peers],
    silent: [...found.silent],
    source,
    warnings: source ? warningsFor(source, found, o) : [],
    refusal: refusalOf(found, o, source),
  };
}

/** If an interrupted run has already given etcd a majority, the next one continues from that data. */
export function effectiveOptions({ peers }: Found, o: PlanOptions): PlanOptions {
  const resumes = !o.restore && isInterrupted(peers) && serving(peers).length > 0;
  return resumes ? { without: o.without, rejoin: true } : o;
}

/** Whether Woodpecker's log must be compared with the new data, and can be. */
export function movesLog(found: Found, o: PlanOptions): boolean {
  return found.log?.folder !== undefined && mayGoBack(found, o);
}

/** Only a rejoin with all peers is sure to keep all writes. */
function mayGoBack({ peers, silent }: Found, o: PlanOptions): boolean {
  return !o.rejoin || silent.length > 0 || isInterrupted(peers);
}

/**
 * The source with the newest data: a member or a snapshot. Compares etcd's revision, which increases with each write of a key. If both have
 * the same revision, this prefers the member, which may have newer users and leases. Pure.
 */
export function sourceOf(peers: readonly PeerEvidence[], from?: string): RescueSource | undefined {
  const members = peers.flatMap(({ peer, revision }): RescueSource[] =>
    revision === undefined ? [] : [{ kind: "member", peer, revision }],
  );
  const snapshots = peers.flatMap(({ peer, snapshot }): RescueSource[] =>
    snapshot ? [{ kind: "snapshot", peer, revision: snapshot.revision, file: snapshot.file }] : [],
  );
  const all = [...members, ...snapshots].filter((s) => from === undefined || from === nameOf(s));
  return all.sort((a, b) => b.revision - a.revision)[0];
}

/** Members of the majority. Without their snapshots, because peers may only rejoin with the majority's own data. Pure. */
export function serving(peers: readonly PeerEvidence[]): PeerEvidence[] {
  return peers.filter((p) => p.etcd === "serving").map((p) => ({ ...p, snapshot: undefined }));
}

function nameOf({ kind, peer, file }: RescueSource): string {
  return kind === "snapshot" ? file! : peer;
}

function refusalOf(found: Found, o: PlanOptions, source: RescueSource | undefined): string | undefined {
  const { peers, silent, cluster } = found;
  const reason =
    refusalByPeers(found, o) ??
    (o.restore ? refusalOfRestore(found, o, source) : refusalByQuorum(found, o.rejoin ?? false));
  if (reason !== undefined) return reason;
  if (o.rejoin && o.from !== undefined)
    return "--rejoin always uses the data of the majority: leave out --from";
  if (!source && o.from !== undefined)
    return `"${o.from}" is neither a peer with etcd data nor a complete snapshot: ${choices(peers)}`;
  if (!source)
    return `no reachable peer of "${cluster}" has readable etcd data or a snapshot: copy a snapshot to backups/etcd on one of them first`;
  return refusalBySilence(silent, o.without ?? []);
}

function refusalByPeers(found: Found, o: PlanOptions): string | undefined {
  if (found.peers.every((p) => p.etcd === "none")) return "no peer that runs etcd is reachable";
  const needsAll = o.restore || movesLog(found, o);
  const older = found.peers.filter((p) => p.interrupted === undefined && (needsAll || p.etcd === "none"));
  if (older.length === 0) return undefined;
  const fix = "upgrade it, or run milvus-onprem rescue etcd-quorum on that peer, which moves no log segments";
  return `the daemon on ${names(older)} is older than 0.3.0, and can't take part: ${fix}`;
}

function refusalOfRestore(
  { peers, log }: Found,
  o: PlanOptions,
  source: RescueSource | undefined,
): string | undefined {
  const newest = choices(peers.map((p) => ({ ...p, revision: undefined })));
  if (source?.kind !== "snapshot")
    return `no reachable peer has an intact snapshot "${o.from}" in backups/etcd, where names look like 20261123T235301Z-name.db; newest snapshots: ${newest}`;
  return (
    log?.problem && `Woodpecker's log can't be checked: ${log.problem}. Fix that first; nothing was changed`
  );
}

/** An etcd with a majority needs no rescue, which would lose what is written meanwhile. */
function refusalByQuorum({ peers }: Found, rejoin: boolean): string | undefined {
  const majority = serving(peers);
  const out = peers.filter((p) => p.etcd !== "serving" && p.etcd !== "none").map((p) => p.peer);
  if (new Set(majority.map((p) => p.clusterId)).size > 1)
    return (
      `there are two etcds, each with a majority (${majority.map(revisionOf).join(", ")}): stop the one that you don't want to keep, ` +
      "with docker stop milvus-etcd on each of its peers. Then add these peers again with --rejoin"
    );
  if (majority.length === 0)
    return rejoin ? "etcd has no majority that a peer could join: leave out --rejoin" : undefined;
  if (rejoin)
    return out.length === 0 && !isInterrupted(peers)
      ? `all reachable peers are part of etcd (${names(majority)})`
      : undefined;
  const others =
    out.length > 0 ? `; if etcd doesn't recover on ${out.join(", ")}, add it again with --rejoin` : "";
  return `etcd has a majority (${names(majority)}), so there is nothing to rescue${others}`;
}

/** Only the user can decide to leave a peer out. */
function refusalBySilence(silent: readonly SilentPeer[], without: readonly string[]): string | undefined {
  const missing = silent.filter((s) => !without.includes(s.peer));
  if (missing.length > 0) {
    const all = silent.map((s) => s.peer).join(",");
    const why = missing.map((s) => s.error).join("; ");
    return `${all} would be left out: ${why}. Bring it back first. If it is switched off or permanently gone, use --without ${all}`;
  }
  const answering = without.filter((peer) => !silent.some((s) => s.peer === peer));
  return answering.length > 0
    ? `${answering.join(", ")} is reachable, or is not a peer, so it can't be left out: remove it from --without`
    : undefined;
}

function warningsFor(source: RescueSource, found: Found, o: PlanOptions): string[] {
  const { peers, silent, specRevision = 0 } = found;
  // Otherwise, a member that can't be reached may have acknowledged newer writes.
  const hasAllWrites = serving(peers).length > 0 && silent.length === 0;
  const lost =
    source.kind === "snapshot"
      ? `everything that was written to etcd after ${timeOf(source.file!)} is lost: collections, users, and the cluster's own records; ` +
        "the vectors of these collections stay in the object store"
      : hasAllWrites
        ? "etcd is unavailable for a few seconds; nothing is lost"
        : `the last writes before etcd lost its majority are lost if they had not reached ${source.peer}`;
  const unreadable = peers
    .filter((p) => p.problem)
    .map((p) => `the data of ${p.peer} cannot be read: ${p.problem}`);
  const out = silent.map((s) => s.peer);
  return [
    lost,
    ...(mayGoBack(found, o) ? rowWarnings(source, found) : []),
    ...(specRevision > source.revision ? [OLDER_SPEC] : []),
    "Milvus is stopped on all reachable peers, and started again at the end",
    ...unreadable,
    ...(out.length > 0
      ? [
          `a majority of old members would form a second etcd. Keep ${out.join(", ")} switched off, or etcd stopped there ` +
            "(docker stop milvus-etcd), until you run milvus-onprem rescue etcd-quorum --rejoin",
        ]
      : []),
  ];
}

const OLDER_SPEC =
  "the cluster was changed after this data was written, and the daemons go back to the older configuration. " +
  "If the change added or replaced peers, rotated secrets, or upgraded Milvus, the cluster may not work: see docs/guides/restore-etcd.md";

function rowWarnings({ kind }: RescueSource, { log }: Found): string[] {
  const compacted =
    kind === "snapshot"
      ? ["data segments that Milvus has compacted and deleted since then can't be loaded"]
      : [];
  if (!log)
    return kind === "snapshot" ? ["newer rows are lost unless the queue still has them", ...compacted] : [];
  const lost = "inserts and deletes in log segments that are newer than this data are lost";
  const moved = log.folder
    ? `${lost}; these segments are moved to ${log.folder}, and newer snapshots no longer match the log`
    : `${lost}; with auth = iam, the daemons can't move these segments, and Milvus may hang on them: see docs/guides/restore-etcd.md`;
  const blocked = log.problem
    ? [`Milvus stays stopped unless the object store is available by then: ${log.problem}`]
    : [];
  return [moved, ...compacted, ...blocked];
}

/** When a snapshot was taken. Its name begins with the time: 20261123T235301Z-…. */
function timeOf(file: string): string {
  const [, date, hours, minutes, seconds] = /^(\d{8})T(\d\d)(\d\d)(\d\d)Z/.exec(file) ?? [];
  if (date === undefined) return file;
  return `${date.slice(0, 4)}-${date.slice(4, 6)}-${date.slice(6)} ${hours}:${minutes}:${seconds}Z`;
}

function choices(peers: readonly PeerEvidence[]): string {
  const found = peers.flatMap((p) => [
    ...(p.revision === undefined ? [] : [p.peer]),
    ...(p.snapshot ? [p.snapshot.file] : []),
  ]);
  return found.length > 0 ? `choose one of ${[...new Set(found)].join(", ")}` : "no peer has any";
}

const isInterrupted = (peers: readonly PeerEvidence[]): boolean => peers.some((p) => p.interrupted);
const revisionOf = ({ peer, revision }: PeerEvidence): string => `${peer} at revision ${revision}`;
const names = (peers: readonly PeerEvidence[]): string => peers.map((p) => p.peer).join(", ");
