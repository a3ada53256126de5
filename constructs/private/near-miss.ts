import { editDistance } from "../../lib/cluster/suggest";

/** Names that other tools use for a property. */
const SYNONYMS: Readonly<Record<string, string>> = {
  cron: "schedule",
  identityfile: "privateKeyFile",
  privatekeypath: "privateKeyFile",
  user: "username",
  username: "user",
};

const UNIT = /(Mb|Gib|Seconds|Minutes|Days|File|Pem|Url)$/;
/** From this length on, two edits are still a typo. With fewer letters they give other words: `os`, `ssh`. */
const LONG = 8;

/**
 * The property that an unknown name was meant to be. It is stricter than `didYouMean`, because a match is an error, and programs spread
 * inventory objects with keys of their own.
 */
export function nearMiss(given: string, names: readonly string[]): string | undefined {
  const word = folded(given);
  const same = (name: string): boolean =>
    [name, name.replace(UNIT, "")].map(folded).includes(word) || SYNONYMS[word] === name;
  const within = (edits: number) => (name: string) => editDistance(word, folded(name)) <= edits;
  return (
    names.find(same) ??
    names.find(within(1)) ??
    names.find((name) => isTransposed(word, folded(name))) ??
    (word.length >= LONG ? names.find(within(2)) : undefined)
  );
}

const folded = (name: string): string => name.toLowerCase().replace(/[-_ ]/g, "");

function isTransposed(a: string, b: string): boolean {
  return [...a].some((c, i) => i > 0 && a.slice(0, i - 1) + c + a[i - 1] + a.slice(i + 1) === b);
}
