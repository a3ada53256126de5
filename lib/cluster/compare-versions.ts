/** Negative if `a` is older. Takes semantic versions, Docker's and MinIO's dated releases; a pre-release precedes its release. */
export function compareVersions(a: string, b: string): number {
  return sortKey(a) < sortKey(b) ? -1 : Number(sortKey(a) > sortKey(b));
}

function sortKey(version: string): string {
  const [, core = "", rest = ""] = /^v?([\d.]*)([^+]*)/.exec(version)!;
  const [major, minor = "0", patch = "0"] = core.split(".");
  return `${major}.${minor}.${patch}${rest || "~"}`.replace(/\d+/g, (digits) => digits.padStart(10, "0"));
}
