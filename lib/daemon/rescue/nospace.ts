import type { EtcdDatabase, NospaceReport, NospaceResult, SilentPeer } from "../../api/rescue";
import type { EtcdAdmin, MemberFacts } from "../../etcd/admin";
import { mibText } from "../../plan/text";
import { Conflict, Unavailable } from "../../util/errors";
import { messageOf, until } from "../../util/wait";

/** Reports progress, in one sentence. */
export type Say = (sentence: string) => void;

/** Time for a member to join the majority again after its defragmentation. */
const BACK_MS = 60_000;
/** If less than this part of the database is freed, old revisions are not what fills it. */
const FREED_LITTLE = 0.1;

export type NospaceAdmin = Pick<EtcdAdmin, "member" | "serves" | "compact" | "defragment" | "disarm">;

export interface NospaceOptions {
  readonly cluster: string;
  readonly peers: readonly string[];
  readonly admin: NospaceAdmin;
}

interface Looked {
  readonly facts: ReadonlyMap<string, MemberFacts>;
  readonly silent: readonly SilentPeer[];
}

/** Which members have raised the alarm, and how large each database is. Changes nothing. */
export async function reportNospace(o: NospaceOptions): Promise<NospaceReport> {
  return report(o.cluster, await look(o));
}

/**
 * Frees space in an etcd that has reached its quota: compacts the history, defragments one member after the other, the leader last, and
 * clears the alarm. Can be repeated at any time. The alarm blocks none of these steps.
 */
export async function freeSpace(o: NospaceOptions & { force: boolean; say: Say }): Promise<NospaceResult> {
  const looked = await look(o);
  const before = report(o.cluster, looked);
  refuseNeedless(before, o.force);
  const compactedTo = await o.admin.compact().catch((error: unknown) => {
    throw new Unavailable(
      `etcd cannot be compacted: ${messageOf(error)}; if a majority of its members is permanently lost, run ` +
        "milvus-onprem rescue etcd-quorum",
    );
  });
  o.say(`the history up to revision ${compactedTo} is compacted`);
  const databases = [];
  for (const database of leaderLast(before.databases)) databases.push(await defragment(o, database));
  for (const { peer, error } of before.silent) o.say(`${peer} was skipped: ${error}`);
  const disarmed = await disarm(o, looked);
  const advice = adviceFor(databases, before.silent);
  if (advice) o.say(advice);
  return { compactedTo, databases, silent: before.silent, disarmed, advice };
}

/** Followers by name, and then the leader, so that the leader changes at most once. Pure. */
export function leaderLast(databases: readonly EtcdDatabase[]): EtcdDatabase[] {
  return [...databases].sort((a, b) => Number(a.isLeader) - Number(b.isLeader) || (a.peer < b.peer ? -1 : 1));
}

/** What the user still has to do. Pure. */
export function adviceFor(
  databases: NospaceResult["databases"],
  silent: readonly SilentPeer[],
): string | undefined {
  const little = databases.filter((d) => d.bytesAfter > d.bytesBefore * (1 - FREED_LITTLE));
  const lines = [
    ...(silent.length > 0
      ? [`defragment ${silent.map((s) => s.peer).join(", ")} later: run this command again with --force`]
      : []),
    ...(little.length > 0 && little.length === databases.length
      ? [
          "little was freed, so it isn't the history that fills etcd: see docs/reference/store.md for how to find out what it is",
        ]
      : []),
  ];
  return lines.length > 0 ? lines.join("; ") : undefined;
}

function refuseNeedless({ raisedBy, cluster }: NospaceReport, force: boolean): void {
  if (raisedBy.length > 0 || force) return;
  throw new Conflict(
    `etcd of "${cluster}" has free space: no member has raised the alarm NOSPACE; --force compacts and defragments anyway`,
  );
}

async function defragment(
  { admin, say }: NospaceOptions & { say: Say },
  { peer, bytes: bytesBefore }: EtcdDatabase,
): Promise<NospaceResult["databases"][number]> {
  await admin.defragment(peer).catch((error: unknown) => {
    throw new Unavailable(
      `etcd on ${peer} was not defragmented: ${messageOf(error)}; the alarm stays on: run the command again`,
    );
  });
  const back = async (): Promise<string | undefined> =>
    (await admin.serves(peer)) ? undefined : "it is not part of the majority yet";
  await until(back, { what: `etcd on ${peer} after its defragmentation`, deadlineMs: BACK_MS });
  const { bytes: bytesAfter } = await admin.member(peer);
  say(`etcd on ${peer} is defragmented: ${mibText(bytesBefore)} before, ${mibText(bytesAfter)} now`);
  return { peer, bytesBefore, bytesAfter };
}

async function disarm({ admin, say }: NospaceOptions & { say: Say }, looked: Looked): Promise<string[]> {
  const disarmed: string[] = [];
  for (const id of alarmed(looked)) {
    await admin.disarm(id);
    disarmed.push(nameOf(id, looked));
  }
  say(
    disarmed.length > 0
      ? `cleared the alarm of ${disarmed.join(", ")}: etcd accepts writes again`
      : "there was no alarm",
  );
  return disarmed;
}

async function look({ admin, peers }: NospaceOptions): Promise<Looked> {
  const facts = new Map<string, MemberFacts>();
  const silent: SilentPeer[] = [];
  await Promise.all(
    peers.map(async (peer) => {
      const found = await admin.member(peer).catch((error: unknown) => messageOf(error));
      if (typeof found === "string") silent.push({ peer, error: found });
      else facts.set(peer, found);
    }),
  );
  return { facts, silent };
}

function report(cluster: string, looked: Looked): NospaceReport {
  return {
    cluster,
    raisedBy: alarmed(looked).map((id) => nameOf(id, looked)),
    databases: [...looked.facts].map(([peer, { isLeader, bytes, bytesInUse }]) => {
      return { peer, isLeader, bytes, bytesInUse };
    }),
    silent: [...looked.silent],
  };
}

/** Ids of the members that have raised the alarm. Each member reports all of them. */
function alarmed({ facts }: Looked): string[] {
  return [...new Set([...facts.values()].flatMap(({ full }) => full))].sort();
}

function nameOf(id: string, { facts }: Looked): string {
  return [...facts].find(([, { memberId }]) => memberId === id)?.[0] ?? id;
}
