import { randomUUID } from "node:crypto";
import type { DaemonClient } from "../../../api/client";
import { newPassword } from "../../../api/credentials";
import { fromAttributes } from "../../../cluster/objects/attributes";
import type { Kind } from "../../../cluster/schema/objects";
import { objectSteps } from "../../../plan/objects";
import { messageOf } from "../../../util/wait";
import { type Context, DiagnosticsError, failure } from "../../framework";
import { MilvusUnreachable, milvusVersionOf, parseAccess, withObject } from "./access";
import { labelOf, refuseProtected } from "./plan";
import { observed, queryOf, warnIfUnreachable } from "./read";
import type { ObjectModel } from "./schema";

type Results = Record<string, unknown>;

/** Never takes over an existing object, unless it is from the cluster's restore: the plan has only shown a creation. */
export function createObject(kind: Kind, planned: ObjectModel, c: Context): Promise<Results> {
  const query = queryOf(kind, planned);
  const password = kind === "user" ? (planned.password ?? newPassword()) : undefined;
  return withObject({ ...c, ...planned }, kind, query, async ({ object: existing }, daemon) => {
    if (existing && !parseAccess(planned.cluster)!.isRestored)
      throw failure(
        `The ${labelOf(kind, planned)} already exists`,
        "Nothing was changed. Import it (docs/guides/databases.md), or choose another name.",
      );
    const change = { to: query.declared!, password, allow: ["downtime"] as const };
    const reply = await daemon.objects.apply(kind, change).catch(async (error: unknown) => {
      if (!existing) await rollBack(kind, planned, daemon, c);
      throw error;
    });
    return { ...observed(kind, reply, planned), ...(password && { password }), id: randomUUID() };
  }).catch(failed("create", kind, planned));
}

/** Terraform records nothing after a failed creation, so the next one would find the object in its way. */
async function rollBack(kind: Kind, planned: ObjectModel, daemon: DaemonClient, c: Context): Promise<void> {
  const query = queryOf(kind, planned);
  try {
    const { object, rows } = await daemon.objects.read(kind, query);
    if (object && kind === "collection" && rows !== 0) throw new Error("it may have rows");
    await daemon.objects.drop(kind, query);
  } catch (error) {
    c.diagnostics.warning(
      `The ${labelOf(kind, planned)} may be left in Milvus`,
      `${messageOf(error)}. Import or drop it.`,
    );
  }
}

export async function updateObject(
  kind: Kind,
  prior: ObjectModel,
  planned: ObjectModel,
  c: Context,
): Promise<Results> {
  const [from, to] = [fromAttributes(kind, prior), fromAttributes(kind, planned)];
  const steps = objectSteps(kind, from, to, milvusVersionOf(planned)!);
  const rotates = planned.password_generation !== prior.password_generation;
  const password = planned.password ?? (rotates ? newPassword() : undefined);
  const oldPassword = prior.password ?? undefined;
  const isChanged = steps.length > 0 || password !== oldPassword || prior.password_works === false;
  const isTriggered = String(planned.triggers) !== String(prior.triggers);
  const change = { from, to, password, oldPassword, allow: steps.flatMap(({ effect }) => effect ?? []) };
  const applied = withObject({ ...c, ...planned }, kind, queryOf(kind, prior), async ({ object }, daemon) => {
    if (object && !isChanged && !isTriggered) return;
    await daemon.objects.apply(kind, change);
    if (!object && kind === "collection")
      c.diagnostics.warning(`The ${labelOf(kind, planned)} was missing`, "It was created again, empty.");
  });
  // New peers, or a new token, must be recorded even if Milvus is down.
  const done =
    isChanged || isTriggered
      ? applied
      : applied.catch((e: unknown) => warnIfUnreachable(kind, planned, c, e));
  await done.catch(failed("change", kind, prior));
  return password === undefined ? {} : { password };
}

export async function deleteObject(kind: Kind, state: ObjectModel, c: Context): Promise<void> {
  refuseProtected(kind, state);
  const query = queryOf(kind, state);
  const dropped = withObject({ ...c, ...state }, kind, query, (_, daemon) =>
    daemon.objects.drop(kind, query),
  );
  await dropped.catch(failed("drop", kind, state));
}

const UNREACHABLE =
  "\nMilvus is unreachable. Repair the cluster first, with -target if necessary. If it is gone, run terraform state rm.";

function failed(verb: string, kind: Kind, m: ObjectModel): (error: unknown) => never {
  return (error) => {
    if (error instanceof DiagnosticsError) throw error;
    throw failure(
      `Could not ${verb} ${labelOf(kind, m)}`,
      messageOf(error) + (error instanceof MilvusUnreachable ? UNREACHABLE : ""),
    );
  };
}
