import { canonicalJson } from "../cluster/canonical";
import { etcdPeers } from "../cluster/etcd";
import { hostPort, namesOf } from "../cluster/host";
import { isRecord, ownMember } from "../cluster/own-member";
import { minioOf, poolsOf } from "../cluster/pool";
import { isEmbedded, pulsarHost } from "../cluster/queue";
import type { ClusterSpec, MinioStorage, PoolSpec, Problem, QueueSpec, S3Storage } from "../cluster/spec";
import { parityOf, poolFacts } from "../cluster/storage-facts";
import { fixedSettingRefusals } from "./fixed-settings";
import { emptiedRefusals, layoutRefusals, onlyEmpties, poolsGone } from "./pools";
import { portRefusals } from "./ports";
import { changeLogRefusals, changesLog, lostPulsarHost, lostWord, movedRefusals } from "./queue";
import { changes, isApplied, refusal } from "./refusal";
import { resilience } from "./resilience";
import { count } from "./text";
import { takesPlace } from "./turnover";
import { versionRefusal } from "./versions";

/** Differences that can't be applied to a formed cluster, each with its path. If there is one, nothing is applied. */
export function refused(current: ClusterSpec, desired: ClusterSpec): Problem[] {
  return [
    ...versionRefusal(current, desired),
    ...peerChanges(current, desired),
    ...replacedRefusals(current, desired),
    ...movedRefusals(current, desired),
    ...portRefusals(current, desired),
    ...fixedSettingRefusals(current, desired),
    ...storageChanges(current, desired),
    ...emptiedRefusals(current, desired),
    ...(changesLog({ from: current, to: desired })
      ? changeLogRefusals(current, desired)
      : queueChanges(current.queue, desired.queue)),
    ...differences(rest(current), rest(desired)),
  ];
}

/** Attributes that need no special comparison. */
function rest(spec: ClusterSpec): object {
  return { ...spec, version: "", peers: [], storage: {}, queue: {} };
}

/** Uses the paths that attributes have in a user's program. */
function storageChanges(from: ClusterSpec, to: ClusterSpec): Problem[] {
  const [current, desired] = [from.storage, to.storage];
  if (current.kind === "s3" && desired.kind === "s3")
    return differences(outside(current), outside(desired), "storage");
  if (current.kind === "minio" && desired.kind === "minio") {
    // Setting the default value explicitly is not a change.
    const isParity = parityOf(from, current) === parityOf(to, desired);
    const rest = ({ pools: _, parity, ...storage }: MinioStorage): object =>
      isParity ? storage : { ...storage, parity };
    return [
      ...poolChanges(from, to),
      ...layoutRefusals(from, to),
      ...differences(rest(current), rest(desired), "storage"),
    ];
  }
  return [
    refusal("storage", changes("where objects are stored", STORES[current.kind], STORES[desired.kind])),
  ];
}

const STORES = { minio: "pools", s3: "s3" } as const;

function outside({ bucket, host, port, tls, ...s3 }: S3Storage): object {
  const endpoint = `${tls ? "https" : "http"}://${hostPort(host, port)}`;
  return { bucket, s3: { ...s3, kind: undefined, endpoint } };
}

function poolChanges(from: ClusterSpec, to: ClusterSpec): Problem[] {
  const [all, desired] = [poolsOf(from), poolsOf(to)];
  const gone = poolsGone(from, to);
  const current = onlyEmpties(from, to) ? all.filter((pool) => !gone.includes(pool)) : all;
  const longer = current.length > desired.length ? current : desired;
  return longer.flatMap((_, i) => {
    const [before, after] = [current[i], desired[i]];
    if (!before) return addedPool(after!, i, current);
    const shares = after?.peers.some((name) => before.peers.includes(name)) ?? false;
    if (gone.includes(before) && !shares) return [refusal("storage.pools", removedPool(before), ADD_FIRST)];
    return differences(before, after, `storage.pools[${i}]`);
  });
}

const removedPool = ({ peers }: PoolSpec): string =>
  `cannot remove the pool of ${peers.join(", ")} and add another one in one change`;
/** The old pool is emptied into those that are there, and MinIO knows a new one only after it was restarted. */
const ADD_FIRST = "add the new pool first, and remove the old one in a change after that";

