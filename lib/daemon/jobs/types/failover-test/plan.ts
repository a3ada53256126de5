/** What a failover test does, and when it may run. The command shows this before the job acts on it. */
import type { StatusReply } from "../../../../api/wire";
import { namesOf } from "../../../../cluster/host";
import { pulsarFailover, pulsarHost } from "../../../../cluster/queue";
import { peersWith, roleNames } from "../../../../cluster/roles";
import type { ClusterSpec } from "../../../../cluster/spec";
import { familyOf } from "../../../../cluster/version";
import { resilience } from "../../../../plan/resilience";
import { whyUnsafe } from "../../../status/disruption";

/** Releases whose daemons can neither inject faults nor continue the job. */
const OLDER_RELEASE = /^0\.[12]\./;

/** Pulsar's host comes last. With automatic failover it is left out, because moving Pulsar loses the rows that are only in its queue. */
export function peersToIsolate(spec: ClusterSpec): string[] {
  const host = pulsarHost(spec);
  const others = namesOf(spec.peers).filter((name) => name !== host);
  return host === undefined || pulsarFailover(spec) ? others : [...others, host];
}

/** Throws unless the cluster is healthy, can lose any VM, and recovers automatically. */
export function assertTestable(spec: ClusterSpec, status: StatusReply): void {
  const reason = whyUnsupported(spec, status) ?? whyUnhealthy(status);
  if (reason !== undefined) throw new Error(`can't test failover: ${reason}. No fault was injected`);
}

function whyUnsupported(spec: ClusterSpec, { peers }: StatusReply): string | undefined {
  const { etcdLost, storageLostForWrites } = resilience(spec);
  const single = roleNames(familyOf(spec.version)).find((role) => peersWith(spec, role).length === 1);
  const older = peers.find(({ daemonVersion = "" }) => OLDER_RELEASE.test(daemonVersion));
  if (etcdLost === 0) return "etcd would lose its quorum with one VM; it needs at least three members";
  if (storageLostForWrites === 0) return "MinIO would lose its write quorum with one VM";
  if (single) return `only one peer has the role ${single}; give it to a second one`;
  if (spec.control.watchdog === "monitor")
    return 'the daemons repair nothing while control.watchdog is "monitor"';
  return older && `${older.name} runs the daemon of release ${older.daemonVersion}; upgrade it first`;
}

export function whyUnhealthy(status: StatusReply): string | undefined {
  return status.paused ? "automatic actions are paused (see milvus-onprem unpause)" : whyUnsafe(status);
}
