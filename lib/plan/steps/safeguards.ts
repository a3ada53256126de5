import { targetText } from "../../cluster/backups";
import { canonicalJson } from "../../cluster/canonical";
import { namesOf } from "../../cluster/host";
import type { ClusterSpec } from "../../cluster/spec";
import { parseVirtualIp } from "../../cluster/virtual-ip";
import { awayPulsarHost, changesLog, presentPeers } from "../queue";
import { stepOf, UNNOTICED, type ChangeStep } from "../step";
import { everyone, peersText } from "../text";
import { startsOf, type Ends } from "../turnover";
import { isFinal } from "../versions";

/** A change starts only in a healthy cluster: any other would not survive one more failure. */
export function checkStep(ends: Ends): ChangeStep {
  const away = awayPulsarHost(ends)?.name;
  const others = away === undefined ? "" : ` but ${away}`;
  return stepOf({
    kind: "check",
    title: `check that every peer${others} and component is healthy, and that reads and writes work`,
    peers: presentPeers(ends),
  });
}

export function addressStep(ends: Ends): ChangeStep | undefined {
  const { to } = ends;
  const start = startsOf(ends).find((spec) => spec.virtualIp !== to.virtualIp);
  if (!start || to.virtualIp === undefined) return undefined;
  return stepOf({
    kind: "address",
    title: addressTitle(to, to.virtualIp),
    why: [`virtualIp: ${start.virtualIp ?? "none"} → ${to.virtualIp}`],
    peers: namesOf(to.peers),
  });
}

/** What is checked of a virtual IP before a cluster is formed or changed. */
export function addressTitle(spec: Pick<ClusterSpec, "peers">, virtualIp: string): string {
  return `check on ${everyone(spec)} that no other machine uses ${parseVirtualIp(virtualIp).address}`;
}

/** Done before anything is changed: if the target refuses access, it is better to know now than when the first backup fails. */
export function reachStep(ends: Ends): ChangeStep | undefined {
  const { to } = ends;
  const start = startsOf(ends).find((spec) => targetAndKeys(spec) !== targetAndKeys(to));
  if (!to.backups?.target || !start) return undefined;
  const [before, after] = [targetText(start), targetText(to)];
  const what = before === after ? "its keys, or how it is reached" : `${before} → ${after}`;
  return stepOf({
    kind: "reach",
    title: `write to ${after}, read and delete there, from ${everyone(to)}`,
    why: [`backups.target: ${what}`],
    peers: namesOf(to.peers),
  });
}

function targetAndKeys({ backups, secrets }: ClusterSpec): string {
  return canonicalJson([backups?.target ?? null, secrets?.backups ?? null]);
}

/** Another version of Milvus may write metadata that the old one can't read, and another etcd its database. */
export function backupStep(ends: Ends): ChangeStep | undefined {
  const { from, to } = ends;
  const isNew = (image: "milvus" | "etcd"): boolean =>
    startsOf(ends).some((spec) => spec.images[image] !== to.images[image]);
  const verified = isFinal(from, to) || changesLog({ from, to });
  if (!isNew("milvus") && !isNew("etcd") && !verified) return undefined;
  const snapshot = `take an etcd snapshot, to be kept on ${everyone(from)}`;
  const peers = namesOf(from.peers);
  if (!verified && !(to.control.backupBeforeUpgrade && isNew("milvus")))
    return stepOf({ kind: "backup", title: snapshot, peers });
  return stepOf({
    kind: "backup",
    title: `${snapshot}, and back up all data into ${targetText(from)}${verified ? ", and verify it" : ""}`,
    peers,
    data: true,
    verified,
    impact: { ...UNNOTICED, detail: "collections that are not in memory are loaded while they are read" },
  });
}

/** The same test that `milvus-onprem smoke` makes. */
export function verifyStep(ends: Ends): ChangeStep {
  const peers = presentPeers(ends);
  const title = `test inserts and searches through the load balancers of ${peersText(peers, ends.to)}`;
  return stepOf({ kind: "verify", title, peers });
}

/** Until then the old spec is in force, also for a peer that comes back. */
export function commitStep({ to }: Ends): ChangeStep {
  return stepOf({ kind: "commit", title: "record the new spec", peers: namesOf(to.peers) });
}
