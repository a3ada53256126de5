import { randomUUID } from "node:crypto";
import type { ObjectQuery, ObjectReply } from "../../../api/objects";
import { fromAttributes, snake, toAttributes } from "../../../cluster/objects/attributes";
import { unfilled } from "../../../cluster/schema/field";
import { type Kind, OBJECTS } from "../../../cluster/schema/objects";
import { objectSteps, rowsText } from "../../../plan/objects";
import { type Context, failure } from "../../framework";
import { memberAt, readId } from "../import/member";
import { idOfMember } from "../peer-reference";
import { type ClusterAccess, MilvusUnreachable, parseAccess, withObject } from "./access";
import { labelOf, refuseProtected } from "./plan";
import { CHOSEN_BY_MILVUS, type ObjectModel } from "./schema";

export function queryOf(kind: Kind, m: ObjectModel): ObjectQuery {
  const declared = fromAttributes(kind, m);
  const database = "database" in declared ? declared.database : undefined;
  return { database, name: declared.name, declared, password: m.password ?? undefined };
}

export async function readObject(kind: Kind, state: ObjectModel, c: Context): Promise<ObjectModel | null> {
  c.private = {};
  try {
    const found = await withObject({ ...c, ...state }, kind, queryOf(kind, state), (reply) => reply);
    if (found.object)
      return { ...state, ...drifted(kind, state, found), ...observed(kind, found, state), steps: [] };
    if (kind === "collection")
      c.diagnostics.warning(
        `The ${labelOf(kind, state)} was dropped or renamed in Milvus`,
        "If it is still declared, an apply creates it again, empty. To get its rows back, run milvus-onprem restore-backup first.",
      );
    return null;
  } catch (error) {
    warnIfUnreachable(kind, state, c, error);
    return kind === "collection" ? { ...state, rows: null } : state;
  }
}

/** Terraform plans the removal of a resource before it refreshes it, so the row count in the state can be months old. */
export async function planDrop(kind: Kind, state: ObjectModel, c: Context): Promise<void> {
  const current = kind === "collection" ? await readObject(kind, state, c) : state;
  if (!current) return;
  refuseProtected(kind, current);
  if (kind === "collection")
    c.diagnostics.warning(`The ${labelOf(kind, state)} is dropped`, `It has ${rowsText(current)}.`);
}

/** Throws any other error. Terraform folds warnings with the same summary. */
export function warnIfUnreachable(
  kind: Kind,
  m: ObjectModel,
  { diagnostics }: Context,
  error: unknown,
): void {
  if (!(error instanceof MilvusUnreachable)) throw error;
  diagnostics.warning(
    "Milvus is unreachable",
    `The ${labelOf(kind, m)} is assumed to be unchanged.\n${error.message}`,
  );
}

/** Only what really differs: the state must otherwise keep the program's spelling, such as its order of grants. */
function drifted(kind: Kind, state: ObjectModel, { object }: ObjectReply): Record<string, unknown> {
  const live = leanAttributes(kind, object!);
  const changed: Record<string, unknown> = {};
  for (const { setting, key } of objectSteps(
    kind,
    object!,
    fromAttributes(kind, state),
    parseAccess(state.cluster)!.version,
  )) {
    const name = snake(setting);
    if (key === undefined) changed[name] = live[name];
    else {
      const entries = {
        ...((changed[name] ?? state[name]) as object),
        [key]: (live[name] as Record<string, unknown>)?.[key],
      };
      changed[name] = Object.fromEntries(Object.entries(entries).filter(([, value]) => value !== undefined));
    }
  }
  return changed;
}

/** Computed attributes. A released collection keeps its last number of replicas. */
export function observed(
  kind: Kind,
  { object, rows, passwordWorks }: ObjectReply,
  last?: ObjectModel,
): Record<string, unknown> {
  if (kind === "user") return { password_works: passwordWorks ?? null };
  if (kind !== "collection") return {};
  const live = toAttributes(kind, object!);
  return {
    ...Object.fromEntries(CHOSEN_BY_MILVUS.map((name) => [name, live[name] ?? last?.[name] ?? null])),
    rows: rows ?? null,
  };
}

/** As a program would write it: without defaults and empty maps. */
function leanAttributes(kind: Kind, object: object): Record<string, unknown> {
  const isEmpty = (value: unknown): boolean =>
    typeof value === "object" && Object.keys(value ?? {}).length === 0;
  const lean = JSON.stringify(unfilled(OBJECTS[kind], object), (_, value: unknown) =>
    isEmpty(value) ? undefined : value,
  );
  return toAttributes(kind, JSON.parse(lean) as object);
}

export async function importObject(kind: Kind, id: string, { signal }: Context): Promise<ObjectModel> {
  const isInDatabase = "database" in OBJECTS[kind].shape;
  const [, database, name, login] = /^(?:(\w+)\/)?(\w+):(.+)$/.exec(id) ?? [];
  if (name === undefined || isInDatabase !== (database !== undefined))
    throw failure(
      `Invalid import id of a milvus_${kind}`,
      `Expected ${isInDatabase ? "DATABASE/" : ""}NAME:ops@10.0.0.11?private_key_file=FILE&token_file=FILE.`,
    );
  const cluster = JSON.stringify(await accessAt(kind, login!, signal));
  const { object } = await withObject({ cluster, signal }, kind, { database, name }, (reply) => reply);
  if (!object)
    throw failure(`Milvus has no ${labelOf(kind, { database, name })}`, "Check the name in the import id.");
  return { ...leanAttributes(kind, object), cluster, id: randomUUID() };
}

async function accessAt(kind: Kind, login: string, signal: AbortSignal): Promise<ClusterAccess> {
  const member = await memberAt(readId(`milvus_${kind}`, login), signal);
  const {
    identity,
    ssh,
    caPem,
    token,
    inForce,
    self,
    hostKey: host_key,
    jumpHostKey: jump_host_key,
  } = member;
  const { clusterId: id, name, address, daemonPort } = identity;
  const peers = [{ name, address, ssh, roles: null, peer_id: idOfMember(id, self), host_key, jump_host_key }];
  return { id, version: inForce.spec.version, peers, caPem, token, daemonPort, isRestored: false };
}
