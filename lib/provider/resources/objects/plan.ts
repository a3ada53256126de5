import { fromAttributes, snake } from "../../../cluster/objects/attributes";
import { objectProblems } from "../../../cluster/objects/problems";
import { type Kind, OBJECTS, qualifiedName } from "../../../cluster/schema/objects";
import { type ObjectStep, objectSteps, rowsText, stepText } from "../../../plan/objects";
import {
  type Attributes,
  type Diagnostics,
  failure,
  hasUnknown,
  type PlanContext,
  UNKNOWN,
  type Value,
} from "../../framework";
import { milvusVersionOf, parseAccess } from "./access";
import type { ObjectModel } from "./schema";

type Values = Record<string, unknown>;

/** "collection search/docs". */
export const labelOf = (kind: Kind, m: Values): string => `${kind} ${qualifiedName(fromAttributes(kind, m))}`;

const isKnown = (kind: Kind, config: Values): boolean =>
  Object.keys(OBJECTS[kind].shape).every((name) => !hasUnknown(config[snake(name)] as Value));

/** Terraform validates again whenever more values are known. */
export function validateObject(kind: Kind, config: Values, diagnostics: Diagnostics): void {
  if (!isKnown(kind, config)) return;
  for (const problem of objectProblems(
    kind,
    fromAttributes(kind, config),
    parseAccess(config.cluster)?.version,
  ))
    diagnostics.error(`Invalid ${labelOf(kind, config)}`, `${problem}.`);
}

export function refuseProtected(kind: Kind, state: Values, why = "This plan would drop it"): void {
  if (!state.deletion_protection) return;
  const rows = kind === "collection" ? `, with ${rowsText(state)}` : "";
  throw failure(
    `The ${labelOf(kind, state)} is protected against deletion`,
    `${why}${rows}. If you want that, first apply deletion_protection = false (deletionProtection: false) alone. ` +
      "To rename a collection, set formerName, or add a moved block in HCL. To stop managing it, run terraform state rm.",
    ["deletion_protection"],
  );
}

/** Uses only the refreshed state, so a plan works while Milvus is unreachable. */
export function planObject(kind: Kind, c: PlanContext<Attributes>): void {
  const { config, diagnostics } = c;
  const [prior, planned] = [c.prior as ObjectModel | null, c.planned as Values];
  // For -replace, Terraform plans a second time without the prior state, but with the first plan's private data.
  if (!prior && c.private.prior)
    refuseProtected(kind, c.private.prior as Values, "This plan would replace it");
  const { database, name, rows, loaded, deletion_protection } = prior ?? ({} as Values);
  c.private = deletion_protection ? { prior: { database, name, rows, loaded, deletion_protection } } : {};
  const passwordSteps = kind === "user" && prior ? planPassword(c, prior) : [];
  if (!isKnown(kind, config)) return void (planned.steps = UNKNOWN);
  const [was, is] = [parseAccess(prior?.cluster), parseAccess(config.cluster)];
  const version = milvusVersionOf(config);
  const from = prior ? fromAttributes(kind, prior) : undefined;
  const steps = objectSteps(kind, from, fromAttributes(kind, config), version ?? was?.version ?? "");
  const texts = [...steps.map(stepText), ...passwordSteps];
  // The version that decides on the steps isn't known yet.
  const isOpen = prior && ((!version && steps.length > 0) || config.password === UNKNOWN);
  if (texts.length > 0) planned.steps = isOpen ? UNKNOWN : texts;
  if (prior) reportEffects(kind, c, prior, steps);
  if (was && is && was.id !== is.id)
    diagnostics.warning(
      `The ${labelOf(kind, config)} moves to cluster ${is.id}`,
      `It is created there unless it exists. Nothing is copied from ${was.id}, or dropped there.`,
    );
}

function planPassword({ planned, config, changed }: PlanContext<Attributes>, prior: ObjectModel): string[] {
  if (config.password === null && changed("password_generation")) (planned as Values).password = UNKNOWN;
  if (!changed("password") && prior.password_works !== false) return [];
  (planned as Values).password_works = true;
  return [changed("password") ? "change its password" : "reset its password, which was changed in Milvus"];
}

function reportEffects(
  kind: Kind,
  c: PlanContext<Attributes>,
  prior: ObjectModel,
  steps: readonly ObjectStep[],
): void {
  const label = labelOf(kind, prior);
  const [replace, expiry, downtime] = ["replace", "expiry", "downtime"].map((wanted) =>
    steps.flatMap(({ effect, title }) => (effect === wanted ? title : [])).join("; "),
  );
  if (replace) {
    const why = `Milvus can't do this in place: ${replace}. Replacing it drops it`;
    refuseProtected(kind, prior, why);
    for (const { effect, setting } of steps) if (effect === "replace") c.replace([snake(setting)]);
    if (kind === "collection")
      c.diagnostics.warning(`The ${label} is replaced`, `${why}, with ${rowsText(prior)}.`);
    return;
  }
  if (expiry) {
    const isProtected = c.planned.deletion_protection !== false;
    const advice = isProtected
      ? " If you want that, set deletion_protection = false (deletionProtection: false) for this apply."
      : "";
    c.diagnostics[isProtected ? "error" : "warning"](
      `Rows of ${label} expire`,
      `This plan would ${expiry}. It has ${rowsText(prior)}.${advice}`,
    );
  }
  if (downtime)
    c.diagnostics.warning(
      `Searches of ${label} stop`,
      `Until it is loaded again, with ${rowsText(prior)}. The cause: ${downtime}.`,
    );
}
