/** Reads, converges and drops the objects that programs declare in Milvus. Every operation can be repeated. */
import type { MilvusClient } from "@zilliz/milvus2-sdk-node";
import { APPLY_OBJECT_MS, type ObjectChange, type ObjectQuery, type ObjectReply } from "../api/objects";
import { withMilvus } from "../backups/portable/calls";
import { objectProblems } from "../cluster/objects/problems";
import type { Declared, Kind } from "../cluster/schema/objects";
import { isRefusal } from "../milvus/client";
import { objectSteps, stepText } from "../plan/objects";
import { BadRequest, Conflict } from "../util/errors";
import { effectiveRoles } from "./access-cache";
import { alias } from "./alias";
import { collection, rowCount } from "./collection";
import { database } from "./database";
import type { Driver, Session } from "./driver";
import { role } from "./role";
import { user } from "./user";

const DRIVERS: { [K in Kind]: Driver<K> } = { database, collection, alias, role, user };

export interface MilvusEndpoint {
  readonly version: string;
  /** As root, unless a login is given. */
  readonly open: (login?: { username: string; password: string }) => Promise<MilvusClient>;
}

export function readObject<K extends Kind>(
  at: MilvusEndpoint,
  kind: K,
  query: ObjectQuery<K>,
): Promise<ObjectReply<K>> {
  return withSession(at, (s) => read(s, kind, query));
}

/** Only succeeds if Milvus then describes the object as declared. */
export function applyObject<K extends Kind>(
  at: MilvusEndpoint,
  kind: K,
  change: ObjectChange<K>,
): Promise<ObjectReply<K>> {
  const { to, from = to, allow, password } = change;
  const problems = objectProblems(kind, to, at.version);
  if (problems.length > 0) throw new BadRequest(problems.join("; "));
  return withSession(at, async (s) => {
    const driver = DRIVERS[kind];
    const find = (): Promise<Declared<K> | undefined> => driver.read(s, from, [from, to]);
    // A missing source of a rename must not become an empty collection.
    const live =
      (await find()) ?? (from.name === to.name ? await driver.create(s, change).then(find) : undefined);
    if (!live) throw new Conflict(`Milvus doesn't list ${from.name}; plan again`);
    const steps = objectSteps(kind, live, to, s.version);
    const unplanned = steps.filter(
      ({ effect }) => effect && (effect === "replace" || !allow.includes(effect)),
    );
    if (unplanned.length > 0)
      throw new Conflict(
        `it needs steps that the plan didn't show: ${unplanned.map(stepText).join("; ")}. Plan again, or declare it as it is first`,
      );
    await driver.update(s, live, change, steps);
    const reply = await read(s, kind, { ...to, declared: to, password });
    const left = objectSteps(kind, reply.object ?? undefined, to, s.version).map(({ title }) => title);
    if (reply.passwordWorks === false) left.push("set its password");
    if (left.length === 0) return reply;
    throw new Conflict(
      `Milvus ${s.version} accepted these steps, but they had no effect: ${left.join("; ")}. See the coordinator's log`,
    );
  });
}

export function dropObject<K extends Kind>(
  at: MilvusEndpoint,
  kind: K,
  query: ObjectQuery<K>,
): Promise<void> {
  return withSession(at, async (s) => {
    const live = await DRIVERS[kind].read(s, query, query.declared ? [query.declared] : []);
    if (live) await DRIVERS[kind].drop(s, live, query.password);
  });
}

async function read<K extends Kind>(s: Session, kind: K, query: ObjectQuery<K>): Promise<ObjectReply<K>> {
  const { name, declared, password } = query;
  const object = await DRIVERS[kind].read(s, query, declared ? [declared] : []);
  if (!object) return { object: null };
  if (kind === "collection")
    return { object, rows: await rowCount(s.calls, object as Declared<"collection">).catch(() => undefined) };
  if (password === undefined) return { object };
  if (!(await s.accepts(name, password))) return { object, passwordWorks: false };
  const roles = await effectiveRoles(s, name, password, (object as Declared<"user">).roles ?? []);
  return { object: { ...object, roles }, passwordWorks: true };
}

/** It continues if the client disconnects: stopping half-way could leave a collection released. */
function withSession<T>({ open, version }: MilvusEndpoint, work: (s: Session) => Promise<T>): Promise<T> {
  const signal = AbortSignal.timeout(APPLY_OBJECT_MS);
  const asUser: Session["asUser"] = (username, password, call) =>
    withMilvus({ milvus: { open: () => open({ username, password }) }, signal }, call);
  // Some versions let anybody connect, and check the password only after that.
  const accepts = (username: string, password: string): Promise<boolean> =>
    asUser(username, password, (calls) => calls.version()).then(
      () => true,
      (error: unknown) => (isRefusal(error) ? false : Promise.reject(error)),
    );
  return withMilvus({ milvus: { open: () => open() }, signal }, (calls) =>
    work({ calls, version, asUser, accepts }),
  );
}