/** All pools must have their quorum, or nothing is read or written. So the loss of a pool's only peer would stop them all. */
function addedPool(
  { peers, acceptSingleHost }: PoolSpec,
  i: number,
  current: readonly PoolSpec[],
): Problem[] {
  if (peers.length > 1 || acceptSingleHost || current.some((pool) => pool.peers.length === 1)) return [];
  const what = `cannot add a pool of ${peers.join(", ")} alone`;
  const reason =
    "losing that one peer would stop all reads and writes; set acceptSingleHost on the pool if you want it anyway";
  return [refusal(`storage.pools[${i}]`, what, reason)];
}

function queueChanges(current: QueueSpec, desired: QueueSpec): Problem[] {
  if (current.kind === desired.kind) return differences(current, desired, `queue.${current.kind}`);
  const path = isEmbedded(desired.kind) ? "queue" : `queue.${desired.kind}`;
  return [{ ...refusal("queue", changes("the message queue", current.kind, desired.kind)), path }];
}

/** Peers may join and leave. Those that stay keep their order. */
function peerChanges({ peers: current }: ClusterSpec, { peers: desired }: ClusterSpec): Problem[] {
  const staying = (peers: ClusterSpec["peers"], others: ClusterSpec["peers"]): string =>
    namesOf(peers)
      .filter((name) => namesOf(others).includes(name))
      .join();
  const reordered = staying(current, desired) !== staying(desired, current);
  return [
    ...(reordered ? [refusal("peers", "cannot reorder the peers of a formed cluster")] : []),
    ...renamed(current, desired),
  ];
}

/** etcd identifies its members by their addresses. */
function renamed(current: ClusterSpec["peers"], desired: ClusterSpec["peers"]): Problem[] {
  return desired.flatMap(({ name, address }, i) => {
    const other = current.find((peer) => peer.address === address && peer.name !== name);
    if (!other) return [];
    const what = `cannot give the address of "${other.name}" to "${name}" in one change`;
    return [refusal(`peers[${i}].address`, what, `remove "${other.name}" first, and then add "${name}"`)];
  });
}

function differences(current: unknown, desired: unknown, path = ""): Problem[] {
  if (isApplied(path) || canonicalJson(current ?? null) === canonicalJson(desired ?? null)) return [];
  if (!isRecord(current) || !isRecord(desired)) return [refusal(path, changes(path, current, desired))];
  const keys = [...new Set([...Object.keys(current), ...Object.keys(desired)])].sort();
  return keys.flatMap((key) =>
    differences(ownMember(current, key), ownMember(desired, key), member(path, key)),
  );
}

function member(path: string, key: string): string {
  return path === "" ? key : `${path}.${key}`;
}

/** New VMs have empty disks. So no more can be replaced at once than may be lost, and none that has the only copy of something. */
function replacedRefusals(from: ClusterSpec, to: ClusterSpec): Problem[] {
  const names = namesOf(to.peers.filter((peer) => takesPlace(peer, from.peers)));
  return [...fromEtcd(from, names), ...fromPools(from, names), ...fromPulsar(from, to, names)];
}

function fromEtcd(from: ClusterSpec, names: readonly string[]): Problem[] {
  const members = etcdPeers(from).filter(({ name }) => names.includes(name));
  const { etcdLost } = resilience(from);
  return members.length > etcdLost ? [tooMany(names, "etcd", etcdLost)] : [];
}

function fromPools(from: ClusterSpec, names: readonly string[]): Problem[] {
  const storage = minioOf(from);
  if (!storage) return [];
  return poolFacts(from, storage).flatMap(({ pool, hostsLostForReads: most }) => {
    const hit = pool.peers.filter((name) => names.includes(name)).length;
    return hit > most ? [tooMany(names, `the pool of ${pool.peers.join(", ")}`, most)] : [];
  });
}

function tooMany(names: readonly string[], what: string, most: number): Problem {
  const message =
    `cannot replace the VMs of ${names.join(", ")} in one change: ${what} survives the loss of ${count(most, "peer")}, and a new VM starts ` +
    "with empty disks. If their data is lost already, restore the cluster from a backup: see docs/guides/backup.md";
  return { severity: "error", path: "peers", message };
}

function fromPulsar(from: ClusterSpec, to: ClusterSpec, names: readonly string[]): Problem[] {
  const host = pulsarHost(from);
  if (host === undefined || !names.includes(host) || lostPulsarHost({ from, to }) !== undefined) return [];
  const i = to.peers.findIndex(({ name }) => name === host);
  const reason =
    `no other peer has Pulsar's data; if the VM is permanently lost with its disk, name another host in the same change, ` +
    `and set ${lostWord(host)}`;
  return [refusal(`peers[${i}].address`, `cannot replace the VM of ${host}`, reason)];
}
