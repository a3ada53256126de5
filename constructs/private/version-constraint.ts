import { compareVersions } from "../../lib/cluster/compare-versions";

/**
 * Whether a version satisfies a constraint such as "~> 3.2, != 3.2.1". A pre-release only satisfies its own exact version. False for an
 * invalid constraint. Source: https://developer.hashicorp.com/terraform/language/expressions/version-constraints
 */
export function satisfies(version: string, constraint: string): boolean {
  return constraint.split(",").every((one) => satisfiesOne(version, one.trim()));
}

function satisfiesOne(version: string, constraint: string): boolean {
  const match = /^(=|!=|>=|<=|>|<|~>)?\s*v?(\S+)$/.exec(constraint);
  if (!match) return false;
  const [, operator = "=", wanted = ""] = match;
  if (version.includes("-")) return operator === "=" && version === wanted;
  const order = compareVersions(version, wanted);
  if (operator === "~>") return order >= 0 && compareVersions(version, nextOf(wanted)) < 0;
  return {
    "=": order === 0,
    "!=": order !== 0,
    ">": order > 0,
    ">=": order >= 0,
    "<": order < 0,
    "<=": order <= 0,
  }[operator] as boolean;
}

/** The first version above `~> wanted`, which allows only the last part to go up. */
function nextOf(wanted: string): string {
  const parts = wanted.split("-")[0]!.split(".").map(Number);
  const fixed = parts.slice(0, Math.max(parts.length - 1, 1));
  return [...fixed.slice(0, -1), (fixed[fixed.length - 1] ?? 0) + 1].join(".");
}
