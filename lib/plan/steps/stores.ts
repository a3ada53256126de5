import { namesOf } from "../../cluster/host";
import { minioOf, minioPeers, poolsOf } from "../../cluster/pool";
import { sameOwnSecrets } from "../../cluster/secrets";
import { familyOf } from "../../cluster/version";
import { withoutData } from "../lost";
import { isSamePool, poolName, poolNumber, poolsGone } from "../pools";
import { stepOf, UNNOTICED, type ChangeStep } from "../step";
import { peersText } from "../text";
import type { Transition } from "../transition";
import { startsOf, staying, takesPlace, type Ends } from "../turnover";

/** Comes before all other changes: it takes hours and can fail for lack of space, and until then nothing else has changed. */
export function emptyPoolSteps({ from, to }: Ends): ChangeStep[] {
  return poolsGone(from, to).map((pool) =>
    stepOf({
      name: `empty pool ${poolNumber(from, pool)}`,
      kind: "emptyPool",
      title: `empty MinIO ${poolName(from, pool)}: its objects move to the other pools`,
      peers: pool.peers,
      impact: { ...UNNOTICED, detail: "reads and writes continue; disks and network are busier" },
      irreversible:
        "MinIO stores nothing new in a pool whose emptying has begun, and takes an empty one in only as a new pool",
    }),
  );
}

/** For the way back from a change that was to remove pools, once MinIO runs with all of them again. */
export function keepPoolSteps({ from, to, unfinished = from }: Ends): ChangeStep[] {
  const kept = poolsGone(from, unfinished).filter((pool) => poolsOf(to).some((p) => isSamePool(p, pool)));
  return kept.map((pool) =>
    stepOf({
      name: `keep pool ${poolNumber(from, pool)}`,
      kind: "keepPool",
      title: `keep MinIO ${poolName(from, pool)}: its emptying is cancelled if it has started`,
      peers: pool.peers,
    }),
  );
}

/** New drives are empty. Until MinIO has filled them, the loss of another VM could cost data, so the change ends only then. */
export function healStep({ from, to, drift, peers: { joined, left } }: Transition): ChangeStep | undefined {
  const replaced = joined.filter((peer) => takesPlace(peer, left));
  const emptied = withoutData("minio", { peers: staying(from, to) }, drift);
  const storing = namesOf(minioPeers(to));
  const peers = namesOf([...replaced, ...emptied]).filter((name) => storing.includes(name));
  if (peers.length === 0) return undefined;
  const title = `heal the new MinIO drives of ${peersText(peers, to)}`;
  return stepOf({ kind: "heal", title, peers });
}

/** Milvus may use only its own keys of etcd, and newer lines have more of them. */
export function allowStep({ from, to }: Ends): ChangeStep | undefined {
  const known = familyOf(from.version).etcdPrefixes;
  const added = familyOf(to.version).etcdPrefixes.filter((prefix) => !known.includes(prefix));
  if (added.length === 0) return undefined;
  const title = `grant Milvus read and write access to ${added.join(" and ")} in etcd, too`;
  return stepOf({ kind: "allow", title, peers: namesOf(to.peers) });
}

/** Done before any role gets the new secrets: while the roles restart one by one, MinIO accepts both users. */
export function grantStep(ends: Ends): ChangeStep | undefined {
  const { to } = ends;
  if (!replacesOwnSecrets(ends) || !minioOf(to)) return undefined;
  const title = "grant Milvus' new MinIO user access to its bucket, alongside the old one";
  return stepOf({ kind: "grant", title, peers: namesOf(to.peers) });
}

/** Comes when nothing in the cluster uses the old secrets any more. Milvus' root user can only have one password at a time. */
export function revokeStep(ends: Ends): ChangeStep | undefined {
  const { to } = ends;
  const { authentication } = to.security;
  const parts = [
    ...(authentication ? ["rotate Milvus' root password"] : []),
    ...(minioOf(to) ? ["remove Milvus' old user from MinIO"] : []),
  ];
  if (!replacesOwnSecrets(ends) || parts.length === 0) return undefined;
  const detail =
    "root logins to Milvus with the old password are rejected from then on; other users are unaffected";
  return stepOf({
    kind: "revoke",
    title: parts.join(", and "),
    peers: namesOf(to.peers),
    impact: authentication ? { ...UNNOTICED, detail } : UNNOTICED,
    irreversible: "the old secrets: the next rotation generates new ones",
  });
}

/** Whether the cluster's own secrets differ, or may differ, from the wanted ones. */
function replacesOwnSecrets(ends: Ends): boolean {
  return startsOf(ends).some((spec) => !sameOwnSecrets(spec, ends.to));
}
