import { addressesOf, clusterChange, type ClusterChange, lines, renderedFiles } from "./attributes";
import { type FileChange, fileChanges } from "./files";
import { type ObjectReview, objectsOf } from "./objects";
import { credentialsRisks, type PeerReview, peerRisks, peersOf } from "./peers";
import { picture } from "./picture";
import type { Sides } from "./picture-peers";
import { type Fate, fateOf, type Plan } from "./plan-json";
import { clusterRisks, ordered, planRisks, type Risk } from "./risks";
import { type Specs, specsOf } from "./specs";
import { type Steps, stepsOf } from "./steps";

/** What a plan does to one cluster. */
export interface ClusterReview {
  readonly address: string;
  readonly name: string;
  readonly fate: Fate;
  /** Versions of Milvus before and after; only one if it stays the same. */
  readonly versions: readonly string[];
  /** Names of attributes that change. */
  readonly changed: readonly string[];
  readonly peers: readonly string[];
  readonly steps: Pick<Steps, "rows" | "presumed">;
  /** A Mermaid flowchart, line by line; empty if there is nothing to show. */
  readonly picture: readonly string[];
  /** Undefined: only known during the apply. */
  readonly files?: readonly FileChange[];
  readonly survives: Told;
  readonly links: Told;
}

/** Lines before and after the change. Undefined if there are none, or if they are not known. */
export interface Told {
  readonly before?: readonly string[];
  readonly after?: readonly string[];
}

export interface Review {
  readonly clusters: readonly ClusterReview[];
  readonly peers: readonly PeerReview[];
  readonly objects: readonly ObjectReview[];
  /** The most serious ones first. */
  readonly risks: readonly Risk[];
  /** How many resources of other providers change. */
  readonly others: number;
}

/** Everything that a plan means for the clusters in it. */
export function reviewOf(plan: Plan): Review {
  const peers = peersOf(plan);
  const objects = objectsOf(plan);
  const found = plan.ours
    .filter(({ type }) => type === "milvus_cluster")
    .map((c) => reviewed(clusterChange(c), peers));
  return {
    clusters: found.map(({ review }) => review),
    peers,
    objects: objects.map(({ review }) => review),
    risks: ordered([
      ...planRisks(plan),
      ...[...found, ...objects].flatMap(({ risks }) => risks),
      ...peerRisks(peers, plan),
      ...credentialsRisks(plan),
    ]),
    others: plan.others,
  };
}

function reviewed(c: ClusterChange, peers: readonly PeerReview[]): { review: ClusterReview; risks: Risk[] } {
  const fate = fateOf(c.actions);
  const specs = specsOf(c);
  const steps = stepsOf(c, fate, specs);
  const addresses = addressesOf(c.after ?? c.before);
  const replaced = peers
    .filter((peer) => peer.fate === "replaced" && isMember(peer, c))
    .map(({ name }) => name);
  const versions = [c.before?.version, c.after?.version].filter((v): v is string => typeof v === "string");
  const told = (name: string): Told => ({
    before: lines(c.before, name),
    after: lines(c.after, name, c.unknown),
  });
  const review: ClusterReview = {
    address: c.address,
    name: String((c.after ?? c.before)?.name),
    fate,
    versions: [...new Set(versions)],
    changed: c.changed,
    peers: [...addresses.keys()],
    steps: { rows: steps.rows, presumed: steps.presumed },
    picture: picture(sidesOf(fate, specs), { rows: steps.rows, replaced }, addresses),
    files: filesOf(c, fate),
    survives: told("resilience"),
    links: told("links"),
  };
  return { review, risks: fate === "unchanged" ? [] : clusterRisks(c, fate, specs, steps) };
}

/** The specs to draw. Draws nothing if the new one is unknown, because that would look like a removed cluster. */
function sidesOf(fate: Fate, { before, after }: Specs): Sides {
  if (fate === "destroyed") return { before };
  if (fate === "created") return { after };
  return after && (fate === "changed" || fate === "replaced") ? { before, after } : {};
}

/** Compares the address too, because peers of several clusters may have the same name. */
function isMember({ name, address }: PeerReview, { before, after }: ClusterChange): boolean {
  const known = [before, after].map(addressesOf).filter((addresses) => addresses.has(name));
  return known.some((addresses) => addresses.get(name) === address);
}

/** Only for a cluster that will exist: nobody needs to review the files of a removed one. */
function filesOf({ before, after, unknown }: ClusterChange, fate: Fate): readonly FileChange[] | undefined {
  if (!after || fate === "unchanged") return [];
  const wanted = renderedFiles(after, unknown);
  return wanted && fileChanges(renderedFiles(before) ?? new Map(), wanted);
}
