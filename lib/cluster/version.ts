import { families, RECOMMENDED, type Family } from "./families";

interface MilvusVersionParts {
  readonly line: string;
  readonly patch: number;
}

/** Splits "v2.3.5" into line "2.3" and patch 5; undefined for text of another form. */
export function parseVersion(version: string): MilvusVersionParts | undefined {
  const match = /^v(\d+\.\d+)\.(0|[1-9]\d*)$/.exec(version);
  return match ? { line: match[1]!, patch: Number(match[2]) } : undefined;
}

/** Release series as a number: 204 for "v2.4.1" or "pkg/v2.4.1-dev" (milvus-io/milvus#40216). A build without one counts as the newest. */
export function lineNumber(version: string): number {
  const match = /^(?:pkg\/)?v?(\d+)\.(\d+)/.exec(version);
  return match ? Number(match[1]) * 100 + Number(match[2]) : Infinity;
}

/** Why this release can't run a version. */
export function checkVersion(version: string): string | undefined {
  if (findFamily(version)) return undefined;
  const withV = `v${version}`;
  const meant = findFamily(withV) ? withV : RECOMMENDED_VERSION;
  const lines = families.map(({ line }) => line).join(", ");
  return `"${version}" is not a Milvus version that this release can run; an example is "${meant}" (supported release series: ${lines})`;
}

/** Family of a version. Throws if this release doesn't know it, which compileSpec rules out. */
export function familyOf(version: string): Family {
  const family = findFamily(version);
  if (!family) throw new Error(`no release series for Milvus version "${version}"`);
  return family;
}

/** Family of a version; undefined if this release doesn't know it. */
export function findFamily(version: string): Family | undefined {
  return families.find((f) => f.line === parseVersion(version)?.line);
}

/** Newest version of a line that this release knows. */
export function newestOf({ line, newestPatch }: Family): string {
  return `v${line}.${newestPatch}`;
}

/** For new clusters. */
export const RECOMMENDED_VERSION = newestOf(RECOMMENDED);
