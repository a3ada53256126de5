import { compareVersions } from "../cluster/compare-versions";
import { families } from "../cluster/families";
import { minioOf } from "../cluster/pool";
import { roleNames } from "../cluster/roles";
import type { ClusterSpec, Problem } from "../cluster/spec";
import { familyOf, lineNumber, newestOf, parseVersion } from "../cluster/version";
import { changes, refusal } from "./refusal";

type Versioned = Pick<ClusterSpec, "version">;

/** The newest version that runs, if Milvus goes back from it to an older one. */
export function newerThan(to: Versioned, running: readonly Versioned[]): string | undefined {
  const newer = running.map(({ version }) => version).filter((from) => compareVersions(from, to.version) > 0);
  return newer.sort(compareVersions).at(-1);
}

/** The versions to which Milvus must be upgraded, one after the other; the wanted one is the last. */
export function versionsTo(to: string, from: string): string[] {
  const { line, needs } = familyOf(to);
  if (needs === undefined || parseVersion(from)!.line === line) return [to];
  const oldest = `v${needs.line}.${needs.patch}`;
  if (compareVersions(from, oldest) >= 0) return [to];
  const stop = newestOf(families.find((family) => family.line === needs.line)!);
  return [...versionsTo(stop, from), to];
}

/** Whether only a backup can undo this change. */
export function isFinal(from: Versioned, to: Versioned): boolean {
  return lineNumber(to.version) > lineNumber(from.version) && familyOf(to.version).needs !== undefined;
}

/** Whether Milvus is upgraded from a line with four coordinators to one with streaming nodes, which needs a special order. */
export function startsStreaming(from: ClusterSpec, to: ClusterSpec): boolean {
  const streams = ({ version, mode }: ClusterSpec): boolean =>
    mode === "cluster" && roleNames(familyOf(version)).includes("streaming");
  return streams(to) && !streams(from);
}

export function versionRefusal(from: ClusterSpec, to: ClusterSpec): Problem[] {
  const lines = lineNumber(to.version) - lineNumber(from.version);
  if (lines === 0) return [];
  const what = changes("version", from.version, to.version);
  if (lines < 0) return [refusal("version", what, BACK)];
  const [next] = versionsTo(to.version, from.version);
  if (next !== to.version) return [refusal("version", what, `Milvus must be upgraded to ${next} first`)];
  return [];
}

const BACK =
  "an older release series can't read what a newer one has written. To roll back, create a new cluster of the older series, and restore a backup of data " +
  "that was made before the upgrade (docs/concepts/backup-data.md)";

/**
 * MinIO must never go back to an older release than the one that wrote its data (see its upgrade notes). The tags of MinIO and its
 * successor Silo contain the release date; images with other tags aren't compared.
 */
export function olderReleaseRefusals(
  from: ClusterSpec,
  to: ClusterSpec,
  unfinished: ClusterSpec | undefined,
): Problem[] {
  const path = "images.minio";
  if (isOlder(to, from)) {
    const what = changes(path, from.images.minio, to.images.minio);
    return [refusal(path, what, "an older release must not read what a newer one has written")];
  }
  if (unfinished === undefined || !isOlder(to, unfinished)) return [];
  const message =
    `an earlier change may have started ${unfinished.images.minio} already, and an older release must not read what it has ` +
    `written: continue that change, or keep ${path} as it has it and put the other old values back`;
  return [{ severity: "error", path, message }];
}

function isOlder(spec: ClusterSpec, than: ClusterSpec): boolean {
  const [release, other] = [releaseOf(spec), releaseOf(than)];
  return release !== undefined && other !== undefined && release < other;
}

/** E.g. "RELEASE.2026-11-12T00-00-00Z". Such texts sort by date. */
function releaseOf(spec: ClusterSpec): string | undefined {
  if (!minioOf(spec)) return undefined;
  return /:(RELEASE\.\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ)/.exec(spec.images.minio)?.[1];
}
