/** Checks of single attributes, in addition to those in lib/cluster/validators.ts. */

export function secondsProblem(seconds: number): string | undefined {
  return Number.isInteger(seconds) && seconds >= 1
    ? undefined
    : `${seconds} is not an integer of seconds of at least 1`;
}

/** Checks every element of a list, and returns the first problem. */
export const each =
  (check: (text: string) => string | undefined) =>
  (texts: readonly string[]): string | undefined =>
    texts.map(check).find((problem) => problem !== undefined);

export const oneOf =
  (words: readonly string[]) =>
  (text: string): string | undefined =>
    words.includes(text) ? undefined : `"${text}" is not one of ${words.join(", ")}`;
