import type { EtcdSnapshotFile, MovedLog, PeerEvidence, ReformResult, RescueSource } from "../../api/rescue";
import { messageOf } from "../../util/wait";
import { BUMP } from "./data-dir";
import type { Say } from "./nospace";
import { type PlanOptions, serving, sourceOf } from "./plan";
import { asideOf, type RescueStep, type StepAnswers, type StepParams, type StepRunner } from "./steps";

export interface ReformWork {
  /** Id of this run; see steps.ts. */
  readonly run: string;
  /** What was found on the peers that take part. */
  readonly peers: readonly PeerEvidence[];
  readonly request: PlanOptions;
  /** The last revision that this daemon has seen. */
  readonly seenRevision?: number;
  /** Set if Woodpecker's log may have segments that the source doesn't know. */
  readonly moveLog?: () => Promise<MovedLog>;
  readonly step: StepRunner;
  readonly say: Say;
}

type Copy = Pick<EtcdSnapshotFile, "file" | "sha256" | "bytes">;

/**
 * Forms etcd again from one file, on all peers that take part. Replaces the old data only when the new
 * data is ready on all peers. If a step fails before, everything starts again as it was.
 */
export async function reform(work: ReformWork): Promise<ReformResult> {
  const members = work.peers.filter((p) => p.etcd !== "none").map((p) => p.peer);
  const { source, copy } = await undoing(work, async () => {
    const frozen = await freeze(work);
    const source = await chosen(work, frozen);
    work.say(`rebuilding etcd from ${describe(source)}`);
    const copy = await copyOf(work, source);
    const holder = source.peer;
    await all(
      work,
      "fetch",
      { ...copy, from: holder },
      members.filter((m) => m !== holder),
    );
    work.say(`${copy.file} is on ${members.join(", ")}`);
    await all(work, "prepare", { file: copy.file, members, bump: bumpFor(work, frozen, source) }, members);
    work.say("the new data is ready on all of them");
    return { source, copy };
  });
  await all(work, "swap", {});
  work.say(`replaced the old data, and kept it as ${asideOf(work.run)}`);
  const movedLog = work.moveLog && (await moveLog(work, work.moveLog));
  await all(work, "start", {});
  work.say(`etcd has a majority again: ${members.join(", ")}; Milvus is starting`);
  const without = work.request.without ?? [];
  return { source, members, without, file: copy.file, putAside: asideOf(work.run), movedLog };
}

async function moveLog(work: ReformWork, move: () => Promise<MovedLog>): Promise<MovedLog> {
  await all(work, "startEtcd", {});
  work.say("etcd has started; checking Woodpecker's log for segments that it doesn't know");
  const moved = await move().catch((error: unknown) => {
    const what = "etcd has its new data, but Milvus stays stopped, because moving log segments failed";
    throw new Error(`${what}: ${messageOf(error)}; fix that and run the command again`, { cause: error });
  });
  work.say(moved.segments > 0 ? `moved ${moved.segments} log segments to ${moved.folder}` : "it has none");
  return moved;
}

/**
 * Adds the bumps of earlier runs that the source doesn't have: daemons reject a leader whose term (a revision) is lower than one that they have
 * seen. Undefined if there are none, because daemons before 0.3.0 reject the parameter.
 */
function bumpFor(
  { seenRevision = 0 }: ReformWork,
  peers: readonly PeerEvidence[],
  source: RescueSource,
): number | undefined {
  const newest = Math.max(seenRevision, ...peers.map((p) => p.revision ?? 0));
  const earlier = Math.round((newest - source.revision) / BUMP);
  return earlier > 0 ? (earlier + 1) * BUMP : undefined;
}

/** Stops Milvus and etcd, and returns the final revisions. */
async function freeze(work: ReformWork): Promise<PeerEvidence[]> {
  const found = await all(work, "freeze", { rejoin: Boolean(work.request.rejoin || work.request.restore) });
  work.say(`Milvus and etcd are stopped on ${work.peers.map((p) => p.peer).join(", ")}`);
  return work.peers.map((peer, i) => ({ ...peer, revision: undefined, ...found[i] }));
}

async function chosen({ request }: ReformWork, peers: readonly PeerEvidence[]): Promise<RescueSource> {
  const candidates = request.rejoin ? serving(peers) : peers;
  const unread = candidates.filter((p) => p.problem).map((p) => `${p.peer}: ${p.problem}`);
  // Any member of the majority may have the newest writes.
  if (request.rejoin && unread.length > 0)
    throw new Error(`can't read all data of the majority: ${unread.join("; ")}`);
  const source = sourceOf(candidates, request.from);
  if (source) return source;
  throw new Error(`there is no data to rebuild etcd from: ${unread.join("; ") || "no peer has any"}`);
}

async function copyOf({ step, run, peers }: ReformWork, source: RescueSource): Promise<Copy> {
  if (source.kind === "member") return step(source.peer, "copy", { run });
  const { file, sha256, bytes } = peers.find((p) => p.peer === source.peer)!.snapshot!;
  return { file, sha256, bytes };
}

/** Does a step on several peers at the same time. If it fails on one, this waits for the others before it throws. */
async function all<S extends RescueStep>(
  { step, run, peers }: ReformWork,
  name: S,
  params: Omit<StepParams<S>, "run">,
  among: readonly string[] = peers.map((p) => p.peer),
): Promise<StepAnswers[S][]> {
  const full = { run, ...params } as unknown as StepParams<S>;
  const done = await Promise.allSettled(among.map((peer) => step(peer, name, full)));
  const problems = done.flatMap((d) => (d.status === "rejected" ? [messageOf(d.reason)] : []));
  if (problems.length === 0) return done.map((d) => (d as PromiseFulfilledResult<StepAnswers[S]>).value);
  throw new Error(`${name} failed: ${problems.join("; ")}; fix that and run the command again`);
}

async function undoing<T>(work: ReformWork, prepare: () => Promise<T>): Promise<T> {
  try {
    return await prepare();
  } catch (error) {
    work.say(`can't continue: ${messageOf(error)}`);
    const thawed = await Promise.allSettled(
      work.peers.map((p) => work.step(p.peer, "thaw", { run: work.run })),
    );
    const frozen = thawed.flatMap((t) => (t.status === "rejected" ? [messageOf(t.reason)] : []));
    work.say(
      frozen.length > 0
        ? `could not start everything again: ${frozen.join("; ")}`
        : "everything starts again as it was",
    );
    throw error;
  }
}

function describe({ kind, peer, file, revision }: RescueSource): string {
  const what = kind === "snapshot" ? `snapshot ${file} of ${peer}` : `the data of ${peer}`;
  return `${what}, at revision ${revision}`;
}
