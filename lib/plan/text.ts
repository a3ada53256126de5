import { quorumOf } from "../cluster/etcd";
import { namesOf } from "../cluster/host";
import type { ClusterSpec } from "../cluster/spec";

/** Up to this many names are listed one by one. */
const MOST_NAMES = 6;
/** Up to this many ranges of names are listed; for more, only the number of names is shown. */
const MOST_RANGES = 4;
/** How many names fewOf lists. */
const FEW = 5;

type Peers = Pick<ClusterSpec, "peers">;

/** "1 peer", "2 peers". */
export function count(n: number, noun: string): string {
  return `${n} ${noun}${n === 1 ? "" : "s"}`;
}

export function linkText({
  from,
  to,
  lossPercent,
}: {
  from: string;
  to: string;
  lossPercent: number;
}): string {
  return lossPercent >= 100
    ? `${from} can't reach ${to}`
    : `${lossPercent} % packet loss between ${from} and ${to}`;
}

export function pauseText({ since, reason }: { since: string; reason?: string }): string {
  return `automatic actions are off since ${since.slice(0, 19).replace("T", " ")} UTC${reason ? `: ${reason}` : ""}`;
}

/** All peers of a spec. */
export function everyone(spec: Peers): string {
  return peersText(namesOf(spec.peers), spec);
}

/** Names of peers of a spec. */
export function peersText(names: readonly string[], { peers }: Peers): string {
  return namesText(names, namesOf(peers));
}

/** Names in a few words, by their order in the cluster: "peer-1, peer-2", "peer-1 … peer-48 (48 peers)". */
export function namesText(names: readonly string[], order: readonly string[]): string {
  if (names.length <= MOST_NAMES) return names.join(", ");
  const ranges = rangesOf(names, order);
  if (ranges.length > MOST_RANGES) return `${names.length} peers`;
  const texts = ranges.map((range) =>
    range.length < 3 ? range.join(", ") : `${range[0]} … ${range.at(-1)}`,
  );
  return `${texts.join(", ")} (${names.length} peers)`;
}

function rangesOf(names: readonly string[], order: readonly string[]): string[][] {
  const ranges: string[][] = [];
  for (const name of order.filter((n) => names.includes(n))) {
    const last = ranges.at(-1);
    if (last && order.indexOf(last.at(-1)!) === order.indexOf(name) - 1) last.push(name);
    else ranges.push([name]);
  }
  return ranges;
}

/** The first names, and how many more there are. */
export function fewOf(names: readonly string[]): string {
  const more = names.length > FEW ? ` and ${names.length - FEW} more` : "";
  return `${names.slice(0, FEW).join(", ")}${more}`;
}

/** "4 members, quorum of 3". */
export function membersText(members: number): string {
  return `${count(members, "member")}, quorum of ${quorumOf(members)}`;
}

/** "3 members, quorum of 2 → 4 members, quorum of 3". */
export function membersChange(before: number, after: number): string {
  return `${membersText(before)} → ${membersText(after)}`;
}

/** Bytes as "1.5 MiB", however many there are. */
export const mibText = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`;

/** Bytes for a person, in binary units: "512 B", "1.5 MiB". */
export function bytesText(bytes: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(units.length - 1, bytes < 1 ? 0 : Math.floor(Math.log2(bytes) / 10));
  const value = bytes / 1024 ** power;
  return `${power === 0 ? value : value.toFixed(1)} ${units[power]}`;
}

export function unhealedText(peers: readonly string[]): string {
  return `MinIO hasn't healed ${fewOf(peers)} yet`;
}
