import { fromAttributes } from "../../cluster/objects/attributes";
import { type Kind, KINDS, qualifiedName } from "../../cluster/schema/objects";
import { type Effect, type ObjectStep, objectSteps, rowsText, stepText } from "../../plan/objects";
import { milvusVersionOf } from "../../provider/resources/objects/access";
import { type Fate, fateOf, type Plan, type ResourceChange } from "./plan-json";
import { risk, type Risk } from "./risks";

/** What a plan does to a database, collection, alias, role or user. */
export interface ObjectReview {
  readonly resource: string;
  readonly kind: Kind;
  readonly name: string;
  readonly fate: Fate;
  readonly steps: readonly string[];
}

export function objectsOf({ ours }: Plan): { review: ObjectReview; risks: Risk[] }[] {
  return ours.flatMap((change) => {
    const kind = KINDS.find((name) => change.type === `milvus_${name}`);
    return kind ? [reviewed(kind, change)] : [];
  });
}

function reviewed(kind: Kind, { address, change }: ResourceChange): { review: ObjectReview; risks: Risk[] } {
  const { before, after } = change;
  const fate = fateOf(change.actions);
  const name = qualifiedName(fromAttributes(kind, { name: "(known after apply)", ...(before ?? after) }));
  const planned = after?.steps as string[] | undefined;
  const version = milvusVersionOf(after) ?? milvusVersionOf(before) ?? "";
  // The attribute only describes the new object of a replacement, and has no effects.
  const steps =
    before && after && planned
      ? objectSteps(kind, fromAttributes(kind, before), fromAttributes(kind, after), version)
      : [];
  const reasons = steps.filter(({ effect }) => effect === "replace").map(stepText);
  const found = fate === "unchanged" ? [] : [...risksOf(`${kind} ${name}`, fate, change, steps)];
  return {
    review: {
      resource: address,
      kind,
      name,
      fate,
      steps: fate === "unchanged" ? [] : [...reasons, ...(planned ?? [])],
    },
    risks: found.map(([rule, message]) => risk(rule, message, address)),
  };
}

function* risksOf(
  label: string,
  fate: Fate,
  { before, after }: ResourceChange["change"],
  steps: readonly ObjectStep[],
): Iterable<[Risk["rule"], string]> {
  if (!before || fate === "forgotten") return;
  const titles = (wanted: Effect): string =>
    steps.flatMap(({ effect, title }) => (effect === wanted ? title : [])).join("; ");
  if (fate !== "changed") {
    const why = titles("replace") && `. Milvus can't do this in place: ${titles("replace")}`;
    if ("rows" in before) yield ["rows-deleted", `${label} is ${fate}, with ${rowsText(before)}${why}`];
    else yield ["access-lost", `${label} is ${fate}, so clients that use it fail${why}`];
    return;
  }
  const revoked = steps.flatMap(({ title }) => (title.startsWith("revoke ") ? title : []));
  if (titles("expiry"))
    yield ["rows-deleted", `older rows of ${label} expire (${titles("expiry")}); it has ${rowsText(before)}`];
  if (titles("downtime"))
    yield ["service-stops", `searches of ${label} stop until it is loaded again: ${titles("downtime")}`];
  if (revoked.length > 0) yield ["access-lost", `${label} loses access: ${revoked.join("; ")}`];
  if (before.password !== after!.password || before.password_works === false)
    yield ["access-lost", `the current password of ${label} stops working`];
  if (steps.some(({ setting }) => setting === "name"))
    yield ["access-lost", `${label} is renamed, so clients that use the old name fail`];
  if (before.deletion_protection && !after!.deletion_protection)
    yield ["protection-off", `deletion protection of ${label} is switched off`];
  if (!after!.steps) yield ["known-later", `the steps for ${label} are only known during the apply`];
}
