import { comparableText, definitions, peerServices, shownFiles, type Definition } from "../render";
import { canonicalJson } from "../cluster/canonical";
import { isRecord, ownMember } from "../cluster/own-member";
import type { ClusterSpec, PeerSpec } from "../cluster/spec";
import { isSamePeer } from "./turnover";

/** A container that must be recreated. */
export interface Touched {
  readonly peer: string;
  readonly service: string;
  /** How it differs, e.g. "image: milvusdb/milvus:v2.3.4 → milvusdb/milvus:v2.3.5". */
  readonly why: readonly string[];
}

/** The reason for a container that a peer didn't have before. */
export const NEW = "it is new there";

/** Containers whose definition, or the files that they read when they start, differ between two specs of the same peers. */
export function touched(from: ClusterSpec, to: ClusterSpec): Touched[] {
  return pairs(from, to).flatMap(([before, after]) => {
    const [old, wanted] = [definitions(from, before), definitions(to, after)];
    return Object.entries(wanted).flatMap(([service, definition]) => {
      const why = difference(old[service], definition);
      return why.length === 0 ? [] : [{ peer: after.name, service, why }];
    });
  });
}

/** Containers that only the first spec has, on peers that both have. */
export function vanished(from: ClusterSpec, to: ClusterSpec): Touched[] {
  return pairs(from, to).flatMap(([before, after]) => {
    const wanted = peerServices(to, after);
    const gone = Object.keys(peerServices(from, before)).filter((service) => wanted[service] === undefined);
    return gone.map((service) => ({ peer: after.name, service, why: ["it is no longer needed there"] }));
  });
}

/** Names of the files of a peer that differ, by peer. */
export function changedFiles(from: ClusterSpec, to: ClusterSpec): Map<string, string[]> {
  const all = pairs(from, to).map(([before, after]): [string, string[]] => {
    const old = new Map(shownFiles(from, before).map((file) => [file.name, comparableText(file)]));
    const wanted = shownFiles(to, after);
    const gone = [...old.keys()].filter((name) => !wanted.some((file) => file.name === name));
    const changed = wanted
      .filter((file) => old.get(file.name) !== comparableText(file))
      .map(({ name }) => name);
    return [after.name, [...changed, ...gone]];
  });
  return new Map(all.filter(([, names]) => names.length > 0));
}

function pairs(from: ClusterSpec, to: ClusterSpec): [PeerSpec, PeerSpec][] {
  return to.peers.flatMap((after): [PeerSpec, PeerSpec][] => {
    const before = from.peers.find((peer) => isSamePeer(peer, after));
    return before ? [[before, after]] : [];
  });
}

function difference(old: Definition | undefined, wanted: Definition): string[] {
  if (!old) return [NEW];
  return [...leaves(old.container, wanted.container), ...leaves(old.reads ?? {}, wanted.reads ?? {})];
}

/** Each property that differs, at any depth, as "path: before → after". */
function leaves(before: unknown, after: unknown, path = ""): string[] {
  if (canonicalJson(before ?? null) === canonicalJson(after ?? null)) return [];
  if (Array.isArray(before) && Array.isArray(after) && !isReordered(before, after))
    return [`${path}: ${listed(lacking(before, after))} → ${listed(lacking(after, before))}`];
  if (!isRecord(before) || !isRecord(after)) return [`${path}: ${show(before)} → ${show(after)}`];
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].sort();
  return keys.flatMap((key) =>
    leaves(ownMember(before, key), ownMember(after, key), path === "" ? key : `${path}.${key}`),
  );
}

/** Elements that only the first list has: commands are long, and differ in few arguments. */
function lacking(list: readonly unknown[], other: readonly unknown[]): unknown[] {
  const known = other.map((element) => canonicalJson(element));
  return list.filter((element) => !known.includes(canonicalJson(element)));
}

function isReordered(a: readonly unknown[], b: readonly unknown[]): boolean {
  return lacking(a, b).length + lacking(b, a).length === 0;
}

function listed(elements: readonly unknown[]): string {
  return elements.length === 0 ? "nothing" : elements.map(show).join(" ");
}

function show(value: unknown): string {
  if (value === undefined) return "nothing";
  return typeof value === "string" ? value : JSON.stringify(value);
}
