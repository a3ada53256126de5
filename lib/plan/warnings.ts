import { targetText } from "../cluster/backups";
import { hasFirewall } from "../cluster/firewall";
import { pulsarHost } from "../cluster/queue";
import type { ClusterSpec, PoolSpec, Problem } from "../cluster/spec";
import { virtualAddress } from "../cluster/virtual-ip";
import { poolsGone } from "./pools";
import { lostPulsarHost } from "./queue";
import { fewerLosses, resilience } from "./resilience";
import type { ChangeStep } from "./step";
import { count } from "./text";
import type { Transition } from "./transition";
import { isFinal } from "./versions";

/** What a reviewer should not overlook. */
export function warnings(t: Transition, steps: readonly ChangeStep[]): Problem[] {
  const { from, to, unfinished } = t;
  return [
    ...(unfinished
      ? [warning("", "an earlier change is unfinished: this change includes what it has changed")]
      : []),
    ...versionWarnings(t),
    ...addressWarnings(from, to),
    ...backupWarnings(from, to),
    ...firewallWarnings(from, to),
    ...lostPulsarWarnings(from, to, steps),
    ...passwordWarnings(steps),
    ...poolWarnings(from, to, unfinished),
    ...weaker(from, to),
    ...outageWarnings(steps),
  ];
}

function versionWarnings({ from, to, backFrom }: Transition): Problem[] {
  const back = `Milvus is downgraded from ${backFrom} to ${to.version}: Milvus doesn't guarantee that this works`;
  const final =
    `once the first coordinator of ${to.version} is active, a rollback to ${from.version} requires the pre-upgrade backup: ` +
    "what is written after that backup would be lost";
  return [
    ...(backFrom === undefined ? [] : [warning("version", back)]),
    ...(isFinal(from, to) ? [warning("version", final)] : []),
  ];
}

/** About the port and the address that clients use. */
function addressWarnings(from: ClusterSpec, to: ClusterSpec): Problem[] {
  const [oldPort, port] = [from.ports.lb, to.ports.lb];
  const moved = `clients reach the cluster at port ${port} from then on, and at ${oldPort} no longer; existing connections stay open`;
  const [oldAddress, address = "the address of a peer"] = [virtualAddress(from), virtualAddress(to)];
  const gone = `no peer has ${oldAddress} from then on: clients must connect to ${address} instead`;
  return [
    ...(port === oldPort ? [] : [warning("ports.lb", moved)]),
    ...(oldAddress === undefined || oldAddress === address ? [] : [warning("virtualIp", gone)]),
  ];
}

/** So that users know where their old backups are, and that they still pay for them. */
function backupWarnings(from: ClusterSpec, to: ClusterSpec): Problem[] {
  const [before, after] = [targetText(from), targetText(to)];
  const moved =
    `backups are created in ${after} from then on. Those in ${before} stay there, and nothing lists or deletes them any more: ` +
    "to migrate one, run export-backup before the change and import-backup after it";
  // The key is removed together with the setting.
  const isUnreadable = from.backups?.encryption !== undefined && to.backups?.encryption === undefined;
  const unreadable =
    "backups that are encrypted can't be read any more: not verified, restored or exported; they stay where they are";
  return [
    ...(before === after ? [] : [warning("backups.target", moved)]),
    ...(isUnreadable ? [warning("backups.encryption", unreadable)] : []),
  ];
}

function firewallWarnings(from: ClusterSpec, to: ClusterSpec): Problem[] {
  const message = "the firewall is removed: anyone who can reach a peer can then read and delete all data";
  return hasFirewall(from) && !hasFirewall(to) ? [warning("security.internalPorts", message)] : [];
}

/** Shown even if the user asks for it, because it cannot be undone. */
function lostPulsarWarnings(from: ClusterSpec, to: ClusterSpec, steps: readonly ChangeStep[]): Problem[] {
  const lost = lostPulsarHost({ from, to });
  const givenUp =
    `what Pulsar held on ${lost?.name} (${lost?.address}) is discarded: inserts, upserts and deletes that were acknowledged and ` +
    "are not yet flushed to the object store are lost; rows that are flushed stay. Do so only if that VM is permanently powered off";
  const empty =
    `Pulsar's data on ${pulsarHost(to)} is gone, and the apply starts Pulsar without it: inserts, upserts and deletes that were acknowledged ` +
    "and are not yet flushed to the object store are lost. If the data is on another disk or in another directory, put it back before the apply";
  return [
    ...(lost ? [warning("queue.pulsarSingleton.lostHost", givenUp)] : []),
    ...(steps.some(({ kind }) => kind === "emptyPulsar") ? [warning("queue.pulsarSingleton", empty)] : []),
  ];
}

/**
 * MinIO may store objects in a new pool as soon as it knows the pool, and can't find them without it. A pool whose emptying has started
 * is only read from, even after a cancellation (minio/minio docs/distributed/DECOMMISSION.md).
 */
function poolWarnings(from: ClusterSpec, to: ClusterSpec, unfinished: ClusterSpec | undefined): Problem[] {
  const pools = (all: readonly PoolSpec[]): string[] =>
    all.map(({ peers }) => `the pool of ${peers.join(", ")}`);
  const texts = [
    ...pools(unfinished ? poolsGone(unfinished, to) : []).map(
      (pool) => `${pool} is removed again: what was stored in it since the change began is lost`,
    ),
    ...pools(poolsGone(from, to)).map(
      (pool) =>
        `MinIO stores nothing new in ${pool} once it has started to empty it, even if you cancel that later`,
    ),
  ];
  return texts.map((text) => warning("storage.pools", text));
}

function weaker(from: ClusterSpec, to: ClusterSpec): Problem[] {
  return fewerLosses(resilience(from), resilience(to)).map(({ what, before, after }) =>
    warning(
      "peers",
      `${what} will survive the loss of ${count(after, "peer")}, and survived that of ${before}`,
    ),
  );
}

function passwordWarnings(steps: readonly ChangeStep[]): Problem[] {
  const found = steps.filter(({ kind, impact }) => kind === "revoke" && impact.detail !== "");
  return found.map(({ title, impact }) => warning("", `"${title}": ${impact.detail}`));
}

function outageWarnings(steps: readonly ChangeStep[]): Problem[] {
  return steps.flatMap(({ title, impact }) => {
    const stopped = (["reads", "writes"] as const).filter((kind) => impact[kind] === "stop").join(" and ");
    return stopped ? [warning("", `while "${title}" runs, ${stopped} stop: ${impact.detail}`)] : [];
  });
}

function warning(path: string, message: string): Problem {
  return { severity: "warning", path, message };
}
