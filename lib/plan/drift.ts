import { peerServices } from "../render";
import { NGINX_CONF } from "../render/nginx";
import { namesOf, peerOf } from "../cluster/host";
import { MILVUS_TLS_DIR, RENDER_DIR } from "../cluster/paths";
import type { ClusterSpec } from "../cluster/spec";
import type { Touched } from "./touched";

/** Something on a peer that differs from the current spec, because it was changed by hand or made by another release. */
export interface Drift {
  readonly peer: string;
  readonly kind: "file" | "container" | "certificate" | "data";
  /**
   * A rendered file by its name, a container by its service, other files and directories of data by their path; CERTIFICATES if these
   * must be renewed.
   */
  readonly name: string;
  /** E.g. "image nginx:1.28.0"; "nothing" if it should not be there. */
  readonly expected: string;
  readonly found: string;
}

/** `expected` of what should not be there, and `found` of what is missing. */
export const NOTHING = "nothing";

/** `name` of a peer's certificates that expire soon. A certificate with the name of a service: that service still uses an old one. */
export const CERTIFICATES = "certificates";

/** A peer's certificates that expire at `end` (ISO 8601) and must be renewed. */
export function certificatesEnding(peer: string, end: string): Drift {
  return {
    peer,
    kind: "certificate",
    name: CERTIFICATES,
    expected: "more than a third of their life left",
    found: `valid until ${end}`,
  };
}

export function endingCertificates(drift: readonly Drift[]): Drift[] {
  return drift.filter(({ kind, name }) => kind === "certificate" && name === CERTIFICATES);
}

export function driftText({ peer, kind, name, expected, found }: Drift): string {
  const what =
    kind === "file" || kind === "data" || name === CERTIFICATES ? name : `the container of ${name}`;
  return `${peer}: ${what}: ${found} instead of ${expected}`;
}

/** Names of files that differ, by peer. */
export function driftedFiles(drift: readonly Drift[]): Map<string, string[]> {
  const files = drift.filter(({ kind }) => kind === "file");
  return new Map(files.map(({ peer }) => [peer, namesOf(files.filter((d) => d.peer === peer))]));
}

/** Containers to recreate: those that differ, and those that may have read a file that does. */
export function touchedByDrift(to: ClusterSpec, drift: readonly Drift[]): Touched[] {
  return drift
    .filter((d) => !isUnwanted(d))
    .filter(({ peer }) => to.peers.some(({ name }) => name === peer))
    .flatMap((d) => servicesOf(d, to).map((service) => ({ peer: d.peer, service, why: [whyText(d)] })));
}

/** Containers that should not be there now, and that the new spec doesn't want either. */
export function vanishedByDrift(to: ClusterSpec, drift: readonly Drift[]): Touched[] {
  const unwanted = drift.filter(isUnwanted).filter(({ peer, name }) => {
    const there = to.peers.find((p) => p.name === peer);
    return there && peerServices(to, there)[name] === undefined;
  });
  return unwanted.map(({ peer, name }) => ({
    peer,
    service: name,
    why: ["it is not in the spec for that peer"],
  }));
}

function isUnwanted({ kind, expected }: Drift): boolean {
  return kind === "container" && expected === NOTHING;
}

/** Services of a peer that have, or read, what differs. */
export function servicesOf({ peer, kind, name, found }: Drift, to: ClusterSpec): string[] {
  const services = Object.entries(peerServices(to, peerOf(to, peer)));
  const mounts = (files: readonly string[], path: string): boolean =>
    files.map((file) => file.split(":")[0]!).some((from) => path === from || path.startsWith(`${from}/`));
  const affected = services.filter(([service, { files = [], data = [] }]) => {
    if (kind === "data") return data.some(({ source }) => source === name);
    // nginx reloads its own file, unless the one that it has mounted is gone.
    if (kind === "file" && name === NGINX_CONF && found !== NOTHING) return false;
    if (kind === "file") return mounts(files, name.startsWith("/") ? name : `${RENDER_DIR}/${name}`);
    // Only Milvus reads its certificate just once, when it starts.
    return name === CERTIFICATES ? mounts(files, MILVUS_TLS_DIR) : service === name;
  });
  return affected.map(([service]) => service);
}

function whyText({ kind, name, expected, found }: Drift): string {
  if (kind === "certificate") return "it reads its renewed certificate at startup";
  return kind === "file" ? `${name} is not as this release renders it` : `${found} → ${expected}`;
}
