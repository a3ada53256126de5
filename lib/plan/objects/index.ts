import { mergedGrants } from "../../cluster/objects/privileges";
import { type Declared, type Kind, qualifiedName } from "../../cluster/schema/objects";
import { lineNumber } from "../../cluster/version";
import { collectionSteps } from "./collection";
import { type Effect, type ObjectStep, propertySteps } from "./step";

export { type Effect, EFFECTS, type ObjectStep } from "./step";

const STEPS: { [K in Kind]: (from: Declared<K>, to: Declared<K>, series: number) => Iterable<ObjectStep> } = {
  database: (from, to, series) => propertySteps(from.properties, to.properties, series),
  collection: collectionSteps,
  alias: (from, { collection }) =>
    from.collection === collection ? [] : [{ setting: "collection", title: `point it to ${collection}` }],
  role: (from, to) => grantSteps("grants", privilegesOf(from), privilegesOf(to)),
  user: (from, to) => grantSteps("roles", rolesOf(from), rolesOf(to)),
};

/** The plan, the review and the daemon all compute an object's steps here. Without `from`, it is created. */
export function objectSteps<K extends Kind>(
  kind: K,
  from: Declared<K> | undefined,
  to: Declared<K>,
  version: string,
): ObjectStep[] {
  const steps = [...STEPS[kind](from ?? justCreated(to), to, lineNumber(version))];
  if (!from) return [{ setting: "name", title: `create ${kind} ${qualifiedName(to)}` }, ...steps];
  const [was, is] = [from, to] as { database?: string; name: string }[];
  // Only a collection can be renamed.
  const fixed = kind === "collection" ? (["database"] as const) : (["database", "name"] as const);
  const setting = fixed.find((name) => was![name] !== is![name]);
  return setting ? [{ setting, title: `rename it to ${qualifiedName(to)}`, effect: "replace" }] : steps;
}

/** What is left out takes separate calls. */
function justCreated<T extends Declared>(object: T): T {
  return {
    ...object,
    properties: {},
    indexes: {},
    loaded: false,
    collection: undefined,
    grants: [],
    roles: [],
  };
}

const CONSEQUENCES: Readonly<Record<Effect, string>> = {
  downtime: "searches stop until it is loaded again",
  expiry: "Milvus deletes older rows",
  replace: "Milvus can't do that in place",
};

export function stepText({ title, effect }: ObjectStep): string {
  return effect ? `${title} (${CONSEQUENCES[effect]})` : title;
}

/** Only a loaded collection can be counted exactly. */
export function rowsText({ rows, loaded }: { readonly rows?: unknown; readonly loaded?: unknown }): string {
  if (typeof rows !== "number") return "an unknown number of rows";
  return `${rows.toLocaleString("en-US")} ${loaded !== false ? "rows" : "flushed rows, and any unflushed ones"}`;
}

function grantSteps(setting: string, from: readonly string[], to: readonly string[]): ObjectStep[] {
  return [
    ...to.filter((what) => !from.includes(what)).map((what) => ({ setting, title: `grant ${what}` })),
    ...from.filter((what) => !to.includes(what)).map((what) => ({ setting, title: `revoke ${what}` })),
  ];
}

function privilegesOf({ grants = [] }: Declared<"role">): string[] {
  return mergedGrants(grants).flatMap((g) =>
    g.privileges.map((name) => `${name} on ${g.database}/${g.collection}`),
  );
}

function rolesOf({ roles = [] }: Declared<"user">): string[] {
  return [...new Set(roles)].map((role) => `role ${role}`);
}
