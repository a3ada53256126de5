import type { Family } from "./families";
import { matches, OWNED, ownedReason } from "./owned-keys";
import { didYouMean } from "./suggest";
import { parseVersion } from "./version";

/** Why a user can't set a key. */
export function checkConfigKey(key: string, family: Family): string | undefined {
  const owned = ownedReason(key, family);
  if (owned !== undefined) return `"${key}" cannot be set: ${owned}`;
  if (isKnownKey(key, family)) return undefined;
  return `unknown config key "${key}" for Milvus ${family.line}${didYouMean(key, candidates(key, family))}`;
}

/**
 * Why a key can't stand beside Milvus' keys and the user's `others`: in YAML, a name is either a value or a section. Otherwise `common: x`
 * would replace the section that turns authentication on.
 */
export function checkNesting(key: string, others: readonly string[], family: Family): string | undefined {
  if (key.split(".").includes("")) return `"${key}" is not a key: write names with one dot between them`;
  const owned = OWNED.flatMap(([patterns]) => patterns.split(" "));
  const all = [...family.configKeys, ...owned, ...others];
  const isIn = (section: string, member: string): boolean =>
    member.toLowerCase().startsWith(`${section.toLowerCase()}.`);
  const member = all.find((other) => isIn(key, other));
  if (member !== undefined) return `"${key}" is a section, not a setting; set its keys, such as "${member}"`;
  const setting = all.find((other) => isIn(other, key));
  return setting && `"${setting}" is a setting, not a section, so "${key}" can't be set`;
}

/** Whether an unknown key may have come with a patch that is newer than our list of keys. False if it looks like a typing error. */
export function mayBeNewer(key: string, version: string, family: Family): boolean {
  const isNewer = (parseVersion(version)?.patch ?? 0) > family.configKeysPatch;
  if (!isNewer || isKnownKey(key, family) || ownedReason(key, family) !== undefined) return false;
  return didYouMean(key, candidates(key, family)) === "";
}

/** Settings whose values can be passwords or API keys of other services. */
const SECRETS = ["credential.*", "trace.otlp.headers"];

/** Whether the value of a key should be hidden. Milvus ignores upper and lower case. */
export function holdsSecret(key: string): boolean {
  return SECRETS.some((pattern) => matches(pattern, key.toLowerCase()));
}

/** Whether this line of Milvus has the key, with the same upper and lower case. */
export function isKnownKey(key: string, family: Family): boolean {
  return family.configKeys.some((pattern) => matches(pattern, key));
}

/** Known keys to suggest. If the key fits a pattern except for upper and lower case, its correct spelling replaces the pattern. */
function candidates(key: string, family: Family): string[] {
  return family.configKeys.map((pattern) => {
    const fits = pattern.endsWith("*") && matches(pattern.toLowerCase(), key.toLowerCase());
    return fits ? pattern.slice(0, -1) + key.slice(pattern.length - 1) : pattern;
  });
}
