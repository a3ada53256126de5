import { checkSecret } from "./limits";

/** X25519 identities, and hybrid ones with ML-KEM-768 (age-encryption.org/v1, C2SP/age.md; bech32). */
const IDENTITY = /^AGE-SECRET-KEY-(PQ-)?1[02-9AC-HJ-NP-Z]{50,}$/;

/** The identities in a key file of age: one on each line, with comments between them. */
export function ageIdentities(text: string): string[] {
  const lines = text.split("\n").map((line) => line.trim());
  return lines.filter((line) => line !== "" && !line.startsWith("#"));
}

/** What is wrong with a key file. The message doesn't quote it, because it is secret. */
export function checkAgeIdentity(text: string): string | undefined {
  const all = ageIdentities(text);
  const bad = all.findIndex((line) => !IDENTITY.test(line));
  if (all.length > 0 && bad < 0) return checkSecret(text);
  const what = all.length === 0 ? "it has no age identity" : `line ${bad + 1} of it is not an age identity`;
  return `${what}: age-keygen generates one, AGE-SECRET-KEY-1…`;
}
