import type { Drift } from "../../plan/drift";
import { onEachPeer, type ShownFiles } from "../../plan/shown-files";
import { SPEC_ATTRIBUTES } from "../../provider/resources/cluster/spec-input";
import type { ResourceChange } from "./plan-json";

/** Replaces values that a plan marks as sensitive. */
export const SEALED = "(sensitive)";

/** Shorter texts are not secrets, and are part of many words. */
const LEAST_LENGTH = 4;

/** Hides what a plan marks as sensitive, and keeps the structure of the value. */
export function seal(value: unknown, marks: unknown): unknown {
  if (marks === true) return sealAll(value);
  return mapMembers(value, (member, key) => seal(member, memberOf(marks, key)));
}

/** Texts that the plan marks as sensitive. */
function sensitiveTexts(value: unknown, marks: unknown): string[] {
  if (typeof value === "string") return marks === true && value.length >= LEAST_LENGTH ? [value] : [];
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, member]) =>
    sensitiveTexts(member, marks === true ? true : memberOf(marks, key)),
  );
}

/** Hides these texts wherever they occur, because values that were computed from a secret contain it too. */
function redact(value: unknown, texts: readonly string[]): unknown {
  if (typeof value === "string")
    return texts.reduce((text, secret) => text.replaceAll(secret, SEALED), value);
  return mapMembers(value, (member) => redact(member, texts));
}

function sealAll(value: unknown): unknown {
  if (typeof value === "string") return SEALED;
  return typeof value === "object" ? mapMembers(value, sealAll) : null;
}

function mapMembers(value: unknown, f: (member: unknown, key: string) => unknown): unknown {
  if (Array.isArray(value)) return value.map((member, i) => f(member, String(i)));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, f(member, key)]));
}

/** A member of an object or a list, if there is one. */
export function memberOf(value: unknown, key: string): unknown {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>)[key] : undefined;
}

export type Values = Readonly<Record<string, unknown>>;

/** All that a review may see of a cluster. */
export interface ClusterChange {
  readonly address: string;
  readonly actions: readonly string[];
  readonly before?: Values;
  readonly after?: Values;
  /** As `after_unknown` of the plan. */
  readonly unknown: Values;
  /** Names of attributes that change, except those that the provider computes. */
  readonly changed: readonly string[];
}

const COMPUTED = ["rollout", "drift", "resilience", "links", "rendered"] as const;
const SHOWN: readonly string[] = [...SPEC_ATTRIBUTES, ...COMPUTED, "deletion_protection", "on_destroy"];
const SEEN = [
  "id",
  "endpoint",
  "endpoints",
  "context",
  "access",
  "read_token",
  "leader",
  "generation",
  "status",
  ...COMPUTED,
];

export function clusterChange({ address, deposed, change }: ResourceChange): ClusterChange {
  const { actions, before, after } = change;
  const sides = [
    { values: shown(before), marks: shown(change.before_sensitive) ?? {} },
    { values: shown(after), marks: shown(change.after_sensitive) ?? {} },
  ] as const;
  const texts = sides.flatMap(({ values, marks }) => sensitiveTexts(values, marks));
  const [sealedBefore, sealedAfter] = sides.map(
    ({ values, marks }) => values && (redact(seal(values, marks), texts) as Values),
  );
  const unknown = (change.after_unknown ?? {}) as Values;
  return {
    address: deposed === undefined ? address : `${address} (deposed object ${deposed})`,
    actions,
    before: sealedBefore,
    after: sealedAfter,
    unknown,
    changed: before && after ? changedNames(before, after, unknown) : [],
  };
}

/** Without the logins to the peers, which do not matter here. */
function shown(values: unknown): Values | undefined {
  if (typeof values !== "object" || values === null) return undefined;
  const kept = Object.entries(values).filter(([name]) => SHOWN.includes(name));
  return Object.fromEntries(kept.map(([name, value]) => [name, name === "peers" ? members(value) : value]));
}

function members(peers: unknown): unknown {
  if (!Array.isArray(peers)) return peers;
  return peers.map((peer: unknown) => {
    if (typeof peer !== "object" || peer === null) return peer;
    const { name, address, roles } = peer as Record<string, unknown>;
    return { name, address, roles: roles ?? null };
  });
}

function changedNames(before: Values, after: Values, unknown: Values): string[] {
  const names = [...new Set([...Object.keys(before), ...Object.keys(after), ...Object.keys(unknown)])];
  return names
    .filter((name) => !SEEN.includes(name))
    .filter((name) => hasTrue(unknown[name]) || JSON.stringify(before[name]) !== JSON.stringify(after[name]))
    .sort();
}

/** Whether anything is marked. */
export function hasTrue(marks: unknown): boolean {
  if (typeof marks !== "object" || marks === null) return marks === true;
  return Object.values(marks).some(hasTrue);
}

/** The lines of an attribute, if all of them are known. */
export function lines(values: Values | undefined, name: string, unknown: Values = {}): string[] | undefined {
  const value = values?.[name];
  if (!Array.isArray(value) || hasTrue(unknown[name])) return undefined;
  return value.filter((line): line is string => typeof line === "string");
}

/** Differences that were found on the peers before the change. */
export function drift({ before }: ClusterChange): readonly Drift[] {
  return (before?.drift ?? []) as readonly Drift[];
}

/** Rendered files by "peer/file", if all of them are known. */
export function renderedFiles(
  values: Values | undefined,
  unknown: Values = {},
): Map<string, string> | undefined {
  const rendered = values?.rendered;
  if (typeof rendered !== "object" || rendered === null || hasTrue(unknown.rendered)) return undefined;
  return onEachPeer(rendered as ShownFiles);
}

/** Address of each peer by name, from the plan; undefined: not known yet. */
export function addressesOf(values: Values | undefined): Map<string, string | undefined> {
  const peers = Array.isArray(values?.peers) ? (values.peers as unknown[]) : [];
  return new Map(
    peers.map((peer) => {
      const address = memberOf(peer, "address");
      return [String(memberOf(peer, "name")), typeof address === "string" ? address : undefined];
    }),
  );
}
