import { markIn } from "../../cluster/secrets";
import type { ClusterSpec, Problem } from "../../cluster/spec";
import type { Predates } from "../../cluster/new-defaults";
import { showsNoFirewall } from "../../plan/firewall";
import { showsShares } from "../../plan/summary";
import { knownVulnerabilities } from "../../plan/vulnerabilities";
import { type DraftModel, UNKNOWN, type Value } from "../../provider/framework";
import { desired } from "../../provider/resources/cluster/desired";
import type { ClusterAttributes } from "../../provider/resources/cluster/schema";
import { SPEC_ATTRIBUTES } from "../../provider/resources/cluster/spec-input";
import { addressesOf, type ClusterChange, memberOf, SEALED, type Values } from "./attributes";

/** The specs before and after a change, as far as they are known. */
export interface Specs {
  readonly before?: ClusterSpec;
  readonly after?: ClusterSpec;
  /** Problems of the spec after the change. */
  readonly problems: readonly Problem[];
  /** Peers whose address is not known yet. */
  readonly unknownAddresses: readonly string[];
}

export function specsOf({ before, after, unknown }: ClusterChange): Specs {
  const wanted = after && specOf(after, unknown, addressesOf(before), predatesIn(after, before));
  const ids = idsOf(before, {});
  // A peer whose address isn't known yet is assumed to keep its VM.
  const others = [...idsOf(after, unknown)].filter(
    ([name, id]) => ids.has(name) && ids.get(name) !== id && !wanted?.unknownAddresses.includes(name),
  );
  const old = before && specOf(before, {}, new Map(), predatesIn(before)).spec;
  return {
    before: old,
    after: wanted?.spec && withOthers(wanted.spec, new Set(others.map(([name]) => name))),
    problems: [...(wanted?.problems ?? []), ...(wanted?.spec ? knownVulnerabilities(wanted.spec, old) : [])],
    unknownAddresses: wanted?.unknownAddresses ?? [],
  };
}

/** Some defaults depend on the cluster's history, which only shows in computed attributes. The first known one counts. */
function predatesIn(...all: (Values | undefined)[]): Predates {
  const known = (name: string): unknown[] | undefined =>
    all.map((values) => values?.[name]).find(Array.isArray);
  const [links, resilience] = [known("links"), known("resilience")];
  return {
    firewall: links && showsNoFirewall(links),
    resourceShares: resilience && !showsShares(resilience),
  };
}

/** Ids of the milvus_peers by the names of the peers; undefined if they are not known yet. */
function idsOf(values: Values | undefined, unknown: Values): Map<string, string | undefined> {
  const peers = Array.isArray(values?.peers) ? (values.peers as Record<string, unknown>[]) : [];
  const idOf = ({ peer_id }: Record<string, unknown>, i: number): string | undefined =>
    memberOf(memberOf(unknown.peers, String(i)), "peer_id") === true ? undefined : String(peer_id);
  return new Map(peers.map((peer, i) => [String(peer.name), idOf(peer, i)]));
}

/** Marks these peers as new VMs, even if they have the same address as before. */
function withOthers(spec: ClusterSpec, names: ReadonlySet<string>): ClusterSpec {
  const peers = spec.peers.map((peer) => (names.has(peer.name) ? { ...peer, instance: "another" } : peer));
  return { ...spec, peers };
}

interface Told {
  readonly spec?: ClusterSpec;
  readonly problems: readonly Problem[];
  readonly unknownAddresses: readonly string[];
}

/** Unknown addresses are assumed to stay the same. New peers without an address get the provider's placeholders. */
function specOf(
  values: Values,
  unknown: Values,
  known: ReadonlyMap<string, string | undefined>,
  predates: Predates,
): Told {
  const draft = draftOf(values, unknown);
  const peers = Array.isArray(draft.peers) ? (draft.peers as Record<string, unknown>[]) : [];
  const open = peers
    .filter((_, i) => memberOf(memberOf(unknown.peers, String(i)), "address") === true)
    .map(({ name }) => String(name));
  const addressed = peers.map((peer) =>
    isUnknown(peer) ? peer : { ...peer, address: addressOf(peer, known) },
  );
  const planned = { ...draft, ...(Array.isArray(draft.peers) ? { peers: addressed } : {}) };
  // A review never has the secrets, but the files show which ones are set.
  const outsideSecrets = markIn(JSON.stringify(values.rendered ?? ""));
  const wanted = desired(planned as unknown as DraftModel<ClusterAttributes>, { outsideSecrets }, predates);
  const { spec, problems } = wanted?.results.find((result) => result.spec) ?? { problems: [] };
  // Problems with placeholders don't matter.
  const concerns = ({ path }: Problem): boolean =>
    wanted?.addressesKnown !== false || !/^peers\[\d+\]\.address$/.test(path);
  return { spec, unknownAddresses: open, problems: problems.filter(concerns) };
}

const isUnknown = (value: unknown): boolean => value === UNKNOWN;

function addressOf(
  { name, address }: Record<string, unknown>,
  known: ReadonlyMap<string, string | undefined>,
): unknown {
  if (!isUnknown(address)) return address;
  const before = known.get(String(name));
  return before === undefined || before === SEALED ? UNKNOWN : before;
}

/** The attributes that make up the spec, as the provider sees them while planning. Sensitive values count as unknown or missing. */
function draftOf(values: Values, unknown: Values): Record<string, Value> {
  const draft: Record<string, Value> = {};
  for (const name of SPEC_ATTRIBUTES) draft[name] = withUnknown(values[name] ?? null, unknown[name]);
  const { config } = draft;
  if (typeof config === "object" && config !== null)
    draft.config = Object.fromEntries(Object.entries(config).filter(([, value]) => value !== SEALED));
  return draft;
}

function withUnknown(value: unknown, unknown: unknown): Value {
  if (unknown === true) return UNKNOWN;
  if (Array.isArray(value)) return value.map((item, i) => withUnknown(item, memberOf(unknown, String(i))));
  if (typeof value !== "object" || value === null) return value as Value;
  const names = new Set([...Object.keys(value), ...Object.keys(unknown ?? {})]);
  const members = [...names].map((name): [string, Value] => {
    const member = withUnknown(memberOf(value, name), memberOf(unknown, name));
    return [name, name === "address" && member === SEALED ? UNKNOWN : member];
  });
  return Object.fromEntries(members);
}
